#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plots recall@10 against searches per CPU second for qdrantd, Qdrant Edge, faiss and Milvus, over a range of `ef`.

The engines are set up as in searches_bench.py. They take turns at each `ef`, because the speed of the machine drifts.
"""

import argparse
import sys
import time
from pathlib import Path
from statistics import median

import faiss
from matplotlib.figure import Figure
from matplotlib.ticker import NullFormatter, ScalarFormatter

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from milvus_baseline import milvus_baseline  # noqa: E402
from searches_bench import Case, Clock, Search, faiss_search, microseconds, our_server, qdrant_edge_search  # noqa: E402
from support import shared_data  # noqa: E402

EF_VALUES = (10, 16, 32, 64, 128, 256, 512)
ROUNDS = 3
LOWEST_RECALL_SHOWN = 0.85

Curve = list[tuple[float, float]]  # recall, searches per CPU second


def measure(case: Case) -> dict[str, Curve]:
    graph = faiss.IndexHNSWFlat(case.data.vectors.shape[1], 16, faiss.METRIC_INNER_PRODUCT)
    graph.hnsw.efConstruction = 100
    with our_server(case) as (ours, _, our_clock), qdrant_edge_search(case) as edge, milvus_baseline() as milvus:
        milvus.load(case.data.vectors, case.filter_values)
        engines: dict[str, tuple[Search, Clock]] = {
            "qdrantd (server, REST)": (ours, our_clock),
            "Qdrant Edge (library)": (edge, time.process_time),
            "faiss HNSW (library)": (faiss_search(case, graph), time.process_time),
            "Milvus 2.3 (server, gRPC)": (lambda query, _filter, _exact: milvus.search(case.data.queries[query], ""), milvus.cpu_seconds),
        }
        curves: dict[str, Curve] = {name: [] for name in engines}
        for ef in EF_VALUES:
            case.hnsw_ef = graph.hnsw.efSearch = milvus.ef = ef
            rounds = [{name: microseconds(*engine, case, None, False) for name, engine in engines.items()} for _ in range(ROUNDS)]
            for name, (search, _) in engines.items():
                recall, rate = case.recall(search, None, False), 1e6 / median(times[name] for times in rounds)
                curves[name].append((recall, rate))
                print(f"{name:28} ef {ef:4}  recall {recall:.4f}  {rate:7.0f} searches per CPU second", flush=True)
    return curves


def plot(curves: dict[str, Curve], title: str, path: Path) -> None:
    figure = Figure(figsize=(7, 3.6), layout="constrained")
    axes = figure.subplots()
    for (name, curve), marker in zip(curves.items(), "os^D"):
        axes.plot(*zip(*curve), marker=marker, markersize=4, label=name)
    axes.set(title=title, xlabel="Recall@10", ylabel="Searches per CPU second", xlim=(LOWEST_RECALL_SHOWN, 1), yscale="log")
    rates = [rate for curve in curves.values() for _, rate in curve]
    axes.set_yticks([tick * 10**power for power in range(6) for tick in (1, 2, 5) if min(rates) <= tick * 10**power <= max(rates)])
    axes.yaxis.set_major_formatter(ScalarFormatter())
    axes.yaxis.set_minor_formatter(NullFormatter())
    axes.grid(alpha=0.3)
    axes.legend(loc="upper right", ncols=2, fontsize="small")
    path.parent.mkdir(parents=True, exist_ok=True)
    figure.savefig(path, metadata={"Date": None})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--plot", type=Path, default=Path("build/bench/recall.svg"))
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    parser.add_argument("--queries", type=int, default=500)
    args = parser.parse_args()
    case = Case(shared_data.load(args.limit), args.queries)
    points, dimensions = case.data.vectors.shape
    plot(measure(case), f"{points:,} vectors of {dimensions} dimensions, no filter", args.plot)


if __name__ == "__main__":
    main()
