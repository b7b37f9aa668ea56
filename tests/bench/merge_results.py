#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Merges the index, server and search benchmark results into one table, with their baselines, the machine and the compiler flags.

The server benchmark has no baseline of its own. Its CPU time is compared with the time that hnswlib needed, in the index benchmark of
the same run, to build the same graph and to run one search at the same recall. A ratio above 1 means that qdrantd is faster.
In the JSON files, the baseline is called `peer`.
"""

import argparse
import json
import os
import platform
import re
import sys
from importlib import metadata
from pathlib import Path
from typing import Any

REPOSITORY = Path(__file__).resolve().parents[2]
Result = dict[str, Any]

# Maps a server result to the index benchmark result, with the same ef_construct, that provides its baseline.
BASELINES = {
    "server_cpu_until_indexed": "build_cpu_seconds_efc100",
    "server_cpu_per_search_at_recall_0.99": "search_efc100_cpu_ms_at_recall_0.99",
}
SECONDS = {"s": 1.0, "ms": 1e-3, "us": 1e-6}


def read(path: Path) -> list[Result]:
    return json.loads(path.read_text()) if path.is_file() else []


def with_baseline(result: Result, index: list[Result]) -> Result:
    baseline_name = BASELINES.get(result["name"])
    for other in index:
        if other["name"] == baseline_name and other["peer"]:
            return result | {"peer": other["peer"] * SECONDS[other["unit"]] / SECONDS[result["unit"]], "peer_name": "hnswlib"}
    return result


def complete(result: Result) -> Result:
    """Returns the result with all fields filled in, including the ratio."""
    value, baseline = result["value"], result.get("peer") or None
    ratio = None if baseline is None else value / baseline if result["unit"].endswith("/s") else baseline / value
    recall = result.get("recall") or None
    return {"name": result["name"], "value": value, "unit": result["unit"], "recall": recall, "peer": baseline,
            "peer_name": result.get("peer_name") if baseline else None, "peer_recall": result.get("peer_recall", recall)
            if baseline else None, "ratio": ratio}


def machine() -> str:
    """Describes the CPU, its core count and SIMD extensions, and the kernel."""
    cpuinfo = Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*: (.*)", cpuinfo, re.MULTILINE)
    flags = set(re.findall(r"\w+", (re.search(r"^flags\s*:(.*)", cpuinfo, re.MULTILINE) or [""])[0]))
    extensions = [name for name in ("avx2", "avx_vnni", "avx512f", "avx512_vnni") if name in flags]
    return f"{model[1] if model else platform.machine()}, {len(os.sched_getaffinity(0))} cores, {' '.join(extensions)}, Linux {platform.release()}"


def flags() -> str:
    presets = json.loads((REPOSITORY / "CMakePresets.json").read_text())["configurePresets"]
    ours = next(preset for preset in presets if preset["name"] == "release")["cacheVariables"]["CMAKE_CXX_FLAGS_RELEASE"]
    hnswlib_flags = re.search(r'hnswlib_baseline.cpp PROPERTIES COMPILE_OPTIONS "([^"]*)"', (REPOSITORY / "src/index/CMakeLists.txt").read_text())
    assert hnswlib_flags is not None
    wheels = [f"{name} {metadata.version(name)}" for name in ("faiss-cpu", "qdrant-edge-py") if list(metadata.distributions(name=name))]
    return f"qdrantd {ours}; hnswlib {hnswlib_flags[1].replace(';', ' ')}; prebuilt wheels: {', '.join(wheels)}"


def number(value: float | None, digits: str = ".4g") -> str:
    return "" if value is None else format(value, digits)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--index", type=Path, required=True)
    parser.add_argument("--server", type=Path, required=True)
    parser.add_argument("--searches", type=Path, required=True, nargs="+")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    index = [result | {"peer_name": "hnswlib"} for result in read(args.index)]
    searches = [result for path in args.searches for result in read(path)]
    results = [complete(result) for result in index + [with_baseline(result, index) for result in read(args.server)] + searches]
    if not results:
        raise SystemExit("no benchmark results to merge")
    args.out.write_text(json.dumps(results, indent=1) + "\n")
    print(f"machine: {machine()}\nflags:   {flags()}\n{'':44}{'qdrantd':>10} {'unit':9} {'recall':>6}{'baseline':>10} {'recall':>6} {'ratio':>6}")
    for result in results:
        print(f"{result['name']:44}{result['value']:10.4g} {result['unit']:9} {number(result['recall'], '.3f'):>6}"
              f"{number(result['peer']):>10} {number(result['peer_recall'], '.3f'):>6} {number(result['ratio'], '.2f'):>6}"
              f"  {result['peer_name'] or ''}".rstrip())
    print("Server results include HTTP and JSON; library baselines are called in process. A ratio above 1 means that qdrantd is faster.\n"
          f"Results written to {args.out}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
