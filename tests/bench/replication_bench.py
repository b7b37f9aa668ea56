#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Benchmarks replicated shards on three peers in network namespaces, with on-disk storage and default settings. Requires root.

Measures write unavailability and failed searches after kill -9 and SIGTERM, recovery time by the number of missed writes and for a full
resync, reads and ingest at replication factors 1, 2 and 3, shard transfers, and search throughput of three peers against one.
Each ratio is the median over several pairs of consecutive rounds, which limits the effect of other load on the machine.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import json
import os
import shutil
import signal
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

import numpy

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.peer_group import PeerGroup  # noqa: E402
from support.peer_network import NetworkedPeer, network  # noqa: E402
from support.replica_digests import compare_replicas, wait_replicas_converged  # noqa: E402
from support.rest_client import NoResponse, RestClient  # noqa: E402
from support.shared_data import load  # noqa: E402
from support.steady_writer import start_writers  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

SIZE, BATCH, LOADERS = 128, 100, 4


class DefaultPeer(NetworkedPeer):
    """A peer with the default Raft tick period instead of the short one that tests use."""

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        del self.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"]


@contextlib.contextmanager
def peers(count, **settings):
    directory, places = Path(tempfile.mkdtemp(prefix="qdrantd-replication-")), itertools.count()
    with network(count) as net:
        def new_peer(kind, **extra):
            place = next(places)
            peer = kind(directory / f"peer{place}", net=net, place=place, **extra)
            peer.settings.update(settings)
            return peer
        cluster = PeerGroup(new_peer, kind=DefaultPeer)
        try:
            cluster.form(count)
            wait_until(lambda: all(peer.client.get("/readyz").status == 200 for peer in cluster), "all peers are ready")
            yield cluster
        finally:
            for peer in cluster:
                peer.kill()
            shutil.rmtree(directory, ignore_errors=True)


def client(peer):
    return RestClient(peer.host, peer.reserved_http_port, timeout=60, retry=False)


def percentile(values, fraction):
    return sorted(values)[min(len(values) - 1, int(len(values) * fraction))]


def cpu_seconds(cluster):
    used = 0
    for peer in cluster:
        fields = Path(f"/proc/{peer.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        used += int(fields[11]) + int(fields[12])
    return used / os.sysconf("SC_CLK_TCK")


def create(cluster, factor, shards=3, **extra):
    """Creates the collection with indexing effectively disabled, because each replica builds its own index."""
    body = {"vectors": {"size": SIZE, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor,
            "optimizers_config": {"indexing_threshold": 100_000_000}, **extra}
    assert cluster[0].client.put("/collections/c", body, timeout=30).result is True


def drop(cluster):
    assert cluster[0].client.delete("/collections/c").result is True


def batches(first, count, seed=1, size=BATCH, dimensions=SIZE):
    vectors = numpy.random.default_rng(seed).standard_normal((count, dimensions)).astype(numpy.float32).round(4)
    return [json.dumps({"points": [{"id": first + i, "vector": vectors[i].tolist(), "payload": {"n": i}}
                                   for i in range(begin, min(begin + size, count))]}).encode()
            for begin in range(0, count, size)]


def touch_memory():
    """Pre-faults free memory, so that every round starts from the same state.

    In a virtual machine, the first write to a page is five times slower than later ones (2 GB/s against 11 GB/s), because the host must
    provide the page. This would penalize higher replication factors, which touch more pages.
    """
    numpy.ones(5 * 2**29 // 8)


def upload(cluster, bodies):
    """Sends all bodies with wait=true from LOADERS clients, round-robin over the peers."""
    pending = iter(list(enumerate(bodies)))
    lock = threading.Lock()

    def work(_number):
        clients = [client(peer) for peer in cluster]
        while True:
            with lock:
                item = next(pending, None)
            if item is None:
                return
            response = clients[item[0] % len(clients)].request("PUT", "/collections/c/points?wait=true", raw=item[1])
            assert response.status == 200, str(response)
    with concurrent.futures.ThreadPoolExecutor(LOADERS) as pool:
        list(pool.map(work, range(LOADERS)))


def data_batches(data):
    return [('{"points": [' + ", ".join(f'{{"id": {i}, "vector": {json.dumps(data.vectors[i].round(6).tolist())}, "payload": {data.payloads[i]}}}'
                                        for i in range(begin, min(begin + BATCH, len(data)))) + "]}").encode()
            for begin in range(0, len(data), BATCH)]


def uploads(cluster, points, rounds):
    """Measures ingest of random 128- and 1536-dimensional vectors in batches of 100 and 1000, and of the shared embeddings with
    payloads."""
    data, large_count = load(points), points // 8
    kinds = {"upload": (SIZE, batches(0, points), points),
             "upload_by_1000": (SIZE, batches(0, points, size=1000), points),
             "upload_1536": (1536, batches(0, large_count, dimensions=1536), large_count),
             "upload_1536_by_1000": (1536, batches(0, large_count, size=1000, dimensions=1536), large_count),
             "upload_data": (data.vectors.shape[1], data_batches(data), len(data))}
    results = {}
    for name, (size, bodies, count) in kinds.items():
        speeds, costs = {1: [], 2: [], 3: []}, {1: [], 2: [], 3: []}
        for _ in range(rounds):
            for factor in speeds:
                create(cluster, factor, vectors={"size": size, "distance": "Dot"})
                touch_memory()
                cpu, start_time = cpu_seconds(cluster), time.monotonic()
                upload(cluster, bodies)
                speeds[factor].append(count / (time.monotonic() - start_time))
                costs[factor].append(count / (cpu_seconds(cluster) - cpu))
                drop(cluster)
        for factor, values in costs.items():
            results |= {f"{name}_factor{factor}_points_per_s": statistics.median(speeds[factor]),
                        f"{name}_factor{factor}_points_per_cpu_s": statistics.median(values)}
            if factor > 1:
                results[f"{name}_factor{factor}_per_cpu_vs_factor1"] = statistics.median(
                    one / unreplicated for one, unreplicated in zip(values, costs[1], strict=True))
    return results


def read_times(cluster, count):
    clients, durations = [client(peer).collection("c") for peer in cluster], []
    for number in range(count):
        start_time = time.monotonic()
        response = clients[number % len(clients)].retrieve([number % 1000])
        durations.append((time.monotonic() - start_time) * 1000)
        assert response.status == 200, str(response)
    return durations


@contextlib.contextmanager
def writing(cluster, pause):
    """Runs a client that keeps overwriting the first 1000 points in batches of 100."""
    stop, bodies = threading.Event(), batches(0, 1000, seed=2)

    def write():
        rest = client(cluster[0])
        for body in itertools.cycle(bodies):
            if stop.is_set():
                return
            assert rest.request("PUT", "/collections/c/points?wait=true", raw=body).status == 200
            stop.wait(pause)
    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    try:
        yield
    finally:
        stop.set()
        writer.join(30)


def reads(cluster, count, rounds):
    """Measures the latency of retrieving points by ID, one request at a time, round-robin over the peers.

    It is measured without writes, with a concurrent writer at full speed, and with a writer that pauses 20 ms between requests.
    At replication factor 1, no read waits for another replica.
    """
    kinds, durations = {"no_writes": None, "during_writes": 0, "during_paced_writes": 0.02}, {}
    for _ in range(rounds):
        for factor in (1, 3):
            create(cluster, factor)
            upload(cluster, batches(0, 1000))
            read_times(cluster, 300)
            for kind, pause in kinds.items():
                with contextlib.nullcontext() if pause is None else writing(cluster, pause):
                    times = read_times(cluster, count)
                durations.setdefault((kind, factor), []).append([percentile(times, 0.5), percentile(times, 0.99)])
            drop(cluster)
    results = {}
    for kind in kinds:
        for index, name in enumerate(("p50", "p99")):
            unreplicated, replicated = ([one[index] for one in durations[kind, factor]] for factor in (1, 3))
            results |= {f"read_factor1_{kind}_{name}_ms": statistics.median(unreplicated),
                        f"read_factor3_{kind}_{name}_ms": statistics.median(replicated),
                        f"read_{kind}_added_{name}_ms": statistics.median(b - a for a, b in zip(unreplicated, replicated, strict=True))}
    return results


class Searcher(threading.Thread):
    """Searches round-robin over the peers. A failed request is retried once, through the next peer."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self._clients = [client(peer) for peer in cluster]
        self.done, self.retried, self.failed, self.stop_requested = 0, 0, [], threading.Event()

    def _search(self, number):
        try:
            response = self._clients[number % len(self._clients)].request(
                "POST", "/collections/c/points/query", {"query": [1.0] * SIZE, "limit": 3})
            return "" if response.status == 200 else str(response)
        except NoResponse as error:
            return str(error)

    def run(self):
        for number in itertools.count():
            if self.stop_requested.wait(0.002):
                return
            if self._search(number):
                self.retried += 1
                if failure := self._search(number + 1):
                    self.failed.append(failure)
            self.done += 1


def pauses(cluster, rounds):
    """Measures write unavailability after kill -9: the longest time that any of 12 points on 3 shards could not be written.

    Every third kill hits the Raft leader, so that the failover also needs an election.
    """
    create(cluster, 2)
    found = {"leader": [], "other": []}
    searcher = Searcher(cluster)
    searcher.start()
    for number in range(rounds):
        wait_replicas_converged(cluster, "c", replicas=2)
        leader, kind = cluster.wait_leader(), "other" if number % 3 else "leader"
        victim = leader if kind == "leader" else [peer for peer in cluster if peer is not leader][number % 2]
        writers = start_writers(12, SIZE, [peer for peer in cluster if peer is not victim])
        killed = time.monotonic()
        victim.kill()
        wait_until(lambda: all(writer.acknowledged[-1] > killed + 0.5 for writer in writers), "all writers make progress again", 60)
        let_run(1)
        for writer in writers:
            writer.end()
        found[kind].append(max(writer.longest_pause(killed, time.monotonic()) for writer in writers))
        victim.start(60)
        cluster.wait_formed()
    searcher.stop_requested.set()
    searcher.join(120)
    drop(cluster)
    results = {"kills": rounds, "searches_during_kills": searcher.done, "searches_retried": searcher.retried,
               "searches_failed": len(searcher.failed)}
    print("\n".join(searcher.failed[:5]), end="\n" if searcher.failed else "")
    for name, values in (*found.items(), ("all", [*found["leader"], *found["other"]])):
        results |= {f"write_pause_{name}_median_s": statistics.median(values), f"write_pause_{name}_max_s": max(values)}
    return results


def stops(cluster, rounds):
    """Measures write unavailability during a graceful shutdown (SIGTERM), for 12 points on 3 shards.

    Writes go round-robin over all peers, including the one that stops. The longest pause in an equally long period before the signal is the
    baseline. Every third shutdown hits the Raft leader.
    """
    create(cluster, 2)
    found, baseline, durations, failed = [], [], [], []
    for number in range(rounds):
        wait_replicas_converged(cluster, "c", replicas=2)
        leader = cluster.wait_leader()
        victim = leader if number % 3 == 0 else [peer for peer in cluster if peer is not leader][number % 2]
        writers = start_writers(12, SIZE, cluster)
        start_time = time.monotonic()
        let_run(1.5)
        signalled = time.monotonic()
        victim.stop()
        durations.append(time.monotonic() - signalled)
        let_run(1)
        ended = time.monotonic()
        for writer in writers:
            writer.end()
        found.append(max(writer.longest_pause(signalled, ended) for writer in writers))
        baseline.append(max(writer.longest_pause(start_time, signalled) for writer in writers))
        failed += [failure for writer in writers for failure in writer.failed]
        victim.start(60)
        cluster.wait_formed()
    drop(cluster)
    print("\n".join(failed[:5]), end="\n" if failed else "")
    return {"stops": rounds, "stop_duration_median_s": statistics.median(durations), "write_pause_stop_median_s": statistics.median(found),
            "write_pause_stop_max_s": max(found), "write_pause_baseline_median_s": statistics.median(baseline),
            "write_pause_baseline_max_s": max(baseline), "writes_failed_during_stops": len(failed)}


def recovery(cluster, missed, killed=True):
    """Returns the seconds from restarting a killed peer, or resuming a paused one, until all replicas are Active.

    An Active replica has every acknowledged write. That the replicas are identical is checked after the measurement.
    """
    wait_replicas_converged(cluster, "c", replicas=2)
    victim, others = cluster[1], [cluster[0], cluster[2]]
    if killed:
        victim.kill()
    else:
        victim.process.send_signal(signal.SIGSTOP)
    wait_until(lambda: "do not respond" not in compare_replicas(others, "c"), "the other peers respond", 20)
    upload(others, batches(0, missed, seed=missed))
    cluster.wait_leader(peers=others)
    let_run(3)

    def states():
        info = others[0].client.get("/collections/c/cluster").result
        return [replica["state"] for replica in [*info["local_shards"], *info["remote_shards"]]]
    wait_until(lambda: "Dead" in states(), "the victim's replicas are marked Dead")
    touch_memory()
    start_time = time.monotonic()
    if killed:
        victim.launch()
    else:
        victim.process.send_signal(signal.SIGCONT)
    wait_until(lambda: set(states()) == {"Active"}, "all replicas are Active again", 300, poll=0.01)
    duration = time.monotonic() - start_time
    wait_replicas_converged(cluster, "c", replicas=2, seconds=300)
    cluster.wait_formed()
    return duration


def median_recovery(cluster, missed, rounds, **options):
    return statistics.median(recovery(cluster, missed, **options) for _ in range(rounds))


def recoveries(points):
    """Measures recovery for several fractions of missed points, and for a full resync when the log no longer covers the gap.

    The `recovery_*` results are for a killed peer and include its startup. The `return_*` results are for a peer that was only paused.
    """
    results = {}
    with peers(3) as cluster:
        create(cluster, 2)
        upload(cluster, batches(0, points))
        for percent, rounds in ((0, 1), (1, 3), (10, 1), (50, 1)):
            results[f"recovery_{percent}_percent_missed_s"] = median_recovery(cluster, points * percent // 100, rounds)
        results["return_1_percent_missed_s"] = median_recovery(cluster, points // 100, 3, killed=False)
    with peers(3, QDRANT__CLUSTER__REPLICATION__LOG_TAIL_MB="0", QDRANT__STORAGE__OPTIMIZERS__FLUSH_INTERVAL_SEC="1") as cluster:
        create(cluster, 2)
        upload(cluster, batches(0, points))
        # The peer misses so many writes that they exceed even the part of the log that is retained for a restart.
        results["recovery_full_resync_s"] = median_recovery(cluster, points // 10, 3)
        results["return_full_resync_s"] = median_recovery(cluster, points // 10, 3, killed=False)
        resyncs = cluster[1].log_text().count("snapshot_transfer_finished")
        assert resyncs >= 6 * 2, f"only {resyncs} replicas were recovered by snapshot transfer"
    return results | {f"{kind}_1_percent_vs_full_resync": results[f"{kind}_1_percent_missed_s"] / results[f"{kind}_full_resync_s"]
                      for kind in ("recovery", "return")}


def transfers(cluster, points, rounds):
    """Measures the transfer of one shard to another peer, and the search latency on the source peer during the transfer."""
    create(cluster, 1, shards=1)
    upload(cluster, batches(0, points))
    path = "/collections/c/cluster"
    source = next(peer for peer in cluster if peer.client.get(path).result["local_shards"])
    target = next(peer for peer in cluster if peer is not source)
    rest = client(source).collection("c")
    queries = numpy.random.default_rng(7).standard_normal((500, SIZE)).astype(numpy.float32).round(4).tolist()
    before, during, durations = [], [], []

    def search(number):
        start_time = time.monotonic()
        assert rest.query(query=queries[number % 500], limit=10).status == 200
        return (time.monotonic() - start_time) * 1000

    def transfer_finished():
        found = target.client.get(path).result
        return not found["shard_transfers"] and any(replica["state"] == "Active" for replica in found["local_shards"])
    for _ in range(rounds):
        before += [search(number) for number in range(500)]
        change = {"shard_id": 0, "from_peer_id": source.id, "to_peer_id": target.id}
        ended, start_time = threading.Event(), time.monotonic()
        assert source.client.post(path, {"replicate_shard": change}).result is True

        def wait_for_transfer():
            wait_until(transfer_finished, "the transfer has finished", 300, 0.02)
            durations.append(time.monotonic() - start_time)
            ended.set()
        waiter = threading.Thread(target=wait_for_transfer, daemon=True)
        waiter.start()
        for number in itertools.count():
            if ended.is_set() or not waiter.is_alive():
                break
            during.append(search(number))
        waiter.join()
        assert source.client.post(path, {"drop_replica": {"shard_id": 0, "peer_id": target.id}}).result is True
        wait_until(lambda: not target.client.get(path).result["local_shards"], "the replica is dropped", 30)
    drop(cluster)
    elapsed = statistics.median(durations)
    return {"transfer_s": elapsed, "transfer_points_per_s": points / elapsed, "transfer_vectors_mb_per_s": points * SIZE * 4 / 1e6 / elapsed,
            "search_before_transfer_p99_ms": percentile(before, 0.99), "search_during_transfer_p99_ms": percentile(during, 0.99)}


def searches(peer_count, points, seconds, layouts):
    """Measures search throughput and server CPU time per search on an indexed collection, with 8 clients spread over the peers."""
    results = {}
    with peers(peer_count) as cluster:
        for shards, factor in layouts:
            create(cluster, factor, shards, optimizers_config={"indexing_threshold": 1000})
            upload(cluster, batches(0, points))
            wait_until(lambda: all(peer.client.collection("c").info().result["status"] == "green" for peer in cluster),
                       "the collection is green", 240, 0.2)
            queries = [json.dumps({"query": query, "limit": 10}).encode() for query in numpy.random.default_rng(5).standard_normal(
                (500, SIZE)).astype(numpy.float32).round(4).tolist()]
            stop, done = threading.Event(), [0] * 8

            def work(index):
                rest = client(cluster[index % peer_count])
                for number in itertools.count(index * 61):
                    if stop.is_set():
                        return
                    response = rest.request("POST", "/collections/c/points/query", raw=queries[number % 500])
                    assert response.status == 200, str(response)
                    done[index] += 1
            cpu, start_time = cpu_seconds(cluster), time.monotonic()
            threads = [threading.Thread(target=work, args=(index,), daemon=True) for index in range(8)]
            for thread in threads:
                thread.start()
            let_run(seconds)
            stop.set()
            for thread in threads:
                thread.join(30)
            elapsed, used = time.monotonic() - start_time, cpu_seconds(cluster) - cpu
            name = f"search_{peer_count}_peers_{shards}_shards_factor{factor}"
            results |= {f"{name}_per_s": sum(done) / elapsed, f"{name}_cpu_ms_per_request": used / sum(done) * 1000}
            drop(cluster)
    return results


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--points", type=int, default=20_000)
    parser.add_argument("--reads", type=int, default=3000)
    parser.add_argument("--kills", type=int, default=30)
    parser.add_argument("--stops", type=int, default=20)
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--rounds", type=int, default=5, help="rounds of uploads, reads and transfers")
    parser.add_argument("--only", choices=["uploads", "reads", "pauses", "stops", "transfers", "recoveries", "searches"])
    options = parser.parse_args()
    parts = {"uploads": lambda cluster: uploads(cluster, options.points, options.rounds),
             "reads": lambda cluster: reads(cluster, options.reads, options.rounds),
             "pauses": lambda cluster: pauses(cluster, options.kills),
             "stops": lambda cluster: stops(cluster, options.stops),
             "transfers": lambda cluster: transfers(cluster, options.points, options.rounds)}
    results = {}
    for name, measure in parts.items():
        if options.only in (None, name):
            with peers(3) as cluster:
                results |= measure(cluster)
    if options.only in (None, "recoveries"):
        results |= recoveries(options.points)
    if options.only in (None, "searches"):
        results |= searches(1, options.points, options.seconds, [(1, 1)])
        results |= searches(3, options.points, options.seconds, [(3, 1), (1, 3), (3, 3)])
    for name, value in results.items():
        print(f"{name:<50} {value:.3f}" if isinstance(value, float) else f"{name:<50} {value}")


if __name__ == "__main__":
    main()
