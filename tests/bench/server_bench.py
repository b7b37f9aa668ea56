#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Benchmarks the whole server on real data: indexing CPU, ingest rate, CPU per REST search at a fixed recall, memory and startup time.

Run it with `./dev bench`. merge_results.py adds the baseline results of the same run.

CPU time is the user and system time of the server process, so it excludes the client. Request bodies are built before the clock starts.
Searches are sent one at a time over one keep-alive connection.
"""

import argparse
import json
import shutil
import statistics
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import shared_data  # noqa: E402
from support.benchmark_results import BenchmarkResults  # noqa: E402
from support.process_costs import cpu_seconds  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

COLLECTION = "bench"
BATCH = 256
# These HNSW parameters match those of the in-process index benchmark.
M = 16
EF_CONSTRUCT = 100
EF_SWEEP = (16, 24, 32, 48, 64, 96, 128, 192, 256, 384, 512)
TARGET_RECALL = 0.99
ROUNDS = 3
STARTS = 5
INDEX_SECONDS = 900


def upload_bodies(data):
    """Returns the serialized upsert bodies for all points."""
    bodies = []
    for start in range(0, len(data), BATCH):
        rows = range(start, min(start + BATCH, len(data)))
        points = ",".join(
            f'{{"id":{i},"vector":[{",".join(f"{x:.7g}" for x in data.vectors[i])}],"payload":{data.payloads[i]}}}'
            for i in rows)
        bodies.append(f'{{"points":[{points}]}}'.encode())
    return bodies


def send(server, method, path, body):
    response = server.client.request(method, path, raw=body)
    if response.status != 200:
        raise SystemExit(f"{method} {path} -> {response}")
    return response


def measure_starts(directory, results):
    """Measures the median time from exec to the first response of an empty server."""
    seconds = []
    for number in range(STARTS):
        server = ServerProcess(directory / f"empty{number}")
        start_time = time.monotonic()
        server.start()
        seconds.append(time.monotonic() - start_time)
        resident = server.resident_bytes()
        server.stop()
    results.add("server_start_to_first_response", statistics.median(seconds), "s")
    results.add("server_resident_empty", resident / 2**20, "MiB")


def measure_upload(server, data, results):
    path = f"/collections/{COLLECTION}"
    send(server, "PUT", path, json.dumps({
        "vectors": {"size": data.vectors.shape[1], "distance": "Cosine"},
        "hnsw_config": {"m": M, "ef_construct": EF_CONSTRUCT}}))
    bodies = upload_bodies(data)
    pid = server.process.pid
    cpu_before, start_time = cpu_seconds(pid), time.monotonic()
    for body in bodies:
        send(server, "PUT", f"{path}/points?wait=true", body)
    uploaded = time.monotonic()
    cpu_uploaded = cpu_seconds(pid)

    def indexed():
        info = server.client.get(path).result
        return info["status"] == "green" and info["indexed_vectors_count"] >= len(data)

    wait_until(indexed, "all points indexed", INDEX_SECONDS, poll=0.1)
    done = time.monotonic()
    results.add("server_upload_rate", len(data) / (uploaded - start_time), "points/s")
    results.add("server_cpu_per_uploaded_point", (cpu_uploaded - cpu_before) / len(data) * 1e6, "us")
    results.add("server_seconds_until_indexed", done - start_time, "s")
    results.add("server_cpu_until_indexed", cpu_seconds(pid) - cpu_before, "s")


def sweep(server, data):
    """Returns (recall@10, median CPU microseconds per search) for each `ef`."""
    path = f"/collections/{COLLECTION}/points/query"
    vectors = [",".join(f"{x:.7g}" for x in query) for query in data.queries]
    points = []
    for ef in EF_SWEEP:
        bodies = [f'{{"query":[{vector}],"limit":10,"params":{{"hnsw_ef":{ef}}}}}'.encode() for vector in vectors]
        costs = []
        for _ in range(ROUNDS):
            before = cpu_seconds(server.process.pid)
            responses = [send(server, "POST", path, body) for body in bodies]
            costs.append((cpu_seconds(server.process.pid) - before) / len(bodies) * 1e6)
        recall = statistics.fmean(data.recall(number, [hit["id"] for hit in response.result["points"]])
                                  for number, response in enumerate(responses))
        points.append((recall, statistics.median(costs)))
        print(f"  ef {ef:4}: recall@10 {recall:.4f}, {points[-1][1]:.0f} us CPU per search", flush=True)
        if recall >= 0.999:
            break
    return points


def cost_at(points, recall):
    """Returns the cost at a given recall, interpolated between the two nearest points of the sweep."""
    points = sorted(points)
    if points[0][0] >= recall:
        return points[0][1]
    for (low, low_cost), (high, high_cost) in zip(points, points[1:]):
        if low < recall <= high:
            return low_cost + (high_cost - low_cost) * (recall - low) / (high - low)
    raise SystemExit(f"no ef in the sweep reaches recall {recall}; the best recall is {points[-1][0]:.4f}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", type=Path, required=True, help="output file for the results")
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points (for testing the benchmark)")
    args = parser.parse_args()
    data = shared_data.load(args.limit)
    print(f"server benchmark on {data.name}: {len(data)} points of {data.vectors.shape[1]} dimensions, "
          f"m {M}, ef_construct {EF_CONSTRUCT}", flush=True)
    results = BenchmarkResults(args.json)
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-bench-"))
    server = ServerProcess(directory / "loaded")
    try:
        measure_starts(directory, results)
        server.start()
        measure_upload(server, data, results)
        points = sweep(server, data)
        results.add(f"server_cpu_per_search_at_recall_{TARGET_RECALL}", cost_at(points, TARGET_RECALL), "us", recall=TARGET_RECALL)
        results.add("server_resident_loaded", server.resident_bytes() / 2**20, "MiB")
        server.stop()
        start_time = time.monotonic()
        server.start(120)
        results.add("server_start_to_first_response_loaded", time.monotonic() - start_time, "s")
        server.stop()
        results.write()
    finally:
        server.kill()
        shutil.rmtree(directory, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
