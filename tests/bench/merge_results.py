#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes one table of what index, server and searches were measured to take, each beside its peer, with the machine and the flags.

The whole server has no peer of its own: its processor time is compared with what hnswlib, measured by the index benchmark in the same
run, needed to build the same graph and to answer one search at the same recall. A ratio says how many times as good as its peer ours is.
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
Figure = dict[str, Any]

# Figure of the server -> the figure of the index benchmark whose peer it is compared with; the same ef_construct.
PEERS = {
    "server_cpu_until_indexed": "build_cpu_seconds_efc100",
    "server_cpu_per_search_at_recall_0.99": "search_efc100_cpu_ms_at_recall_0.99",
}
SECONDS = {"s": 1.0, "ms": 1e-3, "us": 1e-6}


def read(path: Path) -> list[Figure]:
    return json.loads(path.read_text()) if path.is_file() else []


def with_peer(figure: Figure, index: list[Figure]) -> Figure:
    wanted = PEERS.get(figure["name"])
    for other in index:
        if other["name"] == wanted and other["peer"]:
            return figure | {"peer": other["peer"] * SECONDS[other["unit"]] / SECONDS[figure["unit"]], "peer_name": "hnswlib"}
    return figure


def complete(figure: Figure) -> Figure:
    """With all fields, and the ratio."""
    value, peer = figure["value"], figure.get("peer") or None
    ratio = None if peer is None else value / peer if figure["unit"].endswith("/s") else peer / value
    recall = figure.get("recall") or None
    return {"name": figure["name"], "value": value, "unit": figure["unit"], "recall": recall, "peer": peer,
            "peer_name": figure.get("peer_name") if peer else None, "peer_recall": figure.get("peer_recall", recall) if peer else None, "ratio": ratio}


def machine() -> str:
    """The processor, with the instructions for vectors that it has."""
    told = Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*: (.*)", told, re.MULTILINE)
    flags = set(re.findall(r"\w+", (re.search(r"^flags\s*:(.*)", told, re.MULTILINE) or [""])[0]))
    sets = [name for name in ("avx2", "avx_vnni", "avx512f", "avx512_vnni") if name in flags]
    return f"{model[1] if model else platform.machine()}, {len(os.sched_getaffinity(0))} cores, {' '.join(sets)}, Linux {platform.release()}"


def flags() -> str:
    presets = json.loads((REPOSITORY / "CMakePresets.json").read_text())["configurePresets"]
    ours = next(preset for preset in presets if preset["name"] == "release")["cacheVariables"]["CMAKE_CXX_FLAGS_RELEASE"]
    peers = re.search(r'hnswlib_peer.cpp PROPERTIES COMPILE_OPTIONS "([^"]*)"', (REPOSITORY / "src/index/CMakeLists.txt").read_text())
    assert peers is not None
    wheels = [f"{name} {metadata.version(name)}" for name in ("faiss-cpu", "qdrant-edge-py") if list(metadata.distributions(name=name))]
    return f"ours {ours}; hnswlib {peers[1].replace(';', ' ')}; as published: {', '.join(wheels)}"


def number(value: float | None, digits: str = ".4g") -> str:
    return "" if value is None else format(value, digits)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--index", type=Path, required=True)
    parser.add_argument("--server", type=Path, required=True)
    parser.add_argument("--searches", type=Path, required=True, nargs="+")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    index = [figure | {"peer_name": "hnswlib"} for figure in read(args.index)]
    searches = [figure for path in args.searches for figure in read(path)]
    results = [complete(figure) for figure in index + [with_peer(figure, index) for figure in read(args.server)] + searches]
    if not results:
        raise SystemExit("no figures to join")
    args.out.write_text(json.dumps(results, indent=1) + "\n")
    print(f"machine: {machine()}\nflags:   {flags()}\n{'':44}{'ours':>10} {'unit':9} {'recall':>6}{'peer':>10} {'recall':>6} {'ratio':>6}")
    for figure in results:
        print(f"{figure['name']:44}{figure['value']:10.4g} {figure['unit']:9} {number(figure['recall'], '.3f'):>6}"
              f"{number(figure['peer']):>10} {number(figure['peer_recall'], '.3f'):>6} {number(figure['ratio'], '.2f'):>6}"
              f"  {figure['peer_name'] or ''}".rstrip())
    print(f"Servers answer over HTTP in JSON; their peers are called within a process. A ratio above 1 is in our favour.\nwritten: {args.out}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
