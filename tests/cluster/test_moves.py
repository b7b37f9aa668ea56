# SPDX-License-Identifier: Apache-2.0
"""Copies of shards are added, moved, and filled anew where the log does not reach back: whole states between peers."""

import random
import threading

import pytest

from support.rest_client import NotAnswering
from support.waiting import let_run, wait_until

PATH = "/collections/c/cluster"
# What copies in sync do not need goes from the log a second after the last write.
SHORT_LOG = {"QDRANT__CLUSTER__REPLICATION__LOG_TAIL_MB": "0", "QDRANT__STORAGE__OPTIMIZERS__FLUSH_INTERVAL_SEC": "1"}
LOG_CUT_SECONDS = 2.5


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3, settings=SHORT_LOG)


def create(peer, **params):
    assert peer.client.put("/collections/c", {"vectors": {"size": 4, "distance": "Dot"}, **params}).result is True


def put(peer, numbers, filler=0):
    points = [{"id": n, "vector": [n % 7 + 1, 1, 0, n % 3], "payload": {"v": n, "text": "x" * filler}} for n in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True)


def content(peer):
    points, offset = {}, None
    while True:
        page = peer.client.post("/collections/c/points/scroll", {"limit": 1000, "with_vector": True, "offset": offset}).result
        points.update({one["id"]: (one["payload"], one["vector"]) for one in page["points"]})
        offset = page["next_page_offset"]
        if offset is None:
            return points


def copies(peer):
    """{shard: {peer id: state}} as `peer` tells it, and the transfers."""
    view = peer.client.get(PATH).result
    shards = {}
    for one in view["local_shards"]:
        shards.setdefault(one["shard_id"], {})[view["peer_id"]] = one["state"]
    for one in view["remote_shards"]:
        shards.setdefault(one["shard_id"], {})[one["peer_id"]] = one["state"]
    return shards, view["shard_transfers"]


def wait_copies(peers, expected, seconds=30):
    """Every one of `peers` tells these copies of shard 0, all active, and no transfer."""
    wanted = {peer.id: "Active" for peer in expected}

    def told():
        return all(shards.get(0) == wanted and not transfers for shards, transfers in map(copies, peers))
    wait_until(told, lambda: f"{wanted} is told: {[copies(peer) for peer in peers]}", seconds, poll=0.05)


def owner_of(cluster):
    """The peer that has the only copy of shard 0."""
    owner, = copies(cluster[0])[0][0]
    return next(peer for peer in cluster if peer.id == owner)


def transfer(kind, source, target, **more):
    return {kind: {"shard_id": 0, "from_peer_id": source.id, "to_peer_id": target.id, **more}}


def folders(peer):
    """Of copies of shard 0 on the disk."""
    return list((peer.storage / "collections").glob("*-*/0"))


class Load(threading.Thread):
    """Writes points and searches through all peers until it is ended."""

    def __init__(self, peers, first):
        super().__init__(daemon=True)
        self.peers, self.next = list(peers), first
        self.acknowledged, self.errors, self.searches = [], [], 0
        self._over = threading.Event()

    def run(self):
        while not self._over.is_set():
            peer = self.peers[self.next % len(self.peers)]
            number, self.next = self.next, self.next + 1
            try:
                answer = put(peer, [number])
                found = peer.client.post("/collections/c/points/count", {"exact": True, "filter": {"must": [{"has_id": [0, 1, 2]}]}})
            except NotAnswering as cut:
                self.errors.append(str(cut))
                continue
            if answer.status == 200:
                self.acknowledged.append(number)
            else:
                self.errors.append(str(answer))
            if found.status == 200 and found.result["count"] == 3:
                self.searches += 1
            else:
                self.errors.append(str(found))

    def end(self):
        self._over.set()
        self.join(70)
        assert not self.is_alive() and not self.errors, self.errors[:5]
        return set(self.acknowledged)


def test_a_shard_is_replicated_and_moved_under_load(trio, say):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    first, second = (peer for peer in trio if peer is not owner)
    assert put(owner, range(3000), filler=200).status == 200
    let_run(LOG_CUT_SECONDS)
    load = Load(trio, 10_000)
    load.start()
    assert first.client.post(PATH, transfer("replicate_shard", owner, first, method="stream_records")).result is True
    wait_copies(trio, [owner, first])
    assert "copy_installed" in first.log_text()
    # Away from the peer that reigns.
    assert second.client.post(PATH, transfer("move_shard", owner, second)).result is True
    wait_copies(trio, [first, second])
    wait_until(lambda: not folders(owner), "the files of the moved copy are gone")
    before = len(load.acknowledged)
    wait_until(lambda: len(load.acknowledged) > before + 20, "writes go on", 20)
    expected = load.end() | set(range(3000))
    say(f"{len(load.acknowledged)} writes and {load.searches} searches meanwhile")
    views = [content(peer) for peer in trio]
    assert set(views[0]) == expected and views[0] == views[1] == views[2]
    # Back to one copy, which has everything alone.
    assert owner.client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": first.id}}).result is True
    wait_copies(trio, [second])
    assert content(owner) == views[0]
    refused = owner.client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": second.id}})
    refused.expect_error(400, "must have at least one active replica")


def test_a_copy_is_active_once_its_index_is_complete(new_cluster, say):
    # By the log, which has no index.
    trio = new_cluster(3)
    create(trio[0], vectors={"size": 64, "distance": "Dot"}, shard_number=1, hnsw_config={"m": 32, "ef_construct": 400},
           optimizers_config={"indexing_threshold": 1})
    owner = owner_of(trio)
    target, third = (peer for peer in trio if peer is not owner)
    chance = random.Random(7)
    for first in range(0, 12_000, 1000):
        points = [{"id": n, "vector": [chance.uniform(-1, 1) for _ in range(64)]} for n in range(first, first + 1000)]
        assert owner.client.put("/collections/c/points", {"points": points}, wait=True).status == 200

    def linked(peer):
        return peer.client.get("/collections/c").result["indexed_vectors_count"]
    wait_until(lambda: linked(owner) >= 12_000, lambda: f"all is linked at the source: {linked(owner)}", 60)
    assert third.client.post(PATH, transfer("move_shard", owner, target)).result is True
    wait_until(lambda: not copies(target)[1], "the transfer has ended", 60, poll=0.02)
    found = linked(target)
    say(f"{found} of 12000 vectors were linked when the copy became active")
    assert found >= 12_000
    wait_copies(trio, [target])


def test_a_peer_that_fell_behind_the_log_is_filled_anew(trio):
    create(trio[0], shard_number=1, replication_factor=2)
    assert put(trio[0], range(500)).status == 200
    holders = [peer for peer in trio if peer.id in copies(trio[0])[0][0]]
    victim = holders[0]
    others = [peer for peer in trio if peer is not victim]
    victim.kill()
    assert put(others[0], range(500, 1500)).status == 200
    assert others[0].client.post("/collections/c/points/delete", {"points": list(range(100))}, wait=True).status == 200
    let_run(LOG_CUT_SECONDS)
    victim.start(30)
    wait_copies(trio, holders)
    assert "copy_installed" in victim.log_text()
    # It holds all by itself.
    other = next(peer for peer in holders if peer is not victim)
    expected = content(others[0])
    assert set(expected) == set(range(100, 1500))
    other.kill()
    wait_until(lambda: content(victim) == expected, "the filled copy tells all", 20)


def test_a_transfer_is_aborted_and_leaves_nothing(trio):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    # The target stands still below, which shall cost no election.
    leader = trio.wait_leader()
    target, other = sorted((peer for peer in trio if peer is not owner), key=lambda peer: peer is leader)
    assert put(owner, range(200)).status == 200
    let_run(LOG_CUT_SECONDS)
    unknown = owner.client.post(PATH, transfer("abort_transfer", owner, target))
    unknown.expect_error(404, f"Shard transfer {owner.id} -> {target.id} for collection c:0 does not exist")
    same = owner.client.post(PATH, transfer("restart_transfer", owner, target, method="snapshot"))
    assert same.status == 404
    inactive = owner.client.post(PATH, transfer("move_shard", other, target))
    inactive.expect_error(400, f"Shard 0 is not active on peer {other.id}")
    # The target takes part in nothing, so that the transfer stays.
    target.pause()
    try:
        owner.client.post(PATH, transfer("move_shard", owner, target, method="wal_delta"), timeout=30)
        listed = wait_until(lambda: copies(owner)[1], "the transfer is listed", 20)
        assert [(one["from"], one["to"], one["sync"]) for one in listed] == [(owner.id, target.id, False)]
        again = owner.client.post(PATH, transfer("replicate_shard", owner, other), timeout=30)
        again.expect_error(400, f"Shard 0 is already involved in transfer {owner.id} -> {target.id}")
        owner.client.post(PATH, transfer("abort_transfer", owner, target), timeout=30)
        wait_until(lambda: copies(owner) == ({0: {owner.id: "Active"}}, []), "the transfer is over", 20)
    finally:
        target.resume()
    wait_copies(trio, [owner])
    wait_until(lambda: not folders(target), "nothing is left on the target")
    assert set(content(target)) == set(range(200))


@pytest.mark.parametrize("victim_is", ["target", "source"])
def test_a_peer_killed_in_the_middle_leaves_a_clean_state(trio, victim_is):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    target, other = (peer for peer in trio if peer is not owner)
    for start in range(0, 3000, 500):
        assert put(owner, range(start, start + 500), filler=5000).status == 200
    let_run(LOG_CUT_SECONDS)
    assert other.client.post(PATH, transfer("replicate_shard", owner, target), timeout=30).result is True
    wait_until(lambda: "copy_made" in owner.log_text(), "the state is made", 20, poll=0.002)
    victim = target if victim_is == "target" else owner
    victim.kill()
    if victim is target:
        assert set(content(other)) == set(range(3000)), "the source serves on"
        assert put(other, [5000]).status == 200
    victim.start(30)
    expected = set(range(3000)) | ({5000} if victim is target else set())
    # A copy that was given up is filled anew, as every dead one.
    wait_copies(trio, [owner, target], 40)
    assert set(content(other)) == expected
    owner.kill()
    wait_until(lambda: set(content(target)) == expected, "the new copy has all", 20)
    assert not list((target.storage / "copies").glob("*/*")), "no half copy is left"
