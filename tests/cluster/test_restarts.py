# SPDX-License-Identifier: Apache-2.0
"""Peers that are killed and restarted keep every acknowledged metadata change."""

import shutil
import time

import pytest

from support.peer_process import reserve_port
from support.waiting import wait_until

SNAPSHOT_ENTRIES = 140  # more than the 128 entries that the Raft log retains


def fill_keys(peer, count, prefix="k"):
    for number in range(count):
        assert peer.set_key(f"{prefix}{number}", number).result is True


def test_killed_leader_is_replaced_and_returns(new_cluster, print_result):
    cluster = new_cluster(3)
    assert cluster[0].create("before").result is True
    leader = cluster.wait_leader()
    followers = cluster.followers()
    began = time.monotonic()
    leader.kill()
    # Proposals wait for the next leader instead of failing.
    assert followers[0].set_key("after", 1).result is True
    print_result(f"a change through a follower took {time.monotonic() - began:.2f} s after kill -9 of the leader")
    assert cluster.wait_leader(other_than=leader) in followers
    assert followers[1].create("while-away").result is True
    leader.start()
    cluster.wait_formed()
    cluster.wait_equal()
    assert leader.collections() == ["before", "while-away"] and leader.key("after") == 1


def test_cluster_works_without_a_killed_minority(new_cluster):
    cluster = new_cluster(5)
    killed = cluster.followers()[:2]
    for peer in killed:
        peer.kill()
    for peer in cluster.running():
        assert peer.set_key(f"by{peer.id}", peer.id).result is True
    leader = cluster.wait_leader()
    failures = wait_until(lambda: leader.cluster()["message_send_failures"], "send failures are reported")
    assert set(failures) <= {peer.p2p_uri for peer in killed}
    for failure in failures.values():
        assert failure["count"] >= 1 and failure["latest_error"] and failure["latest_error_timestamp"].endswith("Z")
    for peer in killed:
        peer.launch()
    for peer in killed:
        peer.wait_ready()
    cluster.wait_formed()
    cluster.wait_equal()
    wait_until(lambda: all(peer.cluster()["message_send_failures"] == {} for peer in cluster), "the send failures are cleared")


def test_metadata_survives_killing_all_peers_at_once(new_cluster):
    cluster = new_cluster(3)
    assert cluster[1].create("kept").result is True
    assert cluster[2].set_key("a", {"x": [1, 2]}).result is True
    ids = [peer.id for peer in cluster]
    for peer in cluster:
        peer.kill()
    for peer in cluster:
        peer.launch()
    for peer in cluster:
        peer.wait_ready()
    cluster.wait_formed()
    cluster.wait_equal()
    for peer, peer_id in zip(cluster, ids):
        assert peer.cluster()["peer_id"] == peer_id
        assert peer.collections() == ["kept"] and peer.key("a") == {"x": [1, 2]}


def test_cluster_recovers_after_two_of_three_peers_were_down(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].set_key("a", 1).result is True
    survivor, *killed = cluster
    for peer in killed:
        peer.kill()
    assert survivor.client.put("/cluster/metadata/keys/b", 2, wait=True, timeout=1).status == 500
    for peer in killed:
        peer.launch()
    for peer in killed:
        peer.wait_ready()
    cluster.wait_formed()
    assert survivor.set_key("c", 3).result is True
    cluster.wait_equal()
    for peer in cluster:
        assert peer.key("a") == 1 and peer.key("c") == 3


def test_peer_behind_the_compacted_log_gets_a_raft_snapshot(new_cluster):
    cluster = new_cluster(3)
    away = cluster.followers()[0]
    away.kill()
    peer = cluster.running()[0]
    assert peer.create("made-meanwhile").result is True
    fill_keys(peer, SNAPSHOT_ENTRIES)
    cluster.wait_equal()
    away.start()
    cluster.wait_formed()
    cluster.wait_equal()
    assert away.key(f"k{SNAPSHOT_ENTRIES - 1}") == SNAPSHOT_ENTRIES - 1
    assert away.collections() == ["made-meanwhile"]
    # The peer has persisted the snapshot.
    away.kill()
    away.start()
    cluster.wait_equal()


def test_a_new_peer_joins_a_compacted_cluster(new_cluster):
    cluster = new_cluster(1)
    fill_keys(cluster[0], SNAPSHOT_ENTRIES)
    assert cluster[0].create("old").result is True
    joined = cluster.add().start()
    cluster.wait_formed()
    cluster.wait_equal()
    assert joined.collections() == ["old"]
    assert joined.set_key("mine", 1).result is True
    assert cluster[0].key("mine", linearizable=True) == 1


def test_recover_endpoint_is_harmless_on_a_healthy_cluster(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].set_key("a", 1).result is True
    for peer in cluster:
        assert peer.client.post("/cluster/recover").result is True
    assert cluster[2].set_key("b", 2).result is True
    cluster.wait_formed()
    cluster.wait_equal()
    assert [peer.key("b", linearizable=True) for peer in cluster] == [2, 2, 2]


def test_changed_address_is_announced(new_cluster):
    cluster = new_cluster(3)
    moved = cluster.followers()[0]
    assert moved.stop() == 0
    moved.p2p_port = reserve_port()
    moved.settings["QDRANT__CLUSTER__P2P__PORT"] = str(moved.p2p_port)
    moved.uri = moved.p2p_uri
    moved.start()
    cluster.wait_formed()
    for peer in cluster:
        assert peer.cluster()["peers"][str(moved.id)] == {"uri": moved.p2p_uri}
    assert moved.set_key("a", 1).result is True
    cluster.wait_equal()


def test_changed_address_is_announced_in_a_two_peer_cluster(new_cluster):
    """The peer whose address changed is needed for the majority that commits the change."""
    cluster = new_cluster(2)
    moved = cluster.followers()[0]
    assert moved.stop() == 0
    moved.p2p_port = reserve_port()
    moved.settings["QDRANT__CLUSTER__P2P__PORT"] = str(moved.p2p_port)
    moved.uri = moved.p2p_uri
    moved.start(60)
    cluster.wait_formed()
    assert cluster[0].cluster()["peers"][str(moved.id)] == {"uri": moved.p2p_uri}
    cluster.wait_equal()


def test_derived_address_is_updated_when_it_changes(new_cluster):
    cluster = new_cluster(2)
    moved = cluster.add(uri=None).start()
    cluster.wait_formed()
    assert moved.stop() == 0
    moved.p2p_port = reserve_port()
    moved.settings["QDRANT__CLUSTER__P2P__PORT"] = str(moved.p2p_port)
    moved.start()
    assert moved.raft()["leader"], "the peer is ready although the leader has not reached it"
    # The members switch to the new address once the old one is unresponsive, and agree on the old one until then.
    wait_until(lambda: all(peer.cluster()["peers"][str(moved.id)] == {"uri": moved.p2p_uri} for peer in cluster),
               lambda: f"all know {moved.p2p_uri}: {[peer.cluster()['peers'] for peer in cluster]}")
    cluster.wait_formed()


@pytest.mark.parametrize("hints", ["all peers", pytest.param("first peer", marks=pytest.mark.deep),
                                   pytest.param("first peer, no --uri", marks=pytest.mark.deep)])
def test_the_cluster_forms_again_when_all_addresses_change(new_cluster, hints):
    cluster = new_cluster(1)
    for _ in range(2):
        cluster.add(uri=None if "no --uri" in hints else "own").start()
    cluster.wait_formed()
    assert cluster[0].set_key("before", 1).result is True
    for peer in cluster:
        peer.kill()
        peer.p2p_port = reserve_port()
        peer.settings["QDRANT__CLUSTER__P2P__PORT"] = str(peer.p2p_port)
        peer.uri = peer.uri and peer.p2p_uri
    for peer in cluster:
        peer.bootstrap = [one.p2p_uri for one in (cluster if hints == "all peers" else cluster[:1])]
        peer.launch()
    for peer in cluster:
        peer.wait_ready(60)
    addresses = {str(peer.id): {"uri": peer.p2p_uri} for peer in cluster}
    wait_until(lambda: all(peer.cluster()["peers"] == addresses for peer in cluster), "all peers know the new addresses")
    cluster.wait_formed()
    assert [peer.key("before", linearizable=True) for peer in cluster] == [1, 1, 1]


def test_a_moved_follower_learns_the_new_address_of_the_leader_from_its_stream(new_cluster):
    cluster = new_cluster(3)
    for peer in cluster:
        peer.kill()
        peer.p2p_port = reserve_port()
        peer.settings["QDRANT__CLUSTER__P2P__PORT"] = str(peer.p2p_port)
        peer.uri = peer.p2p_uri
    quorum, late = cluster[:2], cluster[2]
    for peer in quorum:
        peer.bootstrap = [one.p2p_uri for one in quorum]
        peer.launch()
    for peer in quorum:
        peer.wait_ready(60)
    leader = cluster.wait_leader(quorum)
    late.bootstrap = [peer.p2p_uri for peer in quorum if peer is not leader]
    late.launch()
    late.wait_ready(20)
    addresses = {str(peer.id): {"uri": peer.p2p_uri} for peer in cluster}
    wait_until(lambda: late.cluster()["peers"] == addresses, "the late peer knows the new addresses")


def test_clone_of_a_running_peer_is_rejected(new_cluster):
    cluster = new_cluster(2)
    original = cluster[1]
    assert original.stop() == 0
    clone = cluster.add()
    shutil.copytree(original.storage, clone.storage)
    original.start()
    assert clone.launch().wait_exit() == 101
    assert f"Peer {original.id} is running already, at {original.p2p_uri}" in clone.log_text()
    cluster.forget(clone)
    cluster.wait_formed()


def test_start_fails_if_no_peer_receives_the_changed_address(new_cluster):
    cluster = new_cluster(2)
    moved = cluster[1]
    for peer in cluster:
        assert peer.stop() == 0
    moved.uri = f"http://127.0.0.1:{reserve_port()}"
    moved.settings["QDRANT__CLUSTER__CONSENSUS__BOOTSTRAP_TIMEOUT_SEC"] = "1"
    assert moved.launch().wait_exit() not in (0, None)
    assert "Failed to recover from any known peers" in moved.log_text()


def test_paused_leader_steps_down(new_cluster):
    cluster = new_cluster(3)
    leader = cluster.wait_leader()
    others = cluster.followers()
    leader.pause()
    try:
        assert others[0].set_key("a", 1).result is True
        cluster.wait_leader(peers=others, other_than=leader)
    finally:
        leader.resume()
    cluster.wait_formed()
    assert leader.key("a", linearizable=True) == 1
    cluster.wait_equal()
