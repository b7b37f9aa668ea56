# SPDX-License-Identifier: Apache-2.0
"""Snapshots of collections with custom shard keys restore each point under the key that it was written with."""

import shutil

import pytest

from support.server_process import StartFailed
from support.waiting import wait_until

PATH = "/collections/keyed"
VECTORS = {"size": 2, "distance": "Dot"}
KEYS = {"a": 2, 7: 1, "7": 1}  # shard key -> number of shards


@pytest.fixture
def pair(new_cluster):
    return new_cluster(2)


def create(peer, keys):
    assert peer.client.put(PATH, {"vectors": VECTORS, "sharding_method": "custom"}).result is True
    for key, shards in keys.items():
        assert peer.client.put(PATH + "/shards", {"shard_key": key, "shards_number": shards}).result is True


def put(peer, numbers, key):
    points = [{"id": number, "vector": [number, 1]} for number in numbers]
    return peer.client.put(PATH + "/points", {"points": points, "shard_key": key}, wait=True)


def ids(peer, **body):
    response = peer.client.post(PATH + "/points/scroll", {"limit": 1000, **body})
    return sorted(point["id"] for point in response.result["points"])


def snapshots(cluster):
    """Takes a snapshot on each peer and returns {peer: location}."""
    names = {peer: peer.client.post(PATH + "/snapshots").result["name"] for peer in cluster}
    return {peer: f"file://{peer.directory / 'snapshots' / 'keyed' / name}" for peer, name in names.items()}


def recover(peer, location):
    return peer.client.put(PATH + "/snapshots/recover", {"location": location})


def test_points_are_restored_under_their_shard_keys(pair):
    # The shard id of a dropped key is never reused.
    create(pair[0], {"gone": 1, **KEYS})
    assert pair[1].client.post(PATH + "/shards/delete", {"shard_key": "gone"}).result is True
    numbers = {"a": range(60), 7: range(50, 80), "7": range(100, 110)}
    for key, part in numbers.items():
        assert put(pair[0], part, key).status == 200
    stored = snapshots(pair)
    shards = {replica["shard_id"]: replica["shard_key"] for replica in pair[0].client.get(PATH + "/cluster").result["local_shards"]}
    assert pair[0].client.delete(PATH).result is True
    for peer, location in stored.items():
        assert recover(peer, location).result is True
    for peer in pair:
        for key, part in numbers.items():
            assert ids(peer, shard_key=key) == list(part)
        assert peer.client.get(PATH).result["config"]["params"]["sharding_method"] == "custom"
    now = {replica["shard_id"]: replica["shard_key"] for peer in pair
           for replica in peer.client.get(PATH + "/cluster").result["local_shards"]}
    assert shards.items() <= now.items() and len(now) == 4
    # Writing the same points again updates them in their existing shards.
    for key, part in numbers.items():
        assert put(pair[1], part, key).status == 200
        assert ids(pair[0], shard_key=key) == list(part)
    assert pair[1].client.put(PATH + "/shards", {"shard_key": "new"}).result is True
    assert put(pair[0], [1], "new").status == 200 and ids(pair[1], shard_key="new") == [1]


def test_snapshot_is_never_restored_under_another_key(pair):
    create(pair[0], KEYS)
    for key in KEYS:
        assert put(pair[0], range(20), key).status == 200
    stored = snapshots(pair)
    assert pair[0].client.delete(PATH).result is True
    create(pair[0], dict(reversed(KEYS.items())))
    for peer, location in stored.items():
        recover(peer, location).expect_error(400, "Snapshot is not compatible with existing collection")
    assert pair[0].client.delete(PATH).result is True
    assert pair[0].client.put(PATH, {"vectors": VECTORS, "shard_number": 4}).result is True
    for peer, location in stored.items():
        recover(peer, location).expect_error(400, "custom sharding")
    assert ids(pair[0]) == []


def test_losing_one_shard_key_does_not_affect_the_others(new_cluster):
    cluster = new_cluster(3)
    create(cluster[0], {})
    for key, holder in (("kept", cluster[0]), ("lost", cluster[2])):
        assert cluster[0].client.put(PATH + "/shards", {"shard_key": key, "placement": [holder.id]}).result is True
        assert put(cluster[0], range(5) if key == "kept" else range(10, 15), key).status == 200
    location = snapshots([cluster[2]])[cluster[2]]
    failed = cluster[2]
    failed.kill()
    assert cluster[0].remove_peer(failed.id, force=True).result is True
    cluster.forget(failed)
    for peer in cluster:
        wait_until(lambda at=peer: ids(at) == list(range(5)), "the other key serves", 30)
        assert peer.client.post(PATH + "/points/count", {}).result["count"] == 5
        found = peer.client.post(PATH + "/points", {"ids": [1, 11]}).result
        assert [record["id"] for record in found] == [1]
        assert peer.client.post(PATH + "/points/scroll", {"shard_key": "lost"}).status >= 500
    name = location.rsplit("/", 1)[1]
    target = cluster[1].directory / "snapshots" / "keyed"
    target.mkdir(parents=True, exist_ok=True)
    shutil.copy(failed.directory / "snapshots" / "keyed" / name, target)
    assert recover(cluster[1], f"file://{target / name}").result is True
    wait_until(lambda: ids(cluster[0], shard_key="lost") == list(range(10, 15)), "the other peer learns of the restored shard")
    assert ids(cluster[0]) == [*range(5), *range(10, 15)]


def test_snapshot_option_of_a_joining_peer_replaces_nothing(pair):
    """A new member's --snapshot names a collection that exists in the cluster, which the member learns only when it joins."""
    create(pair[0], KEYS)
    assert put(pair[0], range(30), "a").status == 200
    location = snapshots([pair[0]])[pair[0]].removeprefix("file://")
    joining = pair.add()
    joining.more_arguments = ["--snapshot", f"{location}:other", "--snapshot", f"{location}:keyed"]
    with pytest.raises(StartFailed, match="Collection keyed already exists. Use --force-snapshot") as failed:
        joining.start()
    assert failed.value.exit_code == 101
    joining.more_arguments.append("--force-snapshot")
    with pytest.raises(StartFailed, match="cannot replace collection keyed|replacing collection keyed"):
        joining.start()
    assert ids(pair[1], shard_key="a") == list(range(30)) and pair[0].collections() == ["keyed"]
