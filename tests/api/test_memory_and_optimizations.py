# SPDX-License-Identifier: Apache-2.0
"""The memory usage report and the list of completed optimizations of a collection."""

from datetime import datetime
from typing import Any

import pytest

from support.waiting import wait_until

SIZE = 32
POINTS = 2000
USAGE_FIELDS = {"disk_bytes", "ram_bytes", "cached_bytes", "expected_cache_bytes"}


def populated_collection(new_collection: Any, **extra: Any) -> Any:
    """Returns a collection with an `indexing_threshold` of 10 KiB, so that its vectors are indexed."""
    collection = new_collection({"vectors": {"size": SIZE, "distance": "Dot"}, "sparse_vectors": {"words": {}},
                                 "optimizers_config": {"indexing_threshold": 10}, **extra})
    collection.upsert([{"id": i, "vector": {"": [(i * k) % 97 + 1 for k in range(SIZE)], "words": {"indices": [i % 7], "values": [1]}},
                        "payload": {"word": f"w{i % 50}"}} for i in range(POINTS)]).result
    return collection


def leaves(report: Any) -> list[dict[str, int]]:
    """Returns the usage of every component in the report, excluding the total."""
    if isinstance(report, list):
        return [leaf for part in report for leaf in leaves(part)]
    if not isinstance(report, dict):
        return []
    if set(report) >= USAGE_FIELDS:
        return [{name: report[name] for name in USAGE_FIELDS}]
    return [leaf for name, part in report.items() if name != "total" for leaf in leaves(part)]


def test_memory_is_reported_per_component(new_collection: Any, rest: Any) -> None:
    collection = populated_collection(new_collection, shard_number=2)
    collection.create_index("word", "keyword").result
    report = rest.get(f"/collections/{collection.name}/memory").result
    assert set(report) == {"total", "vectors", "sparse_vectors", "payload", "payload_index", "other"}
    vector, = report["vectors"]
    assert vector["name"] == "" and vector["storage"]["ram_bytes"] >= POINTS * SIZE * 4
    assert [words["name"] for words in report["sparse_vectors"]] == ["words"]
    index, = report["payload_index"]
    assert index["name"] == "word" and index["ram_bytes"] > 0
    assert report["other"]["id_tracker"]["ram_bytes"] > POINTS
    assert report["total"] == {name: sum(leaf[name] for leaf in leaves(report)) for name in USAGE_FIELDS}
    assert report["total"]["cached_bytes"] <= report["total"]["disk_bytes"]


@pytest.mark.jemalloc
def test_payload_index_memory_follows_its_placement(new_collection: Any, rest: Any) -> None:
    collection = populated_collection(new_collection)
    for placement in ({"memory": "cold"}, {"on_disk": True}, {"memory": "pinned"}):
        collection.create_index("word", {"type": "keyword", **placement}).result
        index, = rest.get(f"/collections/{collection.name}/memory").result["payload_index"]
        in_ram = placement == {"memory": "pinned"}
        assert (index["ram_bytes"] > 0) == in_ram and (index["cached_bytes"] > 0) != in_ram
        counted = rest.post(f"/collections/{collection.name}/points/count",
                            {"filter": {"must": [{"key": "word", "match": {"value": "w7"}}]}}).result
        assert counted == {"count": POINTS // 50}


def test_memory_of_an_unknown_collection(rest: Any) -> None:
    rest.get("/collections/absent/memory").expect_error(404, "Collection `absent` doesn't exist!")


def test_completed_indexing_is_listed(new_collection: Any, rest: Any) -> None:
    path = f"/collections/{populated_collection(new_collection).name}/optimizations"

    def completed(extra: str = "") -> list[dict[str, Any]]:
        return rest.get(f"{path}?with=completed{extra}").result["completed"]

    wait_until(lambda: completed() and completed()[0]["progress"]["done"] >= POINTS, completed)
    newest = completed()[0]
    assert newest["optimizer"] == "indexing" and newest["status"] == "done"
    assert newest["segments"][0]["points_count"] == POINTS
    progress = newest["progress"]
    assert datetime.fromisoformat(progress["started_at"]) <= datetime.fromisoformat(progress["finished_at"])
    assert progress["duration_sec"] >= 0 and progress["done"] == progress["total"]
    assert completed("&completed_limit=0") == [] and "completed" not in rest.get(path).result


def test_completed_vacuum_is_listed(new_collection: Any, rest: Any) -> None:
    collection = populated_collection(new_collection)
    collection.patch({"optimizers_config": {"vacuum_min_vector_number": 100, "flush_interval_sec": 1}}).result
    collection.delete(points=list(range(POINTS // 2))).result

    def vacuums() -> list[dict[str, Any]]:
        listed = rest.get(f"/collections/{collection.name}/optimizations?with=completed").result["completed"]
        return [one for one in listed if one["optimizer"] == "vacuum" and one["status"] == "done"]

    wait_until(vacuums, "a vacuum has completed")
    assert vacuums()[0]["segments"][0]["points_count"] == POINTS // 2
