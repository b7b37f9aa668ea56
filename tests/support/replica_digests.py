# SPDX-License-Identifier: Apache-2.0
"""Compares the replicas of a collection's shards by digest. Each digest carries the sequence number of its last operation."""

from support.rest_client import NoResponse
from support.waiting import wait_until


class ReplicasDiverged(AssertionError):
    """Two replicas have applied the same operations but hold different points. Waiting cannot resolve this."""


def _cluster_info(peer, collection):
    try:
        found = peer.client.get(f"/collections/{collection}/cluster", digests="true")
    except NoResponse:
        return None
    return found.result if found.status == 200 else None


def compare_replicas(peers, collection):
    """Returns why the replicas have not converged yet, or an empty string if they have.

    They have converged when every listed replica is Active and all replicas of a shard have the same digest and sequence number. Raises
    ReplicasDiverged if two digests differ at the same sequence number.
    """
    views = {peer.id: _cluster_info(peer, collection) for peer in peers}
    unresponsive = [peer for peer, view in views.items() if view is None]
    if unresponsive:
        return f"{unresponsive} do not respond"
    listed, digests = {}, {}
    for peer, view in views.items():
        for replica in [*view["local_shards"], *view["remote_shards"]]:
            if replica["state"] != "Active":
                return f"{peer} reports {replica}"
            listed.setdefault(replica["shard_id"], set()).add(replica.get("peer_id", peer))
        for replica in view["local_shards"]:
            if "digest" not in replica:
                return f"{peer} has no digest of shard {replica['shard_id']}"
            digests.setdefault(replica["shard_id"], {})[peer] = replica["digest"]
    for shard, replicas in digests.items():
        by_sequence = {}
        for peer, digest in replicas.items():
            other, same = by_sequence.setdefault(digest["sequence"], (peer, digest))
            if same != digest:
                raise ReplicasDiverged(f"shard {shard}: peer {other} holds {same}, peer {peer} holds {digest}")
        if len(by_sequence) > 1:
            return f"shard {shard}: {replicas}"
        if set(replicas) != listed[shard]:
            return f"shard {shard} is listed on {sorted(listed[shard])}, but present on {sorted(replicas)}"
    return ""


def wait_replicas_converged(peers, collection, seconds=60, replicas=None):
    """Waits until all replicas are Active and identical. If `replicas` is given, each shard must have at least that many replicas."""
    peers, reason = list(peers), "not compared yet"

    def converged():
        nonlocal reason
        reason = compare_replicas(peers, collection)
        if not reason and replicas is not None:
            view = _cluster_info(peers[0], collection)
            counts = {}
            for one in [*view["local_shards"], *view["remote_shards"]] if view else []:
                counts[one["shard_id"]] = counts.get(one["shard_id"], 0) + 1
            if not counts or min(counts.values()) < replicas:
                reason = f"replicas per shard: {counts}, expected {replicas}"
        return not reason
    wait_until(converged, lambda: f"the replicas converge: {reason}", seconds, poll=0.1)
