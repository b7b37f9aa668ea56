# SPDX-License-Identifier: Apache-2.0
"""`/readyz` of restarted peers: while their replicas catch up, without other peers, and after their removal."""

import time

from support.rest_client import NoResponse
from support.waiting import wait_until

POINTS = 30_000
BATCH = 3_000
SIZE = 32


def create(peer, factor=3, shards=2):
    body = {"vectors": {"size": SIZE, "distance": "Dot"}, "shard_number": shards, "replication_factor": factor}
    assert peer.client.put("/collections/c", body).result is True


def fill(peer, count=POINTS):
    for first in range(0, count, BATCH):
        points = [{"id": i, "vector": [i % 97 + 1.0] * SIZE} for i in range(first, min(first + BATCH, count))]
        assert peer.client.put("/collections/c/points", {"points": points}, wait=True, timeout=60).status == 200


def states(peer):
    return [one["state"] for one in peer.client.get("/collections/c/cluster").result["local_shards"]]


def readiness(peer):
    """Returns the status of /readyz, or None if the peer does not respond yet."""
    peer.assert_running()
    try:
        return peer.client.get("/readyz").status
    except NoResponse:
        return None


def test_restarted_peer_is_ready_once_its_replicas_are_active(new_cluster, print_result):
    cluster = new_cluster(3)
    create(cluster[0])
    fill(cluster[0], 100)
    restarted = cluster.followers()[0]
    restarted.kill()
    other = cluster.running()[0]
    fill(other)
    began = time.monotonic()
    restarted.launch()
    wait_until(lambda: readiness(restarted) == 200, "the peer is ready", 60, poll=0.01)
    assert states(restarted) == ["Active", "Active"]
    print_result(f"ready {time.monotonic() - began:.2f} s after its start")

    def points():
        return sum(one["points_count"] for one in restarted.client.get("/collections/c/cluster").result["local_shards"])
    wait_until(lambda: points() == POINTS, lambda: f"{points()} of {POINTS} points", 10)
    # Later failures do not affect readiness.
    for peer in cluster.running():
        if peer is not restarted:
            peer.kill()
    assert readiness(restarted) == 200


def test_peers_started_one_at_a_time_all_become_ready(new_cluster, print_result):
    """As in an ordered rollout, each peer starts only when the previous one is ready."""
    cluster = new_cluster(3)
    create(cluster[0], factor=2, shards=3)
    fill(cluster[0], 100)
    for peer in cluster:
        peer.kill()
    for peer in cluster:
        began = time.monotonic()
        peer.start(60)
        print_result(f"ready after {time.monotonic() - began:.2f} s")
    cluster.wait_formed()
    wait_until(lambda: all(set(states(peer)) == {"Active"} for peer in cluster), "all replicas are Active", 30)


def test_peer_removed_while_down_is_not_ready(new_cluster):
    cluster = new_cluster(3)
    removed = cluster.followers()[0]
    removed.kill()
    remover = cluster.running()[0]
    assert remover.remove_peer(removed.id).result is True
    cluster.forget(removed)
    cluster.wait_formed()
    removed.launch().wait_live()

    def reported():
        assert readiness(removed) == 503
        return "was removed from the cluster while it was away" in removed.log_text()
    wait_until(reported, "the peer logs its removal", 20)
    assert "--reinit and --bootstrap" in removed.log_text()
    view = removed.cluster()
    assert set(view["peers"]) == {str(removed.id)}
    raft = view["raft_info"]
    assert raft["is_voter"] is False and not raft["leader"] and raft["role"] is None
    thread = view["consensus_thread_status"]
    assert thread["consensus_thread_status"] == "stopped_with_err" and "was removed from the cluster" in thread["err"]
    rejected = removed.client.put("/cluster/metadata/keys/late", raw="1", wait=False)
    rejected.expect_error(500, "this peer was removed from the cluster")
    # Apply the remedy that the log suggests.
    assert removed.stop() == 0
    removed.reinit, removed.bootstrap = True, [remover.p2p_uri]
    removed.start()
    cluster.peers.append(removed)
    cluster.wait_formed()
    assert readiness(removed) == 200
