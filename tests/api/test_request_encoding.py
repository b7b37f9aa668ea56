# SPDX-License-Identifier: Apache-2.0
"""Wire-level quirks of some clients: byte order marks, other encodings, and line breaks between pipelined requests."""

from typing import Any

import pytest


@pytest.mark.parametrize("encoding, status, message", [
    ("utf-8-sig", 200, ""), ("utf-16", 400, "the text is UTF-16, but JSON is UTF-8"), ("utf-16-le", 400, "UTF-16"),
    ("utf-16-be", 400, "UTF-16"), ("utf-32", 400, "UTF-32"), ("windows-1252", 400, "another encoding, such as windows-1252"),
])
def test_body_encodings(points: Any, encoding: str, status: int, message: str) -> None:
    points.upsert([{"id": 1, "vector": [1, 0, 0, 0], "payload": {"k": "café"}}]).result
    body = '{"filter": {"must": [{"key": "k", "match": {"value": "café"}}]}}'.encode(encoding)
    response = points.client.post(f"{points.path}/points/count", raw=body)
    if status == 200:
        assert response.result["count"] == 1
    else:
        response.expect_error(status, message)


@pytest.mark.parametrize("separator", [b"\r\n", b"\n", b"\r\n\r\n"])
def test_line_breaks_between_requests_are_ignored(rest: Any, separator: bytes) -> None:
    request = b"POST /collections/none/points/count HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"
    with rest.raw_socket() as connection:
        connection.sendall((request + separator) * 3)
        received = b""
        while received.count(b"HTTP/1.1 404") < 3:
            chunk = connection.recv(65536)
            assert chunk, received
            received += chunk
    assert received.count(b"HTTP/1.1 ") == 3
