# SPDX-License-Identifier: Apache-2.0
"""When the in-sync replicas are lost or unresponsive, no stale replica becomes primary and none is dropped without an explicit request."""

import shutil

from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until

PATH = "/collections/c/cluster"


def create(peer, **params):
    assert peer.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, **params}).result is True


def put(peer, numbers):
    return peer.client.put("/collections/c/points", {"points": [{"id": n, "vector": [n % 7 + 1, 1]} for n in numbers]}, wait=True)


def count(peer):
    return peer.client.post("/collections/c/points/count", {"exact": True})


def states(peer):
    view = peer.client.get(PATH).result
    return {one.get("peer_id", view["peer_id"]): one["state"] for one in [*view["local_shards"], *view["remote_shards"]]}


def split(cluster):
    """Returns the peers that have a replica, and the other peers."""
    holders = states(cluster[0])
    return [peer for peer in cluster if peer.id in holders], [peer for peer in cluster if peer.id not in holders]


def wait_lost(peers):
    """Waits until reads and writes report that the shard has no active replica."""
    for peer in peers:
        wait_until(lambda p=peer: "does not have enough active replicas" in count(p).text,
                   lambda p=peer: f"the shard is known to be lost: {count(p)}")
        put(peer, [1]).expect_error(500, "has no active replica")


def test_stale_replica_is_not_promoted_when_the_last_in_sync_peer_is_removed(new_cluster):
    cluster = new_cluster(5)
    create(cluster[0], replication_factor=3)
    (short, long, last), others = split(cluster)
    assert put(others[0], range(100)).status == 200
    for victim, more in ((short, range(100, 1000)), (long, range(1000, 1010))):
        victim.kill()
        assert put(others[0], more).status == 200
        wait_until(lambda v=victim: states(others[0])[v.id] == "Dead", lambda: f"the replica leaves the in-sync set: {states(others[0])}", 30)
    last.kill()
    short.start(30)
    long.start(30)
    cluster.wait_formed([*others, short, long])
    assert others[0].remove_peer(last.id, force=True).result is True
    cluster.forget(last)
    assert states(others[0]) == {short.id: "Dead", long.id: "Dead"}
    wait_lost(others)

    def force(peer):
        return others[1].client.post(PATH, {"force_promote_replica": {"shard_id": 0, "peer_id": peer.id, "accept_data_loss": True}})
    rejected = force(short)
    rejected.expect_error(400, f"is behind the one on peer {long.id}")
    assert force(long).result is True
    wait_replicas_converged(cluster, "c", replicas=2)
    assert count(others[0]).result["count"] == 1000


def test_collection_is_red_while_only_a_stale_replica_is_up(new_cluster):
    cluster = new_cluster(3)
    create(cluster[0], replication_factor=2)
    (stale, newest), (other,) = split(cluster)
    assert put(other, range(100)).status == 200
    stale.kill()
    assert put(other, range(100, 110)).status == 200
    wait_until(lambda: states(other)[stale.id] == "Dead", "the replica leaves the in-sync set", 30)
    newest.kill()
    stale.start(30)
    cluster.wait_formed([other, stale])
    for peer in (other, stale):
        wait_until(lambda p=peer: p.client.get("/collections/c").result["status"] == "red", "the collection is red", 30)
        assert str(newest.id) in str(peer.client.get("/collections/c").result["optimizer_status"])
        assert count(peer).status != 200
    newest.start(30)
    wait_until(lambda: other.client.get("/collections/c").result["status"] == "green", "the collection is green again", 30)
    assert count(other).result["count"] == 110


def test_replica_that_was_never_synced_is_not_promoted(new_cluster):
    cluster = new_cluster(4)
    create(cluster[0])
    (source,), (target, *others) = split(cluster)
    assert put(others[0], range(300)).status == 200
    snapshot = source.client.post("/collections/c/snapshots").result["name"]
    target.pause()
    transfer = {"shard_id": 0, "from_peer_id": source.id, "to_peer_id": target.id}
    assert others[0].client.post(PATH, {"replicate_shard": transfer}, timeout=30).result is True
    source.kill()
    target.resume()
    cluster.wait_formed([target, *others])
    assert others[0].remove_peer(source.id, force=True).result is True
    cluster.forget(source)
    assert "Active" not in states(others[0]).values()
    wait_lost(others)
    # Recover the shard from a snapshot on a peer that had no replica. The leftover replica then syncs from it.
    successor = others[1]
    directory = successor.directory / "snapshots" / "c"
    directory.mkdir(parents=True, exist_ok=True)
    shutil.copy(source.directory / "snapshots" / "c" / snapshot, directory)
    assert successor.client.put("/collections/c/snapshots/recover", {"location": f"file://{directory / snapshot}"}).result is True
    wait_replicas_converged(cluster, "c", replicas=2)
    assert count(target).result["count"] == 300


def test_only_responsive_replica_is_not_dropped(new_cluster):
    cluster = new_cluster(3)
    create(cluster[0], replication_factor=2)
    (live, unresponsive), (third,) = split(cluster)
    assert put(third, range(50)).status == 200
    unresponsive.pause()
    dropped = third.client.post(PATH, {"drop_replica": {"shard_id": 0, "peer_id": live.id}}, timeout=30)
    dropped.expect_error(400, f"Shard 0 must have at least one active replica after removing {live.id}")
    assert put(third, range(50, 60)).status == 200
    unresponsive.resume()
    wait_replicas_converged(cluster, "c", replicas=2)
    assert count(third).result["count"] == 60
