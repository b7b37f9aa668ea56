# SPDX-License-Identifier: Apache-2.0
"""Malformed input is rejected with a message that locates the error, and stored data does not change.

Oversized bodies are rejected while they stream in. Once the decoded request has been freed, resident memory must have grown by less
than 64 MiB.
"""

import gzip
import json
import zlib

import pytest

from support.hostile_client import read_response, send_until_rejected
from support.server_process import MEMORY_FACTOR
from support.waiting import wait_until

MIB = 1 << 20
LIMIT = 32 * MIB


@pytest.fixture
def canary(request, new_collection, server):
    """A collection whose points must be unchanged when the test ends. The server must still run, with bounded memory growth.

    A test that stores a lot of data sets its own memory allowance with the `resident_mib` marker.
    """
    allowance = request.node.get_closest_marker("resident_mib")
    collection = new_collection()
    collection.upsert([{"id": i, "vector": [i, 1, 2, 3], "payload": {"n": i}} for i in range(20)]).result
    before = collection.scroll_all(with_vector=True)
    resident = server.resident_bytes()
    yield collection
    server.assert_running()
    assert collection.scroll_all(with_vector=True) == before
    limit = resident + (allowance.args[0] if allowance else 64) * MIB * MEMORY_FACTOR
    wait_until(lambda: server.resident_bytes() < limit, f"resident memory below {limit} bytes", 15.0)


def post(collection, path_suffix, raw, method="POST"):
    return collection.client.request(method, f"{collection.path}{path_suffix}", raw=raw)


@pytest.mark.parametrize("raw", [
    b"", b"{", b"}", b'{"limit":', b'{"limit":1', b'{"limit":1,}', b'{limit:1}', b"{'limit':1}", b'{"limit":1}}', b'{"limit" 1}',
    b'{"limit":01}', b'[', b'"', b'"\\x"', b'nul', b'{"a":\x00}', b'\xff\xfe', b'{"a":"\xff"}', b'{"a":"\xc3"}', b'{"a":"\xed\xa0\x80"}',
    b'{"a":"\\ud800"}', b'{"a":"\\udc00\\ud800"}', b'{"a":"\\u12"}', b'{"a":"line\nbreak"}', b'// x\n{}', b'{"limit":1} x', b'\xef\xbb\xbf[',
])
@pytest.mark.parametrize("method, path_suffix", [("POST", "/points/scroll"), ("POST", "/points/query"), ("PUT", "/points"),
                                                 ("POST", "/points/payload"),
                                                 ("PUT", "/index"), ("POST", "/points/batch"), ("PATCH", "")])
def test_malformed_json(canary, method, path_suffix, raw):
    response = post(canary, path_suffix, raw, method)
    if raw.startswith((b'{"a":"\\ud', b'{"a":"\xff', b'{"a":"\xc3', b'{"a":"\xed')) and response.status == 422:
        return
    response.expect_error(400, "Format error in JSON body: ")
    assert len(response.error) > len("Format error in JSON body: ") + 3


@pytest.mark.smoke
@pytest.mark.parametrize("raw", [b'"\\ud800"', b'"\\udc00"', b'"a\\ud83dz"', b'"\xff"', b'"\xc0\xaf"', b'"\xf4\x90\x80\x80"'])
@pytest.mark.parametrize("template", ['{"points":[{"id":99,"vector":[1,2,3,4],"payload":{"s":%s}}]}',
                                      '{"points":[{"id":99,"vector":[1,2,3,4],"payload":{%s:1}}]}',
                                      '{"points":[{"id":99,"vector":{%s:[1,2,3,4]}}]}'])
def test_invalid_unicode_is_never_stored(canary, template, raw):
    body = template.encode().replace(b"%s", raw)
    response = post(canary, "/points?wait=true", body, "PUT")
    assert response.status == 400 and response.error, str(response)


@pytest.mark.smoke
def test_error_message_locates_the_error(canary):
    response = post(canary, "/points", b'{"points":[{"id":1,"vector":[1,2,3,4]},\n{"id":2,"vector":[1,"x",3,4]}]}', "PUT")
    message = response.expect_error(400, "Format error in JSON body: ")
    assert any(word in message for word in ("line 2", "points[1]", "vector", "column")), message
    message = canary.query(query=[1, 2, 3, 4], limit=0).expect_error(422, "internal.limit")
    message = canary.scroll(filter={"must": [{"key": "a"}]}).expect_error(422, "filter")


@pytest.mark.smoke
@pytest.mark.parametrize("raw", ['{"points":[{"id":99,"id":98,"vector":[1,2,3,4]}]}', '{"points":[],"points":[{"id":99,"vector":[1,2,3,4]}]}',
                                 '{"points":[{"id":99,"vector":[1,2,3,4],"vectors":[4,3,2,1]}]}'])
def test_duplicate_field_is_rejected(canary, raw):
    post(canary, "/points?wait=true", raw, "PUT").expect_error(400, "Format error in JSON body: ")


def test_duplicate_payload_key_keeps_the_last_value(canary):
    raw = '{"points":[{"id":99,"vector":[1,2,3,4],"payload":{"a":1,"b":2,"a":3}}]}'
    response = post(canary, "/points?wait=true", raw, "PUT")
    if response.status == 200:
        # The last value wins, both in responses and in filters.
        assert canary.point(99).text.count('"a"') == 1
        assert canary.point(99).result["payload"] == {"a": 3, "b": 2}
        assert canary.ids({"must": [{"key": "a", "match": {"value": 1}}]}) == []
        canary.delete(points=[99]).result
    else:
        response.expect_error(400, "Format error in JSON body: ")


def nested(depth, inner="1"):
    return "[" * depth + inner + "]" * depth


@pytest.mark.parametrize("depth", [129, 200, 1000, 10_000, 100_000, 1_000_000, 8_000_000])
@pytest.mark.parametrize("template", ['{"points":[{"id":99,"vector":[1,2,3,4],"payload":{"a":%s}}]}', '{"points":[{"id":99,"vector":%s}]}', '%s',
                                      '{"unknown":%s,"points":[{"id":99,"vector":[1,2,3,4]}]}'])
def test_deeply_nested_arrays_are_rejected(canary, template, depth):
    response = post(canary, "/points?wait=true", template.replace("%s", nested(depth)), "PUT")
    response.expect_error(400, "Format error in JSON body: ")


@pytest.mark.parametrize("depth", [200, 10_000, 1_000_000])
def test_deeply_nested_objects_are_rejected(canary, depth):
    value = '{"a":' * depth + "1" + "}" * depth
    response = post(canary, "/points?wait=true", '{"points":[{"id":99,"vector":[1,2,3,4],"payload":%s}]}' % value, "PUT")
    response.expect_error(400, "Format error in JSON body: ")
    response = post(canary, "/points/payload?wait=true", '{"points":[1],"payload":%s}' % value)
    response.expect_error(400, "Format error in JSON body: ")


def test_payload_within_the_depth_limit_is_stored(canary):
    value = nested(100)
    post(canary, "/points?wait=true", '{"points":[{"id":99,"vector":[1,2,3,4],"payload":{"a":%s}}]}' % value, "PUT").result
    assert json.dumps(canary.point(99).result["payload"]["a"]) == value
    canary.delete(points=[99]).result


@pytest.mark.parametrize("depth", [10, 30, 60, 200, 10_000, 300_000])
@pytest.mark.parametrize("opening, closing", [('{"must":[', "]}"), ('{"must_not":[', "]}"),
                                              ('{"must":[{"nested":{"key":"a","filter":', "}}]}"), ('{"min_should":{"min_count":1,"conditions":[', "]}}")])
def test_deeply_nested_filters_are_evaluated_or_rejected(canary, opening, closing, depth):
    raw = '{"filter":' + opening * depth + ('{}' if "nested" in opening else '{"has_id":[3]}') + closing * depth + "}"
    response = post(canary, "/points/count", raw)
    if response.status != 200:
        assert depth > 10, "a filter with 10 levels must be accepted"
        assert response.status in (400, 422) and response.error
    elif "nested" in opening:
        assert response.result["count"] == 0
    else:
        assert response.result["count"] == (19 if "must_not" in opening and depth % 2 else 1)


def test_filter_with_many_conditions(canary):
    for conditions in (1000, 200_000):
        raw = '{"filter":{"should":[' + ",".join('{"key":"n","match":{"value":3}}' for _ in range(conditions)) + "]}}"
        response = post(canary, "/points/count", raw)
        if response.status == 200:
            assert response.result["count"] == 1
        else:
            assert conditions > 1000 and response.status in (400, 422, 429, 503) and response.error


def test_conditions_with_long_value_lists(canary):
    values = list(range(5, 1_000_000))
    for condition, expected in (({"key": "n", "match": {"any": values}}, 15), ({"key": "n", "match": {"except": values}}, 5), ({"has_id": values}, 15)):
        response = canary.count(filter={"must": [condition]})
        if response.status == 200:
            assert response.result["count"] == expected
        else:
            assert response.status in (400, 422, 429, 503) and response.error


def test_retrieve_with_many_ids(canary):
    response = canary.retrieve(list(range(1_000_000)))
    if response.status == 200:
        assert [r["id"] for r in response.result] == list(range(20))
    else:
        assert response.status in (400, 422, 429, 503) and response.error


def test_batch_with_many_queries(canary):
    response = canary.query_batch([{"query": [1, 2, 3, 4], "limit": 2**63}] * 5000)
    if response.status == 200:
        assert len(response.result) == 5000 and len(response.result[-1]["points"]) == 20
    else:
        assert response.status in (400, 422, 429, 503) and response.error


@pytest.mark.parametrize("size", [5, 70_000, 2_000_000])
def test_oversized_vectors_are_rejected(canary, size):
    raw = '{"points":[{"id":99,"vector":[%s]}]}' % ",".join(["1.5"] * size)
    post(canary, "/points?wait=true", raw, "PUT").expect_error(400, f"expected dim: 4, got {size}")


@pytest.mark.resident_mib(64)
def test_payload_with_many_keys(canary):
    raw = '{"points":[{"id":99,"vector":[1,2,3,4],"payload":{%s}}]}' % ",".join(f'"k{i}":{i}' for i in range(500_000))
    response = post(canary, "/points?wait=true", raw, "PUT")
    if response.status == 200:
        assert len(canary.point(99).result["payload"]) == 500_000
        canary.delete(points=[99]).result
    else:
        assert response.status in (400, 422) and response.error


# -- body size ---------------------------------------------------------------------------------


@pytest.mark.smoke
def test_content_length_above_the_limit_is_rejected(canary):
    """The server rejects the request before it reads the body. The status is 400, not 413."""
    with canary.client.raw_socket() as connection:
        length = LIMIT + 1
        connection.sendall(f"PUT {canary.path}/points HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n".encode())
        status, body = read_response(connection)
    assert status == 400
    assert f"JSON payload ({length} bytes) is larger than allowed (limit: {LIMIT} bytes)." in json.loads(body)["status"]["error"]


@pytest.mark.parametrize("length", ["1099511627776", "18446744073709551615", "99999999999999999999999", "-1", "1e3", "0x10", "12, 13"])
def test_invalid_content_length_is_rejected(canary, length):
    with canary.client.raw_socket() as connection:
        connection.sendall(f"PUT {canary.path}/points HTTP/1.1\r\nHost: x\r\nContent-Length: {length}\r\n\r\n".encode())
        status, _ = read_response(connection)
    assert status in (400, None)


def test_unbounded_chunked_body_is_rejected(canary):
    with canary.client.raw_socket() as connection:
        connection.sendall(f"PUT {canary.path}/points HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n".encode())
        chunk = b"10000\r\n" + b" " * 0x10000 + b"\r\n"
        sent = send_until_rejected(connection, iter(lambda: chunk, None), 3 * LIMIT)
        assert LIMIT - 1 <= sent < 2 * LIMIT, "the body must be rejected soon after it exceeds the limit, and not before"
        status, body = read_response(connection)
    if status is not None:
        assert status == 400
        assert f"JSON payload has exceeded limit ({LIMIT} bytes)." in json.loads(body)["status"]["error"]


def test_body_just_below_the_limit_is_parsed(canary):
    filler = LIMIT - 200
    raw = '{"points":[{"id":99,"vector":[1,2,3]}],"unknown":"%s"}' % ("x" * filler)
    assert LIMIT - 300 < len(raw) <= LIMIT
    post(canary, "/points", raw, "PUT").expect_error(400, "expected dim: 4, got 3")


@pytest.mark.parametrize("encoding, compress", [("gzip", gzip.compress), ("deflate", zlib.compress)])
def test_decompression_bombs_are_rejected(canary, encoding, compress):
    bomb = compress(b'{"unknown":"' + b"x" * (256 * MIB) + b'"}')
    response = canary.client.request("POST", f"{canary.path}/points/scroll", raw=bomb, headers={"Content-Encoding": encoding})
    assert response.status in (400, 415) and response.error, str(response)[:300]


def test_truncated_bodies_change_nothing(canary):
    for head in ("Content-Length: 1000", "Transfer-Encoding: chunked"):
        with canary.client.raw_socket() as connection:
            connection.sendall((f"PUT {canary.path}/points?wait=true HTTP/1.1\r\nHost: x\r\n{head}\r\n\r\n"
                                '{"points":[{"id":99,"vector":[1,2,3,4]}]}').encode())
    assert canary.count().result == {"count": 20}


def test_content_length_shorter_than_the_body(canary):
    raw = b'{"points":[{"id":99,"vector":[1,2,3,4]}]}'
    with canary.client.raw_socket() as connection:
        connection.sendall(f"PUT {canary.path}/points HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\n".encode() + raw)
        status, _ = read_response(connection)
    assert status == 400


# -- request line and headers ------------------------------------------------------------------


@pytest.mark.parametrize("raw", [
    b"\x00" * 1000, b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\x11" * 500, b"GET\r\n\r\n", b"GET / HTTP/9.9\r\n\r\n", b"\r\n" * 5000 + b"x\r\n\r\n",
    b"GET / HTTP/1.1\r\nno colon\r\n\r\n", b"GET / HTTP/1.1\r\n: empty\r\n\r\n", b"GET /\x00 HTTP/1.1\r\nHost: x\r\n\r\n",
    b"GET / HTTP/1.1\r\nHost: x\r\nX: " + b"y" * (1 << 20) + b"\r\n\r\n", b"GET /" + b"y" * (1 << 20) + b" HTTP/1.1\r\nHost: x\r\n\r\n",
    b"GET / HTTP/1.1\r\n" + b"".join(b"X-%d: y\r\n" % i for i in range(20_000)) + b"\r\n",
    b"POST /collections/x/points/scroll HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nZZZ\r\n",
    b"POST /collections/x/points/scroll HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nFFFFFFFFFFFFFFFFFF\r\n",
    b"POST /collections/x/points/scroll HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip, unknown\r\nContent-Length: 2\r\n\r\n{}",
])
def test_malformed_http_is_rejected(canary, raw):
    """The server promptly returns an error or closes the connection."""
    with canary.client.raw_socket() as connection:
        send_until_rejected(connection, (raw[i:i + 65536] for i in range(0, len(raw), 65536)), len(raw))
        status, _ = read_response(connection)
    assert status is None or 400 <= status < 600


@pytest.mark.smoke
@pytest.mark.parametrize("path", ["/collections/%zz", "/collections/%", "/collections/a%00b", "/collections/a%2Fb", "/collections/" + "x" * 300,
                                  "/collections/%ff%fe", "/collections//points", "/collections/%20"])
def test_invalid_paths_are_rejected(rest, path):
    response = rest.get(path)
    assert response.status in (400, 404, 422), str(response)
    if response.body:
        assert response.error
