# SPDX-License-Identifier: Apache-2.0
"""Removal of running and dead peers."""

from qdrant_client import QdrantClient

from support.rest_client import NoResponse
from support.waiting import let_run, wait_until


def stopped(peer):
    return peer.cluster()["consensus_thread_status"] == {"consensus_thread_status": "stopped"}


def test_running_peer_is_removed(new_cluster):
    cluster = new_cluster(3)
    removed, remover = cluster.followers()
    assert QdrantClient(url=remover.url, timeout=20).http.distributed_api.remove_peer(removed.id).result is True
    cluster.forget(removed)
    cluster.wait_formed(cluster.peers)
    wait_until(lambda: stopped(removed), "the removed peer's consensus stops")
    assert set(removed.cluster()["peers"]) <= {str(removed.id)}
    assert removed.create("late", timeout=1).status >= 400
    for wait in (False, True):
        rejected = removed.client.put("/cluster/metadata/keys/late", raw="1", wait=wait)
        rejected.expect_error(500, "Service internal error: this peer was removed from the cluster")
    assert removed.client.get("/collections").status == 200
    for peer in cluster:
        assert peer.create(f"by{peer.id}").result is True
    cluster.wait_equal()


def test_a_dead_peer_is_removed_and_stays_out(new_cluster):
    cluster = new_cluster(3)
    removed = cluster.followers()[0]
    removed.kill()
    remover = cluster.running()[0]
    assert remover.remove_peer(removed.id).result is True
    cluster.forget(removed)
    cluster.wait_formed()
    # The removed peer restarts with its old data and must not disturb the cluster.
    removed.launch().wait_live()
    wait_until(lambda: removed.raft()["role"] != "Leader" and not removed.raft()["leader"], "the removed peer knows no leader")
    assert removed.create("late", timeout=1).status >= 400

    def undisturbed():
        terms = {peer.raft()["term"] for peer in cluster}
        let_run(3.0)
        return {peer.raft()["term"] for peer in cluster} == terms
    # A disruptive peer would force an election every two seconds, whereas a stalled leader may be replaced once.
    assert any(undisturbed() for _ in range(3)), "a removed peer forced an election"
    assert all(str(removed.id) not in peer.cluster()["peers"] for peer in cluster)
    assert remover.create("c").result is True
    cluster.wait_equal()


def test_the_leader_is_removed(new_cluster):
    cluster = new_cluster(3)
    leader = cluster.wait_leader()
    remover = cluster.followers()[0]
    assert remover.remove_peer(leader.id).result is True
    cluster.forget(leader)
    cluster.wait_formed(cluster.peers)
    assert remover.create("c").result is True
    wait_until(lambda: stopped(leader), "the removed leader's consensus stops")
    # One of the last two peers can also remove itself.
    second = cluster.wait_leader(peers=cluster.peers)
    assert second.remove_peer(second.id, force=True).result is True
    cluster.forget(second)
    cluster.wait_formed(cluster.peers)
    assert cluster[0].set_key("alone", 1).result is True


def test_a_peer_with_shards_is_removed_by_force_only(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].create("c").result is True
    holder = cluster[2]
    rejected = cluster[0].remove_peer(holder.id)
    rejected.expect_error(400, f"Cannot remove peer {holder.id} as there are shards on it")
    assert cluster[0].remove_peer(holder.id, force=True).result is True
    cluster.forget(holder)
    cluster.wait_formed(cluster.peers)
    cluster.wait_equal(cluster.peers)


def test_removing_an_unknown_peer_has_no_effect(new_cluster):
    cluster = new_cluster(1)
    assert cluster[0].remove_peer(12345).result is True
    assert cluster[0].remove_peer(12345, timeout=0).status == 422
    assert cluster[0].set_key("a", 1).result is True


def test_a_wiped_peer_takes_a_new_id(new_cluster):
    cluster = new_cluster(2)
    lost = cluster.add().start()
    cluster.wait_formed()
    lost.kill()
    assert cluster[0].remove_peer(lost.id).result is True
    cluster.forget(lost)
    replacement = cluster.add().start()
    cluster.wait_formed()
    assert replacement.id != lost.id
    try:
        lost.client.get("/healthz")
        raise AssertionError("the killed peer responds")
    except NoResponse:
        pass
    cluster.wait_equal()
