# SPDX-License-Identifier: Apache-2.0
"""Multi-stage queries return the same results for any number of shards, and match Qdrant Edge."""

import shutil
import tempfile
from typing import Any, Callable, Iterator

import pytest
import qdrant_edge as edge

Body = dict[str, Any]
Hit = tuple[int, float]

POINTS = 120
EAST, NORTH, SOUTH = [1.0, 0.1, 0.0, 0.2], [0.0, 1.0, 0.3, 0.0], [0.1, -1.0, 0.2, 0.4]


def vector(i: int) -> list[float]:
    """Returns a distinct, well-spread vector for each ID."""
    return [((i * factor) % 97) / 97 - 0.4 + i / 1e4 for factor in (31, 57, 71, 83)]


def payload(i: int) -> Body:
    return {"n": i, "group": f"g{i % 9}", "price": (i * 37) % 101 + 0.5, "day": f"2025-01-{i % 28 + 1:02}T00:00:00Z"}


@pytest.fixture(scope="module")
def collections(shared_server) -> Iterator[dict[int, Any]]:
    """Collections with the same points, keyed by their number of shards."""
    created = {}
    for shards in (1, 3):
        collection = shared_server.client.collection(f"tree-{shards}")
        assert collection.create({"vectors": {"size": 4, "distance": "Dot"}, "shard_number": shards}).result
        assert collection.upsert([{"id": i, "vector": vector(i), "payload": payload(i)} for i in range(POINTS)]).result
        for field, schema in (("n", "integer"), ("price", "float")):
            assert shared_server.client.put(f"{collection.path}/index?wait=true", {"field_name": field, "field_schema": schema}).result
        created[shards] = collection
    yield created
    for collection in created.values():
        collection.drop()


@pytest.fixture(scope="module")
def edge_shard() -> Iterator[Any]:
    directory = tempfile.mkdtemp(prefix="edge-tree-")
    shard = edge.EdgeShard.create(directory, edge.EdgeConfig(vectors=edge.EdgeVectorParams(size=4, distance=edge.Distance.Dot)))
    shard.update(edge.UpdateOperation.upsert_points([edge.Point(i, vector(i), payload(i)) for i in range(POINTS)]))
    yield shard
    shard.close()
    shutil.rmtree(directory)


def hits(response: Any) -> list[Hit]:
    return [(point["id"], pytest.approx(point["score"], rel=1e-4, abs=1e-5)) for point in response.result["points"]]


def nearest(target: list[float], limit: int, **extra: Any) -> Body:
    return {"query": target, "limit": limit, **extra}


TREES: dict[str, Body] = {
    "rrf": {"query": {"fusion": "rrf"}, "prefetch": [nearest(EAST, 20), nearest(NORTH, 20)], "limit": 15},
    "rrf weighted": {"query": {"rrf": {"k": 30, "weights": [3, 1]}}, "prefetch": [nearest(EAST, 20), nearest(NORTH, 20)]},
    "dbsf": {"query": {"fusion": "dbsf"}, "prefetch": [nearest(EAST, 20), nearest(NORTH, 20)], "limit": 15, "offset": 2},
    "nested fusion": {"query": {"fusion": "rrf"}, "prefetch": [
        {"query": {"fusion": "rrf"}, "prefetch": [nearest(EAST, 9), nearest(SOUTH, 9)], "limit": 7}, nearest(NORTH, 7)]},
    "rescore": {"query": NORTH, "prefetch": nearest(EAST, 25), "limit": 5, "offset": 3},
    "three levels": {"query": SOUTH, "prefetch": {"query": NORTH, "prefetch": nearest(EAST, 40), "limit": 20}, "limit": 5},
    "filters on every level": {"query": NORTH, "filter": {"must": [{"key": "n", "range": {"gte": 10}}]}, "prefetch": nearest(
        EAST, 25, filter={"must_not": [{"key": "group", "match": {"value": "g3"}}]})},
    "formula": {"query": {"formula": {"sum": ["$score", {"mult": [0.01, "price"]}]}}, "prefetch": nearest(EAST, 30), "limit": 12},
    "formula over two prefetches": {"query": {"formula": {"sum": ["$score[0]", {"mult": [2, "$score[1]"]}]}, "defaults": {"$score[1]": -0.5}},
                         "prefetch": [nearest(EAST, 15), nearest(NORTH, 15)]},
    "mmr": {"query": {"nearest": EAST, "mmr": {"diversity": 0.4, "candidates_limit": 30}}, "limit": 8},
    "mmr over prefetch": {"query": {"nearest": EAST, "mmr": {"diversity": 0.6, "candidates_limit": 25}}, "prefetch": nearest(NORTH, 40), "limit": 6},
    "ordered": {"query": {"order_by": {"key": "price", "direction": "desc"}}, "prefetch": nearest(EAST, 20), "limit": 8},
    "in id order": {"limit": 7, "offset": 3, "filter": {"must": [{"key": "n", "range": {"gte": 50}}]}},
    "recommended": {"query": {"recommend": {"positive": [3, EAST], "negative": [7]}}, "limit": 9},
    "recommended by best score": {"query": {"recommend": {"positive": [3, EAST], "negative": [7], "strategy": "best_score"}}, "limit": 9},
    "discovered": {"query": {"discover": {"target": EAST, "context": [{"positive": 5, "negative": 9}]}}, "limit": 9},
}


@pytest.mark.parametrize("name", TREES)
def test_results_do_not_depend_on_the_number_of_shards(name: str, collections) -> None:
    body = {**TREES[name], "with_payload": ["n"]}
    one, three = (collections[shards].query(**body) for shards in (1, 3))
    assert hits(three) == hits(one)
    assert one.result["points"], "every case must return at least one hit"
    for point in three.result["points"]:
        assert point["payload"] == {"n": point["id"]}
        assert "vector" not in point


EDGE_NEAREST = edge.Query.Nearest
SCORE, CONSTANT = edge.Expression.Variable, edge.Expression.Constant


def edge_prefetch(target: list[float], limit: int) -> Any:
    return edge.Prefetch(limit=limit, query=EDGE_NEAREST(target))


EDGE_QUERIES: dict[str, Callable[[], Any]] = {
    "rrf": lambda: edge.QueryRequest(limit=15, query=edge.Fusion.Rrf(2), prefetches=[edge_prefetch(EAST, 20), edge_prefetch(NORTH, 20)]),
    "rrf weighted": lambda: edge.QueryRequest(limit=10, query=edge.Fusion.Rrf(30, [3.0, 1.0]),
                                              prefetches=[edge_prefetch(EAST, 20), edge_prefetch(NORTH, 20)]),
    "dbsf": lambda: edge.QueryRequest(limit=17, query=edge.Fusion.Dbsf(), prefetches=[edge_prefetch(EAST, 20), edge_prefetch(NORTH, 20)]),
    "rescore": lambda: edge.QueryRequest(limit=8, query=EDGE_NEAREST(NORTH), prefetches=[edge_prefetch(EAST, 25)]),
    "formula": lambda: edge.QueryRequest(limit=12, prefetches=[edge_prefetch(EAST, 30)], query=edge.Formula(
        edge.Expression.Sum([SCORE("$score"), edge.Expression.Mult([CONSTANT(0.01), SCORE("price")])]))),
    "formula over two prefetches": lambda: edge.QueryRequest(limit=10, prefetches=[edge_prefetch(EAST, 15), edge_prefetch(NORTH, 15)],
                                                             query=edge.Formula(
        edge.Expression.Sum([SCORE("$score[0]"), edge.Expression.Mult([CONSTANT(2), SCORE("$score[1]")])]), {"$score[1]": -0.5})),
    "mmr": lambda: edge.QueryRequest(limit=8, query=edge.Mmr(EAST, 0.6, 30)),
    "mmr over prefetch": lambda: edge.QueryRequest(limit=6, query=edge.Mmr(EAST, 0.4, 25), prefetches=[edge_prefetch(NORTH, 40)]),
}


@pytest.mark.parametrize("name", EDGE_QUERIES)
def test_results_match_qdrant_edge(name: str, collections, edge_shard) -> None:
    # In Qdrant the collection applies the offset, not the shard, so the test applies it to Edge's result.
    expected = [(hit.id, hit.score) for hit in edge_shard.query(EDGE_QUERIES[name]())][TREES[name].get("offset", 0):]
    got = collections[3].query(**TREES[name]).result["points"]
    assert [point["score"] for point in got] == pytest.approx([score for _, score in expected], rel=1e-4, abs=1e-5)
    # Ties may be ordered differently, and a tie at the limit may be cut at different points.
    lowest = min(score for _, score in expected) * 1.0001
    assert {point["id"] for point in got if point["score"] > lowest} == {id for id, score in expected if score > lowest}


def test_all_formula_expressions(collections) -> None:
    def score(expression: Any, **defaults: Any) -> float:
        body = {"formula": expression, "defaults": defaults}
        return collections[3].query(query=body, prefetch={"filter": {"must": [{"has_id": [10]}]}}).result["points"][0]["score"]
    assert score({"div": {"left": "n", "right": 4}}) == 2.5
    assert score({"div": {"left": 1, "right": 0, "by_zero_default": 7}}) == 7
    assert score({"max": ["n", 3]}) == 10 and score({"min": ["n", 3]}) == 3
    assert score({"pow": {"base": "n", "exponent": 2}}) == 100
    assert score({"sum": [{"neg": "n"}, {"abs": -1}, {"sqrt": 9}, {"exp": 0}, {"log10": 100}, {"ln": 1}]}) == -3
    assert score({"acosh": "n"}) == pytest.approx(2.993223)
    assert score({"key": "group", "match": {"value": "g1"}}) == 1 and score({"has_id": [11]}) == 0
    assert score({"gauss_decay": {"x": "n", "target": 8, "scale": 2}}) == pytest.approx(0.5)
    assert score({"datetime_key": "day"}) == score({"datetime": "2025-01-11"})
    assert score("absent", absent=4) == 4


@pytest.mark.parametrize("expression, text", [
    ({"div": {"left": 1, "right": 0}}, "Wrong input: The expression 1/0 = inf produced a non-finite number"),
    ({"sqrt": -3}, "The expression √-3 = NaN produced"),
    ("group", "Expected number value for group in the payload and/or in the formula defaults. Error: Value is not a number"),
    ("absent", "Error: No value found in a payload nor defaults"),
    ({"max": []}, "Validation failed: `max` needs at least one operand"),
    ({"exp_decay": {"x": 1, "scale": 0}}, "Validation failed: Decay scale should be non-zero positive, got 0."),
])
def test_formula_evaluation_errors(expression: Any, text: str, collections) -> None:
    collections[3].query(query={"formula": expression}, prefetch={"limit": 3}).expect_error(400, text)


def test_groups_do_not_depend_on_the_number_of_shards(rest, collections) -> None:
    def groups(shards: int, **body: Any) -> list[tuple[Any, list[int]]]:
        response = rest.post(f"{collections[shards].path}/points/query/groups", {"group_by": "group", "with_payload": True, **body})
        return [(group["id"], [hit["id"] for hit in group["hits"]]) for group in response.result["groups"]]
    plain = groups(1, query=EAST, limit=4, group_size=3)
    assert plain == groups(3, query=EAST, limit=4, group_size=3)
    assert [len(ids) for _, ids in plain] == [3, 3, 3, 3]
    fused = {"query": {"fusion": "rrf"}, "prefetch": [nearest(EAST, 10), nearest(NORTH, 10)], "limit": 5, "group_size": 2}
    assert groups(1, **fused) == groups(3, **fused)


def test_distance_matrix_does_not_depend_on_the_number_of_shards(rest, collections) -> None:
    where = {"must": [{"has_id": [1, 2, 3, 4, 5]}]}
    pairs = [rest.post(f"{collections[shards].path}/points/search/matrix/pairs", {"sample": 10, "limit": 2, "filter": where}).result["pairs"]
             for shards in (1, 3)]
    assert len(pairs[0]) == 10
    assert [(pair["a"], pair["b"]) for pair in pairs[0]] == [(pair["a"], pair["b"]) for pair in pairs[1]]
    for pair in pairs[1]:
        assert pair["score"] == pytest.approx(sum(a * b for a, b in zip(vector(pair["a"]), vector(pair["b"]))), rel=1e-4, abs=1e-5)


def test_lookup_from_another_collection(collections) -> None:
    collection, other = collections[3], collections[1]
    own = collection.query(query=5, limit=5).result["points"]
    assert 5 not in [point["id"] for point in own]
    elsewhere = collection.query(query=5, limit=5, lookup_from={"collection": other.name}).result["points"]
    assert 5 in [point["id"] for point in elsewhere] or elsewhere[:4] == own[:4]
    collection.query(query=5, lookup_from={"collection": "nowhere"}).expect_error(404, "Not found: Collection nowhere not found")
    collection.query(query=EAST, lookup_from={"collection": "nowhere"}).expect_error(404, "nowhere")
    collection.query(query=5000).expect_error(404, "Not found: No point with id 5000 found")


def test_lookup_from_resolves_names(rest, collections) -> None:
    collection = collections[3]
    assert rest.post("/collections/aliases", {"actions": [{"create_alias": {"collection_name": collection.name, "alias_name": "tree-alias"}}]}).result
    for searched, source in ((collection.name, "tree-alias"), ("tree-alias", collection.name)):
        points = rest.collection(searched).query(query=5, limit=POINTS, lookup_from={"collection": source}).result["points"]
        assert {point["id"] for point in points} == set(range(POINTS)) - {5}
    collection.query(query=5, lookup_from={"collection": collection.name, "vector": "absent"}).expect_error(404, 'Vector with name "absent"')
    collection.query(query=5, using="absent").expect_error(400, "absent")


def test_group_lookups_accept_any_spelling_of_a_uuid(rest, points) -> None:
    id = "550e8400-e29b-41d4-a716-446655440000"
    spellings = [id, id.upper(), id.replace("-", "")]
    assert points.upsert([{"id": i, "vector": vector(i), "payload": {"doc": text}} for i, text in enumerate(spellings)]).result
    assert points.upsert([{"id": id, "vector": EAST}]).result
    groups = rest.post(f"{points.path}/points/query/groups", {"query": EAST, "group_by": "doc", "with_lookup": points.name}).result["groups"]
    assert {group["id"]: group["lookup"]["id"] for group in groups} == dict.fromkeys(spellings, id)


@pytest.mark.parametrize("clause", ["should", "min_should"])
def test_should_clauses_apply_at_every_stage(clause: str, collections) -> None:
    def any_of(*groups: int) -> Body:
        conditions = [{"key": "group", "match": {"value": f"g{group}"}} for group in groups]
        return {clause: conditions if clause == "should" else {"conditions": conditions, "min_count": 1}}
    middle = nearest(NORTH, POINTS, filter=any_of(2, 3, 4), prefetch=nearest(EAST, POINTS, filter=any_of(1, 3, 4)))
    points = collections[3].query(query={"fusion": "rrf"}, prefetch=middle, filter=any_of(1, 2, 3), limit=POINTS).result["points"]
    assert sorted(point["id"] for point in points) == list(range(3, POINTS, 9))


@pytest.mark.parametrize("distance", ["Euclid", "Manhattan"])
def test_distribution_based_fusion_ranks_the_nearest_first(distance: str, new_collection) -> None:
    line = new_collection(size=1, distance=distance)
    assert line.upsert([{"id": i, "vector": [i]} for i in range(5)]).result
    for query in ([0], {"nearest": [0], "mmr": {"diversity": 0}}, {"recommend": {"positive": [[0]], "strategy": "best_score"}}):
        points = line.query(prefetch={"query": query}, query={"fusion": "dbsf"}).result["points"]
        assert [point["id"] for point in points] == [0, 1, 2, 3, 4], query


def test_formulas_keep_the_precision_of_unix_timestamps(points) -> None:
    now = 1_767_225_660
    assert points.upsert([{"id": i, "vector": EAST, "payload": {"at": now - 10 * i}} for i in range(10)]).result
    decayed = points.query(prefetch={"query": EAST}, query={"formula": {"exp_decay": {"x": "at", "target": now, "scale": 60}}})
    assert hits(decayed) == [(i, 0.5 ** (i / 6)) for i in range(10)]
    assert [id for id, _ in hits(points.query(prefetch={"query": EAST}, query={"formula": "at"}))] == list(range(10))


@pytest.mark.parametrize("name", ["rrf", "dbsf", "formula over fusion"])
@pytest.mark.parametrize("group_by", ["group", "n"])
def test_groups_match_grouping_the_fused_results(name: str, group_by: str, rest, collections) -> None:
    boosted = {"query": {"formula": {"sum": ["$score", {"mult": [0.001, "price"]}]}}, "prefetch": TREES["rrf"]}
    body = {key: TREES.get(name, boosted)[key] for key in ("query", "prefetch")}
    expected: dict[Any, list[Body]] = {}
    for point in collections[3].query(**body, limit=POINTS).result["points"]:
        expected.setdefault(payload(point["id"])[group_by], []).append(point)
    groups = rest.post(f"{collections[3].path}/points/query/groups", {**body, "group_by": group_by, "limit": 6, "group_size": 3}).result["groups"]
    assert [(group["id"], group["hits"]) for group in groups] == [(key, found[:3]) for key, found in expected.items()][:6]
