# SPDX-License-Identifier: Apache-2.0
"""Restoring a snapshot of a shard that is now placed on another peer gives the restoring peer a replica."""

import io
import tarfile

import pytest
from support.waiting import wait_until


def create(peer, name, factor, shards):
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor}
    assert peer.client.put(f"/collections/{name}", body).result is True


def put(peer, numbers):
    peer.client.collection("c").upsert([{"id": number, "vector": [number, 1]} for number in numbers]).result


def points(peer):
    return sorted(record["id"] for record in peer.client.collection("c").scroll_all())


def replicas(peer):
    """Returns (shard, peer, state) of every replica, as this peer reports it."""
    info = peer.client.get("/collections/c/cluster").result
    local = [(shard["shard_id"], info["peer_id"], shard["state"]) for shard in info["local_shards"]]
    return sorted(local + [(shard["shard_id"], shard["peer_id"], shard["state"]) for shard in info["remote_shards"]])


def placement(peer):
    return {(shard, where) for shard, where, _ in replicas(peer)}


def wait_all_active(cluster, count):
    wait_until(lambda: all(len(replicas(peer)) == count and all(state == "Active" for *_, state in replicas(peer)) for peer in cluster),
               "every replica is in sync", seconds=60)


def with_config_of(other, archive):
    """Returns `archive` with its config.json replaced by that of `other`."""
    result = io.BytesIO()
    with (tarfile.open(fileobj=io.BytesIO(archive)) as files, tarfile.open(fileobj=io.BytesIO(other)) as described,
          tarfile.open(fileobj=result, mode="w", format=tarfile.PAX_FORMAT) as out):
        for name in files.getnames():
            source = described if name == "config.json" else files
            out.addfile(source.getmember(name), source.extractfile(name))
    return result.getvalue()


@pytest.mark.parametrize("factor", [1, 2])
def test_deleted_collection_is_restored_peer_by_peer(new_cluster, factor):
    cluster = new_cluster(3)
    first = next(iter(cluster))
    create(first, "c", factor, shards=3)
    put(first, range(300))
    wait_all_active(cluster, 3 * factor)
    before = placement(first)
    stored = {peer: peer.client.post("/collections/c/snapshots").result["name"] for peer in cluster}
    assert first.client.delete("/collections/c").result is True
    # Other collections change which peers are least loaded, and therefore where shards are placed.
    create(first, "one", factor=1, shards=1)
    create(first, "two", factor=1, shards=1)
    create(first, "c", factor, shards=3)
    assert placement(first) != before
    assert first.client.delete("/collections/c").result is True
    for peer, name in stored.items():
        path = peer.directory / "snapshots" / "c" / name
        assert peer.client.put("/collections/c/snapshots/recover", {"location": f"file://{path}"}).result is True
    wait_all_active(cluster, 3 * factor)
    for peer in cluster:
        assert points(peer) == list(range(300))
    if factor == 1:
        assert placement(first) == before
    put(first, [1000])
    for peer in cluster:
        peer.kill()
        peer.launch()
    for peer in cluster:
        peer.wait_ready()
    wait_until(lambda: all(points(peer) == [*range(300), 1000] for peer in cluster), "all points survive the restart", seconds=60)


def test_shard_is_restored_on_a_peer_that_did_not_have_it(new_cluster):
    cluster = new_cluster(3)
    first = next(iter(cluster))
    create(first, "c", factor=1, shards=2)
    put(first, range(100))
    owner = next(peer for peer in cluster if (0, peer.id) in placement(first))
    successor = next(peer for peer in cluster if peer.id not in {where for _, where in placement(first)})
    name = owner.client.post("/collections/c/shards/0/snapshots").result["name"]
    archive = (owner.directory / "snapshots" / "c" / "shards" / "0" / name).read_bytes()
    put(first, range(200, 300))
    before = placement(first)
    now = [*range(100), *range(200, 300)]
    target = successor.directory / "snapshots" / "c" / "shards" / "0"
    target.mkdir(parents=True)
    (target / "cut.snapshot").write_bytes(archive[: len(archive) // 2])
    (target / name).write_bytes(archive)
    assert first.client.put("/collections/wide", {"vectors": {"size": 3, "distance": "Dot"}, "shard_number": 1}).result is True
    first.client.collection("wide").upsert([{"id": 1, "vector": [1, 2, 3]}]).result
    holder = next(peer for peer in cluster if peer.client.get("/collections/wide/cluster").result["local_shards"])
    wide = holder.client.get("/collections/wide/shards/0/snapshot").body
    (target / "wide.snapshot").write_bytes(with_config_of(archive, wide))
    recover = "/collections/c/shards/0/snapshots/recover"
    # A failed restore changes nothing.
    assert successor.client.put(recover, {"location": "cut.snapshot"}).status == 400
    # This mismatch is detected only after the local replica has been created.
    successor.client.put(recover, {"location": "wide.snapshot"}).expect_error(400, "other vectors")
    assert placement(first) == before
    assert points(successor) == now
    # With priority `replica`, the existing data wins: a replica is added and nothing else changes.
    assert successor.client.put(recover, {"location": name, "priority": "replica"}).result is True
    wait_all_active(cluster, 3)
    assert placement(first) == before | {(0, successor.id)}
    assert points(successor) == now
    assert successor.client.post("/collections/c/cluster", {"drop_replica": {"shard_id": 0, "peer_id": successor.id}}).result is True
    # By default the snapshot wins. The other shard keeps its acknowledged writes.
    assert successor.client.put(recover, {"location": name}).result is True
    wait_all_active(cluster, 2)
    assert placement(first) == before - {(0, owner.id)} | {(0, successor.id)}
    for peer in cluster:
        left = points(peer)
        assert set(range(100)) <= set(left) < set(now)
    put(owner, [1000])
    assert 1000 in points(successor)


def test_a_snapshot_without_shards_restores_nothing(new_cluster):
    cluster = new_cluster(2)
    create(cluster[0], "c", 1, shards=1)
    put(cluster[0], range(10))
    without = next(peer for peer in cluster if not peer.client.get("/collections/c/cluster").result["local_shards"])
    name = without.client.post("/collections/c/snapshots").result["name"]
    location = {"location": f"file://{without.directory / 'snapshots' / 'c' / name}"}
    for collection in ("c", "new"):
        without.client.put(f"/collections/{collection}/snapshots/recover", location).expect_error(500, "No shard found")
    assert without.collections() == ["c"] and points(without) == list(range(10))
