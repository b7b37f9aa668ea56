# SPDX-License-Identifier: Apache-2.0
"""Queries return identical results over REST and gRPC: the same points in the same order, with bit-identical scores."""

import uuid
from collections.abc import Iterator
from typing import Any, NamedTuple

import numpy
import pytest
from grpc import RpcError
from qdrant_client import QdrantClient, grpc, models
from qdrant_client.http.exceptions import UnexpectedResponse

Arguments = dict[str, Any]
COUNT = 60


class Clients(NamedTuple):
    rest: QdrantClient
    grpc: QdrantClient
    name: str  # the collection that both clients read


def uuid_of(number: int) -> str:
    return str(uuid.UUID(int=number))


def points() -> Iterator[models.PointStruct]:
    """Yields points with integer and UUID IDs. Every seventh point lacks the vector `far`."""
    rows = numpy.random.default_rng(11).standard_normal((COUNT, 6)).astype(numpy.float32).tolist()
    for i, row in enumerate(rows):
        vector: Arguments = {"near": row, "rows": [row[:2], row[2:4]], "words": models.SparseVector(indices=[i % 5, 10 + i % 3], values=[1, 0.3]),
                             "bm25": models.Document(text=f"a cat {i} and {'dogs ' * (i % 3)}", model="qdrant/bm25")}
        if i % 7:
            vector["far"] = row[:3]
        payload = {"n": i % 40 - 20, "price": i / 7, "text": f"the {'cat' if i % 3 else 'dog'} sat {i % 4}", "group": [f"g{i % 4}", i % 3, -(i % 2) - 1],
                   "place": {"lon": i / 10, "lat": 1.5}, "at": f"2026-01-{1 + i % 28:02d}T00:00:00Z", "none": None, "in": {"deep": [i % 2 == 0, {"x": 0.1}]}}
        yield models.PointStruct(id=i if i % 2 else uuid_of(i), vector=vector, payload=payload)


@pytest.fixture(scope="module")
def clients(shared_server: Any) -> Iterator[Clients]:
    rest = QdrantClient(url=shared_server.url, timeout=60)
    over_grpc = QdrantClient(url=shared_server.url, grpc_port=shared_server.grpc_port, prefer_grpc=True, timeout=60)
    name = f"parity-{uuid.uuid4().hex[:8]}"
    rest.create_collection(name, vectors_config={
        "near": models.VectorParams(size=6, distance=models.Distance.COSINE),
        "far": models.VectorParams(size=3, distance=models.Distance.EUCLID),
        "rows": models.VectorParams(size=2, distance=models.Distance.DOT, multivector_config=models.MultiVectorConfig(comparator="max_sim")),
    }, sparse_vectors_config={"words": models.SparseVectorParams(modifier=models.Modifier.IDF), "bm25": models.SparseVectorParams()})
    rest.upsert(name, list(points()), wait=True)
    text = models.TextIndexParams(type=models.TextIndexType.TEXT, scoring=True)
    for field, schema in {"n": "integer", "price": "float", "at": "datetime", "group": "keyword", "place": "geo", "text": text}.items():
        rest.create_payload_index(name, field, field_schema=schema, wait=True)
    yield Clients(rest, over_grpc, name)
    rest.delete_collection(name)
    rest.close()
    over_grpc.close()


def as_float32(value: Any) -> Any:
    """Rounds all floats to float32, which undoes the widening of scores and vectors in JSON."""
    if isinstance(value, float):
        return float(numpy.float32(value))
    if isinstance(value, dict):
        return {key: as_float32(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [as_float32(entry) for entry in value]
    return as_float32(value.model_dump()) if hasattr(value, "model_dump") else value


def comparable(hits: list[models.ScoredPoint]) -> list[Any]:
    return [(hit.id, hit.version, as_float32(hit.score), hit.payload or {}, as_float32(hit.vector or {}), hit.order_value) for hit in hits]


VECTOR = [0.1, -0.7, 0.3, 0.9, -0.2, 0.4]
WORDS = models.SparseVector(indices=[11, 2], values=[0.4, 1.5])
PAIRS = [models.ContextPair(positive=5, negative=[1, 0, 0, 1, 0, 0]), models.ContextPair(positive=uuid_of(8), negative=9)]
PREFETCH = [
    models.Prefetch(query=VECTOR, using="near", limit=20, score_threshold=-0.5),
    models.Prefetch(query=WORDS, using="words", limit=15),
    models.Prefetch(prefetch=models.Prefetch(query=[1, 2, 3], using="far", limit=30), query=VECTOR, using="near", limit=10),
]
EXAMPLES: Arguments = {"positive": [1, uuid_of(2), VECTOR], "negative": [3]}


def recommend(**extra: Any) -> models.RecommendQuery:
    return models.RecommendQuery(recommend=models.RecommendInput(**extra))


def feedback(target: Any, scores: dict[Any, float]) -> models.RelevanceFeedbackQuery:
    items = [models.FeedbackItem(example=example, score=score) for example, score in scores.items()]
    strategy = models.NaiveFeedbackStrategy(naive=models.NaiveFeedbackStrategyParams(a=0.6, b=1.1, c=0.3))
    return models.RelevanceFeedbackQuery(relevance_feedback=models.RelevanceFeedbackInput(target=target, feedback=items, strategy=strategy))


def formula(expression: Any, **defaults: Any) -> Arguments:
    return {"prefetch": PREFETCH, "query": models.FormulaQuery(formula=expression, defaults=defaults)}


NEAR: Arguments = {"using": "near"}
DECAY = models.DecayParamsExpression(x="price", target=3.3, scale=1.7, midpoint=0.3)
QUERIES: dict[str, Arguments] = {
    "dense": {"query": VECTOR, **NEAR},
    "euclid": {"query": [0.3, 0.1, 2], "using": "far", "score_threshold": 2.2},
    "sparse": {"query": WORDS, "using": "words"},
    "multivector": {"query": [[1, 0.1], [0.3, 1]], "using": "rows"},
    "id": {"query": 5, **NEAR},
    "uuid": {"query": uuid_of(6), **NEAR},
    "document": {"query": models.Document(text="cat", model="qdrant/bm25"), "using": "bm25"},
    "text": {"query": models.TextQuery(text="cat sat"), "using": "text"},
    "text with bm25 parameters": {"query": models.TextQuery(text=models.TextQueryInput(query="dog 3", scoring=models.Bm25Scoring(bm25=models.Bm25Params(k=0.4, b=0.1)))),
                          "using": "text"},
    "average": {"query": recommend(**EXAMPLES), **NEAR},
    "best score": {"query": recommend(**EXAMPLES, strategy="best_score"), **NEAR},
    "sum scores": {"query": recommend(**EXAMPLES, strategy="sum_scores"), **NEAR},
    "discover": {"query": models.DiscoverQuery(discover=models.DiscoverInput(target=VECTOR, context=PAIRS)), **NEAR},
    "context": {"query": models.ContextQuery(context=PAIRS), **NEAR},
    "feedback": {"query": feedback(1, {3: 0.9, 7: 0.4, uuid_of(4): 0.1}), **NEAR},
    "mmr": {"query": models.NearestQuery(nearest=VECTOR, mmr=models.Mmr(diversity=0.35, candidates_limit=40)), **NEAR},
    "order": {"query": models.OrderByQuery(order_by=models.OrderBy(key="price", direction="desc", start_from=6.6))},
    "order by datetime": {"query": models.OrderByQuery(order_by="at")},
    "random sample": {"query": models.SampleQuery(sample="random"), "limit": COUNT},
    "no query": {"offset": 3},
    "rrf": {"prefetch": PREFETCH, "query": models.FusionQuery(fusion="rrf")},
    "rrf with weights": {"prefetch": PREFETCH, "query": models.RrfQuery(rrf=models.Rrf(k=7, weights=[0.3, 2, 1.1]))},
    "dbsf": {"prefetch": PREFETCH, "query": models.FusionQuery(fusion="dbsf")},
    "rescored": {"prefetch": PREFETCH, "query": [1, 2, 3], "using": "far"},
    "sum": formula(models.SumExpression(sum=["$score", models.MultExpression(mult=["$score[1]", 0.1, "price"])])),
    "decays": formula(models.SumExpression(sum=[models.GaussDecayExpression(gauss_decay=DECAY), models.ExpDecayExpression(exp_decay=DECAY),
                                                models.LinDecayExpression(lin_decay=DECAY)])),
    "math functions": formula(models.MaxExpression(max=[
        models.SqrtExpression(sqrt=models.AbsExpression(abs="n")), models.PowExpression(pow=models.PowParams(base="price", exponent=0.3)),
        models.DivExpression(div=models.DivParams(left=1, right="price", by_zero_default=0.2)), models.NegExpression(neg="absent"),
        models.MinExpression(min=[models.ExpExpression(exp="$score"), models.AcoshExpression(acosh=1.3)])]), absent=0.7),
    "geo and datetime": formula(models.SumExpression(sum=[
        models.GeoDistance(geo_distance=models.GeoDistanceParams(origin=models.GeoPoint(lon=2.2, lat=1.1), to="place")),
        models.NegExpression(neg=models.DatetimeKeyExpression(datetime_key="at")), models.DatetimeExpression(datetime="2026-01-03T04:05:06Z"),
        models.FieldCondition(key="group", match=models.MatchValue(value="g1"))])),
}


@pytest.mark.parametrize("case", QUERIES)
def test_queries(clients: Clients, case: str) -> None:
    arguments: Arguments = {"limit": 12, "with_payload": True, "with_vectors": True, **QUERIES[case]}
    expected, found = (comparable(client.query_points(clients.name, **arguments).points) for client in (clients.rest, clients.grpc))
    if case == "random sample":
        expected, found = (sorted(hits, key=lambda hit: str(hit[0])) for hits in (expected, found))
    assert len(expected) > 2 and found == expected


@pytest.mark.parametrize("extra", [
    {"query_filter": models.Filter(must=[models.FieldCondition(key="n", range=models.Range(gte=-3.5))], must_not=[models.HasIdCondition(has_id=[5, uuid_of(6)])])},
    {"search_params": models.SearchParams(exact=True, hnsw_ef=9, indexed_only=True, quantization=models.QuantizationSearchParams(oversampling=1.5, rescore=True))},
    {"offset": 4, "with_payload": ["n", "in.deep"], "with_vectors": ["far"]},
    {"with_payload": models.PayloadSelectorExclude(exclude=["in"]), "with_vectors": False},
    {"with_payload": False, "score_threshold": 0.2},
])
def test_options(clients: Clients, extra: Arguments) -> None:
    expected, found = (comparable(client.query_points(clients.name, query=VECTOR, using="near", limit=12, **extra).points)
                       for client in (clients.rest, clients.grpc))
    assert len(expected) > 2 and found == expected


def test_lookup_from_another_collection(clients: Clients) -> None:
    """The query ID is not excluded from the results, because it refers to a point of the other collection."""
    source = f"{clients.name}-source"
    clients.rest.create_collection(source, vectors_config={"v": models.VectorParams(size=6, distance=models.Distance.DOT)})
    try:
        clients.rest.upsert(source, [models.PointStruct(id=1, vector={"v": VECTOR})], wait=True)
        lookup = models.LookupLocation(collection=source, vector="v")
        responses = [comparable(client.query_points(clients.name, query=1, using="near", lookup_from=lookup).points)
                     for client in (clients.rest, clients.grpc)]
        assert responses[0] == responses[1] == comparable(clients.rest.query_points(clients.name, query=VECTOR, using="near").points)
    finally:
        clients.rest.delete_collection(source)


def test_batches(clients: Clients) -> None:
    requests = [models.QueryRequest(query=VECTOR, using="near", limit=3, with_payload=True), models.QueryRequest(limit=2),
                models.QueryRequest(prefetch=PREFETCH, query=models.FusionQuery(fusion="rrf"), limit=4)]
    responses = [[comparable(response.points) for response in client.query_batch_points(clients.name, requests)]
                 for client in (clients.rest, clients.grpc)]
    assert [len(hits) for hits in responses[0]] == [3, 2, 4] and responses[0] == responses[1]


@pytest.mark.parametrize("group_by", ["group", "n"])
def test_groups(clients: Clients, group_by: str) -> None:
    """Group IDs are strings and positive and negative integers. Those that are also point IDs get a lookup result."""
    arguments: Arguments = {"query": VECTOR, "using": "near", "group_by": group_by, "group_size": 2, "limit": 9, "with_lookup": clients.name}
    responses = [client.query_points_groups(clients.name, **arguments).groups for client in (clients.rest, clients.grpc)]
    expected, found = ([(group.id, comparable(group.hits), group.lookup and group.lookup.payload) for group in groups] for groups in responses)
    assert len(expected) > 4 and found == expected


@pytest.mark.parametrize("arguments", [
    {"key": "group", "limit": 3},
    {"key": "n", "exact": True, "facet_filter": models.Filter(must=[models.HasVectorCondition(has_vector="far")])},
])
def test_facets(clients: Clients, arguments: Arguments) -> None:
    expected, found = (client.facet(clients.name, **arguments).hits for client in (clients.rest, clients.grpc))
    assert expected and found == expected


def test_distance_matrix(clients: Clients) -> None:
    """The sample contains all points, so the result is deterministic."""
    arguments: Arguments = {"using": "far", "sample": COUNT, "limit": 4}
    expected, found = (as_float32(client.search_matrix_pairs(clients.name, **arguments)) for client in (clients.rest, clients.grpc))
    assert expected["pairs"] and found == expected
    expected, found = (as_float32(client.search_matrix_offsets(clients.name, **arguments)) for client in (clients.rest, clients.grpc))
    assert expected["ids"] and found == expected


def test_zero_limit_returns_empty_results_over_grpc(clients: Clients) -> None:
    """Only the gRPC API accepts a limit of zero here."""
    stub = clients.grpc.grpc_points
    assert not stub.Facet(grpc.FacetCounts(collection_name=clients.name, key="group", limit=0)).hits
    recommendation = grpc.RecommendPoints(collection_name=clients.name, positive=[grpc.PointId(num=1)], using="near")
    assert not stub.Recommend(recommendation).result
    response = stub.RecommendBatch(grpc.RecommendBatchPoints(collection_name=clients.name, recommend_points=[recommendation] * 2))
    assert [len(batch.result) for batch in response.result] == [0, 0]


# -- legacy endpoints, which the client offers only as raw gRPC messages ----------------------------------------------------

def number(value: int) -> grpc.PointId:
    return grpc.PointId(num=value)


def vector(*values: float) -> grpc.Vector:
    return grpc.Vector(data=values)


CONTEXT = [grpc.ContextExamplePair(positive=grpc.VectorExample(id=number(5)), negative=grpc.VectorExample(vector=vector(1, 0, 0.3)))]
LEGACY_CALLS: dict[str, tuple[str, Arguments, str, Arguments]] = {
    "search": ("search", {"vector": {"name": "near", "vector": VECTOR}, "score_threshold": 0.1}, "Search",
               {"vector": VECTOR, "vector_name": "near", "score_threshold": 0.1}),
    "sparse search": ("search", {"vector": {"name": "words", "vector": {"indices": [11, 2], "values": [0.4, 1.5]}}}, "Search",
                         {"vector": [0.4, 1.5], "sparse_indices": grpc.SparseIndices(data=[11, 2]), "vector_name": "words"}),
    "recommend": ("recommend", {"positive": [1, [0.2, 1, 3]], "negative": [3], "using": "far"}, "Recommend",
                  {"positive": [number(1)], "positive_vectors": [vector(0.2, 1, 3)], "negative": [number(3)], "using": "far"}),
    "best score": ("recommend", {"positive": [1], "negative": [7, 3], "using": "far", "strategy": "best_score"}, "Recommend",
                   {"positive": [number(1)], "negative": [number(7), number(3)], "using": "far", "strategy": grpc.RecommendStrategy.BestScore}),
    "discover": ("discover", {"target": 3, "context": [{"positive": 5, "negative": [1, 0, 0.3]}], "using": "far"}, "Discover",
                 {"target": grpc.TargetVector(single=grpc.VectorExample(id=number(3))), "context": CONTEXT, "using": "far"}),
    "context": ("discover", {"context": [{"positive": 5, "negative": [1, 0, 0.3]}], "using": "far"}, "Discover", {"context": CONTEXT, "using": "far"}),
}
WITH_PAYLOAD = grpc.WithPayloadSelector(enable=True)


def rest_hits(hits: list[Arguments]) -> list[Any]:
    return [(str(hit["id"]), hit["version"], as_float32(hit["score"]), hit["payload"]["n"]) for hit in hits]


def grpc_hits(hits: Any) -> list[Any]:
    return [(hit.id.uuid or str(hit.id.num), hit.version, hit.score, hit.payload["n"].integer_value) for hit in hits]


@pytest.mark.parametrize("case", LEGACY_CALLS)
def test_legacy_endpoints(clients: Clients, shared_server: Any, case: str) -> None:
    endpoint, body, method, fields = LEGACY_CALLS[case]
    path = f"/collections/{clients.name}/points/{endpoint}"
    stub = clients.grpc.grpc_points
    message = getattr(grpc, f"{method}Points")(collection_name=clients.name, limit=7, offset=1, with_payload=WITH_PAYLOAD, **fields)
    expected = rest_hits(shared_server.client.post(path, {**body, "limit": 7, "offset": 1, "with_payload": True}).result)
    assert len(expected) > 2 and grpc_hits(getattr(stub, method)(message).result) == expected

    batch = getattr(grpc, f"{method}BatchPoints")(**{"collection_name": clients.name, f"{endpoint}_points": [message, message]})
    assert [grpc_hits(response.result) for response in getattr(stub, f"{method}Batch")(batch).result] == [expected, expected]
    if method == "Discover":
        return
    message = getattr(grpc, f"{method}PointGroups")(collection_name=clients.name, limit=4, group_by="n", group_size=2,
                                                    with_payload=WITH_PAYLOAD, **fields)
    groups = shared_server.client.post(f"{path}/groups", {**body, "limit": 4, "group_by": "n", "group_size": 2, "with_payload": True}).result["groups"]
    found = getattr(stub, f"{method}Groups")(message).result.groups
    assert [(group.id.integer_value or group.id.unsigned_value, grpc_hits(group.hits))
            for group in found] == [(group["id"], rest_hits(group["hits"])) for group in groups]


# -- errors -----------------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("arguments, text", [
    ({"query": [1.0], "using": "near"}, "Wrong input: Vector dimension error: expected dim: 6, got 1"),
    ({"query": VECTOR, "using": "absent"}, "Wrong input: Not existing vector name error: absent"),
    ({"query": 7777, "using": "near"}, "Not found: No point with id 7777 found"),
    ({"prefetch": PREFETCH}, "Bad request: A query is needed to merge the prefetches. Can't have prefetches without defining a query."),
    ({"query": models.FusionQuery(fusion="rrf")}, "Wrong input: Validation failed: cannot apply Fusion without prefetches"),
    (formula("$other"), "Wrong input: Validation failed: failed to parse variable ID $other: Invalid reserved word: $other"),
    (formula(models.LnExpression(ln=0.0)), "produced a non-finite number"),
    ({"limit": 0}, "limit: value 0 invalid, must be 1 or larger]"),
    ({"query": models.RrfQuery(rrf=models.Rrf(k=0)), "prefetch": PREFETCH}, "rrf.k: value 0 invalid, must be 1 or larger]"),
])
def test_errors_have_the_same_text(clients: Clients, arguments: Arguments, text: str) -> None:
    with pytest.raises(UnexpectedResponse) as over_rest:
        clients.rest.query_points(clients.name, **arguments)
    assert text in over_rest.value.content.decode()
    with pytest.raises(RpcError) as over_grpc:
        clients.grpc.query_points(clients.name, **arguments)
    assert text in over_grpc.value.details()
    assert over_grpc.value.code().name == ("NOT_FOUND" if over_rest.value.status_code == 404 else "INVALID_ARGUMENT")
