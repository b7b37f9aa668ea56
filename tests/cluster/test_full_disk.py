# SPDX-License-Identifier: Apache-2.0
"""When one of three peers runs out of disk space, its shards fail over without client errors, and it recovers once space is freed."""

import pytest

from support.file_systems import Filler, tmpfs
from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until

DISK_MIB = 512
# Twice wal_capacity_mb is kept free for deletions. Secondary replicas keep accepting writes down to half of that.
RESERVE = 64 << 20


def put(peer, numbers, **query):
    points = [{"id": number, "vector": [number % 7 + 1, 1], "payload": {"text": "x" * 1000}} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True, **query)


def states(peer):
    view = peer.client.get("/collections/c/cluster").result
    found = {view["peer_id"]: {replica["state"] for replica in view["local_shards"]}}
    for replica in view["remote_shards"]:
        found.setdefault(replica["peer_id"], set()).add(replica["state"])
    return found


@pytest.fixture
def small_disk(tmp_path):
    with tmpfs(tmp_path / "disk", DISK_MIB) as directory:
        yield directory


@pytest.fixture
def trio(small_disk, new_cluster):
    """The last peer uses the small disk. It has a replica of each of three shards and is the primary of one."""
    cluster = new_cluster()
    cluster.add().start(30)
    cluster.add().start(30)
    cluster.add(storage=small_disk / "storage").start(30)
    cluster.wait_formed()
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 3}
    assert cluster[0].client.put("/collections/c", body).result is True
    assert put(cluster[0], range(100)).status == 200
    yield cluster
    for peer in cluster:
        peer.kill()


def test_primary_without_disk_space_fails_over(trio, small_disk, print_result):
    filler = Filler(small_disk)
    filler.leave(RESERVE - (8 << 20))
    # Free space is below a primary's reserve but above a secondary's, so all replicas stay in sync.
    for number in range(100, 160):
        assert put(trio[number % 3], [number]).status == 200
    assert set().union(*states(trio[0]).values()) == {"Active"}
    # Below the secondary's reserve, the replicas leave the in-sync set after 5 s, until space is freed.
    filler.leave(8 << 20)
    responses = [put(trio[number % 2], [number]) for number in range(160, 200)]
    assert {response.status for response in responses} == {200}, [str(response) for response in responses if response.status != 200]
    victim = trio[2]
    wait_until(lambda: states(trio[0])[victim.id] == {"Dead"}, lambda: f"{states(trio[0])}", 30)
    assert victim.client.post("/collections/c/points/count", {"exact": True}).result["count"] == 200
    filler.release()
    wait_until(lambda: states(trio[0])[victim.id] == {"Active"}, lambda: f"{states(trio[0])}", 60)
    wait_replicas_converged(trio, "c", replicas=3)


def test_only_replica_rejects_writes_with_a_disk_full_error(trio, small_disk):
    victim = trio[2]
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 1}
    assert trio[0].client.put("/collections/alone", body).result is True
    filler = Filler(small_disk)
    filler.leave(RESERVE - (8 << 20))
    points = [{"id": number, "vector": [1, 1]} for number in range(100)]
    response = trio[0].client.put("/collections/alone/points", {"points": points}, wait=True)
    assert response.status == 500 and "No space left on device" in response.error, str(response)
    view = victim.client.get("/collections/alone/cluster").result
    assert [replica["state"] for replica in view["local_shards"]] == ["Active"]
    # Deletions still succeed, so that space can be freed.
    assert trio[0].client.post("/collections/alone/points/delete", {"points": list(range(100))}, wait=True).status == 200
    filler.release()
    wait_until(lambda: trio[0].client.put("/collections/alone/points", {"points": points}, wait=True).status == 200, "writes succeed again")
