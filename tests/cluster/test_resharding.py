# SPDX-License-Identifier: Apache-2.0
"""Resharding while points are written and read through every peer."""

import threading

import pytest

from support.waiting import wait_until

PATH = "/collections/r"
FIXED = 6000
FIXED_FILTER = {"must": [{"key": "fixed", "match": {"value": True}}]}


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def point(number, version=0):
    return {"id": number, "vector": [number % 13 + 1, 1, 2, version % 5],
            "payload": {"fixed": number < FIXED, "version": version}}


def create(cluster, key=None, **params):
    client = cluster[0].client
    body = {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 2, **params}
    if key is not None:
        body["sharding_method"] = "custom"
    assert client.put(PATH, body).result is True
    if key is not None:
        assert client.put(PATH + "/shards", {"shard_key": key}).result is True
    assert client.put(PATH + "/index", {"field_name": "fixed", "field_schema": "bool"}, wait=True).status == 200
    chosen = {} if key is None else {"shard_key": key}
    for first in range(0, FIXED, 1000):
        points = {"points": [point(n) for n in range(first, first + 1000)], **chosen}
        assert client.put(PATH + "/points", points, wait=True).status == 200


def update_cluster(peer, **step):
    return peer.client.post(PATH + "/cluster", step, timeout=30)


def start(peer, direction, **more):
    assert update_cluster(peer, start_resharding={"direction": direction, **more}).result is True


def view(peer):
    """Returns the shard ids and the resharding operations that the peer reports."""
    info = peer.client.get(PATH + "/cluster").result
    shards = {replica["shard_id"] for replica in info["local_shards"] + info["remote_shards"]}
    return shards, info.get("resharding_operations", [])


def wait_finished(peers, shards, seconds=40):
    def finished():
        return all(view(peer) == (shards, []) for peer in peers)
    wait_until(finished, lambda: f"shards {shards} and nothing else: {[view(peer) for peer in peers]}", seconds, poll=0.05)


def discrepancies(peer, **chosen):
    """Reads the fixed points by count, scroll and query, and returns the discrepancies."""
    client, wanted = peer.client, list(range(FIXED))
    counted = client.post(PATH + "/points/count", {"exact": True, "filter": FIXED_FILTER, **chosen}).result["count"]
    page = client.post(PATH + "/points/scroll", {"limit": FIXED + 100, "filter": FIXED_FILTER, "with_payload": False, **chosen}).result
    query = {"query": [1, 1, 1, 1], "limit": FIXED + 100, "filter": FIXED_FILTER, "params": {"exact": True}, **chosen}
    found = client.post(PATH + "/points/query", query).result["points"]
    wrong = [] if counted == FIXED else [f"count {counted}"]
    for way, ids in (("scroll", [one["id"] for one in page["points"]]), ("query", [one["id"] for one in found])):
        if sorted(ids) != wanted:
            wrong.append(f"{way}: {len(ids)} points, {len(set(ids))} ids")
    return wrong


class Traffic:
    """Two threads write through any peer and read each acknowledged change back through any peer. A third checks the fixed points."""

    def __init__(self, peers, seed, **chosen):
        self.peers, self.chosen = list(peers), chosen
        self.errors, self.known, self.changes = [], {}, 0
        self._stop_event = threading.Event()
        self._threads = [threading.Thread(target=self._guarded, args=(work, seed.rng(f"thread {i}"), i), daemon=True)
                         for i, work in enumerate((self._write, self._write, self._check_fixed_points))]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *failure):
        self._stop_event.set()
        for thread in self._threads:
            thread.join()
        if failure == (None, None, None):
            assert not self.errors, self.errors[0]

    def without(self, peer):
        """Stops using a peer that is about to be killed, because the outcome of its requests would be unknown."""
        self.peers = [other for other in self.peers if other is not peer]

    def wait_changes(self, more=30):
        wanted = self.changes + more
        wait_until(lambda: self.errors or self.changes >= wanted, f"{more} more changes")

    def _guarded(self, work, rng, number):
        version = 0
        while not self._stop_event.is_set() and not self.errors:
            version += 1
            try:
                if wrong := work(rng, number, version):
                    self.errors.append(wrong)
            except Exception as failure:  # noqa: BLE001 - reported at the end
                self.errors.append(repr(failure))

    def _write(self, rng, number, version):
        chosen = FIXED + number * 1000 + rng.randrange(200)
        writer, reader = rng.choice(self.peers).client, rng.choice(self.peers).client
        deleted = rng.random() < 0.2
        body = {"points": [chosen] if deleted else [point(chosen, version)], **self.chosen}
        response = writer.post(PATH + "/points/delete", body, wait=True) if deleted else writer.put(PATH + "/points", body, wait=True)
        if response.status != 200:
            return f"a write failed: {response}"
        self.known[chosen] = None if deleted else version
        self.changes += 1
        return self._compare(reader, chosen, self.known[chosen])

    def _compare(self, client, number, version):
        by_id = client.post(PATH + "/points", {"ids": [number], "with_payload": True, **self.chosen}).result
        by_filter = client.post(PATH + "/points/scroll", {"filter": {"must": [{"has_id": [number]}]}, **self.chosen}).result["points"]
        for way, found in (("by id", by_id), ("by filter", by_filter)):
            seen = [one["payload"]["version"] for one in found]
            if seen != ([] if version is None else [version]):
                return f"point {number} {way}: {seen}, expected {version}"
        return None

    def _check_fixed_points(self, rng, _number, _version):
        return discrepancies(rng.choice(self.peers), **self.chosen)

    def compare_all(self, peer):
        body = {"limit": 10_000, "filter": {"must_not": FIXED_FILTER["must"]}, **self.chosen}
        found = {one["id"]: one["payload"]["version"] for one in peer.client.post(PATH + "/points/scroll", body).result["points"]}
        assert found == {number: version for number, version in self.known.items() if version is not None}


def test_resharding_up_and_down_under_writes_and_reads(trio, seed):
    create(trio, replication_factor=2)
    with Traffic(trio, seed) as traffic:
        traffic.wait_changes()
        start(trio[1], "up")
        assert view(trio[1])[0] == {0, 1, 2}
        wait_finished(trio, {0, 1, 2})
        traffic.wait_changes()
        start(trio[2], "down")
        wait_finished(trio, {0, 1})
        traffic.wait_changes()
    for peer in trio:
        assert discrepancies(peer) == []
        traffic.compare_all(peer)
    assert trio[0].client.get(PATH).result["config"]["params"]["shard_number"] == 2


def test_resharding_continues_when_the_leader_dies(trio, seed):
    create(trio, replication_factor=2)
    leader = trio.wait_leader()
    others = [peer for peer in trio if peer is not leader]
    with Traffic(others, seed) as traffic:
        traffic.wait_changes()
        start(others[0], "up")
        leader.kill()
        wait_finished(others, {0, 1, 2})
    leader.start()
    for peer in trio:
        assert discrepancies(peer) == []
        traffic.compare_all(peer)


def test_abort_restores_the_original_shards(trio, seed):
    create(trio)
    away = next(peer for peer in trio if peer is not trio.wait_leader())
    others = [peer for peer in trio if peer is not away]
    away.kill()
    # The new shard's only replica is on the dead peer, so the migration cannot finish.
    start(others[0], "up", peer_id=away.id)
    assert view(others[1])[0] == {0, 1, 2}
    assert update_cluster(others[0], abort_resharding={}).result is True
    away.start()
    wait_finished(trio, {0, 1})
    for direction in ("up", "down"):
        with Traffic(trio, seed):
            start(trio[0], direction)
            response = update_cluster(trio[1], abort_resharding={})
            if response.status != 200:  # the resharding has already finished
                response.expect_error(400, "resharding")
            wait_until(lambda: not view(trio[0])[1], "the resharding ends", poll=0.05)
        assert discrepancies(trio[2]) == []


def test_client_can_drive_every_resharding_step(trio):
    create(trio, key="a")
    peer = trio[0]
    update_cluster(peer, finish_resharding={}).expect_error(400, "resharding is not in progress for collection r")
    update_cluster(peer, start_resharding={"direction": "up"}).expect_error(400, "must specify shard key")
    update_cluster(peer, start_resharding={"direction": "up", "shard_key": "b"}).expect_error(400, "does not exist")
    update_cluster(peer, start_resharding={"direction": "sideways", "shard_key": "a"}).expect_error(400, "unknown variant")
    start(peer, "up", shard_key="a", uuid="9ac0c2a4-7b6e-4b8e-9f0e-2f5a3b1c0d1e")
    for step in ("finish_migrating_points", "commit_read_hash_ring", "commit_write_hash_ring", "finish_resharding"):
        assert update_cluster(peer, **{step: {}}).result is True
    assert view(peer) == ({1, 2, 3}, [])
    update_cluster(peer, finish_resharding={}).expect_error(400, "resharding is not in progress for collection r")
    assert discrepancies(peer, shard_key="a") == []
    for left in ({1, 2}, {1}):
        start(peer, "down", shard_key="a")
        wait_finished(trio, left)
    update_cluster(peer, start_resharding={"direction": "down", "shard_key": "a"}).expect_error(400, "it is the last shard")
    assert discrepancies(trio[1], shard_key="a") == []


def test_single_peer_reshards_and_restores_a_snapshot_with_shard_id_gaps(new_cluster):
    peer = new_cluster(1)[0]
    create([peer])
    for direction, shards in (("up", {0, 1, 2}), ("down", {0, 1}), ("up", {0, 1, 3})):
        start(peer, direction)
        wait_finished([peer], shards)
        assert discrepancies(peer) == []
    snapshot = peer.client.post(PATH + "/snapshots").result["name"]
    location = {"location": f"file://{peer.directory / 'snapshots' / 'r' / snapshot}"}
    assert peer.client.put("/collections/again/snapshots/recover", location).result is True
    assert peer.client.post("/collections/again/points/count", {"exact": True}).result["count"] == FIXED
    ids = {"ids": list(range(0, FIXED, 100)), "with_payload": False}
    assert len(peer.client.post("/collections/again/points", ids).result) == FIXED // 100
