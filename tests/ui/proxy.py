# SPDX-License-Identifier: Apache-2.0
"""A reverse proxy that can put a server under a path prefix, as deployments with several services on one host do.

If QDRANTD_UI_DIR names a directory (such as src/ui/web/dist), the proxy serves the web UI from there, with the same content security
policy as the server. This allows testing a change to the UI without rebuilding the server.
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
        ui_dir = os.environ.get("QDRANTD_UI_DIR")
        handler = type("Handler", (_Handler,), {"port": port, "prefix": prefix, "ui_dir": Path(ui_dir).resolve() if ui_dir else None})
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
    ui_dir: Path | None

    def forward(self) -> None:
        if not self.path.startswith(self.prefix + "/"):
            return self._send(404, {}, b"")
        path = self.path[len(self.prefix):]
        if self.ui_dir and path.startswith("/dashboard/"):
            return self._send_file(self.ui_dir, path.split("?")[0].removeprefix("/dashboard/") or "index.html")
        length = int(self.headers.get("Content-Length") or 0)
        headers = {name: value for name, value in self.headers.items() if name.lower() not in ("host", "connection", "accept-encoding")}
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            connection.request(self.command, path, self.rfile.read(length) if length else None, headers)
            response = connection.getresponse()
            self._send(response.status, dict(response.getheaders()), response.read())
        except OSError:
            self._send(502, {}, b"")
        finally:
            connection.close()

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward

    def _send_file(self, ui_dir: Path, name: str) -> None:
        path = (ui_dir / name).resolve()
        if not path.is_relative_to(ui_dir) or not path.is_file():
            return self._send(404, {}, b"")
        content_type = mimetypes.guess_type(name)[0] or "application/octet-stream"
        self._send(200, {"Content-Type": content_type, "Content-Security-Policy": POLICY}, path.read_bytes())

    def _send(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.send_response(status)
        for name, value in headers.items():
            if name.lower() not in ("connection", "transfer-encoding", "content-length", "date", "server"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Suppresses the access log, because the server writes its own."""
