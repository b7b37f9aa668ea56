# SPDX-License-Identifier: Apache-2.0
"""Replicated shards: acknowledged writes survive the loss of any peer, and the replicas stay identical."""

import threading
import time
from types import SimpleNamespace

import pytest

from support.replica_digests import wait_replicas_converged
from support.rest_client import NoResponse, RestClient
from support.waiting import wait_until


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def create(peer, factor, shards=3, **params):
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor, **params}
    assert peer.client.put("/collections/c", body).result is True


def put(peer, numbers, value=0, **query):
    points = [{"id": number, "vector": [number % 7 + 1, 1], "payload": {"v": value}} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True, **query)


def content(peer):
    """Returns all points as read through this peer."""
    points, offset = {}, None
    while True:
        body = {"limit": 1000, "with_vector": True}
        if offset is not None:
            body["offset"] = offset
        page = peer.client.post("/collections/c/points/scroll", body).result
        points.update({one["id"]: (one["payload"], one["vector"]) for one in page["points"]})
        offset = page["next_page_offset"]
        if offset is None:
            return points


def count(peer):
    return peer.client.post("/collections/c/points/count", {"exact": True}).result["count"]


def test_write_through_any_peer_is_immediately_readable_on_another(trio):
    create(trio[0], 2)
    for number in range(60):
        assert put(trio[number % 3], [number]).status == 200
        assert count(trio[(number + 1) % 3]) == number + 1
    views = [content(peer) for peer in trio]
    assert len(views[0]) == 60 and views[0] == views[1] == views[2]


class Writer(threading.Thread):
    """Writes points one at a time through the running peers, and records the acknowledgements and the longest gap between them.

    `disconnects` lists requests whose connection closed without a response, so that their outcome is unknown.
    """

    def __init__(self, peers, first):
        super().__init__(daemon=True)
        self.peers, self.next = list(peers), first
        self.acknowledged, self.longest = [], 0.0
        self.errors, self.disconnects = [], []
        self._stop_now = threading.Event()

    def run(self):
        last = time.monotonic()
        while not self._stop_now.is_set():
            peer = self.peers[self.next % len(self.peers)]
            number, self.next = self.next, self.next + 1
            try:
                response = self.send(peer, number)
            except NoResponse as error:
                if not isinstance(error.__cause__, ConnectionRefusedError):
                    self.disconnects.append(str(error))
                continue
            if response.status != 200:
                self.errors.append(response.text)
                continue
            now = time.monotonic()
            self.longest, last = max(self.longest, now - last), now
            self.acknowledged.append(number)

    def send(self, peer, number):
        return put(peer, [number], number)

    def end(self):
        self._stop_now.set()
        self.join(70)
        assert not self.is_alive()


@pytest.mark.parametrize("factor", [2, 3])
def test_no_acknowledged_write_is_lost_when_a_peer_is_killed(trio, print_result, factor):
    create(trio[0], factor)
    put(trio[0], range(200))
    victim = trio[1]
    others = [peer for peer in trio if peer is not victim]
    writer = Writer(others, 1000)
    writer.start()
    wait_until(lambda: len(writer.acknowledged) > 50, "writes succeed", 20)
    victim.kill()
    before = len(writer.acknowledged)
    wait_until(lambda: len(writer.acknowledged) > before + 50, lambda: f"writes succeed again: {writer.errors[-3:]}", 30)
    writer.end()
    print_result(f"factor {factor}: longest pause of writes after a kill: {writer.longest:.2f} s, errors {writer.errors[:3]}")
    expected = set(range(200)) | set(writer.acknowledged)
    for peer in others:
        assert expected <= set(content(peer))
    # Searches are unaffected.
    assert others[0].client.post("/collections/c/points/search", {"vector": [1, 1], "limit": 5}).status == 200
    victim.start(30)
    put(others[0], range(5000, 5010))
    expected |= set(range(5000, 5010))
    wait_until(lambda: expected <= set(content(victim)), "the restarted peer serves all points", 20)
    assert content(victim) == content(others[0])
    wait_replicas_converged(trio, "c", replicas=factor)


def test_suspended_primary_fails_over_and_rejoins(trio):
    create(trio[0], 2)
    put(trio[0], range(100))
    victim = trio[2]
    others = [peer for peer in trio if peer is not victim]
    victim.pause()
    try:
        # A suspended peer does not refuse connections, so only a heartbeat timeout detects it.
        assert put(others[0], range(100, 200)).status == 200
        assert count(others[1]) == 200
    finally:
        victim.resume()
    expected = content(others[0])
    assert len(expected) == 200
    wait_until(lambda: content(victim) == expected, "the resumed peer serves all points", 20)
    wait_replicas_converged(trio, "c", replicas=2)


def test_expired_client_timeout_is_not_a_failure(trio):
    create(trio[0], 2, shards=1)
    assert put(trio[0], range(10)).result["status"] == "completed"
    holders = {replica["peer_id"] for peer in trio for replica in peer.client.get("/collections/c/cluster").result["remote_shards"]}
    victim = next(peer for peer in trio if peer.id in holders)
    others = [peer for peer in trio if peer is not victim]
    victim.pause()
    try:
        # Whether the victim is primary or not, one second is too short to remove it from the in-sync set.
        assert put(others[0], [10], timeout=1).result["status"] == "wait_timeout"
        # The timeout does not apply to a request that does not wait for the write to be applied.
        response = others[1].client.put("/collections/c/points", {"points": [{"id": 11, "vector": [1, 1]}]}, timeout=0)
        assert response.result["status"] == "acknowledged"
    finally:
        victim.resume()
    wait_until(lambda: 11 in content(others[0]), "the acknowledged write is applied", 20)


class Reader(Writer):
    """Searches instead of writing. `acknowledged` lists the successful searches."""

    def send(self, peer, number):
        return peer.client.post("/collections/c/points/search", {"vector": [1, 1], "limit": 50})


def test_rolling_restart_under_load_causes_no_errors(trio, print_result):
    create(trio[0], 2)
    put(trio[0], range(100))
    # Disable retries, so that every dropped connection is noticed.
    endpoints = [SimpleNamespace(client=RestClient(peer.host, peer.reserved_http_port, retry=False)) for peer in trio]
    writers = [Writer([endpoint], 100_000 * (place + 1)) for place, endpoint in enumerate(endpoints)]
    busy = [*writers, *(Reader([endpoint], 0) for endpoint in endpoints)]
    for one in busy:
        one.start()
    for peer in trio:
        before = [len(one.acknowledged) for one in busy]
        wait_until(lambda before=before: all(len(one.acknowledged) > number + 20 for one, number in zip(busy, before)), "all clients make progress", 20)
        assert peer.stop() == 0
        peer.start(30)
    for one in busy:
        one.end()
    print_result(f"rolling restart: longest pause {max(one.longest for one in busy):.2f} s, {sum(len(one.acknowledged) for one in busy)} responses, "
                 f"{sum(len(one.disconnects) for one in busy)} connections dropped")
    assert [one.errors for one in busy] == [[]] * len(busy)
    assert [one.disconnects for one in busy] == [[]] * len(busy)
    expected = set(range(100)).union(*(writer.acknowledged for writer in writers))
    for peer in trio:
        wait_until(lambda peer=peer: expected <= set(content(peer)), "every peer serves all points", 20)
    wait_replicas_converged(trio, "c", replicas=2)
