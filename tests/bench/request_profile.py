#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Profiles where the CPU time of a request goes, by sampling the server with perf (Debian's linux-perf).

Runs the requests of api_cost_bench.py and prints the rows of the table in docs/performance.md.
The data comes from ../shared/data or the directory QDRANTD_DATA, and is generated if neither exists.
"""

from __future__ import annotations

import argparse
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from api_cost_bench import Bodies, Call, fill, microseconds, over_grpc, over_rest  # noqa: E402
from support import shared_data  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402

REQUESTS = [("search", "REST"), ("search, 0.1 % selectivity", "REST"), ("search", "gRPC"), ("upsert of 100 points, per point", "REST"),
            ("single upsert", "REST"), ("scroll of 1,000 points with vectors", "REST"), ("batch of 100 searches", "REST")]
#: A sample is attributed to the innermost stack frame that matches a category. Within a frame, the first matching category wins.
CATEGORIES = {name: re.compile(pattern) for name, pattern in {
    "sockets": r"^(__sys_sendmsg|__sys_recv\w*|sock_\w+|__libc_(send|recv)\w*)$",
    "disk I/O": r"^(__x64_sys_(fdatasync|fsync|pwrite64|pread64|statfs)|ksys_p?write\w*|ksys_read|vfs_(write|read)|fdatasync)$",
    "scheduling": r"^(do_futex|do_epoll_wait|do_epoll_ctl|epoll_wait|pthread_cond_\w+|__pthread_cond_\w+|schedule)\b",
    "float formatting": r"qdrantd::model::(JsonWriter::floats|write_short_float)",
    "JSON parsing": r"simdjson::|qdrantd::rest::(decode_|DecodeCost)|model::Json(Val|Chi|Fie|Par)",
    "logging": r"qdrantd::(vlog|rest::Session::log_access)",
    "vector search": r"qdrantd::(engine::SegmentSearch|engine::PointFilter|engine::QueryRow|index::|vec::)",
    "RocksDB": r"^(non-virtual thunk to )?rocksdb::",
    "JSON serialization": r"qdrantd::rest::append_|qdrantd::rest::Responder::ok",
    "gRPC": r"^(grpc|absl|google::protobuf|qdrantd::rpc)\b",
    "HTTP": r"^(boost::|qdrantd::rest::(Session|Worker|Router|Responder))",
    "points and payloads": r"qdrantd::(engine|shard|store)::",
    "routing and planning": r"qdrantd::(cluster|collection|query|model)::"}.items()}
FRAME = re.compile(r"\s+[0-9a-f]+ (.+) \(.*\)$")


def category_of(stack: list[str]) -> str:
    for function in stack:
        for name, pattern in CATEGORIES.items():
            if pattern.search(function):
                return name
    return "other"


def count_samples(samples: Path) -> Counter[str]:
    """Returns the number of samples in each category."""
    text = subprocess.run(["perf", "script", "--no-inline", "-i", str(samples), "-F", "ip,sym,dso"], check=True, capture_output=True, text=True).stdout
    stacks = ([found[1] for line in block.splitlines() if (found := FRAME.match(line))] for block in text.split("\n\n"))
    return Counter(category_of(stack) for stack in stacks if stack)


def record_profile(server: ServerProcess, calls: list[Call], count: int, seconds: float, samples: Path) -> None:
    perf = subprocess.Popen(["perf", "record", "-q", "-e", "cpu-clock", "-F", "1499", "--call-graph", "dwarf,16384", "-o", str(samples),
                             "-p", str(server.process.pid)])
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        microseconds(server, calls, count)
    perf.send_signal(signal.SIGINT)
    if perf.wait() not in (0, -signal.SIGINT):
        raise RuntimeError("perf failed to profile the server")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    parser.add_argument("--seconds", type=float, default=5, help="profiling time per request type")
    args = parser.parse_args()
    data = shared_data.load(args.limit)
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        server = ServerProcess(directory / "server", settings={"QDRANT__SERVICE__HTTP_KEEP_ALIVE_TIMEOUT_SEC": "3600"}).start()
        try:
            fill(server, data)
            bodies = Bodies(data)
            for request, api in REQUESTS:
                count, _, method, path, texts, call, messages = bodies.all[request]
                calls = over_rest(server, method, path, texts) if api == "REST" else over_grpc(server, call, messages)
                microseconds(server, calls, count)
                cost = statistics.median(microseconds(server, calls, count)[0] for _ in range(5))
                record_profile(server, calls, count, args.seconds, directory / "samples")
                counts = count_samples(directory / "samples")
                breakdown = ", ".join(f"{category} {100 * sample_count / counts.total():.0f} %" for category, sample_count in counts.most_common(6))
                print(f"| {request.replace(', per point', '')}, {api} | {cost:,.0f} | {breakdown} |", flush=True)
        finally:
            server.stop()


if __name__ == "__main__":
    main()
