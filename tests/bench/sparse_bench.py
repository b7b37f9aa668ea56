#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the CPU time of sparse vector search against in-process Qdrant Edge (qdrant-edge-py), and the memory per posting.

The documents are generated. Learned vectors resemble SPLADE's: about 120 of 30,522 terms with a Zipf-like distribution and log-normal
weights, and queries with 20, 50 and 100 terms. Text vectors have about 60 words with BM25 weights, and queries with 2 to 8 words
weighted by `modifier: idf`. Both engines must return the same top ten. CPU time is user and system time: that of the server process,
including REST, and that of this process while it queries Edge. The two are measured alternately.
"""

import argparse
import itertools
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
import qdrant_edge as edge

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.benchmark_results import BenchmarkResults  # noqa: E402
from support.edge_oracle import edge_filter  # noqa: E402
from support.process_costs import anonymous_bytes, cpu_seconds  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

Json = dict[str, Any]
Sparse = tuple[np.ndarray, np.ndarray]  # sorted term IDs, weights

VOCABULARY = 30_522
BATCH = 500
INDEX_SECONDS = 600
ROUNDS = 5
LEARNED_TERMS = (20, 50, 100)
WORDS = (2, 4, 8)
K1, B, MEAN_WORDS = 1.2, 0.75, 60
# The `group` of a document is uniform in [0, 1000).
FILTERS: dict[str, Json | None] = {
    "none": None,
    "half": {"must": [{"key": "group", "range": {"lt": 500}}]},
    "10 %": {"must": [{"key": "group", "range": {"lt": 100}}]},
    "1 %": {"must": [{"key": "group", "range": {"lt": 10}}]},
}


class Documents:
    """Generated documents. Term IDs are independent of term frequency."""

    def __init__(self, count: int, seed: int) -> None:
        self.rng = np.random.default_rng(seed)
        frequencies = 1 / (np.arange(VOCABULARY) + 50.0)
        self.cumulative = np.cumsum(frequencies / frequencies.sum())
        self.term_ids = self.rng.permutation(VOCABULARY).astype(np.uint32)
        self.learned = [self.learned_vector(size) for size in self.rng.poisson(120, count)]
        self.texts = [self.text() for _ in range(count)]
        self.groups = self.rng.integers(0, 1000, count)

    def draw(self, count: int) -> np.ndarray:
        return self.term_ids[np.minimum(np.searchsorted(self.cumulative, self.rng.random(count)), VOCABULARY - 1)]

    def terms(self, count: int) -> np.ndarray:
        """Returns `count` distinct terms."""
        drawn = self.draw(count)
        while len(found := np.unique(drawn)) < count:
            drawn = np.concatenate([found, self.draw(count - len(found))])
        return found

    def learned_vector(self, size: int) -> Sparse:
        return self.terms(size), self.rng.lognormal(-0.7, 0.6, size).astype(np.float32)

    def text(self) -> Sparse:
        length = int(self.rng.integers(10, 2 * MEAN_WORDS - 10))
        words, counts = np.unique(self.draw(length), return_counts=True)
        return words, (counts * (K1 + 1) / (counts + K1 * (1 - B + B * length / MEAN_WORDS))).astype(np.float32)

    def text_query(self, size: int) -> Sparse:
        return self.terms(size), np.ones(size, np.float32)


def body_of(vector: Sparse) -> str:
    terms, weights = vector
    return f'{{"indices":{terms.tolist()},"values":[{",".join(f"{weight:.9g}" for weight in weights.tolist())}]}}'


def edge_vector(vector: Sparse) -> edge.SparseVector:
    return edge.SparseVector(vector[0].tolist(), vector[1].tolist())


def batches(count: int) -> Iterator[range]:
    return (range(start, min(start + BATCH, count)) for start in range(0, count, BATCH))


class Server:
    def __init__(self, directory: Path, documents: Documents) -> None:
        self.process = ServerProcess(directory / "server")
        self.process.start()
        self.collection = self.process.client.collection("sparse")
        self.collection.create({"vectors": {}, "sparse_vectors": {"learned": {}, "words": {"modifier": "idf"}}}).result
        self.process.client.put(f"{self.collection.path}/index?wait=true", {"field_name": "group", "field_schema": "integer"}).result
        for rows in batches(len(documents.learned)):
            points = ",".join(f'{{"id":{i},"vector":{{"learned":{body_of(documents.learned[i])},"words":{body_of(documents.texts[i])}}},'
                              f'"payload":{{"group":{documents.groups[i]}}}}}' for i in rows)
            self.process.client.put(f"{self.collection.path}/points?wait=true", raw=f'{{"points":[{points}]}}').result

        def is_idle() -> bool:
            before = cpu_seconds(self.pid)
            let_run(1)
            return bool(self.collection.info().result["status"] == "green" and cpu_seconds(self.pid) - before < 0.05)

        wait_until(is_idle, "all documents are indexed", INDEX_SECONDS, poll=0.2)

    @property
    def pid(self) -> int:
        return int(self.process.process.pid)

    def search(self, using: str, vector: Sparse, filter: Json | None) -> Callable[[], list[tuple[int, float]]]:
        filter_field = f',"filter":{str(filter).replace(chr(39), chr(34))}' if filter else ""
        body = f'{{"query":{body_of(vector)},"using":"{using}","limit":10{filter_field}}}'.encode()
        path = f"{self.collection.path}/points/query"
        return lambda: [(hit["id"], hit["score"]) for hit in self.process.client.post(path, raw=body).result["points"]]


class EdgeBaseline:
    def __init__(self, directory: Path, documents: Documents) -> None:
        self.shard = edge.EdgeShard.create(str(directory / "edge"), edge.EdgeConfig(
            sparse_vectors={"learned": edge.EdgeSparseVectorParams(), "words": edge.EdgeSparseVectorParams(modifier=edge.Modifier.Idf)}))
        self.shard.update(edge.UpdateOperation.create_field_index("group", edge.IntegerIndexParams()))
        for rows in batches(len(documents.learned)):
            self.shard.update(edge.UpdateOperation.upsert_points([
                edge.Point(i, {"learned": edge_vector(documents.learned[i]), "words": edge_vector(documents.texts[i])},
                           {"group": int(documents.groups[i])}) for i in rows]))
        self.shard.optimize()

    def search(self, using: str, vector: Sparse, filter: Json | None) -> Callable[[], list[tuple[Any, float]]]:
        request = edge.QueryRequest(limit=10, query=edge.Query.Nearest(edge_vector(vector), using=using), filter=edge_filter(filter))
        return lambda: [(hit.id, hit.score) for hit in self.shard.query(request)]


def assert_same_ranking(found: list[tuple[int, float]], expected: list[tuple[int, float]]) -> None:
    """Rounding depends on the order of summation, so hits with nearly equal scores may swap places."""
    scores, others = ([score for _, score in hits] for hits in (found, expected))
    assert len(found) == len(expected) and np.allclose(scores, others, rtol=1e-5), f"{found}\n{expected}"
    untied = [{id for id, score in hits if score > others[-1] * (1 + 1e-5)} for hits in (found, expected)]
    assert untied[0] == untied[1], f"{found}\n{expected}"


def microseconds(searches: list[Callable[[], Any]], clock: Callable[[], float], seconds: float) -> float:
    """Returns the CPU time per search, averaged over complete passes through `searches` for the given duration."""
    begin, rounds, end = clock(), 0, time.monotonic() + seconds
    while time.monotonic() < end:
        for search in searches:
            search()
        rounds += 1
    return (clock() - begin) * 1e6 / (rounds * len(searches))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", type=Path, default=Path("build/bench/sparse.json"), help="output file for the unfiltered results")
    parser.add_argument("--documents", "--limit", type=int, default=100_000)
    parser.add_argument("--queries", type=int, default=50, help="queries of each type")
    parser.add_argument("--seconds", type=float, default=1.0, help="measurement time per engine and table row")
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    count = args.documents
    results = BenchmarkResults(args.json)
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-sparse-"))
    server = None
    try:
        documents = Documents(count, args.seed)
        baseline = EdgeBaseline(directory, documents)
        server = Server(directory, documents)
        entries = sum(len(terms) for terms, _ in itertools.chain(documents.learned, documents.texts))
        print(f"{count} documents, {entries} postings, {anonymous_bytes(server.pid) / entries:.1f} bytes of memory per posting\n"
              f"{'vectors':8} {'terms':>5} {'filter':>6} {'ours, us':>9} {'Edge, us':>10} {'ratio':>6}", flush=True)
        for using, sizes, make_query in (("learned", LEARNED_TERMS, documents.learned_vector), ("words", WORDS, documents.text_query)):
            for size in sizes:
                queries = [make_query(size) for _ in range(args.queries)]
                for name, filter in FILTERS.items():
                    ours = [server.search(using, query, filter) for query in queries]
                    theirs = [baseline.search(using, query, filter) for query in queries]
                    for mine, other in zip(ours, theirs, strict=True):
                        assert_same_ranking(mine(), other())
                    rounds = [(microseconds(ours, lambda: cpu_seconds(server.pid), args.seconds / ROUNDS),
                               microseconds(theirs, time.process_time, args.seconds / ROUNDS)) for _ in range(ROUNDS)]
                    our_time, their_time = np.median(rounds, axis=0).tolist()
                    if filter is None:
                        results.note(f"sparse search, {size} {'words' if using == 'words' else 'learned terms'}", our_time, "us",
                                     recall=1, peer=their_time, peer_name="Qdrant Edge")
                    print(f"{using:8} {size:5} {name:>6} {our_time:9.0f} {their_time:10.0f} {our_time / their_time:6.2f}", flush=True)
        server.process.stop()
        results.write()
    finally:
        if server is not None:
            server.process.kill()
        shutil.rmtree(directory, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
