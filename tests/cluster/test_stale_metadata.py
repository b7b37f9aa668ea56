# SPDX-License-Identifier: Apache-2.0
"""A peer that was frozen must not route by the metadata that it had before."""

import http.client
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from support.waiting import SLOWDOWN, wait_until

POINTS = 300


def create(peer: Any, name: str, replicas: int) -> None:
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": replicas}
    assert peer.client.put(f"/collections/{name}", body).result is True


def switch_alias(peer: Any, target: str) -> None:
    action = {"create_alias": {"alias_name": "live", "collection_name": target}}
    assert peer.client.post("/collections/aliases", {"actions": [action]}).result is True


def send(peer: Any, method: str, path: str, body: Any = None) -> http.client.HTTPConnection:
    """Sends a request without waiting for the response, so that it is queued at a frozen peer."""
    connection = http.client.HTTPConnection(peer.host, peer.reserved_http_port, timeout=60 * SLOWDOWN)
    connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    return connection


def receive(connection: http.client.HTTPConnection) -> Any:
    try:
        response = connection.getresponse()
        body = response.read()
        assert response.status == 200, body
        return json.loads(body)["result"]
    finally:
        connection.close()


def test_a_thawed_peer_follows_an_alias_switch_and_a_resharding(new_cluster: Any) -> None:
    cluster = new_cluster(3)
    frozen, other = cluster.followers()
    for name in ("blue", "green"):
        create(other, name, replicas=3)
    # With three replicas the resharding would wait for the frozen peer, which might hold writes without quorum.
    create(other, "resharded", replicas=2)
    switch_alias(other, "blue")
    assert other.client.collection("resharded").upsert([{"id": n, "vector": [n, 1]} for n in range(POINTS)]).status == 200
    count_path = "/collections/resharded/points/count"
    reading, finished = threading.Event(), threading.Event()

    def count_continuously() -> set[int]:
        """One of these reads is likely to be in flight when the peer freezes."""
        counts = set()
        while not finished.is_set():
            counts.add(receive(send(frozen, "POST", count_path, {"exact": True}))["count"])
            reading.set()
        return counts

    with ThreadPoolExecutor(3) as pool:
        readers = [pool.submit(count_continuously) for _ in range(3)]
        try:
            wait_until(reading.is_set, "the first count")
            frozen.pause()
            switch_alias(other, "green")
            start = {"start_resharding": {"direction": "up", "peer_id": other.id}}
            assert other.client.post("/collections/resharded/cluster", start).result is True
            wait_until(lambda: not other.client.get("/collections/resharded/cluster").result.get("resharding_operations"),
                       "the resharding ends", 60, poll=0.1)
            upserts = [send(frozen, "PUT", "/collections/live/points?wait=true", {"points": [{"id": n, "vector": [1, 1]}]})
                       for n in range(4)]
            count = send(frozen, "POST", count_path, {"exact": True})
        finally:
            finished.set()
            frozen.resume()
        assert [reader.result() - {POINTS} for reader in readers] == [set()] * 3
    assert receive(count)["count"] == POINTS
    assert [receive(upsert)["status"] for upsert in upserts] == ["completed"] * 4
    assert [other.client.collection(name).count(exact=True).result["count"] for name in ("blue", "green")] == [0, 4]
