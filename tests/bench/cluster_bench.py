#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Benchmarks a three-peer cluster in network namespaces, with on-disk storage and default settings. Requires root.

Measures leader election after kill -9, collection creation latency, metadata throughput, idle CPU and network usage, and the extra
latency of a search through a peer that does not hold the shard.
"""

import argparse
import itertools
import json
import os
import random
import shutil
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.peer_group import PeerGroup  # noqa: E402
from support.peer_network import NetworkedPeer, network  # noqa: E402
from support.rest_client import RestClient  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402


class DefaultPeer(NetworkedPeer):
    """A peer with the default Raft tick period instead of the short one that tests use."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        del self.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"]


def percentile(values, fraction):
    return sorted(values)[min(len(values) - 1, int(len(values) * fraction))]


def elections(cluster, rounds):
    """Measures the time from kill -9 of the leader until both survivors agree on a new one, and until a metadata change commits."""
    known, changed = [], []
    for number in range(rounds):
        leader = cluster.wait_leader()
        others = [peer for peer in cluster if peer is not leader]
        start_time = time.monotonic()
        leader.kill()
        cluster.wait_leader(peers=others, other_than=leader, seconds=60)
        known.append(time.monotonic() - start_time)
        assert others[0].set_key("election", number).result is True
        changed.append(time.monotonic() - start_time)
        leader.start()
        cluster.wait_formed()
    return {"rounds": rounds, "leader_election_median_s": statistics.median(known), "leader_election_max_s": max(known),
            "change_commit_median_s": statistics.median(changed), "change_commit_max_s": max(changed)}


def creates(cluster, count):
    latencies = []
    for number in range(count):
        peer = cluster[number % 3]
        start_time = time.monotonic()
        assert peer.create(f"bench{number}").result is True
        latencies.append((time.monotonic() - start_time) * 1000)
        assert peer.client.delete(f"/collections/bench{number}").result is True
    return {"creates": count, "create_p50_ms": percentile(latencies, 0.5), "create_p99_ms": percentile(latencies, 0.99)}


def changes_per_second(cluster, clients, seconds):
    stop, done, numbers = threading.Event(), [0] * clients, itertools.count()

    def work(index):
        peer = cluster[index % 3]
        rest = RestClient(peer.host, peer.reserved_http_port)
        while not stop.is_set():
            assert rest.put(f"/cluster/metadata/keys/k{index}", next(numbers), wait=True).result is True
            done[index] += 1
    threads = [threading.Thread(target=work, args=(index,), daemon=True) for index in range(clients)]
    start_time = time.monotonic()
    for thread in threads:
        thread.start()
    let_run(seconds)
    stop.set()
    for thread in threads:
        thread.join(30)
    return {"clients": clients, "changes_per_s": sum(done) / (time.monotonic() - start_time)}


def searches(cluster, count, points=5000, size=128):
    """Searches a single shard alternately through the peer that holds it and through another peer, one request at a time."""
    rng = random.Random(1)
    body = {"vectors": {"size": size, "distance": "Dot"}, "shard_number": 1, "replication_factor": 1}
    assert cluster[0].client.put("/collections/searched", body).result is True
    for first in range(0, points, 500):
        batch = [{"id": i, "vector": [rng.uniform(-1, 1) for _ in range(size)]} for i in range(first, first + 500)]
        assert cluster[0].client.collection("searched").upsert(batch).status == 200
    holder = next(peer for peer in cluster if list((peer.storage / "collections").glob("*/0")))
    wait_until(lambda: holder.client.collection("searched").info().result["status"] == "green", "the points are indexed", 60)
    entry_peers = {"with": holder, "without": next(peer for peer in cluster if peer is not holder)}
    clients = {name: RestClient(peer.host, peer.reserved_http_port).collection("searched") for name, peer in entry_peers.items()}
    latencies = {name: [] for name in clients}
    for number in range(count):
        query = [rng.uniform(-1, 1) for _ in range(size)]
        for name in sorted(clients, reverse=number % 2 == 0):
            start_time = time.monotonic()
            response = clients[name].query(query=query, limit=10)
            latencies[name].append((time.monotonic() - start_time) * 1000)
            assert response.status == 200
    assert cluster[0].client.delete("/collections/searched").result is True
    results = {f"search_{name}_shard_p50_ms": percentile(times, 0.5) for name, times in latencies.items()}
    return {"searches": count, **results, "search_added_p50_ms": results["search_without_shard_p50_ms"]
            - results["search_with_shard_p50_ms"]}


def idle(cluster, seconds):
    def cpu_seconds():
        used = 0
        for peer in cluster:
            fields = Path(f"/proc/{peer.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
            used += int(fields[11]) + int(fields[12])
        return used / os.sysconf("SC_CLK_TCK")

    def sent_bytes():
        total = 0
        for peer in cluster:
            for line in Path(f"/proc/{peer.process.pid}/net/dev").read_text().splitlines():
                if line.strip().startswith("eth0:"):
                    total += int(line.split(":")[1].split()[8])
        return total
    cluster.wait_equal()
    cpu, sent, start_time = cpu_seconds(), sent_bytes(), time.monotonic()
    let_run(seconds)
    elapsed = time.monotonic() - start_time
    resident = [peer.resident_bytes() / 2 ** 20 for peer in cluster]
    return {"idle_cpu_percent_of_a_core_per_peer": (cpu_seconds() - cpu) / elapsed / 3 * 100,
            "idle_sent_bytes_per_s_per_peer": (sent_bytes() - sent) / elapsed / 3, "resident_mib_max": max(resident)}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--elections", type=int, default=50)
    parser.add_argument("--creates", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--searches", type=int, default=1000)
    parser.add_argument("--only-searches", action="store_true")
    parser.add_argument("--json", type=Path)
    options = parser.parse_args()
    directory, places = Path(tempfile.mkdtemp(prefix="qdrantd-cluster-")), itertools.count()
    with network(3) as net:
        def new_peer(kind, **extra):
            place = next(places)
            return kind(directory / f"peer{place}", net=net, place=place, **extra)
        cluster = PeerGroup(new_peer, kind=DefaultPeer)
        try:
            cluster.form(3)
            wait_until(lambda: all(peer.client.get("/readyz").status == 200 for peer in cluster), "all peers are ready")
            results = searches(cluster, options.searches)
            if not options.only_searches:
                results |= {**idle(cluster, options.seconds), **creates(cluster, options.creates),
                            **changes_per_second(cluster, 32, options.seconds), **elections(cluster, options.elections)}
        finally:
            for peer in cluster:
                peer.kill()
            shutil.rmtree(directory, ignore_errors=True)
    for name, value in results.items():
        print(f"{name:<42} {value:.3f}" if isinstance(value, float) else f"{name:<42} {value}")
    if options.json:
        options.json.write_text(json.dumps(results, indent=1))


if __name__ == "__main__":
    main()
