# SPDX-License-Identifier: Apache-2.0
"""A shard whose only replica is lost can be recovered from a snapshot on another peer."""

import shutil
import tarfile

from support.waiting import wait_until


def snapshot_of(peer, name):
    """Takes a snapshot of the peer's local shards. Returns its path and the shards in it."""
    snapshot = peer.client.post(f"/collections/{name}/snapshots").result
    path = peer.directory / "snapshots" / name / snapshot["name"]
    with tarfile.open(path) as archive:
        shards = sorted(int(n.split("/")[0]) for n in archive.getnames() if n.endswith("/snapshot-list"))
    return path, shards


def recover(peer, name, path):
    target = peer.directory / "snapshots" / name
    target.mkdir(parents=True, exist_ok=True)
    if target != path.parent:
        shutil.copy(path, target)
    return peer.client.put(f"/collections/{name}/snapshots/recover", {"location": f"file://{target / path.name}"})


def points(peer, name):
    return sorted(r["id"] for r in peer.client.collection(name).scroll_all())


def test_lost_shard_is_recovered_on_another_peer(new_cluster):
    cluster = new_cluster(3)
    creator = cluster.followers()[0]
    assert creator.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1}).result is True
    snapshots = {peer: snapshot_of(peer, "c") for peer in cluster}
    owner = next(peer for peer, (_, shards) in snapshots.items() if shards)
    assert sum(len(shards) for _, shards in snapshots.values()) == 1
    owner.client.collection("c").upsert([{"id": i, "vector": [i, 1]} for i in range(50)]).result
    path, _ = snapshot_of(owner, "c")
    successor = next(peer for peer in reversed(list(cluster)) if peer is not owner)
    owner.kill()
    assert successor.remove_peer(owner.id, force=True).result is True
    cluster.forget(owner)
    cluster.wait_formed()
    wait_until(lambda: successor.client.collection("c").scroll().status >= 500, "the shard is lost")
    truncated = path.with_name("cut.snapshot")
    truncated.write_bytes(path.read_bytes()[:20_000])
    assert recover(successor, "c", truncated).status == 400
    assert successor.client.collection("c").scroll().status >= 500
    assert recover(successor, "c", path).result is True
    assert points(successor, "c") == list(range(50))
    successor.client.collection("c").upsert([{"id": 1000, "vector": [0, 1]}]).result
    cluster.wait_equal()
    # The recovered shard survives a restart.
    successor.kill()
    successor.launch().wait_ready()
    assert points(successor, "c") == [*range(50), 1000]
    # It can be restored again on its new peer.
    assert recover(successor, "c", path).result is True
    assert points(successor, "c") == list(range(50))


def test_each_peer_restores_its_own_shards(new_cluster):
    cluster = new_cluster(2)
    peer = cluster.followers()[0]
    assert peer.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}}).result is True
    for one in cluster:
        # Restoring a peer's snapshot of a distributed collection leaves the shards where they are.
        path, shards = snapshot_of(one, "c")
        assert len(shards) == 1
        assert recover(one, "c", path).result is True


def test_distributed_collection_is_complete_again_after_recovery(new_cluster):
    cluster = new_cluster(3)
    failed, successor = cluster.followers()
    assert successor.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 6}).result is True
    successor.client.collection("c").upsert([{"id": i, "vector": [i, 1]} for i in range(100)]).result
    path, shards = snapshot_of(failed, "c")
    assert len(shards) == 2
    failed.kill()
    assert successor.remove_peer(failed.id, force=True).result is True
    cluster.forget(failed)
    cluster.wait_formed()
    wait_until(lambda: successor.client.collection("c").scroll().status >= 500, "two shards are lost")
    assert recover(successor, "c", path).result is True
    successor.client.collection("c").upsert([{"id": i, "vector": [i, 1]} for i in range(100, 150)]).result
    for peer in cluster:
        wait_until(lambda peer=peer: peer.client.collection("c").scroll().status == 200, "the shards are known")
        assert points(peer, "c") == list(range(150))
