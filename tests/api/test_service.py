# SPDX-License-Identifier: Apache-2.0
"""The root endpoint, health probes, routing, compression and the response envelope."""

import re
import gzip
import json
import zlib

import pytest

from support.server_process import REPOSITORY

pytestmark = pytest.mark.smoke


def test_root_reports_the_api_version(rest):
    response = rest.get("/")
    assert response.status == 200
    document = response.json
    assert document["title"] == "qdrant - vector search engine"
    assert document["version"] == "1.20.3"
    if (REPOSITORY / ".git").exists():
        assert re.fullmatch("[0-9a-f]{40}", document["commit"])
    assert "status" not in document


@pytest.mark.parametrize("path, text", [("/healthz", "healthz check passed"), ("/livez", "healthz check passed"),
                                        ("/readyz", "all shards are ready")])
def test_probes(rest, path, text):
    response = rest.get(path)
    assert (response.status, response.text) == (200, text)


@pytest.mark.parametrize("path", ["/", "/healthz", "/livez", "/readyz", "/metrics", "/cluster/health"])
def test_probes_support_head(rest, path):
    head, get = rest.request("HEAD", path), rest.get(path)
    assert (head.status, head.body, head.headers["Content-Type"]) == (200, b"", get.headers["Content-Type"])
    assert get.status == 200


@pytest.mark.parametrize("method, path", [
    ("GET", "/nothing/here"), ("POST", "/"), ("PUT", "/collections"), ("DELETE", "/collections"),
    ("POST", "/collections/x"), ("PUT", "/collections/x/points/scroll"), ("GET", "/collections/x/points/scroll/y"),
    ("PATCH", "/collections/x/points"), ("PUT", "/collections/x/points/count"), ("GET", "/collections/x/nothing"),
    ("HEAD", "/collections"), ("BREW", "/collections"),
])
def test_unknown_path_or_method_is_404_without_a_body(rest, method, path):
    response = rest.request(method, path)
    assert (response.status, response.body) == (404, b""), str(response)


def test_trailing_slash_is_ignored(rest, points):
    assert rest.get("/collections/").result == rest.get("/collections").result
    assert rest.get(points.path + "/").result["status"] == "green"


def test_envelope_field_order_and_types(rest):
    response = rest.get("/collections")
    assert list(response.json) == ["result", "status", "time"]
    assert response.headers["content-type"].startswith("application/json")
    missing = rest.get("/collections/absent")
    assert list(missing.json) == ["status", "time"]
    assert isinstance(missing.json["time"], float)


def test_parse_errors_report_zero_time(rest, points):
    response = rest.post(points.path + "/points/scroll", raw="{")
    assert response.json["time"] == 0.0


@pytest.mark.parametrize("content_type", [None, "text/plain", "application/x-www-form-urlencoded"])
def test_content_type_is_not_checked(points, content_type):
    raw = json.dumps({"points": [{"id": 1, "vector": [1, 2, 3, 4]}]})
    headers = {"Content-Type": content_type} if content_type else {"content-type": ""}
    response = points.client.put(points.path + "/points?wait=true", raw=raw, headers=headers)
    assert response.result["status"] == "completed"


def test_cors_is_enabled_by_default(rest):
    response = rest.get("/collections", headers={"Origin": "http://example.org"})
    assert response.headers["access-control-allow-origin"] in ("*", "http://example.org")
    preflight = rest.request("OPTIONS", "/collections/x/points", headers={
        "Origin": "http://example.org", "Access-Control-Request-Method": "PUT",
        "Access-Control-Request-Headers": "content-type,api-key"})
    assert preflight.status in (200, 204)
    assert preflight.headers["access-control-allow-origin"] in ("*", "http://example.org")


def stored_brotli(body):
    """Encodes up to 64 KiB as Brotli (RFC 7932): a header, one uncompressed meta-block and an empty last meta-block."""
    return ((len(body) - 1) << 4 | 1 << 20).to_bytes(3, "little") + body + b"\x03"


@pytest.mark.parametrize("encoding, compress", [("gzip", gzip.compress), ("deflate", zlib.compress), ("br", stored_brotli)])
def test_compressed_bodies_are_accepted(points, encoding, compress):
    raw = compress(json.dumps({"points": [{"id": 1, "vector": [1, 2, 3, 4]}]}).encode())
    response = points.client.put(points.path + "/points?wait=true", raw=raw, headers={"Content-Encoding": encoding})
    assert response.result["status"] == "completed"
    assert points.ids() == [1]


def test_unknown_content_encoding_is_rejected(points):
    """A body with an unsupported encoding must not be parsed as if it were uncompressed."""
    raw = json.dumps({"points": [{"id": 1, "vector": [1, 2, 3, 4]}]})
    response = points.client.put(points.path + "/points?wait=true", raw=raw, headers={"Content-Encoding": "compress"})
    response.expect_error(400, "content encoding `compress` is not supported")
    assert points.ids() == []


@pytest.mark.parametrize("encoding", ["gzip", "deflate", "br", "zstd"])
def test_large_responses_are_compressed_on_request(points, encoding):
    points.upsert([{"id": 1, "vector": [1, 2, 3, 4], "payload": {"text": "x" * 100_000}}]).result
    plain = points.point(1)
    compressed = points.client.get(points.path + "/points/1", headers={"Accept-Encoding": encoding})
    assert "content-encoding" not in plain.headers and len(plain.body) > 100_000
    assert compressed.headers["content-encoding"] == encoding and len(compressed.body) < 10_000


def test_pipelined_requests(points):
    with points.client.raw_socket() as connection:
        request = f"GET {points.path}/exists HTTP/1.1\r\nHost: x\r\n\r\n".encode()
        connection.sendall(request * 5)
        received = b""
        while received.count(b'"exists":true') < 5:
            chunk = connection.recv(65536)
            assert chunk, received
            received += chunk
        assert received.count(b"HTTP/1.1 200") == 5


def test_http_1_0_connection_is_closed_after_the_response(rest):
    with rest.raw_socket() as connection:
        connection.sendall(b"GET /healthz HTTP/1.0\r\n\r\n")
        received = b""
        while chunk := connection.recv(4096):
            received += chunk
    assert received.startswith(b"HTTP/1.") and b" 200 " in received.split(b"\r\n")[0]
    assert received.endswith(b"healthz check passed")
