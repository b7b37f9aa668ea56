# SPDX-License-Identifier: Apache-2.0
"""An in-memory bucket for the responses that Amazon documents but a local store cannot be made to give."""

import http.server
import threading
from typing import Any
from urllib.parse import parse_qs, urlsplit

from support.object_store import s3_settings


class FaultyS3(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.lock = threading.Lock()
        self.objects: dict[str, bytes] = {}
        self.archived: set[str] = set()  # listed as GLACIER, and unreadable unless restored
        self.restored: set[str] = set()
        self.failures: list[tuple[int, str]] = []  # status and error code for the next uploads of data
        self.requests = 0
        self.connections: set[int] = set()
        threading.Thread(target=self.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()

    def settings(self) -> dict[str, str]:
        return s3_settings(bucket="b", endpoint=f"http://127.0.0.1:{self.server_port}", access_key="a", secret_key="s")

    def stop(self) -> None:
        self.shutdown()
        self.server_close()

    def respond(self, method: str, target: str, body: bytes, with_restore_status: bool) -> tuple[int, bytes]:
        url = urlsplit(target)
        key = url.path.removeprefix("/b/")
        if method == "PUT" and key.startswith("objects/") and self.failures:
            return _error(*self.failures.pop(0))
        if method == "PUT":
            self.objects[key] = body
            self.archived.discard(key)
            return 200, b""
        if method == "DELETE":
            self.objects.pop(key, None)
            return 204, b""
        if not key:
            prefix = parse_qs(url.query, keep_blank_values=True)["prefix"][0]
            entries = "".join(self._entry(name, with_restore_status) for name in sorted(self.objects) if name.startswith(prefix))
            return 200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode()
        if key in self.archived - self.restored:
            return _error(403, "InvalidObjectState")
        return (200, self.objects[key]) if key in self.objects else _error(404, "NoSuchKey")

    def _entry(self, key: str, with_restore_status: bool) -> str:
        restored = "<RestoreStatus><RestoreExpiryDate>2100-01-01T00:00:00Z</RestoreExpiryDate></RestoreStatus>"
        return (f"<Contents><Key>{key}</Key><Size>{len(self.objects[key])}</Size>"
                f"<StorageClass>{'GLACIER' if key in self.archived else 'STANDARD'}</StorageClass>"
                f"{restored if with_restore_status and key in self.restored else ''}</Contents>")


def _error(status: int, code: str) -> tuple[int, bytes]:
    return status, f"<Error><Code>{code}</Code></Error>".encode()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: FaultyS3

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        with self.server.lock:
            self.server.requests += 1
            self.server.connections.add(self.client_address[1])
            status, response = self.server.respond(self.command, self.path, body, "x-amz-optional-object-attributes" in self.headers)
        self.send_response(status)
        self.send_header("content-length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    do_GET = do_PUT = do_DELETE = serve

    def log_message(self, *_: Any) -> None:
        pass
