# SPDX-License-Identifier: Apache-2.0
"""Slow, idle, numerous or flooding clients: other clients are still served, memory stays bounded, and no write is lost."""

import threading
import time

import pytest

from support.hostile_client import dribble, is_closed, raise_descriptor_limit
from support.server_process import MEMORY_FACTOR
from support.waiting import SLOWDOWN, Deadline, wait_until

MIB = 1 << 20
IDLE = 5000
SLOW = 500


@pytest.fixture
def start_server(new_server):
    """Returns a function that starts a server with the given service settings and a small collection of known points."""
    def start(**settings):
        server = new_server(settings={f"QDRANT__SERVICE__{key.upper()}": str(value) for key, value in settings.items()}).start()
        collection = server.client.collection("witness")
        collection.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        collection.upsert([{"id": i, "vector": [i, 0, 0, 0], "payload": {"n": i}} for i in range(50)]).result
        return server, collection
    return start


def slowest_request(collection, until, seconds=60):
    """Sends requests until `until()` is true, and returns the highest latency in seconds."""
    slowest = 0.0
    deadline = Deadline(seconds)
    while True:
        start = time.monotonic()
        assert collection.count().result == {"count": 50}
        slowest = max(slowest, time.monotonic() - start)
        if until():
            return slowest
        assert not deadline.passed(), "timed out waiting for the condition"


def connect_many(server, number):
    raise_descriptor_limit(number)
    return [server.client.raw_socket() for _ in range(number)]


def assert_descriptors_released(server, before):
    wait_until(lambda: server.open_descriptors() <= before + 8, "the server closes the connections", 20)


def test_thousands_of_idle_connections(start_server):
    server, collection = start_server(http_keep_alive_timeout_sec=120, http_client_request_timeout_sec=120)
    before, descriptors = server.resident_bytes(), server.open_descriptors()
    connections = connect_many(server, IDLE)
    try:
        request = b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"
        for connection in connections[: IDLE // 2]:
            connection.sendall(request)
        for connection in connections[: IDLE // 2]:
            assert connection.recv(4096).startswith(b"HTTP/1.1 200")
        per_connection = (server.resident_bytes() - before) / IDLE
        print(f"{IDLE} idle connections: {per_connection / 1024:.1f} KiB resident each")
        assert per_connection <= 32 * 1024 * MEMORY_FACTOR
        assert not any(is_closed(connection) for connection in connections)
        assert collection.count().result == {"count": 50}
    finally:
        for connection in connections:
            connection.close()
    assert_descriptors_released(server, descriptors)
    assert collection.count().result == {"count": 50}


def test_idle_connections_are_closed_after_the_timeout(start_server):
    server, collection = start_server(http_keep_alive_timeout_sec=1, http_client_request_timeout_sec=1)
    descriptors = server.open_descriptors()
    silent, served = connect_many(server, 20), connect_many(server, 20)
    for connection in served:
        connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n")
    wait_until(lambda: all(is_closed(c) for c in silent + served), "idle connections are closed", 20)
    for connection in silent + served:
        connection.close()
    assert_descriptors_released(server, descriptors)
    assert collection.count().result == {"count": 50}


@pytest.mark.parametrize("where", ["head", "body"])
def test_slow_senders_are_disconnected_and_other_clients_are_served(start_server, where):
    server, collection = start_server(http_client_request_timeout_sec=6)
    before = server.resident_bytes()
    connections = connect_many(server, SLOW)
    request_start = b"PUT /collections/witness/points?wait=true HTTP/1.1\r\nHost: x\r\n"
    if where == "body":
        request_start += b"Content-Length: 100000\r\n\r\n"
    for connection in connections:
        connection.sendall(request_start)
    alive = list(connections)

    def all_disconnected():
        alive[:] = [c for c in alive if not is_closed(c) and dribble(c)]
        return not alive
    try:
        slowest = slowest_request(collection, all_disconnected)
        print(f"{SLOW} clients that send the request {where} slowly: maximum latency of another client {slowest * 1000:.0f} ms")
        assert slowest < 5.0 * SLOWDOWN
        assert server.resident_bytes() - before < 64 * MIB * MEMORY_FACTOR
    finally:
        for connection in connections:
            connection.close()
    assert collection.ids() == list(range(50))


@pytest.mark.parametrize("path", ["scroll", "query"])
def test_slow_readers_of_large_responses(start_server, path):
    """Ten clients request 120 MB each and do not read it. Some get a 503, small requests are not delayed, and a later retry succeeds."""
    server, collection = start_server(http_client_disconnect_timeout_sec=20)
    big = server.client.collection("big")
    big.create({"vectors": {"size": 4, "distance": "Dot"}}).result
    for first in range(0, 6000, 500):
        big.upsert([{"id": i, "vector": [1, 2, 3, 4], "payload": {"text": "x" * 20_000}} for i in range(first, first + 500)]).result
    descriptors, before = server.open_descriptors(), server.resident_bytes()
    server.begin_peak()
    connections = connect_many(server, 10)
    body = b'{"limit":1000000,"with_payload":true}'
    for connection in connections:
        connection.sendall(f"POST /collections/big/points/{path} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
    served = iter(range(200))
    slowest = slowest_request(collection, lambda: next(served, None) is None)
    assert slowest < 5.0 * SLOWDOWN
    heads = [connection.recv(4096) for connection in connections]
    growth = server.peak_bytes() - before
    print(f"10 slow readers of 120 MB: peak memory growth {growth / MIB:.0f} MiB, maximum latency of another client {slowest * 1000:.0f} ms")
    assert growth < 1200 * MIB * MEMORY_FACTOR
    rejected = [head for head in heads if not head.startswith(b"HTTP/1.1 200")]
    assert 0 < len(rejected) < 10, [head[:40] for head in heads]
    assert all(head.startswith(b"HTTP/1.1 503") and b"\r\nretry-after: 1\r\n" in head for head in rejected), rejected
    for connection in connections:
        connection.close()
    assert_descriptors_released(server, descriptors)
    response = big.client.post(f"/collections/big/points/{path}", {"limit": 1_000_000, "with_payload": True})
    assert len(response.result["points"]) == 6000


def test_oversized_response_is_rejected_with_advice(start_server):
    server, collection = start_server()
    big = server.client.collection("big")
    big.create({"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 2}).result
    for first in range(0, 300, 20):
        big.upsert([{"id": i, "vector": [1, 2, 3, 4], "payload": {"n": i, "text": "x" * 1_000_000}} for i in range(first, first + 20)]).result
    before = server.resident_bytes()
    server.begin_peak()
    text = big.scroll(limit=1000).expect_error(400, "the response is larger than 256 MiB: request fewer points (`limit`)")
    assert "`with_payload`" in text
    assert server.peak_bytes() - before < 700 * MIB * MEMORY_FACTOR
    assert len(big.scroll(limit=1000, with_payload=["n"]).result["points"]) == 300
    assert len(big.scroll(limit=100).result["points"]) == 100


def test_filters_on_large_payloads(new_server):
    """Twelve concurrent filters read a payload of 14 million numbers, which takes about twelve times its JSON size once parsed."""
    server = new_server(settings={"QDRANT__STORAGE__PERFORMANCE__MAX_SEARCH_THREADS": "12"}).start()
    server.client.timeout = 300  # Some requests wait until others release memory.
    collection = server.client.collection("large")
    collection.create({"vectors": {"size": 4, "distance": "Dot"}}).result
    payload = '{"big":[7' + ",1" * 14_000_000 + '],"k":"v"}'
    response = server.client.request("PUT", f"{collection.path}/points?wait=true",
                                     raw='{"points":[{"id":1,"vector":[1,2,3,4],"payload":' + payload + "}]}")
    assert response.status == 200, str(response)
    for key, value, limit_mib in (("k", "v", 700), ("big", 7, 1300)):
        before = server.resident_bytes()
        server.begin_peak()
        responses = [None] * 12

        def count(i):
            responses[i] = collection.count(filter={"must": [{"key": key, "match": {"value": value}}]})
        threads = [threading.Thread(target=count, args=(i,)) for i in range(12)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        assert [response.result for response in responses] == [{"count": 1}] * 12
        growth = server.peak_bytes() - before
        print(f"12 filters on `{key}` of a 28 MB payload: peak memory growth {growth / MIB:.0f} MiB")
        assert growth < limit_mib * MIB * MEMORY_FACTOR


def test_connection_churn(start_server):
    server, collection = start_server()
    descriptors, before = server.open_descriptors(), server.resident_bytes()
    for round_number in range(3000):
        with server.client.raw_socket() as connection:
            if round_number % 3:
                connection.sendall(b"GET /collections HTTP/1.1\r\n" if round_number % 3 == 1 else b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n")
    assert collection.count().result == {"count": 50}
    assert_descriptors_released(server, descriptors)
    assert server.resident_bytes() - before < 64 * MIB * MEMORY_FACTOR


def test_writers_faster_than_the_disk(start_server):
    """With wait=false, excess writes are rejected promptly, and accepted writes are stored and survive a restart."""
    server, collection = start_server()
    flood = server.client.collection("flood")
    flood.create({"vectors": {"size": 64, "distance": "Dot"}, "shard_number": 2}).result
    stop = Deadline(5)
    accepted, rejected, peak = [], [], [0]

    def write(worker):
        number = 0
        while not stop.passed():
            ids = [worker * 1_000_000 + number * 8 + i for i in range(8)]
            response = flood.upsert([{"id": i, "vector": [1.0] * 64, "payload": {"text": "y" * 8192}} for i in ids], wait=False)
            if response.status == 200:
                accepted.extend(ids)
            else:
                assert response.status in (429, 503), str(response)
                assert response.status != 429 or int(response.headers["retry-after"]) >= 0
                rejected.append(worker)
            number += 1
            peak[0] = max(peak[0], server.resident_bytes())
    failures = []

    def guarded(worker):
        try:
            write(worker)
        except BaseException as failure:  # noqa: BLE001 - reported by the main thread
            failures.append(failure)
    threads = [threading.Thread(target=guarded, args=(worker,)) for worker in range(1, 17)]
    for thread in threads:
        thread.start()
    slowest = slowest_request(collection, stop.passed)
    for thread in threads:
        thread.join()
    assert not failures, failures[0]
    print(f"{len(accepted)} points accepted, {len(rejected)} requests rejected, peak {peak[0] / MIB:.0f} MiB, "
          f"maximum latency of another client {slowest * 1000:.0f} ms")
    assert accepted and slowest < 5.0 * SLOWDOWN
    assert peak[0] < 1024 * MIB * MEMORY_FACTOR
    flood.upsert([{"id": 1, "vector": [1.0] * 64}]).result
    assert flood.count().result == {"count": len(accepted) + 1}
    server.stop()
    server.start()
    assert server.client.collection("flood").count().result == {"count": len(accepted) + 1}
    assert server.client.collection("witness").ids() == list(range(50))


def test_graceful_shutdown_under_write_load(start_server):
    """After SIGTERM, requests in flight succeed or fail cleanly and new ones are rejected. Every accepted write survives."""
    server, _ = start_server()
    accepted, failures = [], []

    def write(worker):
        client = server.client
        number = 0
        while True:
            try:
                point = worker * 1_000_000 + number
                response = client.collection("witness").upsert([{"id": point, "vector": [1, 2, 3, 4]}])
            except Exception:  # noqa: BLE001 - the server has shut down, as expected
                return
            if response.status != 200:
                if response.status not in (503, 429, 500):
                    failures.append(str(response))
                return
            accepted.append(point)
            number += 1
    threads = [threading.Thread(target=write, args=(worker,)) for worker in range(1, 9)]
    for thread in threads:
        thread.start()
    wait_until(lambda: len(accepted) > 200, "the writers make progress", 30)
    assert server.stop() == 0
    for thread in threads:
        thread.join()
    assert not failures, failures[0]
    server.start()
    collection = server.client.collection("witness")
    found = set(collection.ids())
    assert set(accepted) <= found and set(range(50)) <= found
