# SPDX-License-Identifier: Apache-2.0
"""Queries answer alike over REST and gRPC: same points, same order, scores equal bit by bit."""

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


class Doors(NamedTuple):
    rest: QdrantClient
    grpc: QdrantClient
    name: str  # of a collection that both read


def uuid_of(number: int) -> str:
    return str(uuid.UUID(int=number))


def points() -> Iterator[models.PointStruct]:
    """Ids of both kinds; every seventh point lacks `far`."""
    rows = numpy.random.default_rng(11).standard_normal((COUNT, 6)).astype(numpy.float32).tolist()
    for i, row in enumerate(rows):
        vector: Arguments = {"near": row, "rows": [row[:2], row[2:4]], "words": models.SparseVector(indices=[i % 5, 10 + i % 3], values=[1, 0.3]),
                             "told": models.Document(text=f"a cat {i} and {'dogs ' * (i % 3)}", model="qdrant/bm25")}
        if i % 7:
            vector["far"] = row[:3]
        payload = {"n": i % 40 - 20, "price": i / 7, "text": f"the {'cat' if i % 3 else 'dog'} sat {i % 4}", "group": [f"g{i % 4}", i % 3, -(i % 2) - 1],
                   "place": {"lon": i / 10, "lat": 1.5}, "at": f"2026-01-{1 + i % 28:02d}T00:00:00Z", "none": None, "in": {"deep": [i % 2 == 0, {"x": 0.1}]}}
        yield models.PointStruct(id=i if i % 2 else uuid_of(i), vector=vector, payload=payload)


@pytest.fixture(scope="module")
def doors(shared_server: Any) -> Iterator[Doors]:
    rest = QdrantClient(url=shared_server.url, timeout=60)
    other = QdrantClient(url=shared_server.url, grpc_port=shared_server.grpc_port, prefer_grpc=True, timeout=60)
    name = f"doors-{uuid.uuid4().hex[:8]}"
    rest.create_collection(name, vectors_config={
        "near": models.VectorParams(size=6, distance=models.Distance.COSINE),
        "far": models.VectorParams(size=3, distance=models.Distance.EUCLID),
        "rows": models.VectorParams(size=2, distance=models.Distance.DOT, multivector_config=models.MultiVectorConfig(comparator="max_sim")),
    }, sparse_vectors_config={"words": models.SparseVectorParams(modifier=models.Modifier.IDF), "told": models.SparseVectorParams()})
    rest.upsert(name, list(points()), wait=True)
    text = models.TextIndexParams(type=models.TextIndexType.TEXT, scoring=True)
    for field, schema in {"n": "integer", "price": "float", "at": "datetime", "group": "keyword", "place": "geo", "text": text}.items():
        rest.create_payload_index(name, field, field_schema=schema, wait=True)
    yield Doors(rest, other, name)
    rest.delete_collection(name)
    rest.close()
    other.close()


def plain(value: Any) -> Any:
    """Scores and vectors as they were before JSON: of 32 bits."""
    if isinstance(value, float):
        return float(numpy.float32(value))
    if isinstance(value, dict):
        return {key: plain(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [plain(entry) for entry in value]
    return plain(value.model_dump()) if hasattr(value, "model_dump") else value


def shown(hits: list[models.ScoredPoint]) -> list[Any]:
    return [(hit.id, hit.version, plain(hit.score), hit.payload or {}, plain(hit.vector or {}), hit.order_value) for hit in hits]


VECTOR = [0.1, -0.7, 0.3, 0.9, -0.2, 0.4]
WORDS = models.SparseVector(indices=[11, 2], values=[0.4, 1.5])
PAIRS = [models.ContextPair(positive=5, negative=[1, 0, 0, 1, 0, 0]), models.ContextPair(positive=uuid_of(8), negative=9)]
PREFETCH = [
    models.Prefetch(query=VECTOR, using="near", limit=20, score_threshold=-0.5),
    models.Prefetch(query=WORDS, using="words", limit=15),
    models.Prefetch(prefetch=models.Prefetch(query=[1, 2, 3], using="far", limit=30), query=VECTOR, using="near", limit=10),
]
EXAMPLES: Arguments = {"positive": [1, uuid_of(2), VECTOR], "negative": [3]}


def recommend(**more: Any) -> models.RecommendQuery:
    return models.RecommendQuery(recommend=models.RecommendInput(**more))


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
    "rows": {"query": [[1, 0.1], [0.3, 1]], "using": "rows"},
    "id": {"query": 5, **NEAR},
    "uuid": {"query": uuid_of(6), **NEAR},
    "document": {"query": models.Document(text="cat", model="qdrant/bm25"), "using": "told"},
    "text": {"query": models.TextQuery(text="cat sat"), "using": "text"},
    "text with factors": {"query": models.TextQuery(text=models.TextQueryInput(query="dog 3", scoring=models.Bm25Scoring(bm25=models.Bm25Params(k=0.4, b=0.1)))),
                          "using": "text"},
    "average": {"query": recommend(**EXAMPLES), **NEAR},
    "best score": {"query": recommend(**EXAMPLES, strategy="best_score"), **NEAR},
    "sum scores": {"query": recommend(**EXAMPLES, strategy="sum_scores"), **NEAR},
    "discover": {"query": models.DiscoverQuery(discover=models.DiscoverInput(target=VECTOR, context=PAIRS)), **NEAR},
    "context": {"query": models.ContextQuery(context=PAIRS), **NEAR},
    "feedback": {"query": feedback(1, {3: 0.9, 7: 0.4, uuid_of(4): 0.1}), **NEAR},
    "mmr": {"query": models.NearestQuery(nearest=VECTOR, mmr=models.Mmr(diversity=0.35, candidates_limit=40)), **NEAR},
    "order": {"query": models.OrderByQuery(order_by=models.OrderBy(key="price", direction="desc", start_from=6.6))},
    "order of times": {"query": models.OrderByQuery(order_by="at")},
    "all at random": {"query": models.SampleQuery(sample="random"), "limit": COUNT},
    "no query": {"offset": 3},
    "rrf": {"prefetch": PREFETCH, "query": models.FusionQuery(fusion="rrf")},
    "rrf with weights": {"prefetch": PREFETCH, "query": models.RrfQuery(rrf=models.Rrf(k=7, weights=[0.3, 2, 1.1]))},
    "dbsf": {"prefetch": PREFETCH, "query": models.FusionQuery(fusion="dbsf")},
    "rescored": {"prefetch": PREFETCH, "query": [1, 2, 3], "using": "far"},
    "sum": formula(models.SumExpression(sum=["$score", models.MultExpression(mult=["$score[1]", 0.1, "price"])])),
    "decays": formula(models.SumExpression(sum=[models.GaussDecayExpression(gauss_decay=DECAY), models.ExpDecayExpression(exp_decay=DECAY),
                                                models.LinDecayExpression(lin_decay=DECAY)])),
    "mathematics": formula(models.MaxExpression(max=[
        models.SqrtExpression(sqrt=models.AbsExpression(abs="n")), models.PowExpression(pow=models.PowParams(base="price", exponent=0.3)),
        models.DivExpression(div=models.DivParams(left=1, right="price", by_zero_default=0.2)), models.NegExpression(neg="absent"),
        models.MinExpression(min=[models.ExpExpression(exp="$score"), models.AcoshExpression(acosh=1.3)])]), absent=0.7),
    "places and times": formula(models.SumExpression(sum=[
        models.GeoDistance(geo_distance=models.GeoDistanceParams(origin=models.GeoPoint(lon=2.2, lat=1.1), to="place")),
        models.NegExpression(neg=models.DatetimeKeyExpression(datetime_key="at")), models.DatetimeExpression(datetime="2026-01-03T04:05:06Z"),
        models.FieldCondition(key="group", match=models.MatchValue(value="g1"))])),
}


@pytest.mark.parametrize("case", QUERIES)
def test_queries(doors: Doors, case: str) -> None:
    asked: Arguments = {"limit": 12, "with_payload": True, "with_vectors": True, **QUERIES[case]}
    expected, found = (shown(door.query_points(doors.name, **asked).points) for door in (doors.rest, doors.grpc))
    if case == "all at random":
        expected, found = (sorted(hits, key=lambda hit: str(hit[0])) for hits in (expected, found))
    assert len(expected) > 2 and found == expected


@pytest.mark.parametrize("more", [
    {"query_filter": models.Filter(must=[models.FieldCondition(key="n", range=models.Range(gte=-3.5))], must_not=[models.HasIdCondition(has_id=[5, uuid_of(6)])])},
    {"search_params": models.SearchParams(exact=True, hnsw_ef=9, indexed_only=True, quantization=models.QuantizationSearchParams(oversampling=1.5, rescore=True))},
    {"offset": 4, "with_payload": ["n", "in.deep"], "with_vectors": ["far"]},
    {"with_payload": models.PayloadSelectorExclude(exclude=["in"]), "with_vectors": False},
    {"with_payload": False, "score_threshold": 0.2},
])
def test_options(doors: Doors, more: Arguments) -> None:
    expected, found = (shown(door.query_points(doors.name, query=VECTOR, using="near", limit=12, **more).points) for door in (doors.rest, doors.grpc))
    assert len(expected) > 2 and found == expected


def test_vectors_of_another_collection(doors: Doors) -> None:
    """The point itself is found too, for it is one of the other collection there."""
    source = f"{doors.name}-source"
    doors.rest.create_collection(source, vectors_config={"v": models.VectorParams(size=6, distance=models.Distance.DOT)})
    try:
        doors.rest.upsert(source, [models.PointStruct(id=1, vector={"v": VECTOR})], wait=True)
        lookup = models.LookupLocation(collection=source, vector="v")
        answers = [shown(door.query_points(doors.name, query=1, using="near", lookup_from=lookup).points) for door in (doors.rest, doors.grpc)]
        assert answers[0] == answers[1] == shown(doors.rest.query_points(doors.name, query=VECTOR, using="near").points)
    finally:
        doors.rest.delete_collection(source)


def test_batches(doors: Doors) -> None:
    requests = [models.QueryRequest(query=VECTOR, using="near", limit=3, with_payload=True), models.QueryRequest(limit=2),
                models.QueryRequest(prefetch=PREFETCH, query=models.FusionQuery(fusion="rrf"), limit=4)]
    answers = [[shown(answer.points) for answer in door.query_batch_points(doors.name, requests)] for door in (doors.rest, doors.grpc)]
    assert [len(hits) for hits in answers[0]] == [3, 2, 4] and answers[0] == answers[1]


@pytest.mark.parametrize("group_by", ["group", "n"])
def test_groups(doors: Doors, group_by: str) -> None:
    """Ids of groups are words and numbers of both signs; those that are ids of points show them."""
    asked: Arguments = {"query": VECTOR, "using": "near", "group_by": group_by, "group_size": 2, "limit": 9, "with_lookup": doors.name}
    answers = [door.query_points_groups(doors.name, **asked).groups for door in (doors.rest, doors.grpc)]
    expected, found = ([(group.id, shown(group.hits), group.lookup and group.lookup.payload) for group in groups] for groups in answers)
    assert len(expected) > 4 and found == expected


@pytest.mark.parametrize("asked", [
    {"key": "group", "limit": 3},
    {"key": "n", "exact": True, "facet_filter": models.Filter(must=[models.HasVectorCondition(has_vector="far")])},
])
def test_facets(doors: Doors, asked: Arguments) -> None:
    expected, found = (door.facet(doors.name, **asked).hits for door in (doors.rest, doors.grpc))
    assert expected and found == expected


def test_distances(doors: Doors) -> None:
    """All points are in the sample: no chance decides."""
    asked: Arguments = {"using": "far", "sample": COUNT, "limit": 4}
    expected, found = (plain(door.search_matrix_pairs(doors.name, **asked)) for door in (doors.rest, doors.grpc))
    assert expected["pairs"] and found == expected
    expected, found = (plain(door.search_matrix_offsets(doors.name, **asked)) for door in (doors.rest, doors.grpc))
    assert expected["ids"] and found == expected


def test_empty_lists_where_nothing_is_asked_for(doors: Doors) -> None:
    """Only this door takes these limits."""
    stub = doors.grpc.grpc_points
    assert not stub.Facet(grpc.FacetCounts(collection_name=doors.name, key="group", limit=0)).hits
    recommendation = grpc.RecommendPoints(collection_name=doors.name, positive=[grpc.PointId(num=1)], using="near")
    assert not stub.Recommend(recommendation).result
    answer = stub.RecommendBatch(grpc.RecommendBatchPoints(collection_name=doors.name, recommend_points=[recommendation] * 2))
    assert [len(batch.result) for batch in answer.result] == [0, 0]


# -- the older calls, which the client has in no other form than the messages ----------------------------------------------------

def number(value: int) -> grpc.PointId:
    return grpc.PointId(num=value)


def vector(*values: float) -> grpc.Vector:
    return grpc.Vector(data=values)


CONTEXT = [grpc.ContextExamplePair(positive=grpc.VectorExample(id=number(5)), negative=grpc.VectorExample(vector=vector(1, 0, 0.3)))]
OLDER: dict[str, tuple[str, Arguments, str, Arguments]] = {
    "search": ("search", {"vector": {"name": "near", "vector": VECTOR}, "score_threshold": 0.1}, "Search",
               {"vector": VECTOR, "vector_name": "near", "score_threshold": 0.1}),
    "search for words": ("search", {"vector": {"name": "words", "vector": {"indices": [11, 2], "values": [0.4, 1.5]}}}, "Search",
                         {"vector": [0.4, 1.5], "sparse_indices": grpc.SparseIndices(data=[11, 2]), "vector_name": "words"}),
    "recommend": ("recommend", {"positive": [1, [0.2, 1, 3]], "negative": [3], "using": "far"}, "Recommend",
                  {"positive": [number(1)], "positive_vectors": [vector(0.2, 1, 3)], "negative": [number(3)], "using": "far"}),
    "best score": ("recommend", {"positive": [1], "negative": [7, 3], "using": "far", "strategy": "best_score"}, "Recommend",
                   {"positive": [number(1)], "negative": [number(7), number(3)], "using": "far", "strategy": grpc.RecommendStrategy.BestScore}),
    "discover": ("discover", {"target": 3, "context": [{"positive": 5, "negative": [1, 0, 0.3]}], "using": "far"}, "Discover",
                 {"target": grpc.TargetVector(single=grpc.VectorExample(id=number(3))), "context": CONTEXT, "using": "far"}),
    "context": ("discover", {"context": [{"positive": 5, "negative": [1, 0, 0.3]}], "using": "far"}, "Discover", {"context": CONTEXT, "using": "far"}),
}
ALL = grpc.WithPayloadSelector(enable=True)


def told(hits: list[Arguments]) -> list[Any]:
    return [(str(hit["id"]), hit["version"], plain(hit["score"]), hit["payload"]["n"]) for hit in hits]


def sent(hits: Any) -> list[Any]:
    return [(hit.id.uuid or str(hit.id.num), hit.version, hit.score, hit.payload["n"].integer_value) for hit in hits]


@pytest.mark.parametrize("case", OLDER)
def test_older_calls(doors: Doors, shared_server: Any, case: str) -> None:
    tail, body, method, fields = OLDER[case]
    path = f"/collections/{doors.name}/points/{tail}"
    stub = doors.grpc.grpc_points
    message = getattr(grpc, f"{method}Points")(collection_name=doors.name, limit=7, offset=1, with_payload=ALL, **fields)
    expected = told(shared_server.client.post(path, {**body, "limit": 7, "offset": 1, "with_payload": True}).result)
    assert len(expected) > 2 and sent(getattr(stub, method)(message).result) == expected

    batch = getattr(grpc, f"{method}BatchPoints")(**{"collection_name": doors.name, f"{tail}_points": [message, message]})
    assert [sent(answer.result) for answer in getattr(stub, f"{method}Batch")(batch).result] == [expected, expected]
    if method == "Discover":
        return
    message = getattr(grpc, f"{method}PointGroups")(collection_name=doors.name, limit=4, group_by="n", group_size=2, with_payload=ALL, **fields)
    groups = shared_server.client.post(f"{path}/groups", {**body, "limit": 4, "group_by": "n", "group_size": 2, "with_payload": True}).result["groups"]
    found = getattr(stub, f"{method}Groups")(message).result.groups
    assert [(group.id.integer_value or group.id.unsigned_value, sent(group.hits)) for group in found] == [(group["id"], told(group["hits"])) for group in groups]


# -- refusals ---------------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("asked, text", [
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
def test_refusals(doors: Doors, asked: Arguments, text: str) -> None:
    with pytest.raises(UnexpectedResponse) as over_rest:
        doors.rest.query_points(doors.name, **asked)
    assert text in over_rest.value.content.decode()
    with pytest.raises(RpcError) as over_grpc:
        doors.grpc.query_points(doors.name, **asked)
    assert text in over_grpc.value.details()
    assert over_grpc.value.code().name == ("NOT_FOUND" if over_rest.value.status_code == 404 else "INVALID_ARGUMENT")
