# SPDX-License-Identifier: Apache-2.0
"""Collections as the official client makes, changes and sees them over REST and over gRPC: both doors tell the same."""

import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

import grpc
import pytest
from qdrant_client import QdrantClient, models
from qdrant_client import grpc as messages
from qdrant_client.http.exceptions import UnexpectedResponse


@dataclass
class Doors:
    rest: QdrantClient
    grpc: QdrantClient

    def both(self) -> list[QdrantClient]:
        return [self.rest, self.grpc]


@pytest.fixture(scope="module")
def doors(shared_server: Any) -> Iterator[Doors]:
    def client(prefer_grpc: bool) -> QdrantClient:
        return QdrantClient(url=shared_server.url, grpc_port=shared_server.grpc_port, prefer_grpc=prefer_grpc, timeout=60)

    opened = Doors(client(False), client(True))
    yield opened
    for door in opened.both():
        door.close()


@pytest.fixture(params=["rest", "grpc"])
def door(request: pytest.FixtureRequest, doors: Doors) -> QdrantClient:
    """The one through which something is changed; both are asked what came of it."""
    chosen: QdrantClient = getattr(doors, request.param)
    return chosen


@pytest.fixture
def name(doors: Doors) -> Iterator[str]:
    own = f"doors-{uuid.uuid4().hex[:8]}"
    yield own
    doors.rest.delete_collection(own)


def seen(doors: Doors, ask: Callable[[QdrantClient], Any]) -> Any:
    """What both doors tell."""
    over_rest, over_grpc = (ask(door) for door in doors.both())
    assert over_grpc == over_rest
    return over_rest


HNSW = models.HnswConfigDiff(m=8, ef_construct=20, full_scan_threshold=50, max_indexing_threads=2, on_disk=False, payload_m=4,
                             inline_storage=True, memory=models.Memory.CACHED)
OPTIMIZERS = models.OptimizersConfigDiff(deleted_threshold=0.3, vacuum_min_vector_number=200, default_segment_number=3,
                                         max_segment_size=50000, memmap_threshold=70, indexing_threshold=0, flush_interval_sec=9,
                                         max_optimization_threads=1, prevent_unoptimized=False)
LIMITS = models.StrictModeConfig(
    enabled=False, max_query_limit=1, max_timeout=2, unindexed_filtering_retrieve=False, unindexed_filtering_update=True,
    search_max_hnsw_ef=3, search_allow_exact=False, search_max_oversampling=1.5, upsert_max_batchsize=4,
    max_collection_vector_size_bytes=2**40, read_rate_limit=6, write_rate_limit=7, max_collection_payload_size_bytes=8,
    filter_max_conditions=0, condition_max_size=10, max_points_count=11, max_payload_index_count=12, search_max_batchsize=13,
    multivector_config={"rows": models.StrictModeMultivector(max_vectors=9)},
    sparse_config={"words": models.StrictModeSparse(max_length=9)})


def test_a_collection_with_every_option_is_told_alike(doors: Doors, door: QdrantClient, name: str) -> None:
    scalar = models.ScalarQuantization(scalar=models.ScalarQuantizationConfig(type=models.ScalarType.INT8, quantile=0.75, always_ram=True))
    product = models.ProductQuantization(product=models.ProductQuantizationConfig(compression=models.CompressionRatio.X16))
    binary = models.BinaryQuantization(binary=models.BinaryQuantizationConfig(
        encoding=models.BinaryQuantizationEncoding.TWO_BITS, query_encoding=models.BinaryQuantizationQueryEncoding.SCALAR8BITS))
    turbo = models.TurboQuantization(turbo=models.TurboQuantQuantizationConfig(bits=models.TurboQuantBitSize.BITS1_5, always_ram=False))
    dot = models.Distance.DOT
    assert door.create_collection(
        name,
        vectors_config={
            "scalar": models.VectorParams(size=4, distance=models.Distance.COSINE, hnsw_config=HNSW, quantization_config=scalar, on_disk=True),
            "product": models.VectorParams(size=32, distance=models.Distance.EUCLID, quantization_config=product, memory=models.Memory.COLD),
            "binary": models.VectorParams(size=8, distance=models.Distance.MANHATTAN, quantization_config=binary, datatype=models.Datatype.FLOAT16),
            "rows": models.VectorParams(size=2, distance=dot, datatype=models.Datatype.TURBO8, multivector_config=models.MultiVectorConfig(
                comparator=models.MultiVectorComparator.MAX_SIM)),
        },
        sparse_vectors_config={
            "words": models.SparseVectorParams(modifier=models.Modifier.IDF, index=models.SparseIndexParams(
                full_scan_threshold=7, on_disk=True, datatype=models.Datatype.UINT8, memory=models.Memory.COLD)),
            "plain": models.SparseVectorParams(),
        },
        shard_number=2, replication_factor=2, write_consistency_factor=1, on_disk_payload=False, hnsw_config=HNSW, optimizers_config=OPTIMIZERS,
        wal_config=models.WalConfigDiff(wal_capacity_mb=64, wal_segments_ahead=1, wal_retain_closed=2), quantization_config=turbo,
        strict_mode_config=LIMITS, metadata={"by": ["me", None, 1.5], "deep": {"n": 2**53, "yes": True}},
        payload=models.PayloadStorageParams(memory=models.Memory.CACHED), id_tracker=models.IdTrackerParams(memory=models.Memory.COLD))
    info = seen(doors, lambda client: client.get_collection(name))
    assert info.created_at is not None and info.warnings
    assert info.config.strict_mode_config.max_collection_vector_size_bytes == 2**40
    assert info.config.metadata == {"by": ["me", None, 1.5], "deep": {"n": 2**53, "yes": True}}
    assert info.config.params.vectors["scalar"].hnsw_config == HNSW
    assert info.config.optimizer_config.max_optimization_threads == 1


def test_changes_are_told_alike(doors: Doors, door: QdrantClient, name: str) -> None:
    door.create_collection(name, vectors_config=models.VectorParams(size=4, distance=models.Distance.DOT), metadata={"a": 1, "b": 2},
                           sparse_vectors_config={"words": models.SparseVectorParams()},
                           optimizers_config=models.OptimizersConfigDiff(max_optimization_threads=1))
    assert door.update_collection(
        name, optimizers_config=models.OptimizersConfigDiff(max_optimization_threads=models.MaxOptimizationThreadsSetting.AUTO),
        collection_params=models.CollectionParamsDiff(read_fan_out_factor=2, read_fan_out_delay_ms=5, payload=models.PayloadStorageParams(
            memory=models.Memory.COLD)),
        vectors_config={"": models.VectorParamsDiff(hnsw_config=models.HnswConfigDiff(m=5), on_disk=True)},
        hnsw_config=models.HnswConfigDiff(m=20),
        quantization_config=models.ScalarQuantization(scalar=models.ScalarQuantizationConfig(type=models.ScalarType.INT8)),
        sparse_vectors_config={"words": models.SparseVectorParams(modifier=models.Modifier.IDF)}, strict_mode_config=LIMITS,
        metadata={"a": None, "c": "new"})
    config = seen(doors, lambda client: client.get_collection(name)).config
    assert config.metadata == {"b": 2, "c": "new"}
    assert config.optimizer_config.max_optimization_threads is None
    assert config.hnsw_config.m == 20 and config.params.vectors.hnsw_config.m == 5
    assert config.quantization_config is not None
    assert door.update_collection(name, quantization_config=models.Disabled.DISABLED)
    assert seen(doors, lambda client: client.get_collection(name)).config.quantization_config is None


def test_indexes_are_told_alike(doors: Doors, door: QdrantClient, name: str) -> None:
    door.create_collection(name)
    text = models.TextIndexParams(
        type=models.TextIndexType.TEXT, tokenizer=models.TokenizerType.CODE, min_token_len=2, max_token_len=9, lowercase=True, ascii_folding=True,
        phrase_matching=True, stopwords=models.StopwordsSet(languages=[models.Language.ENGLISH], custom=["x"]), scoring=True,
        stemmer=models.SnowballParams(type=models.Snowball.SNOWBALL, language=models.SnowballLanguage.GERMAN))
    schemas: dict[str, Any] = {
        "plain": models.PayloadSchemaType.KEYWORD, "text": text,
        "word": models.KeywordIndexParams(type=models.KeywordIndexType.KEYWORD, is_tenant=True, prefix=True, on_disk=True),
        "number": models.IntegerIndexParams(type=models.IntegerIndexType.INTEGER, lookup=False, range=True, is_principal=True),
        "o[].price": models.FloatIndexParams(type=models.FloatIndexType.FLOAT, nested="o", enable_hnsw=False),
        "place": models.GeoIndexParams(type=models.GeoIndexType.GEO, memory=models.Memory.COLD),
        "yes": models.BoolIndexParams(type=models.BoolIndexType.BOOL, on_disk=False),
        "at": models.DatetimeIndexParams(type=models.DatetimeIndexType.DATETIME, is_principal=False),
        "id": models.UuidIndexParams(type=models.UuidIndexType.UUID, is_tenant=False),
    }
    for field, schema in schemas.items():
        assert door.create_payload_index(name, field, field_schema=schema).status == models.UpdateStatus.COMPLETED
    shown = seen(doors, lambda client: client.get_collection(name)).payload_schema
    assert set(shown) == set(schemas) and shown["plain"].params is None
    assert shown["o[].price"].params.nested == "o[]" and shown["text"].params.stemmer.language == models.SnowballLanguage.GERMAN
    for field in schemas:
        assert door.delete_payload_index(name, field).status == models.UpdateStatus.COMPLETED
    assert seen(doors, lambda client: client.get_collection(name)).payload_schema == {}


def test_vectors_come_and_go(doors: Doors, door: QdrantClient, name: str) -> None:
    door.create_collection(name, vectors_config=models.VectorParams(size=4, distance=models.Distance.DOT))
    dense = models.DenseVectorNameConfig(dense=models.DenseVectorConfig(size=3, distance=models.Distance.COSINE, datatype=models.Datatype.TURBO16))
    sparse = models.SparseVectorNameConfig(sparse=models.SparseVectorConfig(modifier=models.Modifier.IDF))
    assert door.create_vector_name(name, "new", dense).status == models.UpdateStatus.COMPLETED
    assert door.create_vector_name(name, "words", sparse).status == models.UpdateStatus.COMPLETED
    params = seen(doors, lambda client: client.get_collection(name)).config.params
    assert set(params.vectors) == {"", "new"} and set(params.sparse_vectors) == {"words"}
    assert door.delete_vector_name(name, "new").status == models.UpdateStatus.COMPLETED
    assert "new" not in str(seen(doors, lambda client: client.get_collection(name)).config.params)


def test_names_and_aliases(doors: Doors, door: QdrantClient, name: str) -> None:
    alias = f"{name}-alias"
    door.create_collection(name)
    made = models.CreateAliasOperation(create_alias=models.CreateAlias(collection_name=name, alias_name="first"))
    renamed = models.RenameAliasOperation(rename_alias=models.RenameAlias(old_alias_name="first", new_alias_name=alias))
    assert door.update_collection_aliases([made, renamed])
    assert seen(doors, lambda client: client.collection_exists(alias)) is True
    assert name in [one.name for one in seen(doors, lambda client: client.get_collections()).collections]
    told = models.AliasDescription(alias_name=alias, collection_name=name)
    assert seen(doors, lambda client: client.get_collection_aliases(name)).aliases == [told]
    assert told in seen(doors, lambda client: client.get_aliases()).aliases
    assert door.update_collection_aliases([models.DeleteAliasOperation(delete_alias=models.DeleteAlias(alias_name=alias))])
    assert seen(doors, lambda client: client.collection_exists(alias)) is False
    assert door.delete_collection(name) is True and door.delete_collection(name) is False


def test_shards_are_told_alike(doors: Doors, door: QdrantClient, name: str) -> None:
    door.create_collection(name, vectors_config=models.VectorParams(size=1, distance=models.Distance.DOT), shard_number=3)
    shards = doors.rest.collection_cluster_info(name)
    over_grpc = doors.grpc.collection_cluster_info(name)
    # An empty list of messages and a missing one are the same.
    assert over_grpc.model_copy(update={"resharding_operations": shards.resharding_operations}) == shards
    assert len(shards.local_shards) == 3


def test_snapshots(doors: Doors, door: QdrantClient, name: str) -> None:
    door.create_collection(name, vectors_config=models.VectorParams(size=1, distance=models.Distance.DOT))
    made = door.create_snapshot(name)
    assert made is not None and made.size > 0 and made.checksum
    assert seen(doors, lambda client: client.list_snapshots(name)) == [made]
    assert door.delete_snapshot(name, made.name) is True
    assert seen(doors, lambda client: client.list_snapshots(name)) == []
    whole = door.create_full_snapshot()
    assert whole in seen(doors, lambda client: client.list_full_snapshots())
    assert door.delete_full_snapshot(whole.name) is True
    assert whole not in seen(doors, lambda client: client.list_full_snapshots())


def test_both_tell_their_version(doors: Doors, shared_server: Any) -> None:
    with grpc.insecure_channel(f"{shared_server.host}:{shared_server.grpc_port}") as channel:
        told = messages.QdrantStub(channel).HealthCheck(messages.HealthCheckRequest(), timeout=60)
    root = doors.rest.info()
    assert (told.title, told.version, told.commit or None) == (root.title, root.version, root.commit)


REFUSALS: dict[str, tuple[Callable[[QdrantClient, str], Any], grpc.StatusCode]] = {
    "missing": (lambda door, name: door.get_collection(f"{name}-absent"), grpc.StatusCode.NOT_FOUND),
    "there": (lambda door, name: door.create_collection(name), grpc.StatusCode.ALREADY_EXISTS),
    "name": (lambda door, name: door.create_collection("a*b"), grpc.StatusCode.INVALID_ARGUMENT),
    "range": (lambda door, name: door.update_collection(name, hnsw_config=models.HnswConfigDiff(ef_construct=1)), grpc.StatusCode.INVALID_ARGUMENT),
    "vector": (lambda door, name: door.update_collection(name, vectors_config={"x": models.VectorParamsDiff(on_disk=True)}),
               grpc.StatusCode.INVALID_ARGUMENT),
    "nested": (lambda door, name: door.create_payload_index(name, "a", field_schema=models.FloatIndexParams(type=models.FloatIndexType.FLOAT, nested="o")),
               grpc.StatusCode.INVALID_ARGUMENT),
    "alias": (lambda door, name: door.update_collection_aliases([models.RenameAliasOperation(rename_alias=models.RenameAlias(
        old_alias_name=f"{name}-absent", new_alias_name="b"))]), grpc.StatusCode.NOT_FOUND),
    "snapshot": (lambda door, name: door.delete_snapshot(name, "absent.snapshot"), grpc.StatusCode.NOT_FOUND),
    "key": (lambda door, name: door.create_shard_key(name, "a"), grpc.StatusCode.UNIMPLEMENTED),
}


@pytest.mark.parametrize("mistake", REFUSALS)
def test_refusals_have_the_same_text(doors: Doors, name: str, mistake: str) -> None:
    ask, code = REFUSALS[mistake]
    doors.rest.create_collection(name)
    with pytest.raises(UnexpectedResponse) as over_rest:
        ask(doors.rest, name)
    with pytest.raises(grpc.RpcError) as over_grpc:
        ask(doors.grpc, name)
    assert over_grpc.value.code() == code
    text = over_rest.value.structured()["status"]["error"]
    for place in ("JSON body", "path parameters"):
        text = text.replace(place, "body")
    assert over_grpc.value.details() == text
