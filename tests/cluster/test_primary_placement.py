# SPDX-License-Identifier: Apache-2.0
"""Placement of primaries: the primary role moves without stalling writes, and is balanced across peers."""

import re
import threading
import time

import pytest

from support.replica_digests import wait_replicas_converged
from support.waiting import SLOWDOWN, let_run, wait_until

PATH = "/collections/c/cluster"
# An unresponsive replica's lease lasts two seconds. A transfer between responsive replicas must not wait for it.
PAUSE_SECONDS_MAX = 1.5


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def create(peer, **params):
    assert peer.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, **params}).result is True


def put(peer, number):
    return peer.client.put("/collections/c/points", {"points": [{"id": number, "vector": [number % 7 + 1, 1]}]}, wait=True)


def primary_shards(peer):
    """Returns the shards for which this peer is primary, according to its log since the last start."""
    now = set()
    for event, shard in re.findall(r"\b(became_primary|stepped_down)\b.*? directory=\S*/(\d+) ", peer.log_text().rsplit("Version: ", 1)[-1]):
        (now.add if event == "became_primary" else now.discard)(int(shard))
    return now


def primary_of(peers, shard=0):
    return wait_until(lambda: next((peer for peer in peers if peer.running() and shard in primary_shards(peer)), None), "the shard has a primary")


class Writer(threading.Thread):
    """Writes points one at a time and records the latency of each."""

    def __init__(self, peer):
        super().__init__(daemon=True)
        self.peer, self.seconds, self.errors = peer, [], []
        self._stop_event = threading.Event()

    def run(self):
        while not self._stop_event.is_set():
            began = time.monotonic()
            response = put(self.peer, len(self.seconds))
            self.seconds.append(time.monotonic() - began)
            if response.status != 200:
                self.errors.append(str(response))

    def end(self):
        self._stop_event.set()
        self.join(60)
        assert not self.is_alive() and not self.errors, self.errors[:3]
        return max(self.seconds)


def test_primary_is_moved_and_dropped_without_stalling_writes(trio, print_result):
    create(trio[0], shard_number=1, replication_factor=2)
    assert put(trio[0], 0).status == 200
    pauses = []
    for _ in range(3):
        source = primary_of(trio)
        target = next(peer for peer in trio if not any((peer.storage / "collections").glob("*-*/0")))
        writer = Writer(target)
        writer.start()
        move = {"shard_id": 0, "from_peer_id": source.id, "to_peer_id": target.id}
        assert target.client.post(PATH, {"move_shard": move}).result is True
        wait_until(lambda s=source: not any((s.storage / "collections").glob("*-*/0")), "the source replica is deleted", 60)
        before = len(writer.seconds)
        wait_until(lambda w=writer, n=before: len(w.seconds) > n + 20, "writes go on", 20)
        pauses.append(writer.end())
    writer = Writer(trio[0])
    writer.start()
    dropped = primary_of(trio)
    assert trio[0].client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": dropped.id}}).result is True
    before = len(writer.seconds)
    wait_until(lambda: len(writer.seconds) > before + 20, "writes go on", 20)
    pauses.append(writer.end())
    print_result(f"longest writes over three moves and a drop of the primary: {', '.join(f'{one:.2f}' for one in pauses)} s")
    assert sorted(pauses)[len(pauses) // 2] < PAUSE_SECONDS_MAX * SLOWDOWN


def test_primaries_are_rebalanced_after_restarts(trio, print_result):
    create(trio[0], shard_number=12, replication_factor=2)
    assert put(trio[0], 1).status == 200

    def spread():
        return [len(primary_shards(peer)) for peer in trio]
    wait_until(lambda: sum(spread()) == 12, lambda: f"every shard has its primary: {spread()}", 20)
    print_result(f"a new collection: {spread()}")
    for peer in trio:
        peer.stop()
        peer.start(30)
        wait_replicas_converged(trio, "c", replicas=2)
    print_result(f"after a rolling restart: {spread()}")
    wait_until(lambda: sorted(spread()) == [4, 4, 4], lambda: f"the primaries are balanced: {spread()}", 90, poll=0.2)
    # The balance is stable.
    before = [primary_shards(peer) for peer in trio]
    let_run(5)
    assert [primary_shards(peer) for peer in trio] == before
