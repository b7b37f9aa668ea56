# SPDX-License-Identifier: Apache-2.0
"""A server that is offered more data than its memory budget rejects the excess, loses nothing, and recovers after deletes."""

from typing import Any

import pytest

from support.waiting import wait_until

LIMIT_MIB = 256
DIMENSIONS = 1024
BATCH = 250
VECTOR = [1] * DIMENSIONS


def test_no_pressure_by_default(rest: Any) -> None:
    report = rest.get("/memory").result
    assert report["pressure"] == "none"
    assert report["budget_bytes"] == report["limit_bytes"] // 100 * 80
    assert report["holders"]["collections_and_other"] > 0 and "block_cache" in report["holders"]


@pytest.mark.jemalloc
def test_twice_the_budget_is_rejected_and_deletes_recover(new_server: Any) -> None:
    server = new_server(settings={"QDRANT__STORAGE__MEMORY_LIMIT_MB": str(LIMIT_MIB)}).start()
    rest = server.client
    points = rest.collection("c")
    # Without an index, the original vectors stay in anonymous memory.
    optimizers = {"indexing_threshold": 0, "flush_interval_sec": 1}
    assert points.create({"vectors": {"size": DIMENSIONS, "distance": "Dot"}, "optimizers_config": optimizers}).result is True
    report = rest.get("/memory").result
    assert report["limit_bytes"] == LIMIT_MIB << 20
    acknowledged: list[int] = []
    offered = 0

    def offer() -> bool:
        nonlocal offered
        ids = list(range(offered, offered + BATCH))
        offered += BATCH
        response = points.upsert_batch(ids, [VECTOR] * BATCH)
        if response.status == 200:
            acknowledged.extend(ids)
            return True
        response.expect_error(507, f"of the memory limit of {LIMIT_MIB} MiB); retry in a few seconds")
        return False

    while offered * DIMENSIONS * 4 < 2 * report["budget_bytes"]:
        offer()
        assert rest.get("/memory").result["used_bytes"] < report["limit_bytes"]
    assert 0 < len(acknowledged) < offered

    def is_exhausted() -> bool:
        """Flushes free memory, so this fills the budget again until all symptoms show together."""
        if offer():
            return False
        large = points.scroll(limit=1000, with_vector=True)
        if large.status == 200:
            return False
        large.expect_error(503, "request fewer points")
        findings = rest.get("/cluster/health").result["findings"]
        return any(finding["kind"] == "memory_low" for finding in findings) and "\nqdrantd_memory_pressure 3\n" in rest.get("/metrics").text

    wait_until(is_exhausted, "the budget is exhausted")
    assert len(points.query(query=VECTOR, limit=3).result["points"]) == 3

    deleted = len(acknowledged) * 7 // 8
    assert points.delete(points=acknowledged[:deleted]).result["status"] == "completed"
    del acknowledged[:deleted]
    wait_until(lambda: rest.get("/memory").result["pressure"] == "none", "the vacuum frees the memory", seconds=60)
    assert offer()
    assert len(points.scroll(limit=1000, with_vector=True).result["points"]) == 1000

    server.kill()
    server.start()
    stored = server.client.collection("c").scroll_all(page=5000, with_payload=False)
    assert [point["id"] for point in stored] == acknowledged
