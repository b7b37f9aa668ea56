# SPDX-License-Identifier: Apache-2.0
"""A point is identified by its shard key and its id in every stage of a query."""

from typing import Any

import pytest

Json = Any
QUERY = [1, 0.1]
TENANT_7 = {"must": [{"key": "tenant", "match": {"value": 7}}]}
OF_7 = [("t7", 2), ("t7", 1), ("t7", 0)]
ALL = [*OF_7, ("t3", 2), ("t3", 1), ("t3", 0)]


def create(client: Any, name: str, points: dict[str, list[Json]]) -> Any:
    collection = client.collection(name)
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom"}).result
    for key, batch in points.items():
        assert client.put(f"{collection.path}/shards", {"shard_key": key, "shards_number": 2}).result
        assert collection.upsert(batch, shard_key=key).result
    return collection


@pytest.fixture
def tenants(new_cluster: Any) -> Any:
    """Tenants 3 and 7 both have the ids 0 to 2, and both are spread over two peers."""
    return create(new_cluster(2)[0].client, "tenants", {
        f"t{tenant}": [{"id": i, "vector": [tenant, i], "payload": {"tenant": tenant, "doc": i}} for i in range(3)] for tenant in (3, 7)})


def identities(points: list[Json]) -> list[tuple[str, int]]:
    for point in points:
        assert f"t{point['payload']['tenant']}" == point["shard_key"], point
    return [(point["shard_key"], point["id"]) for point in points]


def test_stages_keep_tenants_apart(tenants: Any) -> None:
    def found(**body: Any) -> list[tuple[str, int]]:
        return identities(tenants.query(with_payload=True, **body).result["points"])

    prefetch = {"query": QUERY}
    assert found(query=QUERY) == ALL
    assert found(query=QUERY, offset=2, limit=2) == ALL[2:4]
    assert identities(tenants.retrieve([1, 0], with_payload=True).result) == [("t3", 1), ("t7", 1), ("t3", 0), ("t7", 0)]
    stages: list[Json] = [QUERY, {"formula": {"sum": ["tenant", "doc"]}}, {"formula": "$score"}, {"fusion": "rrf"}, {"fusion": "dbsf"},
                          {"nearest": QUERY, "mmr": {"diversity": 0}}]
    for stage in stages:
        assert found(prefetch=prefetch, query=stage) == ALL, stage
        assert found(prefetch=prefetch, query=stage, filter=TENANT_7) == OF_7, stage
    assert found(prefetch={**prefetch, "limit": 1}, query=[-1, 0]) == [("t7", 2)]
    assert found(prefetch=prefetch, query=QUERY, shard_key={"target": "absent", "fallback": "t7"}) == OF_7
    assert sorted(found(prefetch=prefetch, query={"sample": "random"})) == sorted(ALL)
    assert sorted(found(query={"sample": "random"})) == sorted(ALL)
    # An example excludes itself, but not another tenant's point with the same id.
    assert found(query=1, lookup_from={"collection": "tenants", "shard_key": "t3"}) == [point for point in ALL if point != ("t3", 1)]

    matrix = tenants.client.post(f"{tenants.path}/points/search/matrix/offsets", {"sample": 10, "limit": 5}).result
    assert matrix["ids"] == [0, 0, 1, 1, 2, 2]
    vectors = [(tenant, i) for i in range(3) for tenant in (3, 7)]
    assert dict(zip(zip(matrix["offsets_row"], matrix["offsets_col"]), matrix["scores"])) == {
        (row, column): a[0] * b[0] + a[1] * b[1] for row, a in enumerate(vectors) for column, b in enumerate(vectors) if row != column}


def test_groups_and_their_lookups_keep_tenants_apart(tenants: Any) -> None:
    def groups(**body: Any) -> list[Json]:
        return tenants.client.post(f"{tenants.path}/points/query/groups", {"query": QUERY, "with_payload": True, **body}).result["groups"]

    assert [identities(group["hits"]) for group in groups(group_by="doc")] == [[("t7", i), ("t3", i)] for i in (2, 1, 0)]
    # The first round finds only tenant 7, and the second must not exclude the same ids of tenant 3.
    assert [identities(group["hits"]) for group in groups(group_by="tenant", limit=2, group_size=1)] == [[("t7", 2)], [("t3", 2)]]

    create(tenants.client, "documents", {
        "t3": [{"id": i, "vector": {}, "payload": {"tenant": 3}} for i in range(3)], "t7": [{"id": 1, "vector": {}, "payload": {"tenant": 7}}]})
    looked_up = groups(group_by="doc", filter=TENANT_7, with_lookup="documents")
    assert [group.get("lookup", {}).get("payload") for group in looked_up] == [None, {"tenant": 7}, None]
