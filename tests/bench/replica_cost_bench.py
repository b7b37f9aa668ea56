#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the CPU cost of a second replica: points ingested per CPU second on a two-peer cluster at replication factors 1 and 2.

The two factors alternate, and the result is the median of the per-round ratios, which limits the effect of other load on the machine.
"""

import argparse
import concurrent.futures
import itertools
import json
import os
import random
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.peer_group import PeerGroup  # noqa: E402
from support.peer_process import PeerProcess  # noqa: E402
from support.waiting import let_run  # noqa: E402

SIZE, BATCH, CLIENTS = 128, 100, 4


class DefaultPeer(PeerProcess):
    """A peer with the default Raft tick period instead of the short one that tests use."""

    def __init__(self, directory: Path, **options: object) -> None:
        super().__init__(directory, **options)
        del self.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"]


def cpu_seconds(cluster: PeerGroup) -> float:
    used = 0
    for peer in cluster:
        fields = Path(f"/proc/{peer.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        used += int(fields[11]) + int(fields[12])
    return used / os.sysconf("SC_CLK_TCK")


def batches(points: int) -> list[bytes]:
    rng = random.Random(1)
    return [json.dumps({"points": [{"id": number, "vector": [round(rng.gauss(0, 1), 4) for _ in range(SIZE)], "payload": {"n": number}}
                                   for number in range(begin, begin + BATCH)]}).encode() for begin in range(0, points, BATCH)]


def points_per_cpu_second(cluster: PeerGroup, bodies: list[bytes], factor: int) -> float:
    """Indexing is disabled, because each replica builds its own index. The last pause lets the replicas apply the final entries."""
    body = {"vectors": {"size": SIZE, "distance": "Dot"}, "shard_number": 2, "replication_factor": factor,
            "optimizers_config": {"indexing_threshold": 100_000_000}}
    assert cluster[0].client.put("/collections/c", body, timeout=60).result is True
    let_run(2)
    before = cpu_seconds(cluster)

    def send(item: tuple[int, bytes]) -> int:
        return cluster[item[0] % len(cluster)].client.request("PUT", "/collections/c/points?wait=true", raw=item[1]).status
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        assert set(pool.map(send, enumerate(bodies))) == {200}
    let_run(0.5)
    used = cpu_seconds(cluster) - before
    assert cluster[0].client.delete("/collections/c", timeout=60).result is True
    return len(bodies) * BATCH / used


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--points", type=int, default=20_000)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    bodies, directory, places = batches(options.points), Path(tempfile.mkdtemp(prefix="qdrantd-replica-cost-")), itertools.count()
    cluster = PeerGroup(lambda kind, **extra: kind(directory / f"peer{next(places)}", **extra), kind=DefaultPeer)
    throughputs: dict[int, list[float]] = {1: [], 2: []}
    try:
        cluster.form(2)
        points_per_cpu_second(cluster, bodies[:20], 2)
        for _ in range(options.rounds):
            for factor, speeds in throughputs.items():
                speeds.append(points_per_cpu_second(cluster, bodies, factor))
    finally:
        for peer in cluster:
            peer.kill()
        shutil.rmtree(directory, ignore_errors=True)
    ratios = [two / one for one, two in zip(throughputs[1], throughputs[2], strict=True)]
    print(json.dumps({"points_per_cpu_s": {factor: round(statistics.median(speeds)) for factor, speeds in throughputs.items()},
                      "factor_2_vs_1": round(statistics.median(ratios), 3), "rounds": [round(ratio, 3) for ratio in ratios]}))


if __name__ == "__main__":
    main()
