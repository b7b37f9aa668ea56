#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A short overload test: writes at several times the measured capacity, thousands of idle connections and thousands of small collections.

Run it with `./dev bench --load`. It fails if an acknowledged write is missing, if a response is neither a success nor an overload
rejection, or if memory exceeds its bound.
"""

import argparse
import itertools
import multiprocessing
import shutil
import statistics
import sys
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.benchmark_results import BenchmarkResults  # noqa: E402
from support.hostile_client import raise_descriptor_limit  # noqa: E402
from support.rest_client import NoResponse, RestClient  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

MIB = 1 << 20
DIMENSION = 64
POINTS = 16
POINT_TEXT = "x" * 4096  # about 64 KiB per request
CLIENTS = 256
PROCESSES = 4
OVERLOAD = 5
RESIDENT_BYTES_MAX = 2048 * MIB


def body_of(first):
    vector = ",".join(["0.5"] * DIMENSION)
    points = (f'{{"id":{first + i},"vector":[{vector}],"payload":{{"t":"{POINT_TEXT}"}}}}' for i in range(POINTS))
    return f'{{"points":[{",".join(points)}]}}'.encode()


def write_from_one_process(port, path, first, clients, seconds, rate):
    """Runs threads that upsert disjoint IDs, either on a fixed schedule (open loop) or, if `rate` is None, as fast as possible.

    A request that is behind schedule is sent at once. Returns the count of each status and the number of rejections without Retry-After.
    """
    client = RestClient("127.0.0.1", port)
    numbers = itertools.count()
    statuses, retry_advice = Counter(), Counter()
    lock = threading.Lock()
    arrivals = threading.Event()  # Never set: an open loop waits for the schedule, not for responses.
    start_time = time.monotonic()

    def write(number):
        for sequence in itertools.count():
            now = time.monotonic() - start_time
            if now >= seconds:
                return
            due = 0 if rate is None else (sequence * clients + number) / rate
            if due > now:
                arrivals.wait(min(due, seconds) - now)
            body = body_of(first + next(numbers) * POINTS)
            try:
                response = client.put(path, raw=body)
            except NoResponse:
                status, advised = "disconnected", True
            else:
                status, advised = response.status, response.status == 200 or "Retry-After" in response.headers
            with lock:
                statuses[status] += 1
                retry_advice[advised] += 1

    threads = [threading.Thread(target=write, args=(number,)) for number in range(clients)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    return statuses, retry_advice[False]


class Writers:
    """Clients in several processes, so that they can offer more load than the server can handle."""

    def __init__(self, server, collection):
        self.port = server.http_port
        self.path = f"/collections/{collection}/points?wait=false"
        self.rounds = itertools.count(1)
        self.statuses = Counter()
        self.rejections_without_retry_after = 0

    def run(self, clients, seconds, rate=None):
        """Returns the rates of sent and of accepted requests."""
        base = next(self.rounds) << 40
        rate_per_process = None if rate is None else rate / PROCESSES
        tasks = [(self.port, self.path, base + (number << 32), clients // PROCESSES, seconds, rate_per_process)
                 for number in range(PROCESSES)]
        start_time = time.monotonic()
        with multiprocessing.get_context("fork").Pool(PROCESSES) as pool:
            results = pool.starmap(write_from_one_process, tasks)
        elapsed = time.monotonic() - start_time
        this_run = sum((statuses for statuses, _ in results), Counter())
        self.statuses += this_run
        self.rejections_without_retry_after += sum(count for _, count in results)
        return this_run.total() / elapsed, this_run[200] / elapsed


class ResidentMemoryMonitor:
    """Samples the resident memory of a server and records its peak."""

    def __init__(self, server):
        self.server = server
        self.peak = 0
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def _run(self):
        while not self._ended.wait(0.25):
            self.peak = max(self.peak, self.server.resident_bytes())

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._ended.set()
        self._thread.join()


def query_times(collection, number=100):
    times = []
    for _ in range(number):
        start_time = time.monotonic()
        collection.query(query=[0.5] * DIMENSION, limit=3).result
        times.append(time.monotonic() - start_time)
    return times


def p99(times):
    return statistics.quantiles(times, n=100)[98]


def measure_overload(server, results, seconds):
    collection = server.client.collection("overload")
    collection.create({"vectors": {"size": DIMENSION, "distance": "Dot"}}).result
    writers = Writers(server, "overload")
    _, capacity = writers.run(8, max(seconds / 6, 2))
    baseline_p99 = p99(query_times(collection))
    before = server.resident_bytes()
    with ResidentMemoryMonitor(server) as monitor:
        offered, goodput = writers.run(CLIENTS, seconds, OVERLOAD * capacity)
    start_time = time.monotonic()
    wait_until(lambda: collection.info().result["update_queue"]["length"] == 0, "the queue drains", 60)
    drained = time.monotonic() - start_time
    results.add("overload_capacity", capacity * POINTS, "points/s")
    results.add("overload_offered_share", offered / capacity, "")
    results.add("overload_goodput_share", goodput / capacity, "")
    results.add("overload_rejected", sum(n for status, n in writers.statuses.items() if status != 200), "requests")
    results.add("overload_resident_growth", (monitor.peak - before) / MIB, "MiB")
    results.add("overload_drain_time", drained, "s")
    results.add("overload_query_p99_before", baseline_p99 * 1e3, "ms")
    results.add("overload_query_p99_after", p99(query_times(collection)) * 1e3, "ms")
    print(f"  response statuses: {dict(writers.statuses)}", flush=True)
    unexpected = set(writers.statuses) - {200, 429, 503}
    assert not unexpected, f"unexpected statuses {unexpected} under load"
    assert writers.rejections_without_retry_after == 0, f"{writers.rejections_without_retry_after} rejections have no Retry-After header"
    assert monitor.peak < RESIDENT_BYTES_MAX, f"{monitor.peak / MIB:.0f} MiB of resident memory exceeds the bound"
    present, acknowledged = collection.count().result["count"], writers.statuses[200] * POINTS
    assert present == acknowledged, f"{present} points are stored, but {acknowledged} were acknowledged"
    collection.drop()


def measure_idle(server, results, number):
    collection = server.client.collection("idle")
    collection.create({"vectors": {"size": DIMENSION, "distance": "Dot"}}).result
    collection.upsert([{"id": i, "vector": [0.1] * DIMENSION} for i in range(100)]).result
    baseline_p99 = p99(query_times(collection, 300))
    before = server.resident_bytes()
    raise_descriptor_limit(number)
    connections = [server.client.raw_socket() for _ in range(number)]
    try:
        for connection in connections:
            connection.sendall(b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n")
        for connection in connections:
            assert connection.recv(4096).startswith(b"HTTP/1.1 200"), "a connection below the limit was rejected"
        results.add("idle_connections", number, "connections")
        results.add("idle_bytes_per_connection", (server.resident_bytes() - before) / number, "B")
        results.add("idle_query_p99_baseline", baseline_p99 * 1e3, "ms")
        results.add("idle_query_p99_with_connections", p99(query_times(collection, 300)) * 1e3, "ms")
    finally:
        for connection in connections:
            connection.close()
    collection.drop()


def measure_collections(server, results, number):
    resident, descriptors = server.resident_bytes(), server.open_descriptors()
    times = []
    for i in range(number):
        collection = server.client.collection(f"small{i}")
        start_time = time.monotonic()
        collection.create({"vectors": {"size": 4, "distance": "Dot"}}).result
        times.append(time.monotonic() - start_time)
        collection.upsert([{"id": i, "vector": [1, 2, 3, 4], "payload": {"n": i}}]).result
    results.add("collections", number, "collections")
    results.add("collections_create_median", statistics.median(times) * 1e3, "ms")
    results.add("collections_create_last_tenth_median", statistics.median(times[-max(number // 10, 1):]) * 1e3, "ms")
    results.add("memory_per_collection", (server.resident_bytes() - resident) / number / 1024, "KiB")
    results.add("descriptors_per_collection", (server.open_descriptors() - descriptors) / number, "")
    start_time = time.monotonic()
    assert server.stop(300) == 0
    results.add("collections_stop", time.monotonic() - start_time, "s")
    start_time = time.monotonic()
    server.start(300)
    results.add("collections_start_until_ready", time.monotonic() - start_time, "s")
    results.add("collections_resident_after_start", server.resident_bytes() / MIB, "MiB")
    times = []
    for i in range(0, number, 37):
        start_time = time.monotonic()
        assert server.client.collection(f"small{i}").point(i).result["payload"] == {"n": i}
        times.append(time.monotonic() - start_time)
    results.add("collections_first_use_median", statistics.median(times) * 1e3, "ms")
    start_time = time.monotonic()
    for i in range(number):
        server.client.collection(f"small{i}").drop().result
    results.add("collections_drop_mean", (time.monotonic() - start_time) / number * 1e3, "ms")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--json", type=Path, required=True, help="output file for the results")
    parser.add_argument("--seconds", type=float, default=60, help="duration of the overload")
    parser.add_argument("--connections", type=int, default=10000)
    parser.add_argument("--collections", type=int, default=2000)
    args = parser.parse_args()
    results = BenchmarkResults(args.json)
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-load-"))
    settings = {"QDRANT__SERVICE__HTTP_KEEP_ALIVE_TIMEOUT_SEC": "300"}
    server = ServerProcess(directory, settings=settings)
    try:
        server.start()
        if args.seconds > 0:
            measure_overload(server, results, args.seconds)
        if args.connections > 0:
            measure_idle(server, results, args.connections)
        if args.collections > 0:
            measure_collections(server, results, args.collections)
        assert server.stop(120) == 0
    finally:
        results.write()
        server.kill()
        shutil.rmtree(directory, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
