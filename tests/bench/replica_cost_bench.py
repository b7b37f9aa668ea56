#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a second copy costs: points uploaded per second of processor time, of both processes of a cluster of two, with one and with two
copies of each shard. Rounds of both follow each other, and the median of their ratios counts, for the machine may be busy with other things."""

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
    """With the ticks that an operator has."""

    def __init__(self, folder: Path, **options: object) -> None:
        super().__init__(folder, **options)
        del self.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"]


def cpu_seconds(cluster: PeerGroup) -> float:
    used = 0
    for peer in cluster:
        fields = Path(f"/proc/{peer.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        used += int(fields[11]) + int(fields[12])
    return used / os.sysconf("SC_CLK_TCK")


def batches(points: int) -> list[bytes]:
    chance = random.Random(1)
    return [json.dumps({"points": [{"id": number, "vector": [round(chance.gauss(0, 1), 4) for _ in range(SIZE)], "payload": {"n": number}}
                                   for number in range(begin, begin + BATCH)]}).encode() for begin in range(0, points, BATCH)]


def points_per_cpu_second(cluster: PeerGroup, bodies: list[bytes], factor: int) -> float:
    """The graphs are left out: what building them costs, every copy pays for itself. Copies apply the last entries a moment later."""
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
    bodies, folder, places = batches(options.points), Path(tempfile.mkdtemp(prefix="qdrantd-copy-cost-")), itertools.count()
    cluster = PeerGroup(lambda kind, **more: kind(folder / f"peer{next(places)}", **more), kind=DefaultPeer)
    found: dict[int, list[float]] = {1: [], 2: []}
    try:
        cluster.form(2)
        points_per_cpu_second(cluster, bodies[:20], 2)
        for _ in range(options.rounds):
            for factor, speeds in found.items():
                speeds.append(points_per_cpu_second(cluster, bodies, factor))
    finally:
        for peer in cluster:
            peer.kill()
        shutil.rmtree(folder, ignore_errors=True)
    ratios = [two / one for one, two in zip(found[1], found[2], strict=True)]
    print(json.dumps({"points_per_cpu_s": {factor: round(statistics.median(speeds)) for factor, speeds in found.items()},
                      "factor_2_against_1": round(statistics.median(ratios), 3), "rounds": [round(ratio, 3) for ratio in ratios]}))


if __name__ == "__main__":
    main()
