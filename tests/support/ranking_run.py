# SPDX-License-Identifier: Apache-2.0
"""Applies random operations to the server and to Qdrant's embedded engine, with every kind of vector and index, and compares reads."""

import itertools
import math
from collections.abc import Callable
from random import Random
from typing import Any

import qdrant_edge as edge

from support.comparison import assert_same_hits, same_json
from support.edge_oracle import edge_filter
from support.every_ranking import CONFIG, DENSE, INDEXES, Json, RankingOracle, RandomPoints, RandomQueries, change_served, edge_vector, random_change

TOLERANCE = 2e-4
ALL = 100_000


def _flatten(vector: Json) -> list[float]:
    """Flattens a vector of any kind into one list."""
    if isinstance(vector, edge.SparseVector):
        return [*vector.indices, *vector.values]
    if isinstance(vector, dict):
        return [*vector["indices"], *vector["values"]]
    return list(itertools.chain(*vector)) if vector and isinstance(vector[0], list) else vector


def _all_close(a: list[float], b: list[float]) -> bool:
    return len(a) == len(b) and all(math.isclose(x, y, rel_tol=TOLERANCE, abs_tol=TOLERANCE) for x, y in zip(a, b))


class Comparison:
    """A collection with any number of shards must return the same results as the embedded engine's single shard."""

    def __init__(self, collection: Any, rng: Random) -> None:
        self.collection = collection
        self.rng = rng
        self.points = RandomPoints(rng)
        self.queries = RandomQueries(self.points)
        self.oracle = RankingOracle()
        self.records: dict[Any, Json] = {}
        self._fresh = itertools.count()

    def change(self) -> None:
        kind, body = random_change(self.points, sorted(self.oracle.records(), key=str), self._fresh)
        self.oracle.apply(kind, body)
        change_served(self.collection, kind, body)

    def compare(self) -> None:
        self.records = self.oracle.records()
        self.queries.see(self.records)
        self._compare_points()
        self._compare_queries()
        for _ in range(2):
            self._compare_order_by()
            self._compare_facets()
        self._compare_groups()

    def _where(self) -> tuple[Json, Json]:
        filter = self.points.filter()
        return filter, {"filter": filter} if filter else {}

    def _compare_points(self) -> None:
        served = {record["id"]: record for record in self.collection.scroll_all(page=1000, with_payload=True, with_vector=True)}
        assert served.keys() == self.records.keys()
        for id, record in served.items():
            expected = self.records[id]
            assert same_json(record["payload"], expected.payload or {}), id
            assert record["vector"].keys() == (expected.vector or {}).keys(), id
            for name, vector in record["vector"].items():
                assert _all_close(_flatten(vector), _flatten(expected.vector[name])), (id, name)

    def _compare_queries(self) -> None:
        for body, request in self.queries.queries():
            if self.points.kinds.get(body.get("using"), ("", 0))[0] == "words" and body["query"].keys() & {"indices", "nearest"}:
                self._check_sparse_search(body)
                continue
            try:
                expected = self.oracle.query(request)
            except Exception:  # noqa: BLE001 - the engine has no specific exception type for an invalid query
                assert self.collection.query(**body).status == 400, body
                continue
            found = [(hit["id"], hit["score"]) for hit in self.collection.query(**body).result["points"]]
            assert_same_hits(found, expected, body, TOLERANCE)

    def _check_sparse_search(self, body: Json) -> None:
        """Checks a sparse search without the engine, whose index keeps replaced vectors until it is optimized."""
        name = body["using"]
        found = self.collection.query(**body).result["points"]
        query = edge_vector(self.queries.given(name, body["query"].get("nearest", body["query"])))
        for hit in found:
            vector = self.records[hit["id"]].vector[name]
            weights = dict(zip(vector.indices, vector.values))
            expected = sum(value * weights.get(index, 0) for index, value in zip(query.indices, query.values))
            assert math.isclose(hit["score"], expected, rel_tol=TOLERANCE, abs_tol=TOLERANCE), (hit, body)
        assert [hit["score"] for hit in found] == sorted((hit["score"] for hit in found), reverse=True)

    def _compare_order_by(self) -> None:
        key, descending, limit = self.rng.choice(["n", "f", "d"]), self.rng.random() < 0.5, self.rng.choice([1, 4, 17, 1000])
        start = self.rng.choice([None, {"n": 3, "f": 0.5, "d": "2024-01-10T00:00:00Z"}[key]])
        filter, where = self._where()
        order = {"key": key, "direction": "desc" if descending else "asc", **({"start_from": start} if start else {})}
        records = self.collection.scroll(order_by=order, limit=limit, **where).result["points"]
        found = [(record["id"], record["order_value"]) for record in records]
        expected = self.oracle.ordered(key, descending, start, filter, limit)
        # The engine removes a point's duplicate values after applying the limit, so it may return fewer results.
        assert len(expected) <= len(found) <= limit and [value for _, value in found[:len(expected)]] == [value for _, value in expected], (order, filter)
        by_id = sorted(found, key=lambda one: (isinstance(one[0], str), one[0]), reverse=descending)
        assert found == sorted(by_id, key=lambda one: one[1], reverse=descending)
        again = self.collection.query(query={"order_by": order}, limit=limit, **where).result["points"]
        assert [(hit["id"], hit["order_value"]) for hit in again] == found

    def _compare_facets(self) -> None:
        key, limit = self.rng.choice(["k", "n", "b", "u", "o[].k"]), self.rng.choice([1, 3, 100])
        filter, where = self._where()
        counts = [(str(value) if key == "u" else value, count) for value, count in self.oracle.facet(key, filter, ALL) if count]
        expected = sorted(counts, key=lambda one: (-one[1], one[0]))[:limit]
        for exact in (True, False):
            response = self.collection.client.post(f"{self.collection.path}/facet", {"key": key, "limit": limit, "exact": exact, **where})
            assert [(hit["value"], hit["count"]) for hit in response.result["hits"]] == expected, (key, filter)

    def _compare_groups(self) -> None:
        """Compares grouped queries, and also random sampling and pagination."""
        filter, where = self._where()
        matching = [id for id, _ in self.oracle.query(edge.QueryRequest(ALL, filter=edge_filter(filter)))]
        assert [hit["id"] for hit in self.collection.query(limit=9, offset=2, **where).result["points"]] == matching[2:11]
        sample = {hit["id"] for hit in self.collection.query(query={"sample": "random"}, limit=7, **where).result["points"]}
        assert len(sample) == min(7, len(matching)) and sample <= set(matching)
        name, key = self.rng.choice(sorted(DENSE)), self.rng.choice(["k", "n"])
        vector = self.points.vector(name)
        scores: dict[Any, list[float]] = {}
        for id, score in self.oracle.query(edge.QueryRequest(ALL, query=edge.Query.Nearest(vector, using=name), filter=edge_filter(filter))):
            value = (self.records[id].payload or {}).get(key)
            for group in set(value if isinstance(value, list) else [] if value is None else [value]):
                scores.setdefault(group, []).append(score)
        limit, size = self.rng.choice([1, 3, 50]), self.rng.choice([1, 2, 50])
        body = {"query": vector, "using": name, "group_by": key, "limit": limit, "group_size": size, **where}
        groups = self.collection.client.post(f"{self.collection.path}/points/query/groups", body).result["groups"]
        assert _all_close([group["hits"][0]["score"] for group in groups], [best[0] for best in list(scores.values())[:limit]]), body
        for group in groups:
            assert _all_close([hit["score"] for hit in group["hits"]], scores[group["id"]][:size]), body


def run_comparison(collection: Any, rng: Random, shards: int, steps: int, between: Callable[[], None] = lambda: None) -> None:
    """`between` is called occasionally between two operations."""
    assert collection.create({**CONFIG, "shard_number": shards}).result
    for field, schema in INDEXES.items():
        assert collection.create_index(field, schema).result
    comparison = Comparison(collection, rng)
    try:
        for step in range(1, steps + 1):
            comparison.change()
            if rng.random() < 0.04:
                between()
            if step % 5 == 0:
                comparison.compare()
    finally:
        comparison.oracle.close()
