# SPDX-License-Identifier: Apache-2.0
"""Payload indexes of every kind: the same answers with and without them, and what only they can answer, compared with the
original engine (data.md 3.5, 3.6, 4; new-in-1.20.md 3, 4)."""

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


def place(lon: float, lat: float) -> Json:
    return {"lon": lon, "lat": lat}


CLAUSES: dict[str, list[Json]] = {
    "k": [{"match": {"value": "apple"}}, {"match": {"any": ["pear", "plum"]}}, {"match": {"except": ["apple"]}},
          {"match": {"prefix": "App"}}, {"match": {"substring": "ppl"}}, {"match": {"text": "PIE apple"}}],
    "n": [{"match": {"value": 1}}, {"range": {"gte": 1, "lt": 3}}, {"range": {"gt": 1.5}}, {"match": {"except": [1]}}],
    "f": [{"range": {"gt": 1}}, {"range": {"lte": 1.5}}, {"match": {"value": 1}}],
    "b": [{"match": {"value": True}}, {"match": {"value": False}}],
    "g": [{"geo_radius": {"center": place(13, 52), "radius": 100_000}}, {"geo_radius": {"center": place(0, 50), "radius": 5e6}},
          {"geo_bounding_box": {"top_left": place(170, 20), "bottom_right": place(-170, 0)}},
          {"geo_polygon": {"exterior": {"points": [place(0, 45), place(20, 45), place(20, 60), place(0, 45)]}}}],
    "d": [{"range": {"gte": "2024-01-01T00:00:00Z"}}, {"range": {"lt": "2024-01-01"}}, {"match": {"value": "soon"}}],
    "u": [{"match": {"value": UUID}}, {"match": {"any": ["soon", UUID]}}, {"match": {"value": "x"}}],
}
COMMON: list[Json] = [{"is_empty": True}, {"is_empty": False}, {"is_null": True}, {"is_null": False}, {"values_count": {"lt": 1}},
                      {"values_count": {"gte": 2}}]


def fill(collection: CollectionClient, payloads: dict[int, Json]) -> None:
    collection.upsert([{"id": i, "vector": [0, 0, 0, 0], "payload": payload} for i, payload in payloads.items()]).result


@pytest.fixture
def filled(points: CollectionClient) -> CollectionClient:
    fill(points, PAYLOADS)
    return points


@pytest.fixture
def engine() -> Iterator[Callable[..., EdgeIndexes]]:
    made: list[EdgeIndexes] = []

    def make(payloads: dict[int, Json], indexes: dict[str, Json]) -> EdgeIndexes:
        made.append(EdgeIndexes(payloads, indexes))
        return made[-1]

    yield make
    for one in made:
        one.close()


def indexed_points(collection: CollectionClient) -> dict[str, int]:
    return {field: known["points"] for field, known in collection.info().result["payload_schema"].items()}


def ordered(collection: CollectionClient, field: str, descending: bool = False, start: Any = None) -> list[tuple[int, float]]:
    order = {"key": field, "direction": "desc" if descending else "asc", "start_from": start}
    page = collection.scroll(limit=10_000, order_by=order).result
    assert page["next_page_offset"] is None
    return [(record["id"], record["order_value"]) for record in page["points"]]


def facet(collection: CollectionClient, **body: Any) -> list[tuple[Any, int]]:
    hits = collection.client.post(f"{collection.path}/facet", body).result["hits"]
    return [(hit["value"], hit["count"]) for hit in hits]


def scores(collection: CollectionClient, field: str, query: Any, **more: Any) -> dict[int, float]:
    found = collection.query(query={"text": query}, using=field, limit=10_000, **more).result["points"]
    assert [hit["score"] for hit in found] == sorted((hit["score"] for hit in found), reverse=True)
    return {hit["id"]: hit["score"] for hit in found}


@pytest.mark.parametrize("field", CLAUSES)
def test_filters_answer_as_without_an_index(filled: CollectionClient, field: str) -> None:
    filters = [{clause: [{"key": field, **one}]} for one in CLAUSES[field] + COMMON for clause in ("must", "must_not")]
    before = [filled.ids(one) for one in filters]
    assert any(before)
    assert filled.create_index(field, SCHEMAS[field]).result["status"] == "completed"
    assert [filled.ids(one) for one in filters] == before
    counts = [filled.count(filter=one).result["count"] for one in filters]
    assert counts == [len(ids) for ids in before]


def test_points_of_an_index_are_those_of_the_original(filled: CollectionClient, engine: Callable[..., EdgeIndexes]) -> None:
    for field, schema in SCHEMAS.items():
        filled.create_index(field, schema).result
    assert indexed_points(filled) == engine(PAYLOADS, SCHEMAS).points()


def test_uuids_are_found_however_they_are_written(filled: CollectionClient) -> None:
    filled.set_payload({"u": UUID.upper()}, points=[7]).result
    wanted = {"must": [{"key": "u", "match": {"value": UUID.replace("-", "")}}]}
    assert filled.ids(wanted) == []
    filled.create_index("u", "uuid").result
    assert filled.ids(wanted) == [1, 2, 7]
    # Also where payloads have to be read for another condition.
    assert filled.ids({"must": [*wanted["must"], {"key": "t", "match": {"substring": "SHOES"}}]}) == [7]


OFFERS: dict[int, Any] = {
    1: [{"s": "a", "t": "red bag"}, {"s": "b", "t": "blue shoes"}], 2: [{"s": "a", "t": "red running shoes"}, {"s": "a"}],
    3: [{"s": "c"}, 5, {"s": "b"}], 4: [], 6: {"s": "a", "t": "red shoes"}, 7: [{"s": ["a", "b"], "t": ["red", "shoes"]}],
    8: [{"s": None}], 9: [{"x": 1}], 10: None, 11: [{"s": []}, {"s": "a"}], 12: [[{"s": "a"}]], 13: [5, "x"]}


def by_elements() -> dict[int, Json]:
    return {5: {}, **{number: {"o": offers} for number, offers in OFFERS.items()}}


NESTED_CONDITIONS: list[Json] = [
    *({"key": "o[].s", **one} for one in COMMON), {"is_empty": {"key": "o[].s"}}, {"is_null": {"key": "o[].s"}},
    {"key": "o[].s", "match": {"value": "a"}}, {"key": "o[].s", "match": {"except": ["a"]}},
    *({"key": "o[].t", "match": {form: "red shoes"}} for form in ("text", "text_any", "phrase")),
    *({"nested": {"key": "o", "filter": {clause: one}}} for clause in ("must", "must_not") for one in (
        {"is_empty": {"key": "s"}}, {"key": "s", "match": {"value": "a"}}, {"key": "t", "match": {"text": "red shoes"}},
        [{"key": "s", "match": {"value": "b"}}, {"key": "t", "match": {"text": "red"}}]))]


@pytest.mark.parametrize("clause", ["must", "must_not"])
def test_indexes_of_elements_answer_as_the_original(points: CollectionClient, engine: Callable[..., EdgeIndexes],
                                                    clause: str) -> None:
    fill(points, by_elements())
    indexes = {"o[].s": {"type": "keyword", "nested": "o"}, "o[].t": {"type": "text", "nested": "o", "phrase_matching": True}}
    for field, schema in indexes.items():
        points.create_index(field, schema).result
    assert points.info().result["payload_schema"]["o[].s"]["params"] == {"type": "keyword", "nested": "o[]"}
    original = engine(by_elements(), indexes)
    for condition in NESTED_CONDITIONS:
        asked = {clause: [condition]}
        assert points.ids(asked) == original.ids(asked), asked
        # The same where the payload is read.
        read = {"must": [asked, {"must_not": [{"key": "absent", "match": {"value": 1}}]}]}
        assert points.ids(read) == original.ids(asked), read


def test_values_order_a_scroll_as_in_the_original(filled: CollectionClient, engine: Callable[..., EdgeIndexes]) -> None:
    original = engine(PAYLOADS, SCHEMAS)
    for field in "nfd":
        filled.create_index(field, SCHEMAS[field]).result
        for descending in (False, True):
            assert sorted(ordered(filled, field, descending)) == sorted(original.ordered(field, descending))
            values = [value for _, value in ordered(filled, field, descending)]
            assert values == sorted(values, reverse=descending)
    assert ordered(filled, "n") == [(6, -5), (1, 1), (2, 1), (5, 1), (2, 3)]
    assert ordered(filled, "n", True, 1) == [(5, 1), (2, 1), (1, 1), (6, -5)]
    assert ordered(filled, "d", start="2024-01-01T00:00:00Z") == [(1, 1704067200000000), (2, 1704067200500000)]
    found = filled.query(query={"order_by": "n"}, limit=2).result["points"]
    assert [(hit["id"], hit["order_value"]) for hit in found] == [(6, -5), (1, 1)]


def test_values_are_counted_as_in_the_original(filled: CollectionClient, engine: Callable[..., EdgeIndexes]) -> None:
    original = engine(PAYLOADS, SCHEMAS)
    for field in "knub":
        filled.create_index(field, SCHEMAS[field]).result
        assert facet(filled, key=field, exact=True) == sorted(original.facet(field), key=lambda hit: (-hit[1], hit[0]))
    small = {"must": [{"key": "n", "range": {"lte": 1}}]}
    assert facet(filled, key="k", filter=small) == [("apple", 2), ("Apple pie", 1), ("pear", 1)]
    assert facet(filled, key="k", limit=1) == [("apple", 2)]


WORDS = ["red", "Red", "blue", "shoe", "shoes", "bag", "the", "fastRunner", "a-b", "x1"]


@pytest.mark.parametrize("schema", [{}, {"tokenizer": "prefix", "max_token_len": 3}, {"tokenizer": "code"}, {"nested": "o"}],
                         ids=["word", "prefix", "code", "nested"])
def test_texts_score_as_in_the_original(points: CollectionClient, engine: Callable[..., EdgeIndexes], seed: Seed,
                                        schema: Json) -> None:
    chance = seed.rng()

    def text() -> str:
        return " ".join(chance.choices(WORDS, weights=range(len(WORDS), 0, -1), k=chance.randrange(8)))

    payloads = {number: {"o": [{"t": text(), "n": number % 3} for _ in range(chance.randrange(4))]} for number in range(1, 200)}
    fill(points, payloads)
    index = {"type": "text", "scoring": True, **schema}
    points.create_index("o[].t", index).result
    assert points.info().result["payload_schema"]["o[].t"]["params"]["scoring"] == {"type": "bm25"}
    original = engine(payloads, {"o[].t": index})
    some: Json = {"must": [{"key": "o[].n", "match": {"value": 1}}]}
    for query in ("red", "blue shoes", "the fastRunner bag", "fastrunner x1", "nothing", "..."):
        wanted = original.scores("o[].t", query)
        assert scores(points, "o[].t", query) == pytest.approx(wanted, rel=1e-4)
        wanted = original.scores("o[].t", query, filter=some, k=2.0, b=0.3)
        tuned = {"query": query, "scoring": {"bm25": {"k": 2.0, "b": 0.3}}}
        assert scores(points, "o[].t", tuned, filter=some) == pytest.approx(wanted, rel=1e-4)
        wanted = original.scores("o[].t", query, corpus=some)
        assert scores(points, "o[].t", query, params={"idf": {"corpus": some}}) == pytest.approx(wanted, rel=1e-4)


def test_texts_are_ranked_without_any_vector(new_collection: Callable[..., CollectionClient]) -> None:
    collection = new_collection({})
    collection.upsert([{"id": i, "vector": {}, "payload": {"t": text}} for i, text in enumerate(["a cat", "cat cat", "dog"])]).result
    collection.create_index("t", {"type": "text", "scoring": True}).result
    assert list(scores(collection, "t", "cat")) == [1, 0]


@pytest.mark.parametrize("body, part", [
    ({"query": {"text": "a"}, "using": "absent"}, "BM25 requires a text index on field absent, which has none"),
    ({"query": {"text": "a"}, "using": "k"}, "BM25 requires a text index on field k, which is indexed as Keyword"),
    ({"query": {"text": "a"}, "using": "t"}, "The text index on `t` does not score: set `scoring` on it to query it"),
    ({"query": {"text": "a"}}, "needs `using`"),
    ({"query": {"order_by": "k"}}, "No range index for `order_by` key: `k`. Please create one to use `order_by`"),
])
def test_queries_name_the_index_they_lack(filled: CollectionClient, body: Json, part: str) -> None:
    filled.create_index("k", "keyword").result
    filled.create_index("t", "text").result
    filled.query(**body).expect_error(400, part)


def test_facets_name_the_index_they_lack(filled: CollectionClient) -> None:
    filled.create_index("n", {"type": "integer", "lookup": False}).result
    for field in ("n", "absent"):
        answer = filled.client.post(f"{filled.path}/facet", {"key": field})
        answer.expect_error(400, f"No appropriate index for faceting: `{field}`")
