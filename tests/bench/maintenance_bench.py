#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the memory of loading a collection, and the cost of deleting a third of it, on the server that QDRANTD_BINARY names.

The points are generated: 96 dimensions and one indexed integer. During the delete and the vacuum, one client searches and another upserts
single points. Their CPU time is estimated from the idle server and subtracted from that of the clean-up.
"""

import argparse
import json
import sys
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import grpc
import numpy as np
from qdrant_client import grpc as api

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from size_bench import BATCH, IN_FLIGHT, INDEX_SECONDS, AnonymousMemoryMonitor, Vectors, is_idle  # noqa: E402
from support.process_costs import anonymous_bytes, cpu_seconds  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

PATH = "/collections/sized"
DIMENSIONS = 96
LATENT_DIMENSIONS = 24  # like embeddings, the vectors vary mostly in a few directions
CLUSTERS = 1000
BLOCK = 64 * BATCH
QUERIES = 200
STEP = 7919  # a prime, which scatters the deleted points over the collection
PROBE_PAUSE_SECONDS = 0.02
SETTLE_SECONDS = 12  # the allocator returns freed memory within ten seconds


def generate(seed: int, count: int) -> Vectors:
    fixed, random = np.random.default_rng(0), np.random.default_rng([1, seed])
    centres, basis = fixed.normal(size=(CLUSTERS, LATENT_DIMENSIONS)), fixed.normal(size=(LATENT_DIMENSIONS, DIMENSIONS))
    latent = centres[random.integers(CLUSTERS, size=count)] + 1.5 * random.normal(size=(count, LATENT_DIMENSIONS))
    vectors = latent @ basis + random.normal(size=(count, DIMENSIONS))
    return np.asarray(vectors / np.linalg.norm(vectors, axis=1, keepdims=True), np.float32)


def batches(count: int) -> Iterator[list[Any]]:
    for first in range(0, count, BLOCK):
        vectors = generate(1 + first, min(BLOCK, count - first)).tolist()
        for start in range(0, len(vectors), BATCH):
            yield [api.PointStruct(id=api.PointId(num=number), payload={"n": api.Value(integer_value=number * STEP % count)},
                                   vectors=api.Vectors(vector=api.Vector(dense=api.DenseVector(data=vector))))
                   for number, vector in enumerate(vectors[start:start + BATCH], first + start)]


def upload(server: ServerProcess, count: int) -> None:
    in_flight: deque[Any] = deque()
    with grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}") as channel:
        stub = api.PointsStub(channel)
        for batch in batches(count):
            in_flight.append(stub.Upsert.future(api.UpsertPoints(collection_name="sized", wait=True, points=batch)))
            if len(in_flight) == IN_FLIGHT:
                in_flight.popleft().result()
        for one in in_flight:
            one.result()


def search(server: ServerProcess, vector: Vectors, **params: Any) -> set[int]:
    body = {"query": vector.tolist(), "limit": 10, "params": params}
    return {hit["id"] for hit in server.client.post(f"{PATH}/points/query", body).result["points"]}


def recall(server: ServerProcess) -> float:
    """Uses a small, fixed `hnsw_ef`, so that the result shows the quality of the graph."""
    found = sum(len(search(server, query, hnsw_ef=32) & search(server, query, exact=True)) for query in generate(0, QUERIES))
    return found / QUERIES / 10


class Probes:
    """Repeats each request on a thread of its own, and records the latencies."""

    def __init__(self, requests: dict[str, Callable[[int], object]]) -> None:
        self.seconds: dict[str, list[float]] = {name: [] for name in requests}
        self.errors: list[Exception] = []
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=(request, self.seconds[name])) for name, request in requests.items()]

    def repeat(self, request: Callable[[int], object], seconds: list[float]) -> None:
        try:
            while not self.ended.wait(PROBE_PAUSE_SECONDS):
                start = time.monotonic()
                request(len(seconds) % QUERIES)
                seconds.append(time.monotonic() - start)
        except Exception as error:
            self.errors.append(error)

    def count(self) -> int:
        return sum(map(len, self.seconds.values()))

    def __enter__(self) -> "Probes":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        for thread in self.threads:
            thread.join()
        assert not self.errors, self.errors


def settled_mib(server: ServerProcess) -> float:
    wait_until(lambda: is_idle(server), "the server is idle", INDEX_SECONDS)
    let_run(SETTLE_SECONDS)
    return anonymous_bytes(server.process.pid) / 2**20


def load(server: ServerProcess, count: int) -> dict[str, float]:
    server.client.put(PATH, {"vectors": {"size": DIMENSIONS, "distance": "Cosine"}}).result
    server.client.put(f"{PATH}/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
    before = cpu_seconds(server.process.pid)
    with AnonymousMemoryMonitor(server.process.pid) as memory:
        upload(server, count)
        steady = settled_mib(server)
    return {"load: CPU, s": cpu_seconds(server.process.pid) - before, "steady: anonymous, MiB": steady,
            "load: peak anonymous, MiB": memory.peak_mib, "load: peak against steady": memory.peak_mib / steady,
            "load: recall@10": recall(server)}


def is_vacuumed(server: ServerProcess) -> bool:
    completed = server.client.get(f"{PATH}/optimizations?with=completed").result["completed"]
    return any(one["optimizer"] == "vacuum" and one["status"] == "done" for one in completed)


def clean_up(server: ServerProcess, count: int, steady_mib: float) -> dict[str, float]:
    pid, vectors = server.process.pid, generate(0, 2 * QUERIES)
    requests: dict[str, Callable[[int], object]] = {
        "search": lambda i: search(server, vectors[i]),
        "write": lambda i: server.client.put(f"{PATH}/points?wait=true", {
            "points": [{"id": count + i, "vector": vectors[QUERIES + i].tolist(), "payload": {"n": count}}]}).result}
    before = cpu_seconds(pid)
    with Probes(requests) as idle:
        let_run(3)
    probe_cpu = (cpu_seconds(pid) - before) / idle.count()
    before, start = cpu_seconds(pid), time.monotonic()
    with AnonymousMemoryMonitor(pid) as memory:
        with Probes(requests) as deleting:
            selector = {"filter": {"must": [{"key": "n", "range": {"lt": count // 3}}]}}
            server.client.post(f"{PATH}/points/delete?wait=true&timeout=600", selector).result
        measured = {"delete, s": time.monotonic() - start}
        with Probes(requests) as vacuuming:
            wait_until(lambda: is_vacuumed(server), "the vacuum has completed", INDEX_SECONDS, poll=0.5)
            measured["until vacuumed, s"] = time.monotonic() - start
            let_run(SETTLE_SECONDS)  # the old segment is removed, and the store is purged
        measured["after: anonymous, MiB"] = settled_mib(server)
    measured |= {"clean-up: CPU, s": cpu_seconds(pid) - before - probe_cpu * (deleting.count() + vacuuming.count()),
                 "clean-up: peak anonymous, MiB": memory.peak_mib, "clean-up: peak against steady": memory.peak_mib / steady_mib,
                 "after: recall@10": recall(server)}
    for name in requests:
        median = float(np.median(idle.seconds[name]))
        during = {"delete": max(deleting.seconds[name], default=0), "vacuum": max(vacuuming.seconds[name])}
        measured[f"{name}: idle p50, ms"] = median * 1e3
        measured |= {f"{name}: longest during the {phase}, ms": longest * 1e3 for phase, longest in during.items()}
        measured[f"{name}: longest against idle p50"] = max(during.values()) / median
    return measured


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--points", type=int, default=1_000_000)
    count = parser.parse_args().points
    with tempfile.TemporaryDirectory(prefix="qdrantd-maintenance-") as directory:
        server = ServerProcess(directory)
        try:
            server.start()
            server.client.timeout = 600
            server.client.close()
            measured = {"points": float(count)} | load(server, count)
            measured |= clean_up(server, count, measured["steady: anonymous, MiB"])
        finally:
            server.kill()
    print(json.dumps(measured))
    for name, value in measured.items():
        print(f"{name:44}{value:14.4g}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
