# SPDX-License-Identifier: Apache-2.0
"""Collection management through the official client gives the same results over REST and gRPC."""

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
class Clients:
    rest: QdrantClient
    grpc: QdrantClient

    def both(self) -> list[QdrantClient]:
        return [self.rest, self.grpc]


@pytest.fixture(scope="module")
def clients(shared_server: Any) -> Iterator[Clients]:
    def connect(prefer_grpc: bool) -> QdrantClient:
        return QdrantClient(url=shared_server.url, grpc_port=shared_server.grpc_port, prefer_grpc=prefer_grpc, timeout=60)

    opened = Clients(connect(False), connect(True))
    yield opened
    for client in opened.both():
        client.close()


@pytest.fixture(params=["rest", "grpc"])
def client(request: pytest.FixtureRequest, clients: Clients) -> QdrantClient:
    """The client that makes the change. The result is then read over both APIs."""
    chosen: QdrantClient = getattr(clients, request.param)
    return chosen


@pytest.fixture
def name(clients: Clients) -> Iterator[str]:
    unique = f"parity-{uuid.uuid4().hex[:8]}"
    yield unique
    clients.rest.delete_collection(unique)


def same_over_both(clients: Clients, call: Callable[[QdrantClient], Any]) -> Any:
    """Runs a call over REST and over gRPC, asserts that the results are equal, and returns the result."""
    over_rest, over_grpc = (call(client) for client in clients.both())
    assert over_grpc == over_rest
    return over_rest


HNSW = models.HnswConfigDiff(m=8, ef_construct=20, full_scan_threshold=50, max_indexing_threads=2, on_disk=False, payload_m=4,
                             inline_storage=True, memory=models.Memory.CACHED)
OPTIMIZERS = models.OptimizersConfigDiff(deleted_threshold=0.3, vacuum_min_vector_number=200, default_segment_number=3,
                                         max_segment_size=50000, memmap_threshold=70, indexing_threshold=0, flush_interval_sec=9,
                                         max_optimization_threads=1, prevent_unoptimized=False)
STRICT_MODE = models.StrictModeConfig(
    enabled=False, max_query_limit=1, max_timeout=2, unindexed_filtering_retrieve=False, unindexed_filtering_update=True,
    search_max_hnsw_ef=3, search_allow_exact=False, search_max_oversampling=1.5, upsert_max_batchsize=4,
    max_collection_vector_size_bytes=2**40, read_rate_limit=6, write_rate_limit=7, max_collection_payload_size_bytes=8,
    filter_max_conditions=0, condition_max_size=10, max_points_count=11, max_payload_index_count=12, search_max_batchsize=13,
    multivector_config={"rows": models.StrictModeMultivector(max_vectors=9)},
    sparse_config={"words": models.StrictModeSparse(max_length=9)})


def test_collection_with_every_option(clients: Clients, client: QdrantClient, name: str) -> None:
    scalar = models.ScalarQuantization(scalar=models.ScalarQuantizationConfig(type=models.ScalarType.INT8, quantile=0.75, always_ram=True))
    product = models.ProductQuantization(product=models.ProductQuantizationConfig(compression=models.CompressionRatio.X16))
    binary = models.BinaryQuantization(binary=models.BinaryQuantizationConfig(
        encoding=models.BinaryQuantizationEncoding.TWO_BITS, query_encoding=models.BinaryQuantizationQueryEncoding.SCALAR8BITS))
    turbo = models.TurboQuantization(turbo=models.TurboQuantQuantizationConfig(bits=models.TurboQuantBitSize.BITS1_5, always_ram=False))
    dot = models.Distance.DOT
    assert client.create_collection(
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
        strict_mode_config=STRICT_MODE, metadata={"by": ["me", None, 1.5], "deep": {"n": 2**53, "yes": True}},
        payload=models.PayloadStorageParams(memory=models.Memory.CACHED), id_tracker=models.IdTrackerParams(memory=models.Memory.COLD))
    info = same_over_both(clients, lambda reader: reader.get_collection(name))
    assert info.created_at is not None and info.warnings
    assert info.config.strict_mode_config.max_collection_vector_size_bytes == 2**40
    assert info.config.metadata == {"by": ["me", None, 1.5], "deep": {"n": 2**53, "yes": True}}
    assert info.config.params.vectors["scalar"].hnsw_config == HNSW
    assert info.config.optimizer_config.max_optimization_threads == 1


def test_collection_updates(clients: Clients, client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=models.VectorParams(size=4, distance=models.Distance.DOT), metadata={"a": 1, "b": 2},
                             sparse_vectors_config={"words": models.SparseVectorParams()},
                             optimizers_config=models.OptimizersConfigDiff(max_optimization_threads=1))
    assert client.update_collection(
        name, optimizers_config=models.OptimizersConfigDiff(max_optimization_threads=models.MaxOptimizationThreadsSetting.AUTO),
        collection_params=models.CollectionParamsDiff(read_fan_out_factor=2, read_fan_out_delay_ms=5, payload=models.PayloadStorageParams(
            memory=models.Memory.COLD)),
        vectors_config={"": models.VectorParamsDiff(hnsw_config=models.HnswConfigDiff(m=5), on_disk=True)},
        hnsw_config=models.HnswConfigDiff(m=20),
        quantization_config=models.ScalarQuantization(scalar=models.ScalarQuantizationConfig(type=models.ScalarType.INT8)),
        sparse_vectors_config={"words": models.SparseVectorParams(modifier=models.Modifier.IDF)}, strict_mode_config=STRICT_MODE,
        metadata={"a": None, "c": "new"})
    config = same_over_both(clients, lambda reader: reader.get_collection(name)).config
    assert config.metadata == {"b": 2, "c": "new"}
    assert config.optimizer_config.max_optimization_threads is None
    assert config.hnsw_config.m == 20 and config.params.vectors.hnsw_config.m == 5
    assert config.quantization_config is not None
    assert client.update_collection(name, quantization_config=models.Disabled.DISABLED)
    assert same_over_both(clients, lambda reader: reader.get_collection(name)).config.quantization_config is None


def test_payload_indexes(clients: Clients, client: QdrantClient, name: str) -> None:
    client.create_collection(name)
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
        assert client.create_payload_index(name, field, field_schema=schema).status == models.UpdateStatus.COMPLETED
    reported = same_over_both(clients, lambda reader: reader.get_collection(name)).payload_schema
    assert set(reported) == set(schemas) and reported["plain"].params is None
    assert reported["o[].price"].params.nested == "o[]" and reported["text"].params.stemmer.language == models.SnowballLanguage.GERMAN
    for field in schemas:
        assert client.delete_payload_index(name, field).status == models.UpdateStatus.COMPLETED
    assert same_over_both(clients, lambda reader: reader.get_collection(name)).payload_schema == {}


def test_named_vectors_can_be_added_and_deleted(clients: Clients, client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=models.VectorParams(size=4, distance=models.Distance.DOT))
    dense = models.DenseVectorNameConfig(dense=models.DenseVectorConfig(size=3, distance=models.Distance.COSINE, datatype=models.Datatype.TURBO16))
    sparse = models.SparseVectorNameConfig(sparse=models.SparseVectorConfig(modifier=models.Modifier.IDF))
    assert client.create_vector_name(name, "new", dense).status == models.UpdateStatus.COMPLETED
    assert client.create_vector_name(name, "words", sparse).status == models.UpdateStatus.COMPLETED
    params = same_over_both(clients, lambda reader: reader.get_collection(name)).config.params
    assert set(params.vectors) == {"", "new"} and set(params.sparse_vectors) == {"words"}
    assert client.delete_vector_name(name, "new").status == models.UpdateStatus.COMPLETED
    assert "new" not in str(same_over_both(clients, lambda reader: reader.get_collection(name)).config.params)


def test_collection_list_and_aliases(clients: Clients, client: QdrantClient, name: str) -> None:
    alias = f"{name}-alias"
    client.create_collection(name)
    create = models.CreateAliasOperation(create_alias=models.CreateAlias(collection_name=name, alias_name="first"))
    rename = models.RenameAliasOperation(rename_alias=models.RenameAlias(old_alias_name="first", new_alias_name=alias))
    assert client.update_collection_aliases([create, rename])
    assert same_over_both(clients, lambda reader: reader.collection_exists(alias)) is True
    assert name in [one.name for one in same_over_both(clients, lambda reader: reader.get_collections()).collections]
    description = models.AliasDescription(alias_name=alias, collection_name=name)
    assert same_over_both(clients, lambda reader: reader.get_collection_aliases(name)).aliases == [description]
    assert description in same_over_both(clients, lambda reader: reader.get_aliases()).aliases
    assert client.update_collection_aliases([models.DeleteAliasOperation(delete_alias=models.DeleteAlias(alias_name=alias))])
    assert same_over_both(clients, lambda reader: reader.collection_exists(alias)) is False
    assert client.delete_collection(name) is True and client.delete_collection(name) is False


def test_collection_cluster_info(clients: Clients, client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=models.VectorParams(size=1, distance=models.Distance.DOT), shard_number=3)
    shards = clients.rest.collection_cluster_info(name)
    over_grpc = clients.grpc.collection_cluster_info(name)
    # Protobuf does not distinguish an empty repeated field from a missing one.
    assert over_grpc.model_copy(update={"resharding_operations": shards.resharding_operations}) == shards
    assert len(shards.local_shards) == 3


def test_snapshots(clients: Clients, client: QdrantClient, name: str) -> None:
    client.create_collection(name, vectors_config=models.VectorParams(size=1, distance=models.Distance.DOT))
    created = client.create_snapshot(name)
    assert created is not None and created.size > 0 and created.checksum
    assert same_over_both(clients, lambda reader: reader.list_snapshots(name)) == [created]
    assert client.delete_snapshot(name, created.name) is True
    assert same_over_both(clients, lambda reader: reader.list_snapshots(name)) == []
    full = client.create_full_snapshot()
    assert full in same_over_both(clients, lambda reader: reader.list_full_snapshots())
    assert client.delete_full_snapshot(full.name) is True
    assert full not in same_over_both(clients, lambda reader: reader.list_full_snapshots())


def test_version(clients: Clients, shared_server: Any) -> None:
    with grpc.insecure_channel(f"{shared_server.host}:{shared_server.grpc_port}") as channel:
        reported = messages.QdrantStub(channel).HealthCheck(messages.HealthCheckRequest(), timeout=60)
    root = clients.rest.info()
    assert (reported.title, reported.version, reported.commit or None) == (root.title, root.version, root.commit)


INVALID_CALLS: dict[str, tuple[Callable[[QdrantClient, str], Any], grpc.StatusCode]] = {
    "missing": (lambda client, name: client.get_collection(f"{name}-absent"), grpc.StatusCode.NOT_FOUND),
    "exists": (lambda client, name: client.create_collection(name), grpc.StatusCode.ALREADY_EXISTS),
    "name": (lambda client, name: client.create_collection("a*b"), grpc.StatusCode.INVALID_ARGUMENT),
    "range": (lambda client, name: client.update_collection(name, hnsw_config=models.HnswConfigDiff(ef_construct=1)),
              grpc.StatusCode.INVALID_ARGUMENT),
    "vector": (lambda client, name: client.update_collection(name, vectors_config={"x": models.VectorParamsDiff(on_disk=True)}),
               grpc.StatusCode.INVALID_ARGUMENT),
    "nested": (lambda client, name: client.create_payload_index(name, "a", field_schema=models.FloatIndexParams(type=models.FloatIndexType.FLOAT, nested="o")),
               grpc.StatusCode.INVALID_ARGUMENT),
    "alias": (lambda client, name: client.update_collection_aliases([models.RenameAliasOperation(rename_alias=models.RenameAlias(
        old_alias_name=f"{name}-absent", new_alias_name="b"))]), grpc.StatusCode.NOT_FOUND),
    "snapshot": (lambda client, name: client.delete_snapshot(name, "absent.snapshot"), grpc.StatusCode.NOT_FOUND),
    "key": (lambda client, name: client.create_shard_key(name, "a"), grpc.StatusCode.UNIMPLEMENTED),
}


@pytest.mark.parametrize("case", INVALID_CALLS)
def test_errors_have_the_same_text(clients: Clients, name: str, case: str) -> None:
    call, code = INVALID_CALLS[case]
    clients.rest.create_collection(name)
    with pytest.raises(UnexpectedResponse) as over_rest:
        call(clients.rest, name)
    with pytest.raises(grpc.RpcError) as over_grpc:
        call(clients.grpc, name)
    assert over_grpc.value.code() == code
    text = over_rest.value.structured()["status"]["error"]
    for place in ("JSON body", "path parameters"):
        text = text.replace(place, "body")
    assert over_grpc.value.details() == text
