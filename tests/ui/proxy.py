# SPDX-License-Identifier: Apache-2.0
"""A small proxy in front of a server: it puts the server below a path, as people do with several services on one host.

Where QDRANTD_PAGE names a folder (such as src/ui/web/dist) the page comes from there with the server's own content security
policy, so that a change of the page can be tried without building the server.
"""

import http.client
import mimetypes
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

POLICY = (
    "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; worker-src 'self' blob:; "
    "connect-src 'self'; frame-ancestors 'none'; base-uri 'none'"
)


class PageProxy:
    def __init__(self, port: int, prefix: str = "") -> None:
        folder = os.environ.get("QDRANTD_PAGE")
        handler = type("Handler", (_Handler,), {"port": port, "prefix": prefix, "folder": Path(folder).resolve() if folder else None})
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self._server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self._server.server_port}{prefix}"
        threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()

    def __enter__(self) -> "PageProxy":
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    port: int
    prefix: str
    folder: Path | None

    def answer(self) -> None:
        if not self.path.startswith(self.prefix + "/"):
            return self._send(404, {}, b"")
        path = self.path[len(self.prefix):]
        if self.folder and path.startswith("/dashboard/"):
            return self._send_file(self.folder, path.split("?")[0].removeprefix("/dashboard/") or "index.html")
        length = int(self.headers.get("Content-Length") or 0)
        sent = {name: value for name, value in self.headers.items() if name.lower() not in ("host", "connection", "accept-encoding")}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request(self.command, path, self.rfile.read(length) if length else None, sent)
            response = connection.getresponse()
            self._send(response.status, dict(response.getheaders()), response.read())
        except OSError:
            self._send(502, {}, b"")
        finally:
            connection.close()

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer

    def _send_file(self, folder: Path, name: str) -> None:
        path = (folder / name).resolve()
        if not path.is_relative_to(folder) or not path.is_file():
            return self._send(404, {}, b"")
        kind = mimetypes.guess_type(name)[0] or "application/octet-stream"
        self._send(200, {"Content-Type": kind, "Content-Security-Policy": POLICY}, path.read_bytes())

    def _send(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.send_response(status)
        for name, value in headers.items():
            if name.lower() not in ("connection", "transfer-encoding", "content-length", "date", "server"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Quiet: the server has a log of its own."""
