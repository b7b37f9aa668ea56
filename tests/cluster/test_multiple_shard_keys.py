# SPDX-License-Identifier: Apache-2.0
"""Updates of points by id across several shard keys in one request."""

from typing import Any

import pytest

Json = Any


@pytest.fixture
def points(new_cluster: Any) -> Any:
    """A collection with even ids under the key "even", odd ids under the key 7, and an empty key 0."""
    client = new_cluster(1)[0].client
    collection = client.collection("keyed")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom"}).result is True
    for key in ("even", 7, 0):
        assert client.put("/collections/keyed/shards", {"shard_key": key}).result is True
    for first, key in ((0, "even"), (1, 7)):
        collection.upsert([{"id": i, "vector": [1, 1], "payload": {"old": 1}} for i in range(first, 100, 2)], shard_key=key).result
    return collection


KEYS = ["even", 7]
ALL = list(range(100))


def with_payload(collection: Any, key: str) -> int:
    return collection.count(filter={"must": [{"key": key, "is_empty": False}]}).result["count"]


@pytest.mark.parametrize("wait", [True, False])
def test_point_needs_to_exist_under_only_one_of_the_keys(points: Any, wait: bool) -> None:
    results = [points.set_payload({"a": 1}, points=ALL, shard_key=KEYS, wait=wait).result,
               points.delete_payload(["old"], points=ALL, shard_key=KEYS, wait=wait).result,
               points.update_vectors([{"id": i, "vector": [i, 5]} for i in ALL], shard_key=KEYS, wait=wait).result]
    assert [r["status"] for r in results] == ["completed" if wait else "acknowledged"] * 3
    # A later request with wait=true is ordered after the earlier ones of both keys.
    points.set_payload({"last": 1}, points=ALL, shard_key=KEYS).result
    assert (with_payload(points, "a"), with_payload(points, "old"), with_payload(points, "last")) == (100, 0, 100)
    records = points.scroll(limit=100, with_vector=True).result["points"]
    assert [r["vector"] for r in sorted(records, key=lambda r: r["id"])] == [[i, 5] for i in ALL]
    points.clear_payload(points=ALL, shard_key=KEYS).result
    assert with_payload(points, "a") == 0
    assert points.delete_vectors([""], points=[1, 2], shard_key=KEYS).result["status"] == "completed"
    assert points.count(filter={"must_not": [{"has_vector": ""}]}).result["count"] == 2


def test_a_point_under_none_of_the_keys_is_missing(points: Any) -> None:
    points.set_payload({"a": 1}, points=[1, 2, 500], shard_key=KEYS).expect_error(404, "No point with id 500 found")
    assert with_payload(points, "a") == 2
    points.set_payload({"b": 1}, points=[2], shard_key=[0, 7]).expect_error(404, "No point with id 2 found")
    points.update_vectors([{"id": 500, "vector": [1, 1]}], shard_key=KEYS).expect_error(404, "No point with id 500 found")
    assert with_payload(points, "b") == 0
