#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the restart to the first filtered response, and the CPU time of filtered searches and counts, for the server in QDRANTD_BINARY.

The data is generated: clustered vectors of 96 dimensions, and payloads with an indexed integer, keyword and float beside a text without
an index. Every request has another filter, so the filter cache does not help.
"""

import argparse
import json
import random
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, Optional

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.server_process import ServerProcess  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

DIMENSIONS = 96
BATCH = 1000
STEP = 7919  # a prime, which scatters the points that match a filter over the collection
TAGS = 50
URL = "/collections/filters"
CENTRES = np.random.default_rng(0).standard_normal((1000, DIMENSIONS))
Filter = Optional[dict[str, Any]]


def vectors(seed: int, count: int) -> list[list[float]]:
    generator = np.random.default_rng(seed)
    return (CENTRES[generator.integers(len(CENTRES), size=count)] + generator.standard_normal((count, DIMENSIONS))).round(2).tolist()


def upsert(server: ServerProcess, first: int, end: int, points: int) -> None:
    ids = list(range(first, end))
    payloads = [{"n": i * STEP % points, "tag": f"tag-{i % TAGS}", "price": i * 0.6180339887 % 1, "text": f"description of item {i} " * 6} for i in ids]
    server.client.put(f"{URL}/points?wait=true", {"batch": {"ids": ids, "vectors": vectors(first + 2, len(ids)), "payloads": payloads}}).result


def wait_until_idle(server: ServerProcess) -> None:
    def is_idle() -> bool:
        before = server.cpu_seconds()
        let_run(2)
        return bool(server.client.get(URL).result["status"] == "green" and server.cpu_seconds() - before < 0.05)

    wait_until(is_idle, "the server is idle", 3 * 3600)


def load(server: ServerProcess, points: int) -> None:
    server.client.put(URL, {"vectors": {"size": DIMENSIONS, "distance": "Cosine"}}).result
    for field, schema in {"n": "integer", "tag": "keyword", "price": "float"}.items():
        server.client.put(f"{URL}/index?wait=true", {"field_name": field, "field_schema": schema}).result
    for first in range(0, points, BATCH):
        upsert(server, first, min(first + BATCH, points), points)


def filters(points: int) -> dict[str, Callable[[], Filter]]:
    draw = random.Random(1)

    def window(field: str, share: float) -> dict[str, Any]:
        size = points if field == "n" else 1
        start = draw.uniform(0, 1 - share)
        return {"key": field, "range": {"gte": start * size, "lt": (start + share) * size}}

    def tag() -> dict[str, Any]:
        return {"key": "tag", "match": {"value": f"tag-{draw.randrange(TAGS)}"}}

    return {
        "no filter": lambda: None,
        "range of 0.01 %": lambda: {"must": [window("n", 0.0001)]},
        "range of 0.1 %": lambda: {"must": [window("n", 0.001)]},
        "range of 1 %": lambda: {"must": [window("n", 0.01)]},
        "range of 10 %": lambda: {"must": [window("n", 0.1)]},
        "range of 90 %": lambda: {"must": [window("n", 0.9)]},
        "must_not range of 10 %": lambda: {"must_not": [window("n", 0.1)]},
        "must_not range of 90 %": lambda: {"must_not": [window("n", 0.9)]},
        "range of 50 %, must_not keyword": lambda: {"must": [window("n", 0.5)], "must_not": [tag()]},
        "keyword, must_not range of 50 %": lambda: {"must": [tag()], "must_not": [window("price", 0.5)]},
        "range of 0.01 %, range of 50 %": lambda: {"must": [window("n", 0.0001), window("price", 0.5)]},
    }


def search(server: ServerProcess, vector: list[float], condition: Filter, exact: bool = False) -> set[int]:
    body = {"query": vector, "limit": 10, "filter": condition, "params": {"exact": exact}}
    return {hit["id"] for hit in server.client.post(f"{URL}/points/query?timeout=600", body).result["points"]}


def measure_filters(server: ServerProcess, points: int, requests: int) -> dict[str, float]:
    measured = {}
    queries = vectors(1, requests)
    for name, make in filters(points).items():
        cases = [(query, make()) for query in queries]
        before = server.cpu_seconds()
        found = [search(server, *case) for case in cases]
        measured[f"{name}: search CPU, us"] = (server.cpu_seconds() - before) / requests * 1e6
        before = server.cpu_seconds()
        for _ in range(requests):
            server.client.post(f"{URL}/points/count", {"filter": make(), "exact": True}).result
        measured[f"{name}: count CPU, us"] = (server.cpu_seconds() - before) / requests * 1e6
        expected = [search(server, *case, exact=True) for case in cases[:30]]
        correct = sum(len(hits & best) for hits, best in zip(found, expected, strict=False))
        measured[f"{name}: recall@10"] = correct / max(sum(map(len, expected)), 1)
    return measured


def measure_restart(server: ServerProcess, points: int, how: str) -> dict[str, float]:
    query = vectors(1, 1)[0]
    started = time.monotonic()
    server.start(600)
    search(server, query, None)
    unfiltered = time.monotonic() - started
    search(server, query, filters(points)["keyword, must_not range of 50 %"]())
    filtered = time.monotonic() - started
    return {f"restart after {how}: first response, s": unfiltered, f"restart after {how}: first filtered response, s": filtered,
            f"restart after {how}: ratio": filtered / unfiltered}


def measure(server: ServerProcess, points: int, requests: int) -> dict[str, float]:
    is_new = not server.storage.exists()
    server.start(600)
    if is_new:
        load(server, points)
    wait_until_idle(server)
    measured = measure_filters(server, points, requests)
    server.stop(600)
    measured |= measure_restart(server, points, "SIGTERM")
    wait_until_idle(server)
    # These changes are in no checkpoint when the server is killed.
    for first in range(0, points // 100, BATCH):
        changed = list(range(first, min(first + BATCH, points // 100)))
        server.client.post(f"{URL}/points/payload?wait=true", {"points": changed, "payload": {"touched": True}}).result
    server.kill()
    measured |= measure_restart(server, points, "SIGKILL")
    server.stop(600)
    return measured


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--points", type=int, default=1_000_000)
    parser.add_argument("--requests", type=int, default=200, help="requests per kind of filter")
    parser.add_argument("--keep", type=Path, metavar="DIRECTORY", help="keep the loaded data here, so that other binaries can reuse it")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="qdrantd-filters-") as temporary:
        server = ServerProcess((args.keep or Path(temporary)).resolve() / str(args.points))
        try:
            measured = measure(server, args.points, args.requests)
        finally:
            server.kill()
    print(json.dumps(measured))
    for name, value in measured.items():
        print(f"{name:56}{value:12.3f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
