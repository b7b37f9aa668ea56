# SPDX-License-Identifier: Apache-2.0
"""Runs one seed: forms a cluster, then repeats steps of faults, recovery and audit until one of them yields a finding."""

import contextlib
import json
import math
import random
import re
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from model import audit, checker, history, indexes, operations, plan
from model.checker import Finding
from model.context import COLLECTIONS, KEYED_COLLECTION, Context
from model.convergence import wait_converged, wait_healthy
from model.faults import FAULTS
from model.history import HealthProbe, History, Note, QuorumLoss, alias_entry
from model.testbed import Peer, Testbed, call, peer_id
from model.workload import Workload
from support.server_process import SANITIZER_REPORT
from support.waiting import WaitTimeout, let_run, wait_until

# Health must report an outage that has lasted this long.
DETECTION_SECONDS = 3.0
BURST_LEAD_SECONDS = 0.15
# Clients go on for this long after the last fault, so that their requests meet the recovery.
TRAILING_SECONDS = 2.5
WITHOUT_QUORUM_METRICS = re.compile(r"^qdrantd_cluster_(?:stand_in_operations|stale_reads)_total (\S+)$", re.MULTILINE)


@dataclass
class Outcome:
    findings: list[Finding]
    statistics: dict[str, int]
    precision: float


def run_seed(seed: int, steps: int, directory: Path, excluded: frozenset[str]) -> Outcome:
    """Leaves the servers' logs, `history.jsonl` and `timeline.txt` in `directory`."""
    with contextlib.ExitStack() as stack:
        context = Context(Testbed(directory, plan.draw_config(seed), stack), History())
        findings = _SeedRun(seed, context).run([plan.draw_step(seed, number, excluded) for number in range(steps)])
    findings += [Finding("sanitizer_report", f"see {peer.log_path}") for peer in context.bed.all_peers if SANITIZER_REPORT.search(peer.log_text())]
    events = context.history.events()
    history.save(events, directory / "history.jsonl")
    (directory / "timeline.txt").write_text("".join(f"{event.begin:7.2f} {event.text}\n" for event in events if isinstance(event, Note)))
    return Outcome(findings, dict(context.statistics), checker.precision(events))


class _SeedRun:
    def __init__(self, seed: int, context: Context) -> None:
        self._seed, self._context = seed, context
        self._bed, self._history = context.bed, context.history
        self._workload = Workload(context)
        self._indexes = indexes.draw_config(seed)
        self._vacuums: set[str] = set()
        self._requests_without_quorum: dict[int, float] = {}

    def run(self, steps: list[plan.Step]) -> list[Finding]:
        self._history.note(f"seed {self._seed} began at {datetime.now(UTC):%H:%M:%S.%f} UTC with {self._bed.config} and {self._indexes}")
        try:
            self._set_up()
            for number, step in enumerate(steps):
                self._step(number, step)
                if findings := checker.check(self._history.events(), self._context.step_begin):
                    return findings
        except AssertionError as failure:
            self._save_cluster_state()
            kind = "no_recovery" if isinstance(failure, WaitTimeout) else "failure"
            return [Finding(kind, str(failure)), *checker.check(self._history.events(), self._context.step_begin)]
        return []

    def _rng(self, *names: object) -> random.Random:
        return random.Random("/".join(map(str, (self._seed, *names))))

    def _set_up(self) -> None:
        self._bed.form()
        config = self._bed.config
        for name in COLLECTIONS:
            body = {**self._indexes.collection_body(), "shard_number": config.shards, "replication_factor": config.replication_factor,
                    "sharding_method": "custom" if name == KEYED_COLLECTION else "auto"}
            response = self._context.administer(self._bed.members[0], "PUT", f"/collections/{name}", body, timeout=30)
            assert response.ok, f"collection `{name}` cannot be created: {response}"
        indexes.create_payload_indexes(self._context, self._indexes)
        audit.record_initial_metadata(self._context)
        rng = self._rng("setup")
        wait_until(lambda: operations.create_shard_key(self._context, rng) and len(self._context.shard_keys) == 2, "two shard keys exist")
        indexes.load_bulk(self._context, self._indexes)
        self._workload.load(rng)
        wait_healthy(self._context)
        wait_converged(self._context)

    def _step(self, number: int, step: plan.Step) -> None:
        context, rng = self._context, self._rng("step", number)
        context.metadata_entries.discard(alias_entry(context.alias))
        context.alias = f"live{number}"
        wait_until(lambda: operations.switch_alias(context, rng), f"the alias `{context.alias}` is created", poll=0.5)
        context.step_begin = self._history.now()
        self._history.note(f"step {number}")
        loss = QuorumLoss(context.step_begin, math.inf, self._bed.config.writes_without_quorum)
        planned_loss = step.may_lose_quorum(self._bed.config.peers)
        if planned_loss:
            self._history.add(loss)
        self._disturb(number, step)
        wait_healthy(context)
        loss.end = self._history.now()
        self._history.note("every peer reports ok")
        # No further waiting is allowed here: whatever this audit finds was wrong while health was `ok`.
        audit.audit_points(context, [rng.choice(self._bed.members)], "audit as soon as health is ok")
        if self._served_without_quorum() and not planned_loss:
            self._history.note("a peer served requests without a quorum although the faults left a majority")
            context.statistics["unplanned quorum losses"] += 1
            self._history.add(loss)
        for peer in self._bed.members:
            wait_until(lambda: self._workload.write_everywhere(peer, rng), f"healthy peer {peer_id(peer)} accepts writes", poll=0.5)
        wait_converged(context)
        audit.audit_points(context, self._bed.members, "audit after convergence")
        audit.audit_indexes(context, self._bed.members, rng, "audit after convergence")
        audit.audit_metadata(context)
        self._count_vacuums()
        if context.deferred:
            while context.deferred:
                context.deferred.pop(0)()
            wait_healthy(context)
            wait_converged(context)
        if self._indexes.restart:
            self._restart_and_audit(rng)

    def _count_vacuums(self) -> None:
        if self._indexes.vacuum:
            self._vacuums.update(*map(indexes.completed_vacuums, self._bed.members))
            self._context.statistics[indexes.VACUUMS] = len(self._vacuums)

    def _restart_and_audit(self, rng: random.Random) -> None:
        peer = rng.choice([one for one in self._bed.members if indexes.has_saved_values(one)] or self._bed.members)
        graceful = rng.random() < 0.5
        self._history.note(f"peer {peer_id(peer)} is {'stopped' if graceful else 'killed'} and restarted")
        indexes.restart_peer(self._context, peer, graceful)
        wait_healthy(self._context)
        audit.audit_indexes(self._context, [peer], rng, "audit after a restart")
        wait_converged(self._context)

    def _disturb(self, number: int, step: plan.Step) -> None:
        with ThreadPoolExecutor(len(step.faults) + len(step.operations)) as pool, self._workload.running(self._rng("clients", number)):
            faults = [pool.submit(self._inject, one, self._rng("fault", number, index)) for index, one in enumerate(step.faults)]
            others = [pool.submit(self._operate, one, self._rng("operation", number, index)) for index, one in enumerate(step.operations)]
            wait(faults)
            let_run(TRAILING_SECONDS)
        for task in faults + others:
            task.result()

    def _inject(self, planned: plan.PlannedFault, rng: random.Random) -> None:
        fault, victim = FAULTS[planned.name], self._bed.members[planned.victim]
        name = f"{planned.name} of peer {peer_id(victim)}"
        let_run(planned.at)
        self._history.note(f"{name} begins")
        self._bed.impaired.add(victim)
        with fault.inject(self._context, victim, rng):
            let_run(planned.seconds)
            if fault.outage and planned.seconds >= DETECTION_SECONDS:
                self._probe_health(rng, name)
            self._workload.burst(victim, rng)
            let_run(BURST_LEAD_SECONDS)
            self._history.note(f"{name} ends")
        self._bed.impaired.discard(victim)
        self._context.statistics[planned.name] += 1

    def _operate(self, planned: plan.PlannedOperation, rng: random.Random) -> None:
        let_run(planned.at)
        accepted = operations.OPERATIONS[planned.name].run(self._context, rng)
        self._context.statistics[planned.name if accepted else f"{planned.name} (not accepted)"] += 1

    def _probe_health(self, rng: random.Random, outage: str) -> None:
        observers = [peer for peer in self._bed.members if peer not in self._bed.impaired]
        if observers:
            peer, begin = rng.choice(observers), self._history.now()
            response = call(peer, "GET", "/cluster/health", seconds=3)
            if response.ok:
                self._history.add(HealthProbe(response.result["verdict"], outage, peer_id(peer), begin))

    def _served_without_quorum(self) -> bool:
        """Whether a peer's counters rose since the last call. An overloaded machine can cost a quorum that no fault took."""
        before = self._requests_without_quorum
        self._requests_without_quorum = {peer.process.pid: _count_without_quorum(peer) for peer in self._bed.members}
        served = any(count > before.get(process, 0) for process, count in self._requests_without_quorum.items())
        self._context.statistics["steps with requests served without a quorum"] += served
        return served

    def _save_cluster_state(self) -> None:
        paths = ["/cluster/health", "/cluster", "/cluster/autopilot", *(f"/collections/{name}/cluster" for name in COLLECTIONS)]
        for peer in self._bed.all_peers:
            state = {path: vars(call(peer, "GET", path, seconds=3)) for path in paths}
            (peer.directory / "state.json").write_text(json.dumps(state, indent=1))


def _count_without_quorum(peer: Peer) -> float:
    counters = WITHOUT_QUORUM_METRICS.findall(call(peer, "GET", "/metrics").result or "")
    assert counters, f"peer {peer_id(peer)} reports no metrics about requests without a quorum"
    return sum(map(float, counters))
