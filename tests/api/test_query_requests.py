# SPDX-License-Identifier: Apache-2.0
"""Every query type through the synchronous and asynchronous official client, with the client's local mode as the oracle."""

import asyncio
import itertools
from typing import Any, Callable, Iterator

import numpy
import pytest
from qdrant_client import AsyncQdrantClient, QdrantClient, models
from qdrant_client.http.exceptions import UnexpectedResponse

POINTS = 60
NAME = "query-requests"
Case = dict[str, Any]


def vectors(seed: int, count: int, size: int = 4) -> list[list[float]]:
    return numpy.random.default_rng(seed).standard_normal((count, size)).round(3).tolist()


def sparse(seed: int) -> models.SparseVector:
    random = numpy.random.default_rng(seed)
    indices = sorted(random.choice(12, 5, replace=False).tolist())
    return models.SparseVector(indices=indices, values=random.uniform(0.1, 2, 5).round(3).tolist())


def point(i: int) -> models.PointStruct:
    payload = {"n": i, "price": i * 1.5 + 1, "group": f"g{i % 7}", "day": f"2024-01-{i % 28 + 1:02}T00:00:00Z",
               "place": {"lon": i / 10, "lat": -i / 20}, "title": " ".join(["red", "shoes", "box"][:i % 3 + 1])}
    return models.PointStruct(id=i, payload=payload, vector={
        "dense": vectors(i, 1)[0], "far": vectors(i, 1)[0], "rows": vectors(1000 + i, 2 + i % 3), "sparse": sparse(i)})


def fill(client: QdrantClient) -> None:
    client.create_collection(
        NAME, vectors_config={
            "dense": models.VectorParams(size=4, distance=models.Distance.COSINE), "far": models.VectorParams(size=4, distance=models.Distance.EUCLID),
            "rows": models.VectorParams(size=4, distance=models.Distance.DOT, multivector_config=models.MultiVectorConfig(
                comparator=models.MultiVectorComparator.MAX_SIM))},
        sparse_vectors_config={"sparse": models.SparseVectorParams()})
    client.upsert(NAME, [point(i) for i in range(POINTS)], wait=True)


@pytest.fixture(scope="module")
def local() -> Iterator[QdrantClient]:
    client = QdrantClient(":memory:")
    fill(client)
    yield client
    client.close()


@pytest.fixture(scope="module")
def remote(shared_server) -> Iterator[QdrantClient]:
    client = QdrantClient(url=shared_server.url, timeout=60)
    fill(client)
    for field, schema in (("n", "integer"), ("price", "float"), ("group", "keyword"), ("day", "datetime"),
                          ("title", models.TextIndexParams(type=models.TextIndexType.TEXT, scoring=True))):
        client.create_payload_index(NAME, field, field_schema=schema, wait=True)
    yield client
    client.delete_collection(NAME)
    client.close()


TARGET, OTHER = vectors(5000, 2)
MULTIVECTOR = vectors(6000, 3)
UNDER_40 = models.Filter(must=[models.FieldCondition(key="n", range=models.Range(lt=40))])
DENSE = {"using": "dense"}


def recommend(strategy: str | None, positive: list[Any], negative: list[Any]) -> models.RecommendQuery:
    return models.RecommendQuery(recommend=models.RecommendInput(positive=positive, negative=negative, strategy=strategy))


def formula(expression: Any, **defaults: Any) -> Case:
    return {"query": models.FormulaQuery(formula=expression, defaults=defaults), "prefetch": models.Prefetch(query=TARGET, using="dense", limit=20)}


def decay(kind: type, **params: Any) -> Any:
    name = {models.LinDecayExpression: "lin_decay", models.ExpDecayExpression: "exp_decay", models.GaussDecayExpression: "gauss_decay"}[kind]
    return kind(**{name: models.DecayParamsExpression(x="n", target=20.0, scale=10.0, midpoint=0.25, **params)})


PAIRS = [models.ContextPair(positive=3, negative=4), models.ContextPair(positive=OTHER, negative=9)]
PREFETCHES = [models.Prefetch(query=TARGET, using="dense", limit=15), models.Prefetch(query=sparse(7000), using="sparse", limit=15),
              models.Prefetch(query=MULTIVECTOR, using="rows", limit=15, filter=UNDER_40)]

CASES: dict[str, Case] = {
    "vector": {"query": TARGET, **DENSE}, "array": {"query": numpy.array(TARGET), **DENSE}, "id": {"query": 5, **DENSE},
    "nearest": {"query": models.NearestQuery(nearest=TARGET), **DENSE}, "sparse vector": {"query": sparse(7000), "using": "sparse"},
    "sparse id": {"query": 5, "using": "sparse"}, "multivector": {"query": MULTIVECTOR, "using": "rows"},
    "multivector id": {"query": 5, "using": "rows"}, "filter": {"query": TARGET, "query_filter": UNDER_40, **DENSE},
    "threshold": {"query": TARGET, "score_threshold": 0.5, **DENSE}, "page": {"query": TARGET, "offset": 5, **DENSE},
    "exact": {"query": TARGET, "search_params": models.SearchParams(exact=True), **DENSE},
    "payload and vectors": {"query": TARGET, "with_payload": ["n"], "with_vectors": ["rows", "sparse"], **DENSE},
    "mmr": {"query": models.NearestQuery(nearest=TARGET, mmr=models.Mmr(diversity=0.4, candidates_limit=30)), **DENSE},
    "average": {"query": recommend(None, [3, 4, OTHER], [9]), **DENSE}, "best score": {"query": recommend("best_score", [3, OTHER], [9, 10]), **DENSE},
    "only negative": {"query": recommend("best_score", [], [9, 10]), **DENSE}, "sum of scores": {"query": recommend("sum_scores", [3, 4], [9]), **DENSE},
    "best score of multivectors": {"query": recommend("best_score", [3, MULTIVECTOR], [9]), "using": "rows"},
    "distance": {"query": TARGET, "using": "far"}, "distance below": {"query": TARGET, "using": "far", "score_threshold": 2.2},
    "best score by distance": {"query": recommend("best_score", [3, OTHER], [9]), "using": "far"},
    "discover by distance": {"query": models.DiscoverQuery(discover=models.DiscoverInput(target=TARGET, context=PAIRS)), "using": "far"},
    "sum of sparse scores": {"query": recommend("sum_scores", [3, 4], [9]), "using": "sparse"},
    "discover": {"query": models.DiscoverQuery(discover=models.DiscoverInput(target=TARGET, context=PAIRS)), **DENSE},
    "context": {"query": models.ContextQuery(context=PAIRS), **DENSE},
    "feedback": {"query": models.RelevanceFeedbackQuery(relevance_feedback=models.RelevanceFeedbackInput(
        target=TARGET, feedback=[models.FeedbackItem(example=3, score=0.9), models.FeedbackItem(example=OTHER, score=0.2)],
        strategy=models.NaiveFeedbackStrategy(naive=models.NaiveFeedbackStrategyParams(a=1.0, b=0.5, c=0.3)))), **DENSE},
    "order": {"query": models.OrderByQuery(order_by="price")},
    "order from": {"query": models.OrderByQuery(order_by=models.OrderBy(key="n", direction=models.Direction.DESC, start_from=30))},
    "no query": {}, "filter only": {"query_filter": UNDER_40, "offset": 3},
    "rrf": {"query": models.FusionQuery(fusion=models.Fusion.RRF), "prefetch": PREFETCHES},
    "dbsf": {"query": models.FusionQuery(fusion=models.Fusion.DBSF), "prefetch": PREFETCHES},
    "weighted rrf": {"query": models.RrfQuery(rrf=models.Rrf(k=10, weights=[3.0, 1.0, 2.0])), "prefetch": PREFETCHES},
    "prefetch": {"query": MULTIVECTOR, "using": "rows", "prefetch": PREFETCHES[0]},
    "nested prefetches": {"query": TARGET, **DENSE, "prefetch": models.Prefetch(
        query=models.FusionQuery(fusion=models.Fusion.RRF), prefetch=PREFETCHES, limit=12)},
    "formula": formula(models.SumExpression(sum=["$score", models.MultExpression(mult=[0.5, models.FieldCondition(key="group", match=models.MatchValue(value="g1"))])])),
    "formula of fields": formula(models.DivExpression(div=models.DivParams(left="price", right="absent")), absent=4.0),
    "roots and powers": formula(models.SumExpression(sum=[models.SqrtExpression(sqrt="price"), models.PowExpression(pow=models.PowParams(base="n", exponent=2.0)),
                                                          models.NegExpression(neg="n"), models.AbsExpression(abs="$score"),
                                                          models.LnExpression(ln="price"), models.Log10Expression(log10="price"),
                                                          models.ExpExpression(exp="$score"), models.AcoshExpression(acosh="price")])),
    "max and min": formula(models.SumExpression(sum=[models.MaxExpression(max=["n", 20.0]), models.MinExpression(min=["price", 30.0])])),
    "geo distance": formula(models.GeoDistance(geo_distance=models.GeoDistanceParams(origin=models.GeoPoint(lon=13.4, lat=52.5), to="place"))),
    "age": formula(models.SumExpression(sum=[models.DatetimeKeyExpression(datetime_key="day"),
                                             models.NegExpression(neg=models.DatetimeExpression(datetime="2024-01-01T00:00:00Z"))])),
    **{f"{kind.__name__}": formula(decay(kind)) for kind in (models.LinDecayExpression, models.ExpDecayExpression, models.GaussDecayExpression)},
}


def ids_by_score(points: list[models.ScoredPoint]) -> list[tuple[Any, Any]]:
    """Groups the IDs by score, because the order of ties is unspecified."""
    rounded = [(round(p.score, 3), p.id) for p in points]
    return [(score, sorted(i for _, i in group)) for score, group in itertools.groupby(rounded, key=lambda hit: hit[0])]


def assert_same(found: list[models.ScoredPoint], expected: list[models.ScoredPoint]) -> None:
    assert [p.score for p in found] == [pytest.approx(p.score, rel=1e-3, abs=1e-4) for p in expected]
    scores = [p.score for p in expected]
    certain = [i for i, score in enumerate(scores) if sum(abs(score - other) < 1e-3 for other in scores) == 1 and i + 1 < len(scores)]
    assert [found[i].id for i in certain] == [expected[i].id for i in certain]


@pytest.mark.parametrize("name", CASES)
def test_queries_agree_with_the_local_mode(local: QdrantClient, remote: QdrantClient, name: str) -> None:
    case = CASES[name]
    expected = local.query_points(NAME, **case).points
    found = remote.query_points(NAME, **case).points
    assert expected, "every case must return at least one hit"
    assert_same(found, expected)
    for one, other in zip(found, expected):
        if one.id != other.id:
            continue
        assert one.payload == other.payload
        assert (one.vector is None) == (other.vector is None)
        if one.vector:
            assert set(one.vector) == set(other.vector)


def test_single_vector_is_accepted_as_a_multivector_query(remote: QdrantClient) -> None:
    alone, listed = (remote.query_points(NAME, query=query, using="rows").points for query in (TARGET, [TARGET]))
    assert alone == listed


def request(case: Case) -> models.QueryRequest:
    names = {"query_filter": "filter", "search_params": "params", "with_vectors": "with_vector"}
    body = {names.get(name, name): value for name, value in case.items()}
    if isinstance(body.get("query"), numpy.ndarray):
        body["query"] = body["query"].tolist()
    return models.QueryRequest(**body)


def test_all_queries_in_one_batch(local: QdrantClient, remote: QdrantClient) -> None:
    responses = remote.query_batch_points(NAME, [request(case) for case in CASES.values()])
    assert len(responses) == len(CASES)
    for case, response in zip(CASES.values(), responses):
        assert_same(response.points, local.query_points(NAME, **case).points)


GROUPED = [name for name in CASES if name not in ("page", "no query", "filter only", "mmr") and "order" not in name]


@pytest.mark.parametrize("name", GROUPED)
def test_groups(remote: QdrantClient, name: str) -> None:
    """The first group contains the best hit, and every group contains only points with its key."""
    case = CASES[name]
    groups = remote.query_points_groups(NAME, group_by="group", limit=3, group_size=2, **{**case, "with_payload": True}).groups
    assert 1 <= len(groups) <= 3 and len({group.id for group in groups}) == len(groups)
    # Except in a fusion, the limits of prefetches grow with the size of groups.
    if "prefetch" not in case or name in ("rrf", "dbsf", "weighted rrf"):
        best = remote.query_points(NAME, **{**case, "limit": 1}).points[0]
        assert groups[0].hits[0].score == pytest.approx(best.score, rel=1e-3, abs=1e-4)
    for group in groups:
        assert 1 <= len(group.hits) <= 2 and all(f"g{hit.id % 7}" == group.id for hit in group.hits)


def test_groups_with_lookup(remote: QdrantClient) -> None:
    for lookup in (NAME, models.WithLookup(collection=NAME, with_payload=["n"], with_vectors=["dense"])):
        groups = remote.query_points_groups(NAME, group_by="n", query=TARGET, limit=2, with_lookup=lookup, **DENSE).groups
        assert [group.lookup.id for group in groups] == [group.id for group in groups]
        assert all(group.lookup.payload["n"] == group.id for group in groups)
        assert (groups[0].lookup.vector is not None) == (lookup != NAME)


def test_random_sample(remote: QdrantClient) -> None:
    query = models.SampleQuery(sample=models.Sample.RANDOM)
    draws = [{p.id for p in remote.query_points(NAME, query=query, limit=20, query_filter=UNDER_40).points} for _ in range(5)]
    assert all(len(draw) == 20 and draw <= set(range(40)) for draw in draws)
    assert len({frozenset(draw) for draw in draws}) > 1
    among = remote.query_points(NAME, query=query, prefetch=PREFETCHES[0], limit=5).points
    assert {p.id for p in among} <= {p.id for p in remote.query_points(NAME, query=TARGET, limit=15, **DENSE).points}


def test_bm25_text_query(remote: QdrantClient) -> None:
    found = remote.query_points(NAME, query=models.TextQuery(text="Shoes, box"), using="title", limit=POINTS).points
    assert {p.id for p in found} == {i for i in range(POINTS) if i % 3 > 0}
    assert found[0].id % 3 == 2 and [p.score for p in found] == sorted((p.score for p in found), reverse=True)
    scoring = models.Bm25Scoring(bm25=models.Bm25Params(k=0.0))
    query = models.TextQuery(text=models.TextQueryInput(query="shoes", scoring=scoring))
    assert len({p.score for p in remote.query_points(NAME, query=query, using="title", limit=POINTS).points}) == 1


def test_lookup_from(remote: QdrantClient) -> None:
    lookup = models.LookupLocation(collection=NAME, vector="dense")
    assert 5 in [p.id for p in remote.query_points(NAME, query=models.RecommendQuery(recommend=models.RecommendInput(positive=[TARGET])),
                                                   lookup_from=lookup, limit=POINTS, **DENSE).points]
    with pytest.raises(UnexpectedResponse) as rejected:
        remote.query_points(NAME, query=TARGET, lookup_from=models.LookupLocation(collection="absent"), **DENSE)
    assert rejected.value.status_code == 404


def test_distance_matrix(remote: QdrantClient) -> None:
    pairs = remote.search_matrix_pairs(NAME, using="dense", sample=POINTS, limit=4, query_filter=UNDER_40).pairs
    assert len(pairs) == 4 * 40 and all(pair.a != pair.b and pair.a < 40 for pair in pairs)
    first = [(pair.b, pair.score) for pair in pairs if pair.a == 7]
    expected = remote.query_points(NAME, query=7, limit=4, query_filter=UNDER_40, **DENSE).points
    assert first == [(p.id, pytest.approx(p.score, abs=1e-4)) for p in expected]
    offsets = remote.search_matrix_offsets(NAME, using="dense", sample=POINTS, limit=4, query_filter=UNDER_40)
    assert offsets.ids == list(range(40))
    assert [(offsets.ids[a], offsets.ids[b]) for a, b in zip(offsets.offsets_row, offsets.offsets_col)] == [(pair.a, pair.b) for pair in pairs]


def test_facets(local: QdrantClient, remote: QdrantClient) -> None:
    for extra in ({}, {"exact": True}, {"limit": 2}, {"facet_filter": UNDER_40}):
        expected = local.facet(NAME, "group", **extra).hits
        assert [(hit.value, hit.count) for hit in remote.facet(NAME, "group", **extra).hits] == [(hit.value, hit.count) for hit in expected]


def test_scroll_with_order_by(local: QdrantClient, remote: QdrantClient) -> None:
    for key, order in (("n", "n"), ("day", models.OrderBy(key="day", direction=models.Direction.DESC)), ("price", models.OrderBy(key="price", start_from=20.0))):
        expected, _ = local.scroll(NAME, order_by=order, limit=12)
        found, next_offset = remote.scroll(NAME, order_by=order, limit=12)
        assert next_offset is None and all(record.order_value is not None for record in found)
        assert [record.payload[key] for record in found] == [record.payload[key] for record in expected]


async def run_all_queries(client: AsyncQdrantClient) -> list[Any]:
    calls: list[Callable[[], Any]] = [lambda case=case: client.query_points(NAME, **case) for case in CASES.values()]
    responses = await asyncio.gather(*(call() for call in calls))
    await client.query_batch_points(NAME, [request(case) for case in CASES.values()])
    await client.query_points_groups(NAME, group_by="group", query=TARGET, **DENSE)
    await client.search_matrix_pairs(NAME, using="dense")
    await client.search_matrix_offsets(NAME, using="dense")
    await client.facet(NAME, "group")
    return [response.points for response in responses]


def test_async_client(shared_server, remote: QdrantClient) -> None:
    async def run() -> list[Any]:
        client = AsyncQdrantClient(url=shared_server.url, timeout=60)
        try:
            return await run_all_queries(client)
        finally:
            await client.close()
    for case, points in zip(CASES.values(), asyncio.run(run())):
        assert ids_by_score(points) == ids_by_score(remote.query_points(NAME, **case).points)


INVALID_QUERIES: dict[str, tuple[Case, int, str]] = {
    "prefetches without a query": ({"prefetch": PREFETCHES}, 400, "A query is needed to merge the prefetches"),
    "threshold without a query": ({"score_threshold": 1.0}, 400, "A query is needed to use the score_threshold"),
    "threshold with order_by": ({"query": models.OrderByQuery(order_by="n"), "score_threshold": 1.0}, 400,
                                "Can't use score_threshold with an order_by query"),
    "fusion with using": ({"query": models.FusionQuery(fusion=models.Fusion.RRF), "prefetch": PREFETCHES, **DENSE}, 400,
                          "cannot be combined with the 'using' field"),
    "fusion without prefetches": ({"query": models.FusionQuery(fusion=models.Fusion.RRF)}, 400, "cannot apply Fusion without prefetches"),
    "formula without prefetches": ({"query": models.FormulaQuery(formula=1.0)}, 400, "cannot apply Formula without prefetches"),
    "weights": ({"query": models.RrfQuery(rrf=models.Rrf(weights=[1.0])), "prefetch": PREFETCHES}, 400,
                "RRF weights length (1) does not match number of prefetches (3)"),
    "no index to order by": ({"query": models.OrderByQuery(order_by="group")}, 400, "No range index for `order_by` key: `group`"),
    "missing point": ({"query": 777, **DENSE}, 404, "No point with id 777 found"),
    "vector name": ({"query": TARGET, "using": "absent"}, 400, "Not existing vector name error: absent"),
    "no positive": ({"query": recommend(None, [], [1]), **DENSE}, 400, "Positive vectors should not be empty"),
    "missing formula field": (formula("absent"), 400, "Expected number value for absent in the payload and/or in the formula defaults"),
    "non-finite formula result": (formula(models.LnExpression(ln=0.0)), 400, "ln(0) = -inf produced a non-finite number"),
    "decay": (formula(models.ExpDecayExpression(exp_decay=models.DecayParamsExpression(x="n", scale=0.0))), 400, "Decay scale should be non-zero positive"),
    "text without a field": ({"query": models.TextQuery(text="a")}, 400, "needs `using`"),
    "text query on an integer index": ({"query": models.TextQuery(text="a"), "using": "n"}, 400, "BM25 requires a text index on field n"),
    "idf with a dense vector": ({"query": TARGET, "search_params": models.SearchParams(idf=models.IdfCorpusParams(corpus=UNDER_40)), **DENSE}, 400,
                                     "requires a sparse vector with the `idf` modifier"),
}


@pytest.mark.parametrize("name", INVALID_QUERIES)
def test_invalid_queries_are_rejected(remote: QdrantClient, name: str) -> None:
    case, status, message = INVALID_QUERIES[name]
    with pytest.raises(UnexpectedResponse) as rejected:
        remote.query_points(NAME, **case)
    assert rejected.value.status_code == status and message in rejected.value.content.decode(), rejected.value.content
