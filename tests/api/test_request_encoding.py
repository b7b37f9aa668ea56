# SPDX-License-Identifier: Apache-2.0
"""Requests as some clients write them: marks in front of a body, other encodings, line ends between requests."""

from typing import Any

import pytest


@pytest.mark.parametrize("encoding, status, part", [
    ("utf-8-sig", 200, ""), ("utf-16", 400, "the text is UTF-16, but JSON is UTF-8"), ("utf-16-le", 400, "UTF-16"),
    ("utf-16-be", 400, "UTF-16"), ("utf-32", 400, "UTF-32"), ("windows-1252", 400, "another encoding, such as windows-1252"),
])
def test_encodings_of_bodies(points: Any, encoding: str, status: int, part: str) -> None:
    points.upsert([{"id": 1, "vector": [1, 0, 0, 0], "payload": {"k": "café"}}]).result
    body = '{"filter": {"must": [{"key": "k", "match": {"value": "café"}}]}}'.encode(encoding)
    answer = points.client.post(f"{points.path}/points/count", raw=body)
    if status == 200:
        assert answer.result["count"] == 1
    else:
        answer.expect_error(status, part)


@pytest.mark.parametrize("between", [b"\r\n", b"\n", b"\r\n\r\n"])
def test_line_ends_between_requests(rest: Any, between: bytes) -> None:
    request = b"POST /collections/none/points/count HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{}"
    with rest.raw_socket() as connection:
        connection.sendall((request + between) * 3)
        received = b""
        while received.count(b"HTTP/1.1 404") < 3:
            more = connection.recv(65536)
            assert more, received
            received += more
    assert received.count(b"HTTP/1.1 ") == 3
