#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Processor time and recall@10 of searches with and without filters, beside the original engine, faiss and Milvus in the same run.

Ours is the time of the whole server for a request over REST, and that of Milvus of its server over gRPC; that of the others is of calls
within this process. Data: ../shared/data or the folder QDRANTD_DATA, else generated.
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

from milvus_baseline import milvus_peer  # noqa: E402
from support import shared_data  # noqa: E402
from support.figures import Figures  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

BATCH = 500
SHARES = (None, 0.001, 0.01, 0.1, 0.5)
BEAMS = (16, 24, 32, 48, 64, 96, 128, 192, 256)
STEP = 7919  # a prime: the numbers that a filter asks for lie anywhere among the points
SLACK = 1e-5

Hits = list[Any]
Search = Callable[[int, Optional[float], bool], Hits]
Clock = Callable[[], float]


class Case:
    def __init__(self, data: Any, queries: int) -> None:
        self.data = data
        self.queries = min(queries, len(data.queries))
        self.numbers = np.arange(len(data)) * STEP % len(data)

    def bound(self, share: float) -> int:
        return max(int(len(self.data) * share), 20)

    def worst_right(self, query: int, share: Optional[float]) -> float:
        """The score that the tenth best point has."""
        scores = self.data.vectors @ self.data.queries[query]
        if share is not None:
            scores = scores[self.numbers < self.bound(share)]
        return float(np.partition(scores, -10)[-10])

    def recall(self, search: Search, share: Optional[float], exact: bool) -> float:
        right = 0
        for query in range(self.queries):
            worst = self.worst_right(query, share) - SLACK
            found = search(query, share, exact)
            right += int(np.sum(self.data.vectors[found] @ self.data.queries[query] >= worst))
        return right / (10 * self.queries)


@contextmanager
def our_server(case: Case) -> Iterator[tuple[Search, Search, Clock]]:
    """Searches of the points, and of a collection without any: what a request costs around its search."""
    folder = Path(tempfile.mkdtemp(prefix="qdrantd-searches-"))
    server = ServerProcess(folder / "server")
    try:
        server.start()
        for name in ("empty", "searches"):
            collection = server.client.collection(name)
            collection.create({"vectors": {"size": case.data.vectors.shape[1], "distance": "Cosine"},
                               "optimizers_config": {"indexing_threshold": 100}}).result
        server.client.put("/collections/searches/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
        for start in range(0, len(case.data), BATCH):
            rows = range(start, min(start + BATCH, len(case.data)))
            collection.upsert([{"id": i, "vector": case.data.vectors[i].tolist(), "payload": {"n": int(case.numbers[i])}} for i in rows]).result
        wait_until(lambda: server.client.get("/collections/searches").result["indexed_vectors_count"] >= len(case.data),
                   "all points indexed", 900, poll=0.2)

        def search(name: str, query: int, share: Optional[float], exact: bool) -> Hits:
            body: dict[str, Any] = {"query": case.data.queries[query].tolist(), "limit": 10}
            if exact:
                body["params"] = {"exact": True}
            if share is not None:
                body["filter"] = {"must": [{"key": "n", "range": {"lt": case.bound(share)}}]}
            return [hit["id"] for hit in server.client.post(f"/collections/{name}/points/query", body).result["points"]]

        yield partial(search, "searches"), partial(search, "empty"), server.cpu_seconds
        server.stop()
    finally:
        server.kill()
        shutil.rmtree(folder, ignore_errors=True)


@contextmanager
def original_engine(case: Case) -> Iterator[Search]:
    folder = tempfile.mkdtemp(prefix="edge-searches-")
    update = edge.UpdateOperation
    size = case.data.vectors.shape[1]
    shard = edge.EdgeShard.create(folder, edge.EdgeConfig(
        vectors=edge.EdgeVectorParams(size=size, distance=edge.Distance.Cosine), hnsw_config=edge.HnswIndexConfig(16, 100, 10000),
        optimizers=edge.EdgeOptimizersConfig(default_segment_number=1, indexing_threshold=100)))
    try:
        shard.update(update.create_field_index("n", edge.PayloadSchemaType.Integer))
        for start in range(0, len(case.data), BATCH):
            rows = range(start, min(start + BATCH, len(case.data)))
            shard.update(update.upsert_points([edge.Point(i, case.data.vectors[i].tolist(), {"n": int(case.numbers[i])}) for i in rows]))
        shard.optimize()

        def search(query: int, share: Optional[float], exact: bool) -> Hits:
            condition = None if share is None else edge.Filter(must=[edge.FieldCondition("n", range=edge.RangeFloat(lt=case.bound(share)))])
            asked = edge.SearchRequest(edge.Query.Nearest(case.data.queries[query].tolist()), 10, filter=condition,
                                       params=edge.SearchParams(exact=exact))
            return [point.id for point in shard.search(asked)]

        yield search
    finally:
        shard.close()
        shutil.rmtree(folder, ignore_errors=True)


def microseconds(search: Search, clock: Clock, case: Case, share: Optional[float], exact: bool) -> float:
    before = clock()
    for query in range(case.queries):
        search(query, share, exact)
    return (clock() - before) / case.queries * 1e6


def faiss_search(case: Case, index: Any) -> Search:
    index.add(case.data.vectors)
    faiss.omp_set_num_threads(1)
    return lambda query, share, exact: index.search(case.data.queries[query:query + 1], 10)[1][0].tolist()


def widen(case: Case, search: Search, least: float, set_beam: Callable[[int], None]) -> Search:
    """With the smallest beam that finds the share `least` of the right ones, or the widest."""
    for beam in BEAMS:
        set_beam(beam)
        if case.recall(search, None, False) >= least:
            break
    return search


def faiss_graph(case: Case, least: float) -> Search:
    index = faiss.IndexHNSWFlat(case.data.vectors.shape[1], 16, faiss.METRIC_INNER_PRODUCT)
    index.hnsw.efConstruction = 100
    return widen(case, faiss_search(case, index), least, lambda beam: setattr(index.hnsw, "efSearch", beam))


@contextmanager
def milvus_graph(case: Case, least: float) -> Iterator[tuple[Search, Clock]]:
    with milvus_peer() as peer:
        peer.load(case.data.vectors, case.numbers)

        def search(query: int, share: Optional[float], _exact: bool) -> Hits:
            return peer.search(case.data.queries[query], "" if share is None else f"n < {case.bound(share)}")

        yield widen(case, search, least, lambda beam: setattr(peer, "beam", beam)), peer.cpu_seconds


def compare(case: Case, figures: Figures, name: str, asked: tuple[Optional[float], bool], ours: tuple[Search, Clock],
            peers: dict[str, tuple[Search, Clock]]) -> None:
    """In alternation, for the machine's speed drifts."""
    search, clock = ours
    found = case.recall(search, *asked)
    for peer_name, (peer, peer_clock) in peers.items():
        times = [(microseconds(search, clock, case, *asked), microseconds(peer, peer_clock, case, *asked)) for _ in range(3)]
        mine, other = (float(np.median([pair[at] for pair in times])) for at in (0, 1))
        figures.add(name, mine, "us", recall=found, peer=other, peer_name=peer_name, peer_recall=case.recall(peer, *asked))


def name_of(share: Optional[float], exact: bool) -> str:
    return ("exact search" if exact else "search") + ("" if share is None else f", a filter keeps {share:.1%}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", type=Path, default=Path("build/bench/searches.json"))
    parser.add_argument("--limit", type=int, help="only the first LIMIT points")
    parser.add_argument("--queries", type=int, default=200)
    args = parser.parse_args()
    case = Case(shared_data.load(args.limit), args.queries)
    figures = Figures(args.json)
    print(f"{case.data.name}: {len(case.data)} x {case.data.vectors.shape[1]}, {case.queries} queries")
    here = time.process_time
    scan = faiss_search(case, faiss.IndexFlatIP(case.data.vectors.shape[1])), here
    with our_server(case) as (search, of_nothing, clock):
        ours = search, clock
        least = case.recall(search, None, False)
        with original_engine(case) as original:
            turns = [(microseconds(of_nothing, clock, case, None, False), microseconds(original, here, case, SHARES[1], False)) for _ in range(5)]
            mine, other = np.median(turns, axis=0).tolist()
            figures.add("request to an empty collection", mine, "us", peer=other, peer_name="the original engine, a filter keeps 0.1%")
            more: dict[tuple[Optional[float], bool], dict[str, tuple[Search, Clock]]] = {(None, False): {"faiss, a graph": (faiss_graph(case, least), here)}, (None, True): {"faiss, a scan": scan}}
            for exact in (False, True):
                for share in SHARES if not exact else (None, 0.1):
                    peers = {"the original engine": (original, here)} | more.get((share, exact), {})
                    compare(case, figures, name_of(share, exact), (share, exact), ours, peers)
        with milvus_graph(case, least) as other:
            for share in SHARES:
                compare(case, figures, name_of(share, False), (share, False), ours, {"Milvus": other})
    figures.write()
    return 0


if __name__ == "__main__":
    sys.exit(main())
