# SPDX-License-Identifier: Apache-2.0
"""Every type of payload index. Filters return the same points with and without an index, and the features that require an index (order_by,
facets, BM25) match Qdrant Edge."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest

from support.edge_indexes import EdgeIndexes
from support.rest_client import CollectionClient
from support.seeds import Seed

Json = dict[str, Any]
UUID = "550e8400-e29b-41d4-a716-446655440000"

PAYLOADS: dict[int, Json] = {
    1: {"k": "apple", "n": 1, "f": 1, "b": True, "g": {"lon": 13.4, "lat": 52.5}, "d": "2024-01-01", "u": UUID, "t": "red bag"},
    2: {"k": ["apple", "pear"], "n": [3, 1], "f": 1.5, "b": [True, False], "g": [{"lon": 2.3, "lat": 48.9}, {"lon": 0, "lat": 0}],
        "d": ["2024-01-01T00:00:00.5Z", "2023-05-05 12:00"], "u": [UUID, "x"], "t": ["red", "shoes"]},
    3: {"k": 7, "n": "x", "f": "x", "b": 1, "g": {"lon": 181, "lat": 0}, "d": "soon", "u": "soon", "t": 5},
    4: {"k": None, "n": None, "f": None, "b": None, "g": None, "d": None, "u": None, "t": None},
    5: {"k": "Apple pie", "n": 1.0, "f": -2, "b": False, "g": {"lon": -179.9, "lat": 10}, "d": 5, "u": UUID[::-1], "t": "..."},
    6: {"k": [], "n": -5, "f": [], "b": [], "g": [], "d": [], "u": [], "t": []},
    7: {"n": 2.5, "f": 1e300, "t": "Running SHOES, red"},
}
SCHEMAS: dict[str, Json] = {
    "k": {"type": "keyword", "prefix": True}, "n": {"type": "integer"}, "f": {"type": "float"}, "b": {"type": "bool"},
    "g": {"type": "geo"}, "d": {"type": "datetime"}, "u": {"type": "uuid"},
    "t": {"type": "text", "phrase_matching": True, "scoring": True}}


def geo_point(lon: float, lat: float) -> Json:
    return {"lon": lon, "lat": lat}


CLAUSES: dict[str, list[Json]] = {
    "k": [{"match": {"value": "apple"}}, {"match": {"any": ["pear", "plum"]}}, {"match": {"except": ["apple"]}},
          {"match": {"prefix": "App"}}, {"match": {"substring": "ppl"}}, {"match": {"text": "PIE apple"}}],
    "n": [{"match": {"value": 1}}, {"range": {"gte": 1, "lt": 3}}, {"range": {"gt": 1.5}}, {"match": {"except": [1]}}],
    "f": [{"range": {"gt": 1}}, {"range": {"lte": 1.5}}, {"match": {"value": 1}}],
    "b": [{"match": {"value": True}}, {"match": {"value": False}}],
    "g": [{"geo_radius": {"center": geo_point(13, 52), "radius": 100_000}}, {"geo_radius": {"center": geo_point(0, 50), "radius": 5e6}},
          {"geo_bounding_box": {"top_left": geo_point(170, 20), "bottom_right": geo_point(-170, 0)}},
          {"geo_polygon": {"exterior": {"points": [geo_point(0, 45), geo_point(20, 45), geo_point(20, 60), geo_point(0, 45)]}}}],
    "d": [{"range": {"gte": "2024-01-01T00:00:00Z"}}, {"range": {"lt": "2024-01-01"}}, {"match": {"value": "soon"}}],
    "u": [{"match": {"value": UUID}}, {"match": {"any": ["soon", UUID]}}, {"match": {"value": "x"}}],
}
COMMON: list[Json] = [{"is_empty": True}, {"is_empty": False}, {"is_null": True}, {"is_null": False}, {"values_count": {"lt": 1}},
                      {"values_count": {"gte": 2}}]


def fill(collection: CollectionClient, payloads: dict[int, Json]) -> None:
    collection.upsert([{"id": i, "vector": [0, 0, 0, 0], "payload": payload} for i, payload in payloads.items()]).result


@pytest.fixture
def populated(points: CollectionClient) -> CollectionClient:
    fill(points, PAYLOADS)
    return points


@pytest.fixture
def new_edge() -> Iterator[Callable[..., EdgeIndexes]]:
    created: list[EdgeIndexes] = []

    def make(payloads: dict[int, Json], indexes: dict[str, Json]) -> EdgeIndexes:
        created.append(EdgeIndexes(payloads, indexes))
        return created[-1]

    yield make
    for one in created:
        one.close()


def indexed_points(collection: CollectionClient) -> dict[str, int]:
    return {field: info["points"] for field, info in collection.info().result["payload_schema"].items()}


def ordered(collection: CollectionClient, field: str, descending: bool = False, start: Any = None) -> list[tuple[int, float]]:
    order = {"key": field, "direction": "desc" if descending else "asc", "start_from": start}
    page = collection.scroll(limit=10_000, order_by=order).result
    assert page["next_page_offset"] is None
    return [(record["id"], record["order_value"]) for record in page["points"]]


def facet(collection: CollectionClient, **body: Any) -> list[tuple[Any, int]]:
    hits = collection.client.post(f"{collection.path}/facet", body).result["hits"]
    return [(hit["value"], hit["count"]) for hit in hits]


def scores(collection: CollectionClient, field: str, query: Any, **extra: Any) -> dict[int, float]:
    found = collection.query(query={"text": query}, using=field, limit=10_000, **extra).result["points"]
    assert [hit["score"] for hit in found] == sorted((hit["score"] for hit in found), reverse=True)
    return {hit["id"]: hit["score"] for hit in found}


@pytest.mark.parametrize("field", CLAUSES)
def test_filter_results_do_not_depend_on_the_index(populated: CollectionClient, field: str) -> None:
    filters = [{clause: [{"key": field, **one}]} for one in CLAUSES[field] + COMMON for clause in ("must", "must_not")]
    before = [populated.ids(one) for one in filters]
    assert any(before)
    assert populated.create_index(field, SCHEMAS[field]).result["status"] == "completed"
    assert [populated.ids(one) for one in filters] == before
    counts = [populated.count(filter=one).result["count"] for one in filters]
    assert counts == [len(ids) for ids in before]


def test_indexed_point_counts_match_qdrant_edge(populated: CollectionClient, new_edge: Callable[..., EdgeIndexes]) -> None:
    for field, schema in SCHEMAS.items():
        populated.create_index(field, schema).result
    assert indexed_points(populated) == new_edge(PAYLOADS, SCHEMAS).points()


def test_uuid_index_matches_any_uuid_format(populated: CollectionClient) -> None:
    populated.set_payload({"u": UUID.upper()}, points=[7]).result
    filter = {"must": [{"key": "u", "match": {"value": UUID.replace("-", "")}}]}
    assert populated.ids(filter) == []
    populated.create_index("u", "uuid").result
    assert populated.ids(filter) == [1, 2, 7]
    # This also holds when another condition forces the payloads to be read.
    assert populated.ids({"must": [*filter["must"], {"key": "t", "match": {"substring": "SHOES"}}]}) == [7]


OFFERS: dict[int, Any] = {
    1: [{"s": "a", "t": "red bag"}, {"s": "b", "t": "blue shoes"}], 2: [{"s": "a", "t": "red running shoes"}, {"s": "a"}],
    3: [{"s": "c"}, 5, {"s": "b"}], 4: [], 6: {"s": "a", "t": "red shoes"}, 7: [{"s": ["a", "b"], "t": ["red", "shoes"]}],
    8: [{"s": None}], 9: [{"x": 1}], 10: None, 11: [{"s": []}, {"s": "a"}], 12: [[{"s": "a"}]], 13: [5, "x"]}


def nested_payloads() -> dict[int, Json]:
    return {5: {}, **{number: {"o": offers} for number, offers in OFFERS.items()}}


NESTED_CONDITIONS: list[Json] = [
    *({"key": "o[].s", **one} for one in COMMON), {"is_empty": {"key": "o[].s"}}, {"is_null": {"key": "o[].s"}},
    {"key": "o[].s", "match": {"value": "a"}}, {"key": "o[].s", "match": {"except": ["a"]}},
    *({"key": "o[].t", "match": {form: "red shoes"}} for form in ("text", "text_any", "phrase")),
    *({"nested": {"key": "o", "filter": {clause: one}}} for clause in ("must", "must_not") for one in (
        {"is_empty": {"key": "s"}}, {"key": "s", "match": {"value": "a"}}, {"key": "t", "match": {"text": "red shoes"}},
        [{"key": "s", "match": {"value": "b"}}, {"key": "t", "match": {"text": "red"}}]))]


@pytest.mark.parametrize("clause", ["must", "must_not"])
def test_nested_indexes_match_qdrant_edge(points: CollectionClient, new_edge: Callable[..., EdgeIndexes], clause: str) -> None:
    fill(points, nested_payloads())
    indexes = {"o[].s": {"type": "keyword", "nested": "o"}, "o[].t": {"type": "text", "nested": "o", "phrase_matching": True}}
    for field, schema in indexes.items():
        points.create_index(field, schema).result
    assert points.info().result["payload_schema"]["o[].s"]["params"] == {"type": "keyword", "nested": "o[]"}
    edge = new_edge(nested_payloads(), indexes)
    for condition in NESTED_CONDITIONS:
        filter = {clause: [condition]}
        assert points.ids(filter) == edge.ids(filter), filter
        # The result is the same when an unindexed condition forces the payloads to be read.
        read = {"must": [filter, {"must_not": [{"key": "absent", "match": {"value": 1}}]}]}
        assert points.ids(read) == edge.ids(filter), read


def test_order_by_matches_qdrant_edge(populated: CollectionClient, new_edge: Callable[..., EdgeIndexes]) -> None:
    edge = new_edge(PAYLOADS, SCHEMAS)
    for field in "nfd":
        populated.create_index(field, SCHEMAS[field]).result
        for descending in (False, True):
            assert sorted(ordered(populated, field, descending)) == sorted(edge.ordered(field, descending))
            values = [value for _, value in ordered(populated, field, descending)]
            assert values == sorted(values, reverse=descending)
    assert ordered(populated, "n") == [(6, -5), (1, 1), (2, 1), (5, 1), (2, 3)]
    assert ordered(populated, "n", True, 1) == [(5, 1), (2, 1), (1, 1), (6, -5)]
    assert ordered(populated, "d", start="2024-01-01T00:00:00Z") == [(1, 1704067200000000), (2, 1704067200500000)]
    found = populated.query(query={"order_by": "n"}, limit=2).result["points"]
    assert [(hit["id"], hit["order_value"]) for hit in found] == [(6, -5), (1, 1)]


def test_facets_match_qdrant_edge(populated: CollectionClient, new_edge: Callable[..., EdgeIndexes]) -> None:
    edge = new_edge(PAYLOADS, SCHEMAS)
    for field in "knub":
        populated.create_index(field, SCHEMAS[field]).result
        assert facet(populated, key=field, exact=True) == sorted(edge.facet(field), key=lambda hit: (-hit[1], hit[0]))
    small = {"must": [{"key": "n", "range": {"lte": 1}}]}
    assert facet(populated, key="k", filter=small) == [("apple", 2), ("Apple pie", 1), ("pear", 1)]
    assert facet(populated, key="k", limit=1) == [("apple", 2)]


WORDS = ["red", "Red", "blue", "shoe", "shoes", "bag", "the", "fastRunner", "a-b", "x1"]


@pytest.mark.parametrize("schema", [{}, {"tokenizer": "prefix", "max_token_len": 3}, {"tokenizer": "code"}, {"nested": "o"}],
                         ids=["word", "prefix", "code", "nested"])
def test_bm25_scores_match_qdrant_edge(points: CollectionClient, new_edge: Callable[..., EdgeIndexes], seed: Seed, schema: Json) -> None:
    rng = seed.rng()

    def text() -> str:
        return " ".join(rng.choices(WORDS, weights=range(len(WORDS), 0, -1), k=rng.randrange(8)))

    payloads = {number: {"o": [{"t": text(), "n": number % 3} for _ in range(rng.randrange(4))]} for number in range(1, 200)}
    fill(points, payloads)
    index = {"type": "text", "scoring": True, **schema}
    points.create_index("o[].t", index).result
    assert points.info().result["payload_schema"]["o[].t"]["params"]["scoring"] == {"type": "bm25"}
    edge = new_edge(payloads, {"o[].t": index})
    subset: Json = {"must": [{"key": "o[].n", "match": {"value": 1}}]}
    for query in ("red", "blue shoes", "the fastRunner bag", "fastrunner x1", "nothing", "..."):
        expected = edge.scores("o[].t", query)
        assert scores(points, "o[].t", query) == pytest.approx(expected, rel=1e-4)
        expected = edge.scores("o[].t", query, filter=subset, k=2.0, b=0.3)
        tuned = {"query": query, "scoring": {"bm25": {"k": 2.0, "b": 0.3}}}
        assert scores(points, "o[].t", tuned, filter=subset) == pytest.approx(expected, rel=1e-4)
        expected = edge.scores("o[].t", query, corpus=subset)
        assert scores(points, "o[].t", query, params={"idf": {"corpus": subset}}) == pytest.approx(expected, rel=1e-4)


def test_bm25_works_in_a_collection_without_vectors(new_collection: Callable[..., CollectionClient]) -> None:
    collection = new_collection({})
    collection.upsert([{"id": i, "vector": {}, "payload": {"t": text}} for i, text in enumerate(["a cat", "cat cat", "dog"])]).result
    collection.create_index("t", {"type": "text", "scoring": True}).result
    assert list(scores(collection, "t", "cat")) == [1, 0]


@pytest.mark.parametrize("body, message", [
    ({"query": {"text": "a"}, "using": "absent"}, "BM25 requires a text index on field absent, which has none"),
    ({"query": {"text": "a"}, "using": "k"}, "BM25 requires a text index on field k, which is indexed as Keyword"),
    ({"query": {"text": "a"}, "using": "t"}, "The text index on `t` does not score: set `scoring` on it to query it"),
    ({"query": {"text": "a"}}, "needs `using`"),
    ({"query": {"order_by": "k"}}, "No range index for `order_by` key: `k`. Please create one to use `order_by`"),
])
def test_query_errors_name_the_missing_index(populated: CollectionClient, body: Json, message: str) -> None:
    populated.create_index("k", "keyword").result
    populated.create_index("t", "text").result
    populated.query(**body).expect_error(400, message)


def test_facet_errors_name_the_missing_index(populated: CollectionClient) -> None:
    populated.create_index("n", {"type": "integer", "lookup": False}).result
    for field in ("n", "absent"):
        response = populated.client.post(f"{populated.path}/facet", {"key": field})
        response.expect_error(400, f"No appropriate index for faceting: `{field}`")
