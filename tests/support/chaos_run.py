# SPDX-License-Identifier: Apache-2.0
"""One chaos run: forms a cluster, runs client traffic, injects and heals faults, and checks the recorded history."""

import contextlib
import itertools
import random
import threading
import time
from dataclasses import dataclass, field

from support.cluster_faults import ClusterFaults, PeerDisk
from support.file_systems import no_periodic_write_back
from support.peer_group import PeerGroup
from support.peer_network import NetworkedPeer, network
from support.point_checker import Undecided, excerpt, find_violations
from support.point_history import Clock, PointClient, merged
from support.replica_digests import wait_replicas_converged
from support.server_process import SANITIZER_REPORT
from support.shard_transfers import ShardTransfers
from support.waiting import let_run, wait_until

COLLECTION = "registers"
CLIENTS_PER_PEER = 4
POINTS = 96
STEADY_SECONDS = 6
FAULTS_PER_RUN = 4
STEADY_OPERATIONS_MIN = 600  # operations required before the first fault for the run to be meaningful
STEADY_SECONDS_MAX = 60  # the time limit for those operations, even on a busy machine
HEALED_SECONDS = 60
GAP_AFTER_SECONDS = 10


@dataclass
class Plan:
    """`faults` lists names from ClusterFaults in injection order. `seconds` is the minimum duration of client traffic."""

    faults: list
    seconds: float = 60
    peers: int = 3
    shards: int = 3
    factor: int = 2
    transfers: bool = False
    durability: str | None = None

    @classmethod
    def drawn(cls, seed, number, **chosen):
        """Returns the plan for run `number` of a seed.

        Two consecutive runs cover every fault once, in an order that depends on the seed. The next two runs add shard transfers, which need
        replication factor 2 so that one peer is free to be the target.
        """
        names = list(ClusterFaults.NAMES)
        random.Random(f"{seed}/faults").shuffle(names)
        begin = number * FAULTS_PER_RUN % len(names)
        transfers = number * FAULTS_PER_RUN // len(names) % 2 == 1
        return cls(**{"faults": names[begin:begin + FAULTS_PER_RUN], "transfers": transfers,
                      "factor": 2 if transfers else 2 + (seed + number) % 2, **chosen})


@dataclass
class Report:
    acknowledged_writes: int = 0
    acknowledged_reads: int = 0
    unacknowledged: int = 0
    steady_per_second: float = 0
    faults: list = field(default_factory=list)
    writes_again_seconds: float = 0
    convergence_seconds: float = 0
    transfers: str = "no transfers"
    wrong: list = field(default_factory=list)
    undecided: list = field(default_factory=list)

    def lines(self):
        yield (f"{self.acknowledged_writes} writes and {self.acknowledged_reads} reads acknowledged, {self.unacknowledged} writes without response; "
               f"{self.steady_per_second:.0f}/s before the faults; {self.transfers}")
        yield from (f"  {fault}" for fault in self.faults)
        yield (f"  after healing: writes through every peer in {self.writes_again_seconds:.1f} s, "
               f"replicas converged in {self.convergence_seconds:.1f} s; {len(self.wrong)} points wrong, {len(self.undecided)} undecided")


def _make_collection(cluster, plan):
    body = {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": plan.shards, "replication_factor": plan.factor,
            "write_consistency_factor": 1, "optimizers_config": {"flush_interval_sec": 1, "indexing_threshold": 1}}
    assert cluster[0].client.put(f"/collections/{COLLECTION}", body, timeout=30).result is True
    probe = {"points": [{"id": POINTS, "vector": [1, 1, 1, 1]}]}
    for peer in cluster:
        wait_until(lambda peer=peer: peer.client.put(f"/collections/{COLLECTION}/points", probe, wait=True, timeout=5).status == 200,
                   f"a first write through {peer.directory.name} succeeds", 30, poll=0.1)
    assert cluster[0].client.post(f"/collections/{COLLECTION}/points/delete", {"points": [POINTS]}, wait=True).status == 200


class ChaosRun:
    """`directory` receives the peers' logs and disks and must be empty. Requires root for namespaces and mounts."""

    def __init__(self, directory, plan, seed):
        self._directory, self._plan, self._seed = directory, plan, seed
        self.report = Report()

    def run(self):
        """Returns the report. Raises if the cluster does not recover or the run is inconclusive."""
        with contextlib.ExitStack() as stack:
            net = stack.enter_context(network(self._plan.peers))
            stack.enter_context(no_periodic_write_back())
            disks = [PeerDisk(self._directory / f"disk{n}") for n in range(self._plan.peers)]
            for disk in disks:
                disk.open()
                stack.callback(disk.close)
            numbers = itertools.count()

            def make(kind, **options):
                place = next(numbers)
                peer = kind(self._directory / f"peer{place}", net=net, place=place, storage=disks[place].mounted_at / "storage", **options)
                stack.callback(peer.kill)
                return peer
            # The disk space guard keeps twice the WAL capacity free.
            cluster = PeerGroup(make, self._plan.peers, kind=NetworkedPeer, durability=self._plan.durability,
                                settings={"QDRANT__STORAGE__WAL__WAL_CAPACITY_MB": "8"})
            _make_collection(cluster, self._plan)
            self._run_workload(net, cluster, disks)
            for peer in cluster:
                assert not SANITIZER_REPORT.search(peer.log_text()), peer.log_tail(100)
        return self.report

    def _run_workload(self, net, cluster, disks):
        stop, working, clock = threading.Event(), threading.Event(), Clock()
        working.set()
        numbers, points = itertools.count(1), list(range(POINTS))
        # In a split brain, a later payload update on one side replaces the whole point written earlier on the other side (last write wins).
        # No linearization explains that, so such runs make no payload updates.
        changes = "both_write" not in self._plan.faults
        clients = [PointClient(f"client {n} at {peer.directory.name}", peer, COLLECTION, points, self._seed.rng(f"client {n}"), numbers, clock, stop,
                               working, changes)
                   for n, peer in enumerate(list(cluster) * CLIENTS_PER_PEER)]
        # The probes are not started as threads. This thread calls them after all faults are healed.
        probes = [PointClient(f"probe at {peer.directory.name}", peer, COLLECTION, points, self._seed.rng("probe"), numbers, clock, stop)
                  for peer in cluster]
        faults = ClusterFaults(net, cluster, disks, COLLECTION, self._seed.rng("faults"))
        transfers = ShardTransfers(cluster, COLLECTION, self._plan.factor, self._seed.rng("transfers"), stop, working)
        threads = [*clients, transfers] if self._plan.transfers else list(clients)
        for client in clients:
            client.start()
        try:
            self._measure_steady(clock)
            if self._plan.transfers:
                transfers.start()
                wait_until(lambda: transfers.started or transfers.failure, "a transfer begins", HEALED_SECONDS, poll=0.1)
            self._inject(cluster, faults, clock, working)
            cluster.wait_formed()
            for probe in probes:
                wait_until(lambda: probe.write(0), f"a write {probe.name} succeeds", HEALED_SECONDS, poll=0.1)
            self.report.writes_again_seconds = time.monotonic() - faults.healed_at
        finally:
            stop.set()
            working.set()
            for thread in threads:
                if thread.ident:
                    thread.join(30)
        failures = [thread.failure for thread in threads if thread.failure]
        assert not failures, failures
        begin = time.monotonic()
        wait_replicas_converged(cluster, COLLECTION, HEALED_SECONDS, None if self._plan.transfers else self._plan.factor)
        self.report.convergence_seconds = time.monotonic() - begin
        # Add the final state of every point to the history.
        for probe in probes:
            for point in points:
                for strong in (True, False):
                    wait_until(lambda: probe.read(point, strong), f"a read {probe.name} succeeds", HEALED_SECONDS, poll=0.1)
        if self._plan.transfers:
            self.report.transfers = f"{transfers.started} transfers started, {transfers.ended} finished, {transfers.rejected} rejected"
            assert transfers.started, f"no transfer ran: {transfers.last_rejection}"
        self._check_history([*clients, *probes], faults, clock)

    def _measure_steady(self, clock):
        """Measures throughput before faults and before transfers, because each transfer briefly blocks writes to its shard."""
        begin = time.monotonic()
        let_run(STEADY_SECONDS)

        def done():
            return clock.count(begin, time.monotonic())
        wait_until(lambda: done() >= STEADY_OPERATIONS_MIN, lambda: f"inconclusive run: only {done()} operations before the first fault", STEADY_SECONDS_MAX, poll=0.1)
        self.report.steady_per_second = done() / (time.monotonic() - begin)

    def _inject(self, cluster, faults, clock, working):
        steady = time.monotonic()
        slot = max(0.0, self._plan.seconds - STEADY_SECONDS) / max(1, len(self._plan.faults))
        done, rng = [], self._seed.rng("comparisons")
        try:
            for number, name in enumerate(self._plan.faults):
                fault = faults.inject(name)
                done.append(fault)
                # Leave a fault-free interval, so that replicas can recover before the next fault.
                let_run(max(2.0, steady + slot * (number + 1) - time.monotonic()))
                # Wait for convergence only half of the time, so that the other faults hit replicas that are still lagging.
                if rng.random() < 0.5:
                    self._compare(cluster, fault, working)
        finally:
            faults.heal()
            now = time.monotonic()
            for fault, following in zip(done, [*(other.begin for other in done[1:]), now]):
                fault.gap = clock.longest_gap(fault.begin, min(following, fault.seen_until, fault.end + GAP_AFTER_SECONDS))
            self.report.faults = done

    @staticmethod
    def _compare(cluster, fault, working):
        """Pauses the clients, so that the replicas reach the same sequence number, and compares the replicas."""
        fault.seen_until = time.monotonic()
        working.clear()
        wait_replicas_converged(cluster, COLLECTION, HEALED_SECONDS)
        fault.convergence_seconds = time.monotonic() - fault.seen_until
        working.set()

    def _check_history(self, clients, faults, clock):
        self.report.acknowledged_writes, self.report.acknowledged_reads = clock.total()
        for point in range(POINTS):
            history = merged(clients, point, faults.without_quorum, faults.split)
            self.report.unacknowledged += sum(one.open for one in history)
            try:
                violations = find_violations(history)
            except Undecided as undecided:
                self.report.undecided.append(f"point {point}: {undecided}")
                continue
            if violations:
                shown = "\n".join(str(one) for one in sorted(history, key=lambda one: one.began))
                self.report.wrong.append(f"point {point}: {violations[0]}\n{excerpt(history)}\n-- full history\n{shown}")
