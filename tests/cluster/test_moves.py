# SPDX-License-Identifier: Apache-2.0
"""Replicas are added, moved and resynced, by snapshot transfer if the log no longer reaches back far enough."""

import random
import threading

import pytest

from support.rest_client import NoResponse
from support.waiting import let_run, wait_until

PATH = "/collections/c/cluster"
# Log entries that no in-sync replica needs are truncated one second after the last write.
SHORT_LOG = {"QDRANT__CLUSTER__REPLICATION__LOG_TAIL_MB": "0", "QDRANT__STORAGE__OPTIMIZERS__FLUSH_INTERVAL_SEC": "1"}
LOG_TRUNCATION_SECONDS = 2.5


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


def replicas(peer):
    """Returns {shard: {peer id: state}} as `peer` reports it, and the transfers."""
    view = peer.client.get(PATH).result
    shards = {}
    for one in view["local_shards"]:
        shards.setdefault(one["shard_id"], {})[view["peer_id"]] = one["state"]
    for one in view["remote_shards"]:
        shards.setdefault(one["shard_id"], {})[one["peer_id"]] = one["state"]
    return shards, view["shard_transfers"]


def wait_replicas(peers, expected, seconds=30):
    """Waits until all `peers` report Active replicas of shard 0 on exactly the `expected` peers, and no transfer."""
    wanted = {peer.id: "Active" for peer in expected}

    def reported():
        return all(shards.get(0) == wanted and not transfers for shards, transfers in map(replicas, peers))
    wait_until(reported, lambda: f"the peers report {wanted}: {[replicas(peer) for peer in peers]}", seconds, poll=0.05)


def owner_of(cluster):
    """Returns the peer that has the only replica of shard 0."""
    owner, = replicas(cluster[0])[0][0]
    return next(peer for peer in cluster if peer.id == owner)


def transfer(kind, source, target, **more):
    return {kind: {"shard_id": 0, "from_peer_id": source.id, "to_peer_id": target.id, **more}}


def replica_directories(peer):
    """Returns the peer's directories for replicas of shard 0."""
    return list((peer.storage / "collections").glob("*-*/0"))


class Load(threading.Thread):
    """Writes and reads through all peers until `end` is called."""

    def __init__(self, peers, first):
        super().__init__(daemon=True)
        self.peers, self.next = list(peers), first
        self.acknowledged, self.errors, self.searches = [], [], 0
        self._stop_event = threading.Event()

    def run(self):
        while not self._stop_event.is_set():
            peer = self.peers[self.next % len(self.peers)]
            number, self.next = self.next, self.next + 1
            try:
                response = put(peer, [number])
                found = peer.client.post("/collections/c/points/count", {"exact": True, "filter": {"must": [{"has_id": [0, 1, 2]}]}})
            except NoResponse as error:
                self.errors.append(str(error))
                continue
            if response.status == 200:
                self.acknowledged.append(number)
            else:
                self.errors.append(str(response))
            if found.status == 200 and found.result["count"] == 3:
                self.searches += 1
            else:
                self.errors.append(str(found))

    def end(self):
        self._stop_event.set()
        self.join(70)
        assert not self.is_alive() and not self.errors, self.errors[:5]
        return set(self.acknowledged)


def test_a_shard_is_replicated_and_moved_under_load(trio, print_result):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    first, second = (peer for peer in trio if peer is not owner)
    assert put(owner, range(3000), filler=200).status == 200
    let_run(LOG_TRUNCATION_SECONDS)
    load = Load(trio, 10_000)
    load.start()
    assert first.client.post(PATH, transfer("replicate_shard", owner, first, method="stream_records")).result is True
    wait_replicas(trio, [owner, first])
    assert "snapshot_transfer_finished" in first.log_text()
    # Move the shard away from its primary.
    assert second.client.post(PATH, transfer("move_shard", owner, second)).result is True
    wait_replicas(trio, [first, second])
    wait_until(lambda: not replica_directories(owner), "the files of the moved replica are deleted")
    before = len(load.acknowledged)
    wait_until(lambda: len(load.acknowledged) > before + 20, "writes go on", 20)
    expected = load.end() | set(range(3000))
    print_result(f"{len(load.acknowledged)} writes and {load.searches} searches during the transfers")
    views = [content(peer) for peer in trio]
    assert set(views[0]) == expected and views[0] == views[1] == views[2]
    # Go back to one replica, which must have all the data.
    assert owner.client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": first.id}}).result is True
    wait_replicas(trio, [second])
    assert content(owner) == views[0]
    rejected = owner.client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": second.id}})
    rejected.expect_error(400, "must have at least one active replica")


def test_replica_becomes_active_once_its_index_is_complete(new_cluster, print_result):
    # This transfer replays the log, which carries no index.
    trio = new_cluster(3)
    create(trio[0], vectors={"size": 64, "distance": "Dot"}, shard_number=1, hnsw_config={"m": 32, "ef_construct": 400},
           optimizers_config={"indexing_threshold": 1})
    owner = owner_of(trio)
    target, third = (peer for peer in trio if peer is not owner)
    rng = random.Random(7)
    for first in range(0, 12_000, 1000):
        points = [{"id": n, "vector": [rng.uniform(-1, 1) for _ in range(64)]} for n in range(first, first + 1000)]
        assert owner.client.put("/collections/c/points", {"points": points}, wait=True).status == 200

    def indexed(peer):
        return peer.client.get("/collections/c").result["indexed_vectors_count"]
    wait_until(lambda: indexed(owner) >= 12_000, lambda: f"the source has indexed all vectors: {indexed(owner)}", 60)
    assert third.client.post(PATH, transfer("move_shard", owner, target)).result is True
    wait_until(lambda: not replicas(target)[1], "the transfer has ended", 60, poll=0.02)
    found = indexed(target)
    print_result(f"{found} of 12000 vectors were indexed when the replica became active")
    assert found >= 12_000
    wait_replicas(trio, [target])


def test_peer_behind_the_truncated_log_gets_a_snapshot_transfer(trio):
    create(trio[0], shard_number=1, replication_factor=2)
    assert put(trio[0], range(500)).status == 200
    holders = [peer for peer in trio if peer.id in replicas(trio[0])[0][0]]
    victim = holders[0]
    others = [peer for peer in trio if peer is not victim]
    victim.kill()
    assert put(others[0], range(500, 1500)).status == 200
    assert others[0].client.post("/collections/c/points/delete", {"points": list(range(100))}, wait=True).status == 200
    let_run(LOG_TRUNCATION_SECONDS)
    victim.start(30)
    wait_replicas(trio, holders)
    assert "snapshot_transfer_finished" in victim.log_text()
    # The resynced replica serves all data on its own.
    other = next(peer for peer in holders if peer is not victim)
    expected = content(others[0])
    assert set(expected) == set(range(100, 1500))
    other.kill()
    wait_until(lambda: content(victim) == expected, "the resynced replica serves all data", 20)


def test_aborted_transfer_leaves_nothing_behind(trio):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    # The target is suspended below, so choose one that is not the Raft leader.
    leader = trio.wait_leader()
    target, other = sorted((peer for peer in trio if peer is not owner), key=lambda peer: peer is leader)
    assert put(owner, range(200)).status == 200
    let_run(LOG_TRUNCATION_SECONDS)
    unknown = owner.client.post(PATH, transfer("abort_transfer", owner, target))
    unknown.expect_error(404, f"Shard transfer {owner.id} -> {target.id} for collection c:0 does not exist")
    same = owner.client.post(PATH, transfer("restart_transfer", owner, target, method="snapshot"))
    assert same.status == 404
    inactive = owner.client.post(PATH, transfer("move_shard", other, target))
    inactive.expect_error(400, f"Shard 0 is not active on peer {other.id}")
    # Suspend the target, so that the transfer cannot finish.
    target.pause()
    try:
        owner.client.post(PATH, transfer("move_shard", owner, target, method="wal_delta"), timeout=30)
        listed = wait_until(lambda: replicas(owner)[1], "the transfer is listed", 20)
        assert [(one["from"], one["to"], one["sync"]) for one in listed] == [(owner.id, target.id, False)]
        again = owner.client.post(PATH, transfer("replicate_shard", owner, other), timeout=30)
        again.expect_error(400, f"Shard 0 is already involved in transfer {owner.id} -> {target.id}")
        owner.client.post(PATH, transfer("abort_transfer", owner, target), timeout=30)
        wait_until(lambda: replicas(owner) == ({0: {owner.id: "Active"}}, []), "the transfer is over", 20)
    finally:
        target.resume()
    wait_replicas(trio, [owner])
    wait_until(lambda: not replica_directories(target), "nothing is left on the target")
    assert set(content(target)) == set(range(200))


@pytest.mark.parametrize("victim_is", ["target", "source"])
def test_peer_killed_during_a_transfer_leaves_a_clean_state(trio, victim_is):
    create(trio[0], shard_number=1)
    owner = owner_of(trio)
    target, other = (peer for peer in trio if peer is not owner)
    for start in range(0, 3000, 500):
        assert put(owner, range(start, start + 500), filler=5000).status == 200
    let_run(LOG_TRUNCATION_SECONDS)
    assert other.client.post(PATH, transfer("replicate_shard", owner, target), timeout=30).result is True
    wait_until(lambda: "snapshot_transfer_prepared" in owner.log_text(), "the source has created the snapshot", 20, poll=0.002)
    victim = target if victim_is == "target" else owner
    victim.kill()
    if victim is target:
        assert set(content(other)) == set(range(3000)), "the source must keep serving"
        assert put(other, [5000]).status == 200
    victim.start(30)
    expected = set(range(3000)) | ({5000} if victim is target else set())
    # A replica whose transfer was abandoned is resynced like any Dead replica.
    wait_replicas(trio, [owner, target], 40)
    assert set(content(other)) == expected
    owner.kill()
    wait_until(lambda: set(content(target)) == expected, "the new replica has all points", 20)
    assert not list((target.storage / "copies").glob("*/*")), "no partial transfer may remain"
