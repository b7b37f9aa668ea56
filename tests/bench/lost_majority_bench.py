#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures how long writes are unavailable when one of two peers is killed, and checks that the survivor has every acknowledged write.

The peers use default settings. One client writes continuously, alternating between the peers until one of them is killed.
"""

import argparse
import json
import shutil
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.peer_group import PeerGroup  # noqa: E402
from support.peer_process import PeerProcess  # noqa: E402
from support.replica_digests import wait_replicas_converged  # noqa: E402
from support.rest_client import NoResponse  # noqa: E402


class DefaultPeer(PeerProcess):
    """A peer with the default Raft tick period instead of the short one that tests use."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.settings.pop("QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS", None)


def write(peer: PeerProcess, number: int) -> bool:
    body = {"points": [{"id": number, "vector": [number % 7 + 1, 1]}]}
    try:
        return peer.client.put("/collections/c/points", body, wait=True).status == 200
    except NoResponse:
        return False


def ids(peer: PeerProcess) -> set[int]:
    found: set[int] = set()
    offset = None
    while True:
        body: dict[str, Any] = {"limit": 10_000, "with_payload": False}
        if offset is not None:
            body["offset"] = offset
        page = peer.client.post("/collections/c/points/scroll", body).result
        found |= {one["id"] for one in page["points"]}
        offset = page["next_page_offset"]
        if offset is None:
            return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=20)
    options = parser.parse_args()
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-lost-majority-"))
    count = iter(range(10))
    cluster = PeerGroup(lambda kind, **extra: kind(directory / f"peer{next(count)}", **extra), kind=DefaultPeer)
    pauses, missing, acknowledged, number = [], 0, set(), 0
    try:
        cluster.form(2)
        body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 2}
        assert cluster[0].client.put("/collections/c", body).result is True
        for round_number in range(options.rounds):
            survivor, victim = cluster[round_number % 2], cluster[1 - round_number % 2]
            until = time.monotonic() + 1
            while time.monotonic() < until:
                number += 1
                if write((survivor, victim)[number % 2], number):
                    acknowledged.add(number)
            victim.kill()
            killed = last = time.monotonic()
            # Each shard fails over independently, so the result is the longest gap between two successful writes.
            pause = 0.0
            while last < killed + 6 or pause == 0.0:
                number += 1
                if write(survivor, number):
                    acknowledged.add(number)
                    now = time.monotonic()
                    pause, last = max(pause, now - last), now
            pauses.append(pause)
            missing += len(acknowledged - ids(survivor))
            victim.start(60)
            wait_replicas_converged(cluster, "c", replicas=2)
            print(f"round {round_number}: writes resumed after {pause:.2f} s", flush=True)
    finally:
        for peer in cluster:
            peer.kill()
        shutil.rmtree(directory, ignore_errors=True)
    print(json.dumps({"rounds": len(pauses), "seconds_median": round(statistics.median(pauses), 2), "seconds_worst": round(max(pauses), 2),
                      "acknowledged": len(acknowledged), "missing_on_survivor": missing}))
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
