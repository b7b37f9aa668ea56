# SPDX-License-Identifier: Apache-2.0
"""A proxy that rejects some writes, for testing how clients handle failures."""

import http.client
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support.server_process import ServerProcess


class FaultyProxy(ThreadingHTTPServer):
    """Forwards requests to a server. The first writes fail with `injected_statuses`, and writes beyond `write_limit` fail with 403."""

    def __init__(self, server: ServerProcess) -> None:
        super().__init__(("127.0.0.1", 0), _ProxyHandler)
        self.upstream = (server.host, server.http_port)
        self.injected_statuses: list[int] = []
        self.write_limit: int | None = None
        self.written = 0
        self.lock = threading.Lock()
        self.url = f"http://127.0.0.1:{self.server_port}"

    def next_injected_status(self) -> int:
        with self.lock:
            if self.injected_statuses:
                return self.injected_statuses.pop(0)
            if self.write_limit is not None and self.written >= self.write_limit:
                return 403
            self.written += 1
            return 0


class _ProxyHandler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: FaultyProxy

    def _forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        injected_status = self.server.next_injected_status() if self.command == "PUT" and "/points" in self.path else 0
        status, response_body = injected_status, b'{"status":{"error":"not now"}}'
        if not injected_status:
            connection = http.client.HTTPConnection(*self.server.upstream)
            connection.request(self.command, self.path, body, {"content-type": "application/json"})
            response = connection.getresponse()
            status, response_body = response.status, response.read()
            connection.close()
        self.send_response(status)
        self.send_header("content-length", str(len(response_body)))
        self.end_headers()
        self.wfile.write(response_body)

    do_GET = do_PUT = do_POST = do_DELETE = _forward

    def log_message(self, *_: object) -> None:
        """Suppresses the request log."""
