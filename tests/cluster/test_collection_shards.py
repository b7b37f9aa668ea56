# SPDX-License-Identifier: Apache-2.0
"""Shard placement and custom shard keys."""

import pytest
from qdrant_client import QdrantClient, models

VECTORS = {"size": 2, "distance": "Dot"}


@pytest.fixture
def single_peer(new_cluster):
    return new_cluster(1)[0]


def keyed(peer, *keys):
    """Creates a collection with custom sharding and the given keys, and returns its client."""
    collection = peer.client.collection("keyed")
    assert collection.create({"vectors": VECTORS, "sharding_method": "custom"}).result is True
    for key in keys:
        assert peer.client.put("/collections/keyed/shards", {"shard_key": key}).result is True
    return collection


def ids(response):
    return sorted(point["id"] for point in response.result["points"])


def test_every_peer_reports_the_same_replicas(new_cluster):
    cluster = new_cluster(3)
    body = {"vectors": VECTORS, "shard_number": 6, "write_concern_factor": 1}
    assert cluster[0].client.put("/collections/spread", body).result is True
    seen = []
    for peer in cluster:
        info = peer.client.get("/collections/spread/cluster").result
        assert info["peer_id"] == peer.id and info["shard_count"] == 6 and info["shard_transfers"] == []
        assert len(info["local_shards"]) == 2 and len(info["remote_shards"]) == 4
        assert all(replica["state"] == "Active" for replica in info["local_shards"] + info["remote_shards"])
        replicas = {replica["shard_id"]: peer.id for replica in info["local_shards"]}
        replicas.update({replica["shard_id"]: replica["peer_id"] for replica in info["remote_shards"]})
        seen.append(replicas)
    assert seen[0] == seen[1] == seen[2] and sorted(seen[0]) == list(range(6))

    path, first, second = "/collections/spread/cluster", cluster[0].id, cluster[1].id
    rejected = cluster[2].client.post(path, {"drop_replica": {"shard_id": 0, "peer_id": seen[0][0]}})
    rejected.expect_error(400, f"Shard 0 must have at least one active replica after removing {seen[0][0]}")
    move = {"shard_id": 0, "from_peer_id": first, "to_peer_id": first}
    assert cluster[0].client.post(path, {"move_shard": move}).status == 422
    abort = {"shard_id": 0, "from_peer_id": first, "to_peer_id": second}
    cluster[0].client.post(path, {"abort_transfer": abort}).expect_error(
        404, f"Shard transfer {first} -> {second} for collection spread:0 does not exist")
    cluster[0].client.post(path, {"finish_resharding": {}}).expect_error(400, "resharding is not in progress")


def test_shard_keys_follow_the_requested_placement(new_cluster):
    cluster = new_cluster(3)
    keyed(cluster[0])
    expected = [cluster[1].id, cluster[2].id]
    create = {"shard_key": "here", "shards_number": 2, "placement": expected}
    assert cluster[0].client.put("/collections/keyed/shards", create).result is True
    for peer in cluster:
        info = peer.client.get("/collections/keyed/cluster").result
        holders = [replica["peer_id"] for replica in info["remote_shards"]] + [peer.id] * len(info["local_shards"])
        assert sorted(holders) == sorted(expected)
        assert {replica["shard_id"] for replica in info["remote_shards"] + info["local_shards"]} == {1, 2}
        assert all(replica["shard_key"] == "here" for replica in info["remote_shards"] + info["local_shards"])
        assert peer.client.get("/collections/keyed/shards").result == {"shard_keys": [{"key": "here"}]}
    written = [{"id": i, "vector": [i, 0]} for i in range(1, 21)]
    for peer in cluster:
        peer.client.collection("keyed").upsert(written, shard_key="here").result
        counted = [other.client.post("/collections/keyed/points/count", {"shard_key": "here"}).result["count"] for other in cluster]
        assert counted == [20] * 3
    assert cluster[2].client.post("/collections/keyed/shards/delete", {"shard_key": "here"}).result is True
    assert cluster[1].client.get("/collections/keyed/cluster").result["shard_count"] == 0


def test_requests_go_to_the_shards_of_their_keys(single_peer):
    points = keyed(single_peer, "a", 1, "1")
    assert single_peer.client.get("/collections/keyed").result["config"]["params"]["sharding_method"] == "custom"
    points.upsert([{"id": 1, "vector": [1, 0]}, {"id": 2, "vector": [2, 0]}], shard_key="a").result
    points.upsert([{"id": 3, "vector": [3, 0]}], shard_key=1).result
    points.upsert([{"id": 4, "vector": [4, 0]}], shard_key=["1", "a"]).result
    def scroll(**body):
        return ids(points.client.post(points.path + "/points/scroll", body))
    assert scroll() == [1, 2, 3, 4, 4]
    assert scroll(shard_key="a") == [1, 2, 4]
    assert scroll(shard_key=1) == [3]
    assert scroll(shard_key=["1", 1]) == [3, 4]
    assert scroll(shard_key={"target": "none", "fallback": 1}) == [3]
    assert points.client.post(points.path + "/points/count", {"shard_key": "a"}).result["count"] == 3
    query = {"query": [1, 0], "limit": 5}
    assert ids(points.client.post(points.path + "/points/query", {**query, "shard_key": "1"})) == [4]
    batch = points.client.post(points.path + "/points/query/batch", {"searches": [{**query, "shard_key": 1}, query]}).result
    assert [sorted(point["id"] for point in one["points"]) for one in batch] == [[3], [1, 2, 3, 4, 4]]
    found = points.client.post(points.path + "/points", {"ids": [1, 3, 4], "shard_key": "1"}).result
    assert [record["id"] for record in found] == [4]

    points.client.post(points.path + "/points/batch", {"operations": [
        {"set_payload": {"payload": {"k": 1}, "points": [1], "shard_key": "a"}},
        {"delete": {"points": [3], "shard_key": 1}}]}, wait=True).result
    assert scroll(filter={"must": [{"key": "k", "match": {"value": 1}}]}) == [1]
    assert scroll(shard_key=1) == []
    # A deletion by filter without a shard key applies to all shards.
    points.delete(filter={"must": [{"has_id": [4]}]}).result
    assert scroll() == [1, 2]


def test_points_report_their_shard_keys(new_cluster):
    cluster = new_cluster(2)
    points = keyed(cluster[0], "a", 1, "1")
    for number, key in enumerate(["a", 1, "1"]):
        points.upsert([{"id": number, "vector": [number, 1]}], shard_key=key).result
    expected = {0: "a", 1: 1, 2: "1"}
    for peer in cluster:
        def request(path, body, at=peer.client):
            return at.post(f"/collections/keyed/points{path}", body).result
        def keys_of(found):
            return {point["id"]: point["shard_key"] for point in found}
        assert keys_of(request("/scroll", {})["points"]) == expected
        assert keys_of(request("", {"ids": [0, 1, 2]})) == expected
        assert keys_of(request("/query", {"query": [1, 1], "limit": 3})["points"]) == expected
        assert keys_of(request("/query", {"query": [1, 1], "limit": 3, "shard_key": 1})["points"]) == {1: 1}
        assert keys_of(request("/search", {"vector": [1, 1], "limit": 3})) == expected
        assert peer.client.get("/collections/keyed/points/2").result["shard_key"] == "1"
    assert cluster[0].client.collection("auto").create({"vectors": VECTORS}).result is True
    cluster[0].client.collection("auto").upsert([{"id": 1, "vector": [1, 0]}]).result
    assert "shard_key" not in cluster[0].client.get("/collections/auto/points/1").result


def test_shard_endpoints_read_only_the_local_replica(new_cluster):
    cluster = new_cluster(2)
    body = {"vectors": VECTORS, "shard_number": 2}
    assert cluster[0].client.put("/collections/two", body).result is True
    cluster[0].client.collection("two").upsert([{"id": i, "vector": [i, 1]} for i in range(100)]).result
    found = []
    for peer in cluster:
        [local] = peer.client.get("/collections/two/cluster").result["local_shards"]
        [remote] = peer.client.get("/collections/two/cluster").result["remote_shards"]
        path = f"/collections/two/shards/{local['shard_id']}"
        count = peer.client.post(path + "/points/count", {}).result["count"]
        page = peer.client.post(path + "/points/scroll", {"limit": 1000}).result
        assert 0 < count == len(page["points"]) == local["points_count"] < 100 and page["next_page_offset"] is None
        own = [point["id"] for point in page["points"]]
        assert [point["id"] for point in peer.client.post(path + "/points", {"ids": list(range(100))}).result] == own
        cleaned = peer.client.post(path + "/cleanup", {}, wait="true", timeout=10)
        assert cleaned.result["status"] == "completed"
        assert peer.client.post(path + "/cleanup", {}).result["status"] == "acknowledged"
        for call in ("points/count", "points/scroll", "cleanup"):
            peer.client.post(f"/collections/two/shards/{remote['shard_id']}/{call}", {}, wait="true").expect_error(
                400, f"Shard {remote['shard_id']} is not a local")
        found += own
    assert sorted(found) == list(range(100))
    assert cluster[1].client.collection("two").count(exact=True).result["count"] == 100


def test_unknown_shard_keys_are_rejected(single_peer):
    points = keyed(single_peer, "a")
    point = [{"id": 1, "vector": [1, 0]}]
    points.upsert(point).expect_error(400, "Wrong input: Shard key not specified")
    points.upsert(point, shard_key="x").expect_error(400, 'Wrong input: Shard key "x" not found')
    points.client.post(points.path + "/points/scroll", {"shard_key": 7}).expect_error(400, "Bad request: Shard key 7 not found")
    fallback = {"target": "x", "fallback": "y"}
    assert points.client.post(points.path + "/points/scroll", {"shard_key": fallback}).status == 404
    single_peer.client.put("/collections/keyed/shards", {"shard_key": "a"}).expect_error(
        400, 'Sharding key "a" already exists for collection keyed')
    single_peer.client.post("/collections/keyed/shards/delete", {"shard_key": 5}).expect_error(
        400, "Sharding key 5 does not exist for collection keyed")
    assert single_peer.client.put("/collections/auto", {"vectors": VECTORS}).result is True
    single_peer.client.put("/collections/auto/shards", {"shard_key": "a"}).expect_error(
        400, "Shard Key cannot be created with Auto sharding method")
    assert single_peer.client.get("/collections/auto/shards").result == {"shard_keys": None}


def test_the_official_client_works_with_keys(single_peer):
    client = QdrantClient(host=single_peer.host, port=single_peer.http_port, check_compatibility=False)
    client.create_collection("keyed", vectors_config=models.VectorParams(size=2, distance=models.Distance.DOT),
                             sharding_method=models.ShardingMethod.CUSTOM)
    assert client.create_shard_key("keyed", "user")
    client.upsert("keyed", [models.PointStruct(id=1, vector=[1.0, 0.0])], shard_key_selector="user", wait=True)
    assert [hit.id for hit in client.query_points("keyed", query=[1.0, 0.0], shard_key_selector="user").points] == [1]
    assert client.scroll("keyed")[0][0].shard_key == "user"
    info = client.http.distributed_api.collection_cluster_info("keyed").result
    assert info.shard_count == 1 and info.local_shards[0].points_count == 1 and info.local_shards[0].shard_key == "user"
    assert client.delete_shard_key("keyed", "user")
    assert client.count("keyed").count == 0
