#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how time, memory, disk usage and recall scale with the size of a collection. Run it with `./dev bench --size POINTS`.

Points beyond the data set are its vectors with added noise, normalized again. Points are uploaded over gRPC. Searches are sent over
REST, one at a time, with default settings. Filters select a fraction of the points by a payload integer that is scattered over all points.
"""

import argparse
import json
import os
import shutil
import sys
import tempfile
import threading
import time
from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Optional

import grpc
import numpy as np
from qdrant_client import grpc as api
from qdrant_client.conversions.conversion import payload_to_grpc

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import shared_data  # noqa: E402
from support.process_costs import anonymous_bytes, cpu_seconds  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

BATCH = 256
IN_FLIGHT = 4
NOISE = 0.4  # the norm of the noise, relative to a unit vector
SELECTIVITIES = (None, 0.001, 0.01, 0.1, 0.5)
STEP = 7919  # a prime, which scatters the points that match a filter over the collection
SCORE_TOLERANCE = 1e-5  # allows for near-duplicate points
INDEX_SECONDS = 3 * 3600
# Original vectors stay on disk. Searches use the disk-resident index, or an HNSW graph and int8 quantized vectors in RAM.
COLD: dict[str, dict[str, Any]] = {
    "disk_index": {"vectors": {"memory": "cold"}, "hnsw_config": {"memory": "cold"}},
    "hnsw": {"vectors": {"on_disk": True}, "quantization_config": {"scalar": {"type": "int8", "quantile": 0.99, "always_ram": True}}},
}
Vectors = np.ndarray[Any, np.dtype[np.float32]]


class Points:
    """Generates the points block by block on each pass, so that they need not fit in memory."""

    def __init__(self, count: int, dimensions: Optional[int], queries: int) -> None:
        self.base = shared_data.load()
        self.payloads = [payload_to_grpc(json.loads(text)) for text in self.base.payloads]
        self.count = count
        base_dimensions = self.base.vectors.shape[1]
        self.dimensions = dimensions or base_dimensions
        # An orthonormal projection into more dimensions preserves all distances.
        self.rotation = (None if self.dimensions == base_dimensions else
                         np.linalg.qr(np.random.default_rng(0).normal(size=(self.dimensions, base_dimensions)))[0].T.astype(np.float32))
        self.queries = self.rotate(self.base.queries[:queries])

    def rotate(self, vectors: Vectors) -> Vectors:
        return vectors if self.rotation is None else vectors @ self.rotation

    def blocks(self) -> Iterator[tuple[int, Vectors]]:
        """Yields the first ID and the vectors of each block."""
        for repetition, first in enumerate(range(0, self.count, len(self.base))):
            vectors = self.rotate(self.base.vectors[:self.count - first])
            if repetition > 0:
                noise = np.random.default_rng(repetition).standard_normal(vectors.shape, dtype=np.float32)
                vectors = shared_data.normalised(vectors + NOISE / self.dimensions**0.5 * noise)
            yield first, vectors

    def bound(self, selectivity: float) -> int:
        return max(int(self.count * selectivity), 10)

    def tenth_scores(self) -> dict[Optional[float], Vectors]:
        """Returns, for each filter selectivity, the score of each query's tenth best point."""
        best = {selectivity: np.full((len(self.queries), 10), -2, np.float32) for selectivity in SELECTIVITIES}
        for first, vectors in self.blocks():
            scores = self.queries @ vectors.T
            filter_values = np.arange(first, first + len(vectors)) * STEP % self.count
            for selectivity, known in best.items():
                found = scores if selectivity is None else scores[:, filter_values < self.bound(selectivity)]
                best[selectivity] = np.partition(np.concatenate([known, found], axis=1), -10, axis=1)[:, -10:]
        return {selectivity: known.min(axis=1) for selectivity, known in best.items()}


def upload(server: ServerProcess, points: Points) -> None:
    in_flight: deque[Any] = deque()
    with grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}") as channel:
        stub = api.PointsStub(channel)
        for first, vectors in points.blocks():
            for start in range(0, len(vectors), BATCH):
                batch = []
                for row, vector in enumerate(vectors[start:start + BATCH].tolist(), start):
                    point = api.PointStruct(id=api.PointId(num=first + row), payload=points.payloads[row],
                                            vectors=api.Vectors(vector=api.Vector(dense=api.DenseVector(data=vector))))
                    point.payload["n"].integer_value = (first + row) * STEP % points.count
                    batch.append(point)
                in_flight.append(stub.Upsert.future(api.UpsertPoints(collection_name="sized", wait=True, points=batch)))
                if len(in_flight) == IN_FLIGHT:
                    in_flight.popleft().result()
        for one in in_flight:
            one.result()


def search(server: ServerProcess, vector: Vectors, bound: Optional[int], rescored: bool = False) -> list[int]:
    """Returns the IDs of the top ten hits."""
    body: dict[str, Any] = {"query": vector.tolist(), "limit": 10}
    if rescored:
        body["params"] = {"quantization": {"rescore": True}}
    if bound is not None:
        body["filter"] = {"must": [{"key": "n", "range": {"lt": bound}}]}
    return [hit["id"] for hit in server.client.post("/collections/sized/points/query", body).result["points"]]


def recall(server: ServerProcess, points: Points, tenth: Vectors, found: list[list[int]]) -> float:
    """Computes recall from the stored vectors, because the returned scores may come from quantized vectors."""
    correct = 0
    for vector, threshold, ids in zip(points.queries, tenth, found, strict=True):
        stored = server.client.post("/collections/sized/points", {"ids": ids, "with_vector": True, "with_payload": False}).result
        correct += sum(float(vector @ np.array(point["vector"], np.float32)) >= threshold - SCORE_TOLERANCE for point in stored)
    return correct / 10 / len(found)


def measure_searches(server: ServerProcess, points: Points, quantized: bool) -> dict[str, float]:
    measured = {}
    pid = server.process.pid
    tenth = points.tenth_scores()
    kinds: dict[str, tuple[Optional[float], bool]] = {"search": (None, False)}
    if quantized:
        kinds["search, rescored"] = (None, True)
    kinds |= {f"search, {selectivity:.1%} selectivity": (selectivity, quantized) for selectivity in SELECTIVITIES if selectivity is not None}
    for name, (selectivity, rescored) in kinds.items():
        bound = None if selectivity is None else points.bound(selectivity)
        for _ in range(2):  # The first pass is a warm-up.
            before, seconds, found = cpu_seconds(pid), [], []
            for vector in points.queries:
                start_time = time.monotonic()
                found.append(search(server, vector, bound, rescored))
                seconds.append(time.monotonic() - start_time)
            spent = cpu_seconds(pid) - before
        measured[f"{name}: p50, us"] = float(np.median(seconds)) * 1e6
        measured[f"{name}: CPU, us"] = spent / len(seconds) * 1e6
        measured[f"{name}: recall@10"] = recall(server, points, tenth[selectivity], found)
    return measured


class AnonymousMemoryMonitor:
    """Samples the anonymous memory of a process and records its peak in MiB."""

    def __init__(self, pid: int) -> None:
        self.peak_mib = 0.0
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.sample, args=(pid,))

    def sample(self, pid: int) -> None:
        while not self.ended.wait(0.05):
            self.peak_mib = max(self.peak_mib, anonymous_bytes(pid) / 2**20)

    def __enter__(self) -> "AnonymousMemoryMonitor":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.thread.join()


def is_idle(server: ServerProcess) -> bool:
    """Also checks CPU usage, because the status can be green between two optimizer tasks."""
    before = cpu_seconds(server.process.pid)
    let_run(1)
    return bool(server.client.get("/collections/sized").result["status"] == "green"
                and cpu_seconds(server.process.pid) - before < 0.05)


def load(server: ServerProcess, points: Points, config: dict[str, Any]) -> dict[str, float]:
    pid = server.process.pid
    vectors = {"size": points.dimensions, "distance": "Cosine"} | config.get("vectors", {})
    server.client.put("/collections/sized", config | {"vectors": vectors}).result
    server.client.put("/collections/sized/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
    start_time, before = time.monotonic(), cpu_seconds(pid)
    with AnonymousMemoryMonitor(pid) as anonymous:
        upload(server, points)
        uploaded = time.monotonic() - start_time
        wait_until(lambda: is_idle(server), "all points indexed", INDEX_SECONDS)
    indexed = server.client.get("/collections/sized").result["indexed_vectors_count"]
    return {"upload, s": uploaded, "until indexed, s": time.monotonic() - start_time, "until indexed: CPU, s": cpu_seconds(pid) - before,
            "not indexed, points": points.count - indexed, "peak resident, MiB": server.peak_bytes() / 2**20,
            "peak anonymous, MiB": anonymous.peak_mib}


def drop_from_cache(directory: Path) -> None:
    """Evicts the files from the page cache, as after a reboot."""
    os.sync()
    for path in directory.rglob("*"):
        if path.is_file():
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def start(server: ServerProcess, points: Points) -> dict[str, float]:
    start_time = time.monotonic()
    server.start(300)
    search(server, points.queries[0], None)
    return {"restart to first response, s": time.monotonic() - start_time, "restart: CPU, s": cpu_seconds(server.process.pid),
            "restart: anonymous, MiB": anonymous_bytes(server.process.pid) / 2**20}


def measure_index(server: ServerProcess, points: Points) -> dict[str, float]:
    [vector] = server.client.get("/collections/sized/memory").result["vectors"]
    return {"uses the disk index": float(vector.get("index_type") == "disk_index"),
            "index: RAM, MiB": vector["index"]["ram_bytes"] / 2**20, "index: disk, MiB": vector["index"]["disk_bytes"] / 2**20,
            "points per GiB of anonymous memory": points.count * 2**30 / anonymous_bytes(server.process.pid)}


def measure(points: Points, config: dict[str, Any], prefix: list[str], directory: Path, cold: bool) -> dict[str, float]:
    server = ServerProcess(directory)
    server.prefix = prefix
    measured: dict[str, float] = {"points": points.count}
    try:
        if not server.storage.exists():
            server.start()
            measured |= load(server, points, config)
            server.stop(300)
        if cold:
            drop_from_cache(server.storage)
        start_time = time.monotonic()
        measured |= start(server, points)
        wait_until(lambda: is_idle(server), "the in-memory data is loaded", INDEX_SECONDS)
        measured["restart until all is in memory, s"] = time.monotonic() - start_time
        measured |= measure_searches(server, points, "quantization_config" in config)
        measured |= measure_index(server, points)
        measured |= {"resident, MiB": server.resident_bytes() / 2**20, "anonymous, MiB": anonymous_bytes(server.process.pid) / 2**20,
                     "disk, MiB": sum(file.stat().st_blocks for file in server.storage.rglob("*")) * 512 / 2**20}
        server.stop(300)
        return measured
    finally:
        server.kill()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("points", type=int, nargs="+", help="collection sizes, one column each; the last is compared with the first")
    parser.add_argument("--numbers", type=int, help="vector dimensions (default: those of the data set)")
    parser.add_argument("--config", type=json.loads, default={}, metavar="JSON", help="additional collection settings")
    parser.add_argument("--cold", nargs="?", const="disk_index", choices=list(COLD),
                        help="keep vectors on disk, with this index (default: disk_index); restart with a cold page cache")
    parser.add_argument("--prefix", default="", help="wrapper command for the server, for example one that limits its memory")
    parser.add_argument("--queries", type=int, default=300)
    parser.add_argument("--keep", type=Path, metavar="DIRECTORY", help="keep the loaded data here, so that later runs can reuse it")
    args = parser.parse_args()
    columns = []
    for count in args.points:
        points = Points(count, args.numbers, args.queries)
        directory = args.keep / str(count) if args.keep else Path(tempfile.mkdtemp(prefix="qdrantd-size-"))
        try:
            columns.append(measure(points, COLD.get(args.cold, {}) | args.config, args.prefix.split(), directory, bool(args.cold)))
        finally:
            if not args.keep:
                shutil.rmtree(directory, ignore_errors=True)
        print(json.dumps(columns[-1]), flush=True)
    for name in columns[0]:
        values = [column[name] for column in columns]
        growth = f"{values[-1] / values[0]:9.2f} x" if len(values) > 1 and values[0] else ""
        print(f"{name:44}" + "".join(f"{value:14.4g}" for value in values) + growth)
    return 0


if __name__ == "__main__":
    sys.exit(main())
