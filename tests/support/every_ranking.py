# SPDX-License-Identifier: Apache-2.0
"""Random points with every kind of vector, random queries of every kind, and Qdrant's embedded engine as their oracle.

All randomness comes from the given `random.Random`, so a seed reproduces a run.
"""

import math
import shutil
import statistics
import tempfile
import uuid
from dataclasses import dataclass
from random import Random
from typing import Any, Iterator

import qdrant_edge as edge

from support.edge_indexes import edge_index
from support.edge_oracle import _id, _plain_id, edge_filter

Json = Any
Hits = list[tuple[Any, float]]

DENSE: dict[str, tuple[int, str]] = {"dot": (4, "Dot"), "euclid": (3, "Euclid"), "cosine": (3, "Cosine"), "manhattan": (2, "Manhattan")}
MULTIVECTORS: dict[str, tuple[int, str]] = {"rows": (2, "Dot"), "far": (2, "Euclid")}
SPARSE: dict[str, bool] = {"words": False, "rare": True}  # whether the sparse vector uses IDF
INDEXES: dict[str, Json] = {
    "k": {"type": "keyword"}, "n": {"type": "integer"}, "f": {"type": "float"}, "b": {"type": "bool"}, "d": {"type": "datetime"},
    "u": {"type": "uuid"}, "t": {"type": "text", "scoring": True}, "o[].k": {"type": "keyword"}}
TEXT = "the cat sat on a mat with red dog and blue fish".split()
UUIDS = [str(uuid.UUID(int=i * 0x1234_5678_9ABC_DEF0_1234, version=4)) for i in range(1, 6)]


def dense_params(size: int, distance: str, rows: bool) -> Json:
    return {"size": size, "distance": distance, **({"multivector_config": {"comparator": "max_sim"}} if rows else {})}


CONFIG: Json = {
    "vectors": {**{name: dense_params(*of, False) for name, of in DENSE.items()}, **{name: dense_params(*of, True) for name, of in MULTIVECTORS.items()}},
    "sparse_vectors": {name: {"modifier": "idf"} if idf else {} for name, idf in SPARSE.items()},
}
_MAX_SIM = edge.MultiVectorConfig(comparator=edge.MultiVectorComparator.MaxSim)


def edge_vector(value: Json) -> Any:
    if isinstance(value, dict):
        return edge.SparseVector(**value) if "indices" in value else {name: edge_vector(one) for name, one in value.items()}
    return value


class RandomPoints:
    """Generates points. `kinds` maps each current vector name to its kind and size, and changes as names are added and removed."""

    def __init__(self, rng: Random, count: int = 60) -> None:
        self.rng = rng
        self.ids: list[int | str] = [*range(count), *(str(uuid.UUID(int=rng.getrandbits(128), version=4)) for _ in range(count // 5))]
        self.kinds: dict[str, tuple[str, int]] = {
            **{name: ("dense", size) for name, (size, _) in DENSE.items()}, **{name: ("rows", size) for name, (size, _) in MULTIVECTORS.items()},
            **{name: ("words", 0) for name in SPARSE}}
        self.rare = {name for name, idf in SPARSE.items() if idf}

    def row(self, size: int) -> list[float]:
        return [round(self.rng.uniform(-2, 2), 4) for _ in range(size)]

    def vector(self, name: str) -> Json:
        kind, size = self.kinds[name]
        if kind == "dense":
            return self.row(size)
        if kind == "rows":
            return [self.row(size) for _ in range(self.rng.randint(1, 4))]
        indices = self.rng.sample(range(12), self.rng.randint(1, 5))
        return {"indices": indices, "values": self.row(len(indices))}

    def vectors(self, least: int = 0) -> Json:
        names = sorted(self.kinds)
        chosen = [name for name in names if self.rng.random() < 0.7]
        return {name: self.vector(name) for name in (chosen if len(chosen) >= least else self.rng.sample(names, least))}

    def some(self, make: Any) -> Json:
        draw = self.rng.random()
        return make() if draw < 0.7 else [make() for _ in range(self.rng.randrange(4))] if draw < 0.95 else None

    def text(self) -> str:
        return " ".join(self.rng.choice(TEXT) for _ in range(self.rng.randrange(8)))

    def payload(self) -> Json:
        rng = self.rng
        makers = {
            "k": lambda: rng.choice(["red", "green", "blue", "Red", "", "中"]), "n": lambda: rng.randrange(-4, 12), "b": lambda: rng.random() < 0.5,
            "f": lambda: rng.choice([rng.randrange(4), round(rng.uniform(-3, 3), 2)]), "d": lambda: f"2024-01-{rng.randint(1, 28):02}T{rng.randrange(24):02}:00:00Z",
            "u": lambda: rng.choice(UUIDS), "t": self.text}
        made: Json = {key: self.some(make) for key, make in makers.items() if rng.random() < 0.75}
        if rng.random() < 0.5:
            made["o"] = [{"k": rng.choice(["x", "y", "z"])} for _ in range(rng.randrange(4))]
        return made

    def filter(self) -> Json:
        """Returns a filter that often matches no point, one point or all points."""
        rng = self.rng
        field = rng.choice([
            {"key": "k", "match": {"value": rng.choice(["red", "blue", "absent"])}}, {"key": "n", "range": {"gte": rng.randrange(-5, 12)}},
            {"key": "k", "match": {"except": ["red"]}}, {"key": "t", "match": {"text": rng.choice(TEXT)}}, {"key": "o[].k", "match": {"any": ["x", "y"]}},
            {"key": "d", "range": {"lt": "2024-01-15T00:00:00Z"}}, {"key": "u", "match": {"value": rng.choice(UUIDS)}}, {"is_empty": {"key": "n"}},
            {"key": "f", "range": {"lt": 1.5}}, {"has_vector": rng.choice(sorted(self.kinds))}, {"key": "none", "match": {"value": 1}}])
        ids = {"has_id": rng.sample(self.ids, rng.choice([1, 1, 3, 30]))}
        return rng.choice([
            None, None, {"must": [field]}, {"must": [field]}, {"must_not": [field]}, {"must": [ids]}, {"must": [ids, field]}, {"must_not": [ids]},
            {"should": [field, ids]}, {"must": [{"has_id": []}]}, {"must_not": [{"key": "none", "match": {"value": 1}}]}])


@dataclass
class DistributionFusion:
    """DBSF over nearest-neighbour searches, given as REST prefetches.

    The embedded engine ranks larger distances higher in DBSF, so it only runs the searches and the fusion is computed here.
    """

    prefetches: list[Json]
    limit: int


class RankingOracle:
    """One shard of Qdrant's embedded engine with every kind of vector.

    Its IDF statistics include deleted points until it is optimized, so IDF weights are computed here instead.
    """

    def __init__(self) -> None:
        self.directory = tempfile.mkdtemp(prefix="edge-every-kind-")
        vectors = {name: edge.EdgeVectorParams(size=size, distance=getattr(edge.Distance, distance)) for name, (size, distance) in DENSE.items()}
        vectors |= {name: edge.EdgeVectorParams(size=size, distance=getattr(edge.Distance, distance), multivector_config=_MAX_SIM)
                    for name, (size, distance) in MULTIVECTORS.items()}
        sparse = {name: edge.EdgeSparseVectorParams() for name in SPARSE}
        self.shard = edge.EdgeShard.create(self.directory, edge.EdgeConfig(vectors=vectors, sparse_vectors=sparse))
        for field, schema in INDEXES.items():
            self.shard.update(edge.UpdateOperation.create_field_index(field, edge_index(schema)))

    def close(self) -> None:
        self.shard.close()
        shutil.rmtree(self.directory)

    def apply(self, kind: str, body: Json) -> None:
        update = edge.UpdateOperation
        ids = [_id(one) for one in body.get("points", []) if not isinstance(one, dict)]
        if kind == "upsert":
            self.shard.update(update.upsert_points([edge.Point(_id(p["id"]), edge_vector(p["vector"]), p["payload"]) for p in body["points"]]))
        elif kind == "update_vectors":
            self.shard.update(update.update_vectors([edge.PointVectors(_id(p["id"]), edge_vector(p["vector"])) for p in body["points"]]))
        elif kind == "delete":
            self.shard.update(update.delete_points(ids))
        elif kind == "delete_vectors":
            self.shard.update(update.delete_vectors(ids, body["vector"]))
        elif kind == "overwrite_payload":
            self.shard.update(update.overwrite_payload(ids, body["payload"]))
        elif kind == "add_name":
            (of, params), = body["params"].items()
            if of == "sparse":
                self.shard.update(update.create_sparse_vector(body["name"]))
            else:
                self.shard.update(update.create_dense_vector(body["name"], params["size"], getattr(edge.Distance, params["distance"]),
                                                             _MAX_SIM if "multivector_config" in params else None))
        else:
            assert kind == "remove_name", kind
            self.shard.update(update.delete_vector_name(body["name"]))

    def records(self) -> dict[Any, Json]:
        found, _ = self.shard.scroll(edge.ScrollRequest(limit=100_000, with_payload=True, with_vector=True))
        return {_plain_id(one.id): one for one in found}

    def _fused(self, request: DistributionFusion) -> Hits:
        fused: dict[Any, float] = {}
        for body in request.prefetches:
            nearest = edge.Query.Nearest(edge_vector(body["query"]), using=body["using"])
            hits = self.query(edge.QueryRequest(body["limit"], query=nearest, filter=edge_filter(body.get("filter"))))
            sign = -1 if (DENSE | MULTIVECTORS)[body["using"]][1] in ("Euclid", "Manhattan") else 1
            scores = [score for _, score in hits]
            width = 6 * statistics.stdev(scores) if len(scores) > 1 else 0
            for id, score in hits:
                fused[id] = fused.get(id, 0) + 0.5 + (sign * (score - statistics.fmean(scores)) / width if width else 0)
        return sorted(fused.items(), key=lambda hit: -hit[1])[:request.limit]

    def query(self, request: edge.QueryRequest | DistributionFusion) -> Hits:
        if isinstance(request, DistributionFusion):
            return self._fused(request)
        return [(_plain_id(hit.id), hit.score) for hit in self.shard.query(request)]

    def ordered(self, key: str, descending: bool, start: Json, filter: Json, limit: int) -> list[tuple[Any, Any]]:
        order = edge.OrderBy(key, edge.Direction.Desc if descending else edge.Direction.Asc, start)
        found, _ = self.shard.scroll(edge.ScrollRequest(limit=limit, order_by=order, filter=edge_filter(filter)))
        return [(_plain_id(one.id), one.order_value) for one in found]

    def facet(self, key: str, filter: Json, limit: int) -> list[tuple[Any, int]]:
        return [(hit.value, hit.count) for hit in self.shard.facet(edge.FacetRequest(key, limit=limit, exact=True, filter=edge_filter(filter))).hits]


class RandomQueries:
    """Generates pairs of a REST query and the equivalent request for the embedded engine."""

    def __init__(self, points: RandomPoints) -> None:
        self.points = points
        self.rng = points.rng
        self.held: list[Json] = []

    def see(self, records: dict[Any, Json]) -> None:
        """Records the current points, from which IDF weights are computed."""
        self.held = [record.vector or {} for record in records.values()]

    def given(self, name: str, value: Json) -> Any:
        """Converts a query vector for the embedded engine, applying IDF weights if the vector name uses them."""
        if name not in self.points.rare:
            return edge_vector(value)
        rows = [set(vectors[name].indices) for vectors in self.held if name in vectors]
        document_counts = [sum(index in row for row in rows) for index in value["indices"]]
        weights = [math.log((len(rows) - count + 0.5) / (count + 0.5) + 1) for count in document_counts]
        return edge.SparseVector(value["indices"], [one * weight for one, weight in zip(value["values"], weights)])

    def examples(self, name: str, least: int, most: int) -> list[Json]:
        return [self.points.vector(name) for _ in range(self.rng.randint(least, most))]

    def by_vectors(self, name: str) -> tuple[Json, Any]:
        rng, make = self.rng, lambda: self.points.vector(name)

        def given(value: Json) -> Any:
            return self.given(name, value)
        kind = rng.choice(["nearest", "nearest", "best_score", "sum_scores", "discover", "context", "feedback"])
        if kind == "nearest":
            one = make()
            return rng.choice([one, {"nearest": one}]), edge.Query.Nearest(given(one), using=name)
        if kind in ("best_score", "sum_scores"):
            positive = self.examples(name, 0, 2)
            negative = self.examples(name, 0 if positive else 1, 2)
            made = edge.RecommendQuery([given(one) for one in positive], [given(one) for one in negative])
            of = edge.Query.RecommendBestScore if kind == "best_score" else edge.Query.RecommendSumScores
            return {"recommend": {"positive": positive, "negative": negative, "strategy": kind}}, of(made, using=name)
        if kind == "feedback":
            target = make()
            items = [(one, round(rng.uniform(0, 1), 2)) for one in self.examples(name, 1, 3)]
            a, b, c = (round(rng.uniform(0, 2), 2) for _ in range(3))
            naive = edge.FeedbackNaiveQuery(given(target), [edge.FeedbackItem(given(one), score) for one, score in items],
                                           edge.NaiveFeedbackStrategy(a, b, c))
            return {"relevance_feedback": {"target": target, "feedback": [{"example": one, "score": score} for one, score in items],
                                           "strategy": {"naive": {"a": a, "b": b, "c": c}}}}, edge.Query.FeedbackNaive(naive, using=name)
        pairs = [(make(), make()) for _ in range(rng.randint(1, 3))]
        reported = [{"positive": one, "negative": other} for one, other in pairs]
        same = [edge.ContextPair(given(one), given(other)) for one, other in pairs]
        if kind == "context":
            return {"context": reported}, edge.Query.Context(edge.ContextQuery(same), using=name)
        target = make()
        return ({"discover": {"target": target, "context": reported}}, edge.Query.Discover(edge.DiscoverQuery(given(target), same), using=name))

    def stage(self, limit: int) -> tuple[Json, edge.Prefetch]:
        """Returns a prefetch without tied scores, so that the result of fusion is unambiguous."""
        name = self.rng.choice([*DENSE, *MULTIVECTORS])
        one, where = self.points.vector(name), self.points.filter()
        body = {"query": one, "using": name, "limit": limit, **({"filter": where} if where else {})}
        return body, edge.Prefetch(limit, edge.Query.Nearest(edge_vector(one), using=name), filter=edge_filter(where))

    def queries(self) -> Iterator[tuple[Json, edge.QueryRequest | DistributionFusion]]:
        """Yields one query of each form."""
        rng = self.rng
        for name in rng.sample(sorted(self.points.kinds), 4):
            for _ in range(2):
                limit, where = rng.choice([1, 5, 20, 500]), self.points.filter()
                body, same = self.by_vectors(name)
                yield ({"query": body, "using": name, "limit": limit, **({"filter": where} if where else {})},
                       edge.QueryRequest(limit, query=same, filter=edge_filter(where)))
        limit, where, text = rng.choice([1, 5, 500]), self.points.filter(), self.points.text()
        yield ({"query": {"text": text}, "using": "t", "limit": limit, **({"filter": where} if where else {})},
               edge.QueryRequest(limit, query=edge.TextQuery("t", text), filter=edge_filter(where)))
        bodies, stages = zip(*(self.stage(rng.choice([3, 10, 30])) for _ in range(rng.randint(1, 3))))
        weights = [round(rng.uniform(0.1, 3), 2) for _ in bodies] if rng.random() < 0.5 else None
        k = rng.choice([1, 2, 60])
        if rng.random() < 0.5:
            yield {"query": {"fusion": "dbsf"}, "prefetch": list(bodies), "limit": 8}, DistributionFusion(list(bodies), 8)
        else:
            yield ({"query": {"rrf": {"k": k, **({"weights": weights} if weights else {})}}, "prefetch": list(bodies), "limit": 8},
                   edge.QueryRequest(8, query=edge.Fusion.Rrf(k, weights), prefetches=list(stages)))
        name = rng.choice(sorted(self.points.kinds))
        again, same = self.by_vectors(name)
        yield ({"query": again, "using": name, "prefetch": list(bodies), "limit": 12}, edge.QueryRequest(12, query=same, prefetches=list(stages)))
        value = edge.Expression
        formula = {"sum": ["$score", {"mult": [0.5, "n"]}, {"key": "k", "match": {"value": "red"}}]}
        reported = value.Sum([value.Variable("$score"), value.Mult([value.Constant(0.5), value.Variable("n")]),
                          value.Condition(edge.FieldCondition("k", match=edge.MatchValue("red")))])
        yield ({"query": {"formula": formula, "defaults": {"n": 3}}, "prefetch": list(bodies), "limit": 9},
               edge.QueryRequest(9, query=edge.Formula(reported, {"n": 3}), prefetches=list(stages)))


def random_change(points: RandomPoints, known: list[Any], fresh: Iterator[int]) -> tuple[str, Json]:
    rng = points.rng
    draw = rng.random()
    if draw < 0.4 or len(known) < 5:
        chosen = rng.sample(points.ids, rng.randint(1, 12))
        return "upsert", {"points": [{"id": one, "vector": points.vectors(), "payload": points.payload()} for one in chosen]}
    some = rng.sample(known, rng.randint(1, 4))
    if draw < 0.6:
        return "update_vectors", {"points": [{"id": one, "vector": points.vectors(least=1)} for one in some]}
    if draw < 0.68:
        return "delete", {"points": some}
    if draw < 0.76:
        return "delete_vectors", {"points": some, "vector": rng.sample(sorted(points.kinds), 2)}
    if draw < 0.88:
        return "overwrite_payload", {"points": some, "payload": points.payload()}
    added = sorted(name for name in points.kinds if name.startswith("new"))
    if added and rng.random() < 0.5:
        name = rng.choice(added)
        del points.kinds[name]
        return "remove_name", {"name": name}
    # Names are reused, sometimes for another kind of vector.
    name, kind = f"new{next(fresh) % 3}", rng.choice(["dense", "rows", "words"])
    if name in points.kinds:
        return "overwrite_payload", {"points": some, "payload": points.payload()}
    size = rng.randint(1, 5)
    points.kinds[name] = (kind, 0 if kind == "words" else size)
    points.rare.discard(name)
    if kind == "words":
        if rng.random() < 0.5:
            points.rare.add(name)
        return "add_name", {"name": name, "params": {"sparse": {"modifier": "idf"} if name in points.rare else {}}}
    return "add_name", {"name": name, "params": {"dense": dense_params(size, rng.choice(["Dot", "Euclid", "Cosine"]), kind == "rows")}}


_PATHS = {"delete": ("POST", "/points/delete"), "overwrite_payload": ("PUT", "/points/payload"), "update_vectors": ("PUT", "/points/vectors"),
          "delete_vectors": ("POST", "/points/vectors/delete"), "upsert": ("PUT", "/points")}


def change_served(collection: Any, kind: str, body: Json) -> None:
    if kind == "add_name":
        collection._write("PUT", f"/vectors/{body['name']}", body["params"]).result
    elif kind == "remove_name":
        collection._write("DELETE", f"/vectors/{body['name']}", None).result
    else:
        method, tail = _PATHS[kind]
        assert collection._write(method, tail, body).result["status"] == "completed"
