# SPDX-License-Identifier: Apache-2.0
"""GET /telemetry, parsed with the official client's models."""

from typing import Any

import pytest
from qdrant_client import models

from support.waiting import wait_until


@pytest.mark.parametrize("level", range(5))
def test_official_client_parses_every_detail_level(points: Any, rest: Any, level: int) -> None:
    points.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result
    result = rest.get("/telemetry", details_level=level).result
    telemetry = models.TelemetryData.model_validate(result)
    assert telemetry.app is not None and telemetry.app.version.startswith("1.20")
    assert telemetry.collections.number_of_collections == len(rest.get("/collections").result["collections"])
    statuses = telemetry.requests.rest.responses["PUT /collections/{collection_name}/points"]
    assert statuses["200"].count > 0
    assert (statuses["200"].total_duration_micros is not None) == (level > 0)
    assert (telemetry.app.system is not None) == (level > 0)
    if level < 2:
        return
    ours, = (one for one in telemetry.collections.collections if one.id == points.name)
    assert ours.config.params.vectors is not None
    assert (ours.shards is not None) == (level > 2)
    if ours.shards:
        local_shard = ours.shards[0].local
        assert local_shard.num_points == rest.post(f"/collections/{points.name}/points/count", {}).result["count"]
        assert list(ours.shards[0].replicate_states.values()) == [models.ReplicaState.ACTIVE]


def test_segment_telemetry_describes_the_shard(new_collection: Any, rest: Any) -> None:
    config = {"vectors": {"a": {"size": 4, "distance": "Dot", "on_disk": True}, "b": {"size": 2, "distance": "Cosine", "datatype": "uint8"}},
              "sparse_vectors": {"s": {"modifier": "idf"}}, "hnsw_config": {"m": 8}, "optimizers_config": {"indexing_threshold": 1},
              "quantization_config": {"scalar": {"type": "int8"}}}
    collection = new_collection(config)
    vector = {"a": [1, 2, 3, 4], "s": {"indices": [1], "values": [1.0]}}
    collection.upsert([{"id": i, "vector": {**vector, **({"b": [i % 7, 1]} if i % 2 else {})}, "payload": {"n": i}} for i in range(1000)]).result
    collection.create_index("n", "integer").result
    collection.delete(points=[0, 1]).result

    def read_telemetry() -> tuple[Any, Any]:
        result = rest.get("/telemetry", details_level=4).result
        [ours] = [one for one in result["collections"]["collections"] if one["id"] == collection.name]
        [segment] = ours["shards"][0]["local"]["segments"]
        return models.TelemetryData.model_validate(result).search_pool, models.SegmentTelemetry.model_validate(segment)

    wait_until(lambda: read_telemetry()[1].info.vector_data["a"].num_indexed_vectors >= 998, "the vectors are indexed")
    pool, segment = read_telemetry()
    assert pool.mode == "high_cpu" and pool.high_cpu_threads > 0
    info, vector_data = segment.info, segment.config.vector_data
    assert (info.num_points, info.num_vectors, info.segment_type) == (998, 998 * 2 + 499, models.SegmentType.INDEXED)
    assert info.vector_data["b"].num_vectors == 499 and info.index_schema["n"].points == 998
    assert info.vectors_size_bytes >= 998 * 4 * 4 and info.disk_usage_bytes > 0 and info.ram_usage_bytes > 0
    assert vector_data["a"].index.type == "hnsw" and vector_data["a"].index.options.m == 8 and vector_data["a"].quantization_config.scalar.type == "int8"
    assert (vector_data["a"].storage_type, vector_data["b"].storage_type, vector_data["b"].datatype) == ("ChunkedMmap", "InRamChunkedMmap", "uint8")
    assert segment.config.sparse_vector_data["s"].modifier == models.Modifier.IDF


def test_anonymized_telemetry_has_no_collection_names(points: Any, rest: Any) -> None:
    response = rest.get("/telemetry", details_level=4, anonymize="true", per_collection="true")
    assert response.status == 200
    assert points.name not in str(response.result)
    models.TelemetryData.model_validate(response.result)


def test_load_time_and_last_operation_are_reported(rest, new_collection):
    collection = new_collection(shard_number=1)
    operation = collection.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result["operation_id"]
    assert collection.info().result["update_queue"]["op_num"] == operation
    collections = rest.get("/telemetry", details_level=3).result["collections"]["collections"]
    reported = next(one for one in collections if one["id"] == collection.name)
    assert reported["shards"][0]["local"]["update_queue"]["op_num"] == operation
    assert 0 <= reported["init_time_ms"] < 600_000


def test_optimization_lists_may_be_separated_by_spaces(rest, points):
    lists = rest.get(f"{points.path}/optimizations", **{"with": "queued, completed ,"}).result
    assert {"queued", "completed"} <= lists.keys() and "idle_segments" not in lists
