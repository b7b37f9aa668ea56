# SPDX-License-Identifier: Apache-2.0
"""Reads stop on every peer at their deadline, and when their client disconnects."""

import contextlib
import json
import socket
from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import grpc as api

from support.process_costs import cpu_seconds
from support.waiting import SLOWDOWN, wait_until

Json = Any
WORDS = [f"absent{i}" for i in range(2000)]
# Evaluating this filter on all points would take minutes.
SLOW = {"should": [{"key": "text", "match": {"text": word}} for word in WORDS]}
# Generous, because it includes what an idle peer uses while the test watches it.
CPU_SECONDS_AFTER_THE_END_MAX = 0.5 * SLOWDOWN


@pytest.fixture
def cluster(new_cluster: Any) -> Any:
    """Each of the two peers has one shard."""
    peers = new_cluster(2)
    collection = peers[0].client.collection("c")
    assert collection.create({"vectors": {"size": 1, "distance": "Dot"}, "shard_number": 2, "replication_factor": 1}).result
    assert collection.create_index("n", "integer").result
    assert collection.upsert([{"id": i, "vector": [i], "payload": {"n": i, "text": "some words " * 1000}} for i in range(400)]).result
    return peers


def cpu(peer: Any) -> float:
    return cpu_seconds(peer.process.pid)


def assert_work_stops(peers: Any) -> None:
    at_the_end = [cpu(peer) for peer in peers]
    samples = [at_the_end]

    def idle() -> bool:
        samples.append([cpu(peer) for peer in peers])
        assert max(now - then for now, then in zip(samples[-1], at_the_end)) < CPU_SECONDS_AFTER_THE_END_MAX
        return len(samples) > 2 and max(now - then for now, then in zip(samples[-1], samples[-2])) < 0.01

    wait_until(idle, "the peers are idle", poll=0.1)


def wait_busy(peers: Any) -> None:
    before = [cpu(peer) for peer in peers]
    wait_until(lambda: all(cpu(peer) - then > 0.15 for peer, then in zip(peers, before)), "the peers work on the request")


@contextlib.contextmanager
def sent(peer: Any, path: str, body: Json) -> Iterator[socket.socket]:
    text = json.dumps(body)
    with peer.client.raw_socket() as connection:
        connection.sendall(f"POST /collections/c/{path} HTTP/1.1\r\nHost: test\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        yield connection


def test_a_disconnect_stops_every_kind_of_read(cluster: Any) -> None:
    search = {"query": [1], "filter": SLOW}
    requests: dict[str, Json] = {
        "points/count": {"filter": SLOW}, "points/scroll": {"filter": SLOW}, "facet": {"key": "n", "filter": SLOW},
        "points/query/batch": {"searches": [search] * 2}, "points/query/groups": {**search, "group_by": "n"},
        "points/search/matrix/pairs": {"filter": SLOW}}
    for path, body in requests.items():
        with sent(cluster[0], path, body):
            wait_busy(cluster)
        assert_work_stops(cluster)

    conditions = [api.Condition(field=api.FieldCondition(key="text", match=api.Match(text=word))) for word in WORDS]
    with grpc.insecure_channel(f"{cluster[0].host}:{cluster[0].grpc_port}") as channel:
        call = api.PointsStub(channel).Count.future(api.CountPoints(collection_name="c", exact=True, filter=api.Filter(should=conditions)))
        wait_busy(cluster)
        assert call.cancel()
        assert_work_stops(cluster)

    with sent(cluster[0], "points/count", {"filter": SLOW}):
        wait_busy(cluster)
        cluster[0].kill()
    assert_work_stops([cluster[1]])


def test_a_half_closed_connection_is_served_until_the_deadline(cluster: Any) -> None:
    with sent(cluster[0], "points/count?timeout=1", {"filter": SLOW}) as connection:
        connection.shutdown(socket.SHUT_WR)
        response = connection.makefile("rb").read()
    assert response.startswith(b"HTTP/1.1 408 Request Timeout\r\n")
    assert json.loads(response.partition(b"\r\n\r\n")[2])["time"] >= 1
    assert_work_stops(cluster)
