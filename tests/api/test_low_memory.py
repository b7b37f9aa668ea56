# SPDX-License-Identifier: Apache-2.0
"""Low-memory mode serves the same results from disk and does not change the configuration of the collection."""

from typing import Any

import pytest

POINTS = 3000
SIZE = 64


@pytest.mark.jemalloc
def test_no_populate_keeps_vectors_and_indexes_on_disk(new_server: Any) -> None:
    server = new_server(settings={"QDRANT__STORAGE__PERFORMANCE__UPDATE_RATE_LIMIT": "2"}).start()
    path = "/collections/c"
    body = {"vectors": {"size": SIZE, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 1}}
    assert server.client.put(path, body).result is True
    points = [{"id": i, "vector": [(i * 7 + k) % 13 for k in range(SIZE)], "payload": {"n": i % 10}} for i in range(POINTS)]
    server.client.put(f"{path}/points?wait=true", {"points": points}).result
    server.client.put(f"{path}/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
    query = {"query": [1] * SIZE, "limit": 5, "filter": {"must": [{"key": "n", "match": {"value": 3}}]}, "params": {"exact": True}}

    def search_scores() -> Any:
        return [point["score"] for point in server.client.post(f"{path}/points/query", query).result["points"]]

    scores, config = search_scores(), server.client.get(path).result["config"]
    assert server.stop() == 0
    server.settings["QDRANT__STORAGE__LOW_MEMORY_MODE"] = "no_populate"
    server.start()
    assert search_scores() == scores and server.client.get(path).result["config"] == config
    report = server.client.get(f"{path}/memory").result
    assert report["vectors"][0]["storage"]["ram_bytes"] == 0 and report["payload_index"][0]["ram_bytes"] == 0
    server.client.put(f"{path}/points?wait=true", {"points": points[:10]}).result

    assert server.stop() == 0
    del server.settings["QDRANT__STORAGE__LOW_MEMORY_MODE"]
    server.start()
    assert search_scores() == scores
    assert server.client.get(f"{path}/memory").result["payload_index"][0]["ram_bytes"] > 0
