#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures CPU time and recall@10 of filtered and unfiltered searches, against Qdrant Edge, faiss and Milvus in the same run.

The time of qdrantd covers the whole server for a REST request, and that of Milvus covers its server for a gRPC request. Qdrant Edge and
faiss are called in this process. The data comes from ../shared/data or the directory QDRANTD_DATA, and is generated if neither exists.
"""

import argparse
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any, Optional

import faiss
import numpy as np
import qdrant_edge as edge

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from milvus_baseline import milvus_baseline  # noqa: E402
from support import shared_data  # noqa: E402
from support.benchmark_results import BenchmarkResults  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

BATCH = 500
SELECTIVITIES = (None, 0.001, 0.01, 0.1, 0.5)
EF_VALUES = (16, 24, 32, 48, 64, 96, 128, 192, 256)
STEP = 7919  # a prime, which scatters the points that match a filter over the collection
SCORE_TOLERANCE = 1e-5

Hits = list[Any]
Search = Callable[[int, Optional[float], bool], Hits]
Clock = Callable[[], float]


class Case:
    def __init__(self, data: Any, queries: int) -> None:
        self.data = data
        self.queries = min(queries, len(data.queries))
        self.filter_values = np.arange(len(data)) * STEP % len(data)
        self.hnsw_ef: Optional[int] = None  # for qdrantd and Qdrant Edge; None is the engine's default

    def bound(self, selectivity: float) -> int:
        return max(int(len(self.data) * selectivity), 20)

    def tenth_best_score(self, query: int, selectivity: Optional[float]) -> float:
        """Returns the score of the tenth best matching point."""
        scores = self.data.vectors @ self.data.queries[query]
        if selectivity is not None:
            scores = scores[self.filter_values < self.bound(selectivity)]
        return float(np.partition(scores, -10)[-10])

    def recall(self, search: Search, selectivity: Optional[float], exact: bool) -> float:
        correct = 0
        for query in range(self.queries):
            threshold = self.tenth_best_score(query, selectivity) - SCORE_TOLERANCE
            found = search(query, selectivity, exact)
            correct += int(np.sum(self.data.vectors[found] @ self.data.queries[query] >= threshold))
        return correct / (10 * self.queries)


@contextmanager
def our_server(case: Case) -> Iterator[tuple[Search, Search, Clock]]:
    """Yields a search on the loaded collection, a search on an empty one (the fixed cost of a request), and the server's CPU clock."""
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-searches-"))
    server = ServerProcess(directory / "server")
    try:
        server.start()
        for name in ("empty", "searches"):
            collection = server.client.collection(name)
            collection.create({"vectors": {"size": case.data.vectors.shape[1], "distance": "Cosine"},
                               "optimizers_config": {"indexing_threshold": 100}}).result
        server.client.put("/collections/searches/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
        for start in range(0, len(case.data), BATCH):
            rows = range(start, min(start + BATCH, len(case.data)))
            collection.upsert([{"id": i, "vector": case.data.vectors[i].tolist(), "payload": {"n": int(case.filter_values[i])}} for i in rows]).result
        wait_until(lambda: server.client.get("/collections/searches").result["indexed_vectors_count"] >= len(case.data),
                   "all points indexed", 900, poll=0.2)

        def search(name: str, query: int, selectivity: Optional[float], exact: bool) -> Hits:
            body: dict[str, Any] = {"query": case.data.queries[query].tolist(), "limit": 10}
            if exact:
                body["params"] = {"exact": True}
            elif case.hnsw_ef is not None:
                body["params"] = {"hnsw_ef": case.hnsw_ef}
            if selectivity is not None:
                body["filter"] = {"must": [{"key": "n", "range": {"lt": case.bound(selectivity)}}]}
            return [hit["id"] for hit in server.client.post(f"/collections/{name}/points/query", body).result["points"]]

        yield partial(search, "searches"), partial(search, "empty"), server.cpu_seconds
        server.stop()
    finally:
        server.kill()
        shutil.rmtree(directory, ignore_errors=True)


@contextmanager
def qdrant_edge_search(case: Case) -> Iterator[Search]:
    directory = tempfile.mkdtemp(prefix="edge-searches-")
    update = edge.UpdateOperation
    size = case.data.vectors.shape[1]
    shard = edge.EdgeShard.create(directory, edge.EdgeConfig(
        vectors=edge.EdgeVectorParams(size=size, distance=edge.Distance.Cosine), hnsw_config=edge.HnswIndexConfig(16, 100, 10000),
        optimizers=edge.EdgeOptimizersConfig(default_segment_number=1, indexing_threshold=100)))
    try:
        shard.update(update.create_field_index("n", edge.PayloadSchemaType.Integer))
        for start in range(0, len(case.data), BATCH):
            rows = range(start, min(start + BATCH, len(case.data)))
            shard.update(update.upsert_points([edge.Point(i, case.data.vectors[i].tolist(), {"n": int(case.filter_values[i])}) for i in rows]))
        shard.optimize()

        def search(query: int, selectivity: Optional[float], exact: bool) -> Hits:
            condition = None if selectivity is None else edge.Filter(must=[edge.FieldCondition("n", range=edge.RangeFloat(lt=case.bound(selectivity)))])
            request = edge.SearchRequest(edge.Query.Nearest(case.data.queries[query].tolist()), 10, filter=condition,
                                         params=edge.SearchParams(exact=exact, hnsw_ef=case.hnsw_ef))
            return [point.id for point in shard.search(request)]

        yield search
    finally:
        shard.close()
        shutil.rmtree(directory, ignore_errors=True)


def microseconds(search: Search, clock: Clock, case: Case, selectivity: Optional[float], exact: bool) -> float:
    before = clock()
    for query in range(case.queries):
        search(query, selectivity, exact)
    return (clock() - before) / case.queries * 1e6


def faiss_search(case: Case, index: Any) -> Search:
    index.add(case.data.vectors)
    faiss.omp_set_num_threads(1)
    return lambda query, selectivity, exact: index.search(case.data.queries[query:query + 1], 10)[1][0].tolist()


def tune_ef(case: Case, search: Search, recall_min: float, set_ef: Callable[[int], None]) -> Search:
    """Sets the smallest `ef` that reaches the given recall, or the largest if none does."""
    for ef in EF_VALUES:
        set_ef(ef)
        if case.recall(search, None, False) >= recall_min:
            break
    return search


def faiss_graph(case: Case, recall_min: float) -> Search:
    index = faiss.IndexHNSWFlat(case.data.vectors.shape[1], 16, faiss.METRIC_INNER_PRODUCT)
    index.hnsw.efConstruction = 100
    return tune_ef(case, faiss_search(case, index), recall_min, lambda ef: setattr(index.hnsw, "efSearch", ef))


@contextmanager
def milvus_graph(case: Case, recall_min: float) -> Iterator[tuple[Search, Clock]]:
    with milvus_baseline() as baseline:
        baseline.load(case.data.vectors, case.filter_values)

        def search(query: int, selectivity: Optional[float], _exact: bool) -> Hits:
            return baseline.search(case.data.queries[query], "" if selectivity is None else f"n < {case.bound(selectivity)}")

        yield tune_ef(case, search, recall_min, lambda ef: setattr(baseline, "ef", ef)), baseline.cpu_seconds


def compare(case: Case, results: BenchmarkResults, name: str, request: tuple[Optional[float], bool], ours: tuple[Search, Clock],
            baselines: dict[str, tuple[Search, Clock]]) -> None:
    """Measures qdrantd and each baseline alternately, because the speed of the machine drifts."""
    search, clock = ours
    found = case.recall(search, *request)
    for baseline_name, (baseline, baseline_clock) in baselines.items():
        times = [(microseconds(search, clock, case, *request), microseconds(baseline, baseline_clock, case, *request)) for _ in range(3)]
        our_time, other = (float(np.median([pair[index] for pair in times])) for index in (0, 1))
        results.add(name, our_time, "us", recall=found, peer=other, peer_name=baseline_name, peer_recall=case.recall(baseline, *request))


def name_of(selectivity: Optional[float], exact: bool) -> str:
    return ("exact search" if exact else "search") + ("" if selectivity is None else f", {selectivity:.1%} selectivity")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", type=Path, default=Path("build/bench/searches.json"))
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    parser.add_argument("--queries", type=int, default=200)
    args = parser.parse_args()
    case = Case(shared_data.load(args.limit), args.queries)
    results = BenchmarkResults(args.json)
    print(f"{case.data.name}: {len(case.data)} x {case.data.vectors.shape[1]}, {case.queries} queries")
    own_clock = time.process_time
    scan = faiss_search(case, faiss.IndexFlatIP(case.data.vectors.shape[1])), own_clock
    with our_server(case) as (search, search_empty, clock):
        ours = search, clock
        recall_min = case.recall(search, None, False)
        with qdrant_edge_search(case) as edge_search:
            rounds = [(microseconds(search_empty, clock, case, None, False),
                       microseconds(edge_search, own_clock, case, SELECTIVITIES[1], False)) for _ in range(5)]
            our_time, other = np.median(rounds, axis=0).tolist()
            results.add("request to an empty collection", our_time, "us", peer=other, peer_name="Qdrant Edge, 0.1% selectivity")
            faiss_baselines: dict[tuple[Optional[float], bool], dict[str, tuple[Search, Clock]]] = {
                (None, False): {"faiss HNSW": (faiss_graph(case, recall_min), own_clock)}, (None, True): {"faiss flat": scan}}
            for exact in (False, True):
                for selectivity in SELECTIVITIES if not exact else (None, 0.1):
                    baselines = {"Qdrant Edge": (edge_search, own_clock)} | faiss_baselines.get((selectivity, exact), {})
                    compare(case, results, name_of(selectivity, exact), (selectivity, exact), ours, baselines)
        with milvus_graph(case, recall_min) as other:
            for selectivity in SELECTIVITIES:
                compare(case, results, name_of(selectivity, False), (selectivity, False), ours, {"Milvus": other})
    results.write()
    return 0


if __name__ == "__main__":
    sys.exit(main())
