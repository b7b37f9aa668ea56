#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the server's CPU time and recall@10 for searches of one large tenant, and for searches with the default `hnsw_ef`.

Set QDRANTD_BINARY to compare two builds. The tenant has 85 of every 400 generated points, interleaved with those of small tenants. The default
`hnsw_ef` is measured on the shared data set and on generated points, beside `hnsw_ef: 100`, which is what an uncalibrated graph uses.
"""

import argparse
import json
import statistics
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any, Optional

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import shared_data  # noqa: E402
from support.process_costs import anonymous_bytes, cpu_seconds  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

BATCH = 2000
DIMENSIONS = 96
INDEX_SECONDS = 3600
# Integers are much faster to encode as JSON than floats, and the Cosine metric ignores the factor.
SCALE = 1e7


def encode(vectors: Any) -> Any:
    return np.rint(vectors * SCALE).astype(np.int64).tolist()


def tenant_of(point: int) -> str:
    return "large" if point % 80 < 17 else f"small{point % 997}"


def load(server: ServerProcess, data: shared_data.DataSet, hnsw: dict[str, int], tenant: Optional[Callable[[int], str]] = None) -> Any:
    collection = server.client.collection("effort")
    collection.drop()
    collection.create({"vectors": {"size": data.vectors.shape[1], "distance": "Cosine"}, "hnsw_config": hnsw}).result
    if tenant is not None:
        collection.create_index("tenant", {"type": "keyword", "is_tenant": True}).result
    before = cpu_seconds(server.process.pid)
    for start in range(0, len(data), BATCH):
        ids = list(range(start, min(start + BATCH, len(data))))
        collection.upsert_batch(ids, encode(data.vectors[ids]), [{"tenant": tenant(i)} for i in ids] if tenant else None).result
    wait_until(lambda: collection.info().result["status"] == "green", "all points are indexed", INDEX_SECONDS, poll=0.2)
    print(f"{data.name}, {len(data)} x {data.vectors.shape[1]}: {cpu_seconds(server.process.pid) - before:.1f} s of CPU until indexed, "
          f"{anonymous_bytes(server.process.pid) / 2**20:.0f} MiB of anonymous memory", flush=True)
    return collection


def measure(server: ServerProcess, collection: Any, name: str, data: shared_data.DataSet, **options: Any) -> None:
    """`data.exact_scores` must describe the points that match the filter in `options`."""
    bodies = [{"query": query, "limit": 10, **options} for query in encode(data.queries)]
    passes = []
    for _ in range(3):
        before = cpu_seconds(server.process.pid)
        found = [collection.query(**body).result["points"] for body in bodies]
        passes.append((cpu_seconds(server.process.pid) - before) / len(bodies))
    recall = statistics.fmean(data.recall(number, [hit["id"] for hit in hits]) for number, hits in enumerate(found))
    stages = collection.query(**bodies[0], explain=True).json.get("explain", {}).get("stages")
    shard = stages[0]["shards"][0] if stages else {}
    plan = json.dumps({key: shard[key] for key in ("strategy", "hnsw_ef") if key in shard})
    print(f"  {name:14} {statistics.median(passes) * 1e6:8.0f} us  recall {recall:.4f}  {plan}", flush=True)


def measure_tenants(server: ServerProcess, points: int) -> None:
    data = shared_data.generate(points, DIMENSIONS)
    collection = load(server, data, {"m": 0, "payload_m": 16}, tenant_of)
    for tenant in ("large", "small20"):
        members = [point for point in range(points) if tenant_of(point) == tenant]
        data.exact_scores = shared_data.exact_scores(data.vectors[members], data.queries, 10)
        measure(server, collection, f"{len(members)} points", data, filter={"must": [{"key": "tenant", "match": {"value": tenant}}]})


def measure_default_ef(server: ServerProcess, data: shared_data.DataSet) -> None:
    collection = load(server, data, {})
    measure(server, collection, "default", data)
    measure(server, collection, "hnsw_ef: 100", data, params={"hnsw_ef": 100})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tenant-points", type=int, default=400_000, help="the points of all tenants, at least 20,000; 0 skips this part")
    parser.add_argument("--sizes", type=int, nargs="*", default=[100_000, 400_000], help="the numbers of generated points for the default hnsw_ef")
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points of the shared data set")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="qdrantd-effort-") as directory:
        server = ServerProcess(Path(directory))
        try:
            server.start()
            if args.tenant_points:
                measure_tenants(server, args.tenant_points)
            measure_default_ef(server, shared_data.load(args.limit))
            for size in args.sizes:
                measure_default_ef(server, shared_data.generate(size, DIMENSIONS))
            server.stop()
        finally:
            server.kill()
    return 0


if __name__ == "__main__":
    sys.exit(main())
