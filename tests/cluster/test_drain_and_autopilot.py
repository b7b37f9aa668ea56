# SPDX-License-Identifier: Apache-2.0
"""One request drains a peer, and the autopilot replaces lost replicas."""

import random
import threading

import pytest

from support.rest_client import NoResponse
from support.waiting import wait_until

AUTOPILOT = {"QDRANT__CLUSTER__AUTOPILOT__ENABLED": "true", "QDRANT__CLUSTER__AUTOPILOT__GRACE_SEC": "3"}


def create(peer, name, **params) -> None:
    assert peer.client.put(f"/collections/{name}", {"vectors": {"size": 2, "distance": "Dot"}, **params}).result is True


def put(peer, name, number):
    return peer.client.put(f"/collections/{name}/points", {"points": [{"id": number, "vector": [number, 1]}]}, wait=True)


def holders(peer, name) -> dict[int, dict[int, str]]:
    """Returns {shard: {peer id: state}} as `peer` reports it."""
    view = peer.client.get(f"/collections/{name}/cluster").result
    shards: dict[int, dict[int, str]] = {}
    for one in view["local_shards"]:
        shards.setdefault(one["shard_id"], {})[view["peer_id"]] = one["state"]
    for one in view["remote_shards"]:
        shards.setdefault(one["shard_id"], {})[one["peer_id"]] = one["state"]
    return shards


def wait_replicas(peer, name, count, on, seconds=40) -> None:
    """Waits until each shard has `count` replicas, all Active and all on peers in `on`."""
    allowed = {one.id for one in on}

    def placed():
        return all(len(replicas) == count and set(replicas) <= allowed and set(replicas.values()) == {"Active"}
                   for replicas in holders(peer, name).values())
    wait_until(placed, lambda: f"{count} replicas on {allowed}: {holders(peer, name)}, "
                               f"{peer.client.get('/cluster/autopilot').result}", seconds, poll=0.1)


class Load(threading.Thread):
    """Writes points through all peers until `end` is called."""

    def __init__(self, peers, name) -> None:
        super().__init__(daemon=True)
        self.peers, self.name = list(peers), name
        self.acknowledged: set[int] = set()
        self.errors: list[str] = []
        self._stop_event = threading.Event()

    def run(self) -> None:
        number = 0
        while not self._stop_event.is_set():
            number += 1
            try:
                response = put(self.peers[number % len(self.peers)], self.name, number)
            except NoResponse as error:
                self.errors.append(str(error))
                continue
            if response.status == 200:
                self.acknowledged.add(number)
            else:
                self.errors.append(str(response))

    def end(self) -> set[int]:
        self._stop_event.set()
        self.join(60)
        assert not self.is_alive() and not self.errors, self.errors[:5]
        return self.acknowledged


def test_a_peer_is_drained_under_writes_and_removed(new_cluster, print_result):
    trio = new_cluster(3)
    create(trio[0], "c", shard_number=3, replication_factor=2)
    create(trio[0], "everywhere", shard_number=1, replication_factor=3)
    leaving, first, second = trio[2], trio[0], trio[1]
    load = Load([first, second], "c")
    load.start()
    wait_until(lambda: len(load.acknowledged) > 50, "writes succeed")
    path = f"/cluster/peer/{leaving.id}/drain"
    assert second.client.post(path).result is True
    # A draining peer receives no new replicas.
    create(first, "later", shard_number=3, replication_factor=3)
    assert all(leaving.id not in replicas for replicas in holders(first, "later").values())
    moved = first.client.post("/collections/later/cluster", {"replicate_shard": {
        "shard_id": 0, "from_peer_id": first.id, "to_peer_id": leaving.id}})
    moved.expect_error(400, f"Peer {leaving.id} is being drained")
    # If the replication factor equals the number of peers, the operator must lower it explicitly.
    def stuck():
        progress = first.client.get(path).result
        return progress if progress["replicas_left"] == 1 and progress["obstacles"] else None
    progress = wait_until(stuck, lambda: f"one replica is left: {first.client.get(path).result}", 40, poll=0.1)
    assert progress["status"] == "draining" and progress["obstacles"][0]["collection"] == "everywhere"
    assert "requires 3 replicas of each shard, and only 2 peers can hold one" in progress["obstacles"][0]["why"]
    first.remove_peer(leaving.id).expect_error(400, f"Cannot remove peer {leaving.id} as there are shards on it")
    assert first.client.patch("/collections/everywhere", {"params": {"replication_factor": 2}}).result is True
    wait_until(lambda: first.client.get(path).result["status"] == "empty", "the peer is empty", 20, poll=0.1)
    assert first.remove_peer(leaving.id).result is True
    written = len(load.acknowledged)
    wait_until(lambda: len(load.acknowledged) > written + 20, "writes go on")
    expected = load.end()
    print_result(f"{len(expected)} writes during the drain")
    for peer in (first, second):
        page = peer.client.post("/collections/c/points/scroll", {"limit": 100_000}).result["points"]
        assert {point["id"] for point in page} == expected
    first.client.get(path).expect_error(404, f"Peer {leaving.id} does not exist")


def test_autopilot_heals_the_cluster(new_cluster):
    cluster = new_cluster()

    def add(zone):
        return cluster.add(settings={**AUTOPILOT, "QDRANT__CLUSTER__ZONE": zone}).start(30)
    for zone in ("a", "a", "b"):
        add(zone)
    cluster.wait_formed()
    first, lost, other = cluster

    def zones():
        return [one["zone"] for one in first.client.get("/cluster/autopilot").result["peers"].values()]
    wait_until(lambda: sorted(map(str, zones())) == ["a", "a", "b"], lambda: f"the zones are reported: {zones()}")
    create(first, "c", shard_number=4, replication_factor=2)
    # One of each shard's two replicas is in the other zone.
    assert all(other.id in replicas for replicas in holders(first, "c").values())
    for number in range(100):
        assert put(first, "c", number).status == 200
    # While paused, the autopilot only reports its plan.
    assert other.client.post("/cluster/autopilot", {"paused": True}).result is True
    lost.kill()

    def suggested():
        plan = first.client.get("/cluster/autopilot").result["plan"]
        return [one for one in plan if one["reason"] == "peer_lost" and one["wait_sec"] == 0]
    steps = wait_until(suggested, "the plan replaces the lost peer's replicas", 30, poll=0.1)
    assert {one["status"] for one in steps} == {"suggested"}
    assert any(lost.id in replicas for replicas in holders(first, "c").values())
    assert other.client.post("/cluster/autopilot", {"paused": False}).result is True
    wait_replicas(first, "c", 2, [first, other])
    assert first.remove_peer(lost.id).result is True
    cluster.forget(lost)
    # A new peer receives its share of the replicas.
    new_peer = add("a")
    cluster.wait_formed()

    def share():
        return sum(new_peer.id in replicas for replicas in holders(first, "c").values())
    wait_until(lambda: share() >= 2, lambda: f"the new peer has {share()} replicas", 40, poll=0.1)
    wait_replicas(first, "c", 2, cluster)
    assert all(other.id in replicas for replicas in holders(first, "c").values())
    # Raising the replication factor adds replicas.
    assert first.client.patch("/collections/c", {"params": {"replication_factor": 3}}).result is True
    wait_replicas(first, "c", 3, cluster)
    assert new_peer.client.post("/collections/c/points/count", {"exact": True}).result["count"] == 100


@pytest.mark.deep
def test_the_autopilot_restores_the_factor_after_a_reinit(new_cluster):
    cluster = new_cluster(2, settings=AUTOPILOT)
    survivor, lost = cluster
    create(survivor, "c", shard_number=2, replication_factor=2)
    assert put(survivor, "c", 1).status == 200
    for peer in cluster:
        peer.kill()
    cluster.forget(lost)
    survivor.reinit = True
    survivor.start()
    cluster.add().start()
    wait_replicas(survivor, "c", 2, cluster)


@pytest.mark.deep
def test_a_peer_that_returns_during_its_replacement_leaves_no_surplus(new_cluster):
    # The rate limit keeps the replacement running until the lost peer is back.
    cluster = new_cluster(3, settings={**AUTOPILOT, "QDRANT__CLUSTER__REPLICATION__COPY_BYTES_PER_SEC": "100000"})
    create(cluster[0], "c", shard_number=1, replication_factor=2)
    for number in range(300):
        point = {"id": number, "vector": [1, 1], "payload": {"noise": random.Random(number).randbytes(1000).hex()}}
        assert cluster[0].client.collection("c").upsert([point]).status == 200
    lost = next(peer for peer in cluster if peer.id in holders(peer, "c")[0])
    other = next(peer for peer in cluster if peer is not lost)
    lost.kill()
    wait_until(lambda: len(holders(other, "c")[0]) == 3, "the replacement begins")
    lost.start()
    wait_replicas(other, "c", 2, cluster, seconds=90)
    assert any("a repair has left the shard with 3 replicas" in peer.log_text() for peer in cluster)
