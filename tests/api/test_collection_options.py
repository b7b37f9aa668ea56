# SPDX-License-Identifier: Apache-2.0
"""Creating, updating and inspecting collections with every vector type through the official client."""

import datetime
import uuid
from collections.abc import Iterator
from typing import Any

import pytest
from qdrant_client import QdrantClient, models
from qdrant_client.http.exceptions import UnexpectedResponse

DENSE = {
    "plain": models.VectorParams(size=2, distance=models.Distance.DOT),
    "rows": models.VectorParams(size=2, distance=models.Distance.COSINE, multivector_config=models.MultiVectorConfig(
        comparator=models.MultiVectorComparator.MAX_SIM), hnsw_config=models.HnswConfigDiff(m=0)),
    "small": models.VectorParams(size=4, distance=models.Distance.EUCLID, datatype=models.Datatype.UINT8, memory=models.Memory.COLD,
                                 quantization_config=models.BinaryQuantization(binary=models.BinaryQuantizationConfig(always_ram=True))),
}
SPARSE = {
    "words": models.SparseVectorParams(modifier=models.Modifier.IDF),
    "weights": models.SparseVectorParams(index=models.SparseIndexParams(full_scan_threshold=100, on_disk=True, datatype=models.Datatype.FLOAT16)),
}
SCALAR = models.ScalarQuantization(scalar=models.ScalarQuantizationConfig(type=models.ScalarType.INT8, quantile=0.99, always_ram=True))


@pytest.fixture
def client(server: Any) -> Iterator[QdrantClient]:
    client = QdrantClient(url=server.url, timeout=60)
    yield client
    client.close()


@pytest.fixture
def name(client: QdrantClient) -> Iterator[str]:
    name = f"options-{uuid.uuid4().hex[:8]}"
    yield name
    client.delete_collection(name)


def rejection_message(call: Any, *arguments: Any, **extra: Any) -> str:
    with pytest.raises(UnexpectedResponse) as rejected:
        call(*arguments, **extra)
    assert rejected.value.status_code in (400, 422), rejected.value
    return rejected.value.content.decode()


def test_collection_info_reports_the_given_options(client: QdrantClient, name: str) -> None:
    before = datetime.datetime.now(datetime.timezone.utc)
    assert client.create_collection(
        name, vectors_config=DENSE, sparse_vectors_config=SPARSE, quantization_config=SCALAR, metadata={"a": [1]},
        id_tracker=models.IdTrackerParams(memory=models.Memory.PINNED), payload=models.PayloadStorageParams(memory=models.Memory.CACHED))
    info = client.get_collection(name)
    params = info.config.params
    assert params.vectors == DENSE and params.sparse_vectors == SPARSE
    assert info.config.quantization_config == SCALAR and info.config.metadata == {"a": [1]}
    assert params.id_tracker.memory == models.Memory.PINNED and params.payload.memory == models.Memory.CACHED
    assert before - datetime.timedelta(seconds=5) < info.created_at < before + datetime.timedelta(seconds=60)
    assert info.warnings is None


def test_update_changes_only_the_given_options(client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=DENSE, sparse_vectors_config=SPARSE, quantization_config=SCALAR)
    created = client.get_collection(name).created_at
    turbo = models.TurboQuantization(turbo=models.TurboQuantQuantizationConfig(bits=models.TurboQuantBitSize.BITS2))
    assert client.update_collection(
        name, quantization_config=turbo, sparse_vectors_config={"words": models.SparseVectorParams(index=models.SparseIndexParams(on_disk=True))},
        vectors_config={"small": models.VectorParamsDiff(quantization_config=models.Disabled.DISABLED, hnsw_config=models.HnswConfigDiff(m=8))},
        collection_params=models.CollectionParamsDiff(id_tracker=models.IdTrackerParams(memory=models.Memory.COLD)))
    info = client.get_collection(name)
    assert info.config.quantization_config == turbo and info.created_at == created
    small = info.config.params.vectors["small"]
    assert small.quantization_config is None and small.hnsw_config.m == 8 and small.datatype == models.Datatype.UINT8
    words = info.config.params.sparse_vectors["words"]
    assert words.modifier == models.Modifier.IDF and words.index.on_disk
    assert info.config.params.id_tracker.memory == models.Memory.COLD
    client.update_collection(name, quantization_config=models.Disabled.DISABLED)
    assert client.get_collection(name).config.quantization_config is None
    assert "Not existing vector name error: none" in rejection_message(
        client.update_collection, name, sparse_vectors_config={"none": models.SparseVectorParams()})


@pytest.mark.parametrize("body, status, text", [
    ({"sparse_vectors": {"": {}}}, 400, "Sparse vector name cannot be empty"),
    ({"vectors": {"a": {"size": 2, "distance": "Dot"}}, "sparse_vectors": {"a": {}}}, 400,
     "Dense and sparse vector names must be unique - duplicate found with 'a'"),
    ({"vectors": {"..": {"size": 2, "distance": "Dot"}}}, 400, 'vector name cannot be "..", it is used as a directory name on disk'),
    ({"sparse_vectors": {"a/b": {}}}, 400, "Invalid sparse vector name `a/b`"),
    ({"sparse_vectors": {"a": {"index": {"datatype": "turbo4"}}}}, 400, "sparse vectors do not support the `turbo4` datatype"),
    ({"vectors": {"size": 2, "distance": "Dot", "memory": "pinned"}}, 422, "`pinned` memory placement is not supported for dense vector storage"),
    ({"quantization_config": {"scalar": {"type": "int8", "quantile": 2}}}, 422, "must be from 0.5 to 1"),
    ({"quantization_config": {"product": {"compression": "x5"}}}, 400, "unknown variant `x5`"),
])
def test_invalid_options_are_rejected_with_a_reason(rest: Any, body: dict[str, Any], status: int, text: str) -> None:
    rest.collection("invalid-options").create(body).expect_error(status, text)
    assert rest.collection("invalid-options").info().status == 404


def test_dot_and_dot_dot_are_rejected_as_names(rest: Any) -> None:
    for name in ("%2E", "%2E%2E"):
        rest.put(f"/collections/{name}", {}).expect_error(422, "it is used as a directory name on disk")
    for name in ("...", "a.b"):
        assert rest.put(f"/collections/{name}", {}).result is True
        assert rest.delete(f"/collections/{name}").result is True


def test_named_vectors_can_be_added_and_deleted(client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=DENSE["plain"])
    client.upsert(name, [models.PointStruct(id=1, vector=[1, 2])])
    dense = models.DenseVectorNameConfig(dense=models.DenseVectorConfig(size=3, distance=models.Distance.COSINE))
    words = models.SparseVectorNameConfig(sparse=models.SparseVectorConfig(modifier=models.Modifier.IDF))
    for _ in range(2):
        assert client.create_vector_name(name, "more", dense).status == models.UpdateStatus.COMPLETED
        assert client.create_vector_name(name, "words", words).status == models.UpdateStatus.COMPLETED
    params = client.get_collection(name).config.params
    assert set(params.vectors) == {"", "more"} and params.vectors["more"].size == 3 and set(params.sparse_vectors) == {"words"}
    assert "already exists with a different configuration" in rejection_message(client.create_vector_name, name, "more", models.DenseVectorNameConfig(
        dense=models.DenseVectorConfig(size=4, distance=models.Distance.COSINE)))
    assert "already exists as a sparse vector" in rejection_message(client.create_vector_name, name, "words", dense)
    assert "already exists as a dense vector" in rejection_message(client.create_vector_name, name, "more", words)

    sparse = models.SparseVector(indices=[1], values=[1.0])
    client.upsert(name, [models.PointStruct(id=2, vector={"": [3, 4], "more": [0, 0, 2], "words": sparse})])
    old, new = client.retrieve(name, [1, 2], with_vectors=True)
    assert old.vector == [1, 2] and new.vector == {"": [3, 4], "more": [0, 0, 1], "words": sparse}
    for _ in range(2):
        assert client.delete_vector_name(name, "more").status == models.UpdateStatus.COMPLETED
    assert client.retrieve(name, [2], with_vectors=True)[0].vector == {"": [3, 4], "words": sparse}
    assert "Not existing vector name error: more" in rejection_message(client.upsert, name, [models.PointStruct(id=3, vector={"more": [1, 1, 1]})])
    # A deleted name can be reused for another vector type, and the old vectors do not reappear.
    client.create_vector_name(name, "more", words)
    assert client.retrieve(name, [2], with_vectors=True)[0].vector == {"": [3, 4], "words": sparse}


def test_strict_mode_limits_multivector_and_sparse_vector_size(client: QdrantClient, name: str) -> None:
    client.create_collection(
        name, vectors_config={"rows": DENSE["rows"]}, sparse_vectors_config={"words": SPARSE["words"]},
        strict_mode_config=models.StrictModeConfig(
            enabled=True, multivector_config={"rows": models.StrictModeMultivector(max_vectors=2)},
            sparse_config={"words": models.StrictModeSparse(max_length=2)}, max_payload_index_count=0))
    within_limits = {"rows": [[1, 2], [3, 4]], "words": models.SparseVector(indices=[1, 2], values=[1, 1])}
    client.upsert(name, [models.PointStruct(id=1, vector=within_limits)])
    assert "Multivector 'rows' has a limit of 2 vectors, but 3 were provided!" in rejection_message(
        client.upsert, name, [models.PointStruct(id=2, vector={"rows": [[1, 2]] * 3})])
    assert "Sparse vector 'words' has a limit of 2 indices, but 3 were provided!" in rejection_message(
        client.upsert, name, [models.PointStruct(id=2, vector={"words": models.SparseVector(indices=[1, 2, 3], values=[1, 1, 1])})])
    assert "Collection already has the maximum number of payload indices (0)" in rejection_message(client.create_payload_index, name, "a", "keyword")


def test_optimizations_endpoint_reports_each_shard(client: QdrantClient, name: str, rest: Any) -> None:
    client.create_collection(name, vectors_config=DENSE["plain"], shard_number=2)
    client.upsert(name, [models.PointStruct(id=i, vector=[i, 1]) for i in range(20)])
    optimizations = client.get_optimizations(name, with_=["queued", "idle_segments"])
    assert optimizations.running == [] and optimizations.queued == [] and optimizations.summary.idle_segments == 2
    assert sum(segment.points_count for segment in optimizations.idle_segments) == 20
    rest.get(f"/collections/{name}/optimizations?with=thing").expect_error(400, "Unknown field in 'with' parameter: thing")


def test_ineffective_options_produce_warnings(client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=DENSE["plain"], hnsw_config=models.HnswConfigDiff(inline_storage=True))
    assert "inline_storage" in client.get_collection(name).warnings[0].message


def test_one_warning_covers_the_inline_storage_of_all_vectors(new_collection):
    vectors = {"a": {"size": 2, "distance": "Dot"}, "b": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}}
    collection = new_collection({"vectors": vectors, "hnsw_config": {"inline_storage": True}})
    assert collection.info().result["warnings"] == [
        {"message": "`inline_storage` of vectors `a`, `b` has no effect: it needs quantization, and it does not work with multivectors"}]


def test_settings_without_effect_are_listed(new_collection):
    collection = new_collection({"vectors": {"a": {"size": 2, "distance": "Dot"}}})
    assert "ignored_settings" not in collection.info().result
    collection.patch({"vectors": {"a": {"hnsw_config": {"on_disk": True}}},
                      "optimizers_config": {"default_segment_number": 4, "max_segment_size": 1000, "indexing_threshold": 5}}).result
    assert collection.info().result["ignored_settings"] == [
        "params.vectors.a.hnsw_config.on_disk", "optimizer_config.default_segment_number", "optimizer_config.max_segment_size"]
