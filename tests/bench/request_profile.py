#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Where the processor time of a request goes: the requests of api_cost_bench.py, watched by perf (Debian's linux-perf) while the server answers
them. Prints the rows of the table in docs/performance.md. Data: ../shared/data or the folder QDRANTD_DATA, else generated."""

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

ASKED = [("search", "REST"), ("search, a filter keeps 0.1 %", "REST"), ("search", "gRPC"), ("upload, for each of 100 points", "REST"),
         ("single upsert", "REST"), ("scroll of 1,000 points with vectors", "REST"), ("batch of 100 searches", "REST")]
#: A sample is of the first part that a function on its stack belongs to, looked for from the innermost one on.
PARTS = {name: re.compile(pattern) for name, pattern in {
    "sockets": r"^(__sys_sendmsg|__sys_recv\w*|sock_\w+|__libc_(send|recv)\w*)$",
    "the disk": r"^(__x64_sys_(fdatasync|fsync|pwrite64|pread64|statfs)|ksys_p?write\w*|ksys_read|vfs_(write|read)|fdatasync)$",
    "waking and waiting": r"^(do_futex|do_epoll_wait|do_epoll_ctl|epoll_wait|pthread_cond_\w+|__pthread_cond_\w+|schedule)\b",
    "numbers as text": r"qdrantd::rest::(append_f32s|write_short_float)",
    "reading JSON": r"simdjson::|qdrantd::rest::(Json|decode_|DecodeCost)",
    "the log": r"qdrantd::(vlog|rest::Session::log_access)",
    "the search": r"qdrantd::(engine::SegmentSearch|engine::PointFilter|engine::QueryRow|index::|vec::)",
    "RocksDB": r"^(non-virtual thunk to )?rocksdb::",
    "writing JSON": r"qdrantd::rest::append_|qdrantd::rest::Responder::ok",
    "gRPC": r"^(grpc|absl|google::protobuf|qdrantd::rpc)\b",
    "HTTP": r"^(boost::|qdrantd::rest::(Session|Worker|Router|Responder))",
    "points and payloads": r"qdrantd::(engine|shard|store)::",
    "between door and shard": r"qdrantd::(cluster|collection|query|model)::"}.items()}
FRAME = re.compile(r"\s+[0-9a-f]+ (.+) \(.*\)$")


def part_of(stack: list[str]) -> str:
    for function in stack:
        for name, pattern in PARTS.items():
            if pattern.search(function):
                return name
    return "others"


def shares(samples: Path) -> Counter[str]:
    """Samples of each part."""
    text = subprocess.run(["perf", "script", "--no-inline", "-i", str(samples), "-F", "ip,sym,dso"], check=True, capture_output=True, text=True).stdout
    stacks = ([found[1] for line in block.splitlines() if (found := FRAME.match(line))] for block in text.split("\n\n"))
    return Counter(part_of(stack) for stack in stacks if stack)


def watch(server: ServerProcess, calls: list[Call], count: int, seconds: float, samples: Path) -> None:
    perf = subprocess.Popen(["perf", "record", "-q", "-e", "cpu-clock", "-F", "1499", "--call-graph", "dwarf,16384", "-o", str(samples),
                             "-p", str(server.process.pid)])
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        microseconds(server, calls, count)
    perf.send_signal(signal.SIGINT)
    if perf.wait() not in (0, -signal.SIGINT):
        raise RuntimeError("perf could not watch the server")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--limit", type=int, help="only the first LIMIT points")
    parser.add_argument("--seconds", type=float, default=5, help="for each request")
    args = parser.parse_args()
    data = shared_data.load(args.limit)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        server = ServerProcess(folder / "server", settings={"QDRANT__SERVICE__HTTP_KEEP_ALIVE_TIMEOUT_SEC": "3600"}).start()
        try:
            fill(server, data)
            bodies = Bodies(data)
            for request, door in ASKED:
                count, _, method, path, texts, call, messages = bodies.all[request]
                calls = over_rest(server, method, path, texts) if door == "REST" else over_grpc(server, call, messages)
                microseconds(server, calls, count)
                cost = statistics.median(microseconds(server, calls, count)[0] for _ in range(5))
                watch(server, calls, count, args.seconds, folder / "samples")
                parts = shares(folder / "samples")
                told = ", ".join(f"{part} {100 * some / parts.total():.0f} %" for part, some in parts.most_common(6))
                print(f"| {request.replace(', for each', '')}, {door} | {cost:,.0f} | {told} |", flush=True)
        finally:
            server.stop()


if __name__ == "__main__":
    main()
