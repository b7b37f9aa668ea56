# SPDX-License-Identifier: Apache-2.0
"""`prevent_unoptimized` defers points: they become visible once they are indexed, or while they are few enough for a full scan."""

from typing import Any

from support.waiting import wait_until

SIZE = 64
POINTS = 3000


def points(count: int, word: str = "old") -> list[dict[str, Any]]:
    return [{"id": i, "vector": [(i * k) % 97 + 1 for k in range(SIZE)], "payload": {"word": word}} for i in range(count)]


def deferring_collection(new_collection: Any, prevent: bool = True) -> Any:
    return new_collection(size=SIZE, optimizers_config={"indexing_threshold": 50, "prevent_unoptimized": prevent})


def deferred(collection: Any) -> int:
    return collection.info().result["update_queue"]["deferred_points"]


def count(collection: Any) -> int:
    return collection.count(exact=True).result["count"]


def test_write_with_wait_is_visible(new_collection: Any) -> None:
    collection = deferring_collection(new_collection)
    assert collection.info().result["config"]["optimizer_config"]["prevent_unoptimized"] is True
    assert collection.upsert(points(POINTS)).result["status"] == "completed"
    assert count(collection) == POINTS and deferred(collection) == 0
    assert collection.delete(points=[0]).result["status"] == "completed"
    assert count(collection) == POINTS - 1 and collection.point(0).status == 404


def test_points_are_deferred_until_they_are_indexed(new_collection: Any, rest: Any) -> None:
    collection = deferring_collection(new_collection)
    collection.upsert(points(50)).result
    assert deferred(collection) == 0 and count(collection) == 50, "points below the indexing threshold must be visible at once"

    def deferred_after_write() -> bool:
        """Indexing may finish before the check. In that case the caller retries and writes the same points again."""
        collection.upsert(points(POINTS), wait=False).result
        return deferred(collection) > 0

    wait_until(deferred_after_write, "some points are deferred")
    assert "collection_update_queue_deferred_points{" in rest.get("/metrics").text
    # Updates apply to deferred points too, and this update waits until they are visible.
    collection.set_payload({"word": "new"}, filter={"must": [{"key": "word", "match": {"value": "old"}}]}).result
    assert count(collection) == POINTS and deferred(collection) == 0
    assert collection.count(exact=True, filter={"must": [{"key": "word", "match": {"value": "new"}}]}).result["count"] == POINTS


def test_prevent_unoptimized_can_be_toggled(new_collection: Any) -> None:
    collection = deferring_collection(new_collection, prevent=False)
    assert collection.info().result["config"]["optimizer_config"]["prevent_unoptimized"] is False
    assert "deferred_points" not in collection.info().result["update_queue"]
    assert collection.patch({"optimizers_config": {"prevent_unoptimized": True}}).result is True
    collection.upsert(points(POINTS), wait=False).result
    assert collection.patch({"optimizers_config": {"prevent_unoptimized": False}}).result is True
    wait_until(lambda: count(collection) == POINTS, "all points are visible")
