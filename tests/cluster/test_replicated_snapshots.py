# SPDX-License-Identifier: Apache-2.0
"""Snapshots of replicated shards: a restore on one peer reaches the other replicas."""

import shutil
import threading

from support.waiting import wait_until


def create(peer, factor, shards):
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor}
    assert peer.client.put("/collections/c", body).result is True


def put(peer, numbers):
    peer.client.collection("c").upsert([{"id": number, "vector": [number, 1]} for number in numbers]).result


def recover(peer, path, **how):
    target = peer.directory / "snapshots" / "c"
    target.mkdir(parents=True, exist_ok=True)
    if target != path.parent:
        shutil.copy(path, target)
    return peer.client.put("/collections/c/snapshots/recover", {"location": f"file://{target / path.name}", **how})


def points(peer):
    return sorted(record["id"] for record in peer.client.collection("c").scroll_all())


def replicas(peer):
    """Returns (shard, peer, state) of every replica, as this peer reports it."""
    info = peer.client.get("/collections/c/cluster").result
    local = [(shard["shard_id"], info["peer_id"], shard["state"]) for shard in info["local_shards"]]
    return sorted(local + [(shard["shard_id"], shard["peer_id"], shard["state"]) for shard in info["remote_shards"]])


def wait_all_active(cluster, count):
    wait_until(lambda: all(len(replicas(peer)) == count and all(state == "Active" for *_, state in replicas(peer)) for peer in cluster),
               "every replica is in sync", seconds=60)


def filled_pair(new_cluster, shards):
    """Returns two peers that each have a replica of 100 points."""
    cluster = new_cluster(2)
    create(cluster[0], factor=2, shards=shards)
    put(cluster[0], range(100))
    wait_all_active(cluster, 2 * shards)
    return cluster


def test_restore_on_one_peer_reaches_the_other_replicas(new_cluster):
    cluster = filled_pair(new_cluster, shards=2)
    one, other = cluster
    snapshot = one.client.post("/collections/c/snapshots").result
    path = one.directory / "snapshots" / "c" / snapshot["name"]
    one.client.collection("c").delete(points=list(range(60))).result
    put(one, range(200, 250))
    now = [*range(60, 100), *range(200, 250)]
    # With priority `replica`, the other replicas' data wins.
    assert recover(one, path, priority="replica").result is True
    assert points(one) == points(other) == now
    # With priority `snapshot`, the snapshot wins.
    assert recover(one, path, priority="snapshot").result is True
    assert points(one) == list(range(100))
    wait_all_active(cluster, 4)
    put(other, [1000])
    assert points(one) == points(other) == [*range(100), 1000]
    # With priority `no_sync` on the other peer, the replicas still end up identical.
    assert recover(other, path, priority="no_sync").result is True
    assert points(other) == list(range(100))
    wait_all_active(cluster, 4)
    put(one, [2000])
    one.kill()
    wait_until(lambda: other.client.collection("c").scroll().status == 200, "the other peer becomes primary", seconds=30)
    assert points(other) == [*range(100), 2000]


def test_readers_see_no_errors_during_a_restore(new_cluster):
    cluster = filled_pair(new_cluster, shards=2)
    snapshot = cluster[0].client.post("/collections/c/snapshots").result
    stop, responses = threading.Event(), {peer: [] for peer in cluster}

    def read(peer):
        while not stop.is_set():
            responses[peer].append(peer.client.post("/collections/c/points/query", {"query": [1, 1], "limit": 3}))
    readers = [threading.Thread(target=read, args=(peer,)) for peer in cluster]
    for reader in readers:
        reader.start()
    for _ in range(3):
        assert recover(cluster[0], cluster[0].directory / "snapshots" / "c" / snapshot["name"], priority="snapshot").result is True
        wait_all_active(cluster, 4)
    stop.set()
    for reader in readers:
        reader.join(60)
    assert all(len(of_peer) > 10 for of_peer in responses.values())
    assert [str(response) for of_peer in responses.values() for response in of_peer if response.status != 200] == []


def test_partial_snapshot_between_replicas_transfers_nothing(new_cluster):
    """Replication already delivers everything, and an older state would overwrite writes acknowledged in the meantime."""
    one, other = filled_pair(new_cluster, shards=1)
    path = "/collections/c/shards/0/snapshot/partial"
    manifest = other.client.get(f"{path}/manifest").result
    put(one, range(100, 200))
    assert one.client.post(f"{path}/create", manifest).status == 304
    assert other.client.post(f"{path}/recover_from", {"peer_url": f"http://{one.host}:{one.http_port}"}).result is False
    assert points(one) == points(other) == list(range(200))
