# SPDX-License-Identifier: Apache-2.0
"""Waits for the cluster to recover after the faults of a step, doing only what its health report asks of an operator."""

from model.context import COLLECTIONS, Context, layout
from model.points import Json
from model.testbed import Peer, call, peer_id
from support.replica_digests import ReplicasDiverged, compare_replicas
from support.waiting import wait_until

RECOVERY_SECONDS = 90
POLL_SECONDS = 0.5


def wait_healthy(context: Context) -> None:
    """Returns as soon as every peer reports `ok`."""
    problem = ""

    def healthy() -> bool:
        nonlocal problem
        _cancel_drains(context)
        for peer in context.bed.members:
            peer.assert_running()
            response = call(peer, "GET", "/cluster/health")
            if not response.ok or response.result["verdict"] != "ok":
                findings = response.result["findings"] if response.ok else []
                problem = f"peer {peer_id(peer)}: {[(one['kind'], one['message']) for one in findings[:6]] or response}"
                _replace_missing_replicas(context, peer, findings)
                _repeat_failed_backup(context, peer, findings)
                return False
        return True
    wait_until(healthy, lambda: f"health is ok after the faults ended; {problem}", RECOVERY_SECONDS, POLL_SECONDS)


def wait_converged(context: Context) -> None:
    """Returns when no transfer or resharding runs, and all replicas of each shard have the same digest."""
    problem = ""

    def converged() -> bool:
        nonlocal problem
        for collection in COLLECTIONS:
            view = layout(context.bed.members[0], collection)
            try:
                problem = "a transfer or resharding still runs" if view is None or view[1] else compare_replicas(context.bed.members, collection)
            except ReplicasDiverged as difference:
                # Only corruption excuses different content at the same log position, until the anti-entropy check repairs it.
                if not context.corrupted:
                    raise AssertionError(f"replicas of `{collection}` diverged while health is ok: {difference}") from difference
                problem = str(difference)
            if problem:
                problem = f"`{collection}`: {problem}"
                return False
        return True
    wait_until(converged, lambda: f"the replicas converge; {problem}", RECOVERY_SECONDS, POLL_SECONDS)


def _cancel_drains(context: Context) -> None:
    for peer in list(context.draining):
        if context.administer(context.bed.members[0], "DELETE", f"/cluster/peer/{peer_id(peer)}/drain").ok:
            context.draining.discard(peer)


def _repeat_failed_backup(context: Context, peer: Peer, findings: list[Json]) -> None:
    """A backup may fail under faults. Health then stays degraded until one succeeds."""
    if {finding["kind"] for finding in findings if finding["severity"] != "info"} == {"backup_failed"}:
        context.administer(peer, "POST", "/backups", wait=True)


def _replace_missing_replicas(context: Context, peer: Peer, findings: list[Json]) -> None:
    """Without the autopilot, an operator replaces dropped replicas. Dead replicas must recover by themselves."""
    if context.bed.config.autopilot:
        return
    for finding in findings:
        if finding["kind"] not in ("copies_missing", "last_copy"):
            continue
        replicas, busy = layout(peer, finding["collection"]) or ([], True)
        holders = {one.peer: one.state for one in replicas if one.shard == finding["shard_id"]}
        sources = [holder for holder, state in holders.items() if state == "Active"]
        targets = [peer_id(member) for member in context.bed.members if peer_id(member) not in holders]
        if not busy and sources and targets and len(holders) < finding["copies_wanted"]:
            transfer = {"shard_id": finding["shard_id"], "from_peer_id": sources[0], "to_peer_id": targets[0]}
            context.administer(peer, "POST", f"/collections/{finding['collection']}/cluster", {"replicate_shard": transfer})
