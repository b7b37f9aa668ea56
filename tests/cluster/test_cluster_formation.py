# SPDX-License-Identifier: Apache-2.0
"""Peers form a cluster, or fail to start with the right message and exit status."""

import socket
import time
from datetime import datetime

import pytest
from qdrant_client import QdrantClient

from support.peer_process import reserve_port
from support.rest_client import NoResponse
from support.waiting import wait_until

PANIC = 101
NOT_JOINED = "Can't initialize consensus: Failed to initialize Consensus for new Raft state"


@pytest.mark.parametrize("count", [1, 2, 3, 5])
def test_peers_form_a_cluster(new_cluster, count):
    cluster = new_cluster(count)
    leader = cluster.wait_leader()
    views = [peer.cluster() for peer in cluster]
    assert len({view["peer_id"] for view in views}) == count
    for peer, view in zip(cluster, views):
        assert view["status"] == "enabled"
        assert 1 <= view["peer_id"] < 2 ** 53
        assert view["peers"] == {str(other.id): {"uri": other.p2p_uri} for other in cluster}
        raft = view["raft_info"]
        assert raft["leader"] == leader.id and raft["is_voter"] is True
        assert raft["role"] == ("Leader" if peer is leader else "Follower")
        assert raft["term"] >= 1 and raft["commit"] >= 1 and raft["pending_operations"] >= 0
        assert view["consensus_thread_status"]["consensus_thread_status"] == "working"
        assert view["consensus_thread_status"]["last_update"].endswith("Z")
    for peer in cluster:
        assert peer.client.get("/readyz").status == 200
    # Once a change is acknowledged, every peer shows it.
    assert cluster[-1].create("from-the-last").result is True
    for peer in cluster:
        assert peer.collections() == ["from-the-last"]
    cluster.wait_equal()


def test_the_official_client_sees_the_cluster(new_cluster):
    cluster = new_cluster(2)
    client = QdrantClient(url=cluster[1].url, timeout=20)
    status = client.cluster_status()
    assert status.status == "enabled" and set(status.peers) == {str(peer.id) for peer in cluster}
    assert status.raft_info.is_voter and status.consensus_thread_status.consensus_thread_status == "working"
    reported = client.cluster_telemetry()
    assert reported.cluster.number_of_peers == 2
    assert all(peer.responsive and peer.details.term >= 1 for peer in reported.cluster.peers.values())
    assert client.recover_current_peer() is True
    assert client.create_collection("c", vectors_config={"size": 2, "distance": "Dot"}) is True
    assert QdrantClient(url=cluster[0].url).collection_exists("c")


def test_metrics_and_telemetry_describe_the_cluster(new_cluster):
    cluster = new_cluster(2)
    for peer in cluster:
        lines = peer.client.get("/metrics").text.splitlines()
        raft = peer.raft()
        assert "cluster_enabled 1" in lines and "cluster_peers_total 2" in lines and "cluster_voter 1" in lines
        assert f"cluster_term {raft['term']}" in lines
        assert any(line.startswith(f'cluster_commit{{peer_id="{peer.id}"}} ') for line in lines)
        assert 'cluster_working_state{state="working"} 1' in lines
        reported = peer.client.get("/telemetry", details_level=3).result["cluster"]
        assert reported["enabled"] is True and reported["status"]["number_of_peers"] == 2
        assert set(reported["peers"]) == set(reported["peer_metadata"]) == {str(one.id) for one in cluster}


def test_uri_is_derived_from_the_caller(new_cluster):
    cluster = new_cluster(1)
    joined = cluster.add(uri=None).start()
    cluster.wait_formed()
    assert cluster[0].cluster()["peers"][str(joined.id)] == {"uri": f"http://127.0.0.1:{joined.p2p_port}/"}


def test_first_peer_needs_its_uri(new_peer):
    peer = new_peer(uri=None)
    assert peer.launch().wait_exit() == PANIC
    assert "First peer should specify its uri." in peer.log_text()


def test_uri_bootstrap_and_peer_id_can_be_set_by_environment_variables(new_peer):
    peer = new_peer(uri=None)
    peer.settings["QDRANT_URI"] = peer.p2p_uri
    # A peer that bootstraps from itself becomes the first peer.
    peer.settings["QDRANT_BOOTSTRAP"] = peer.p2p_uri
    peer.settings["QDRANT__CLUSTER__PEER_ID"] = "4711"
    peer.start()
    assert list(peer.cluster()["peers"].items()) == [("4711", {"uri": peer.p2p_uri})]
    assert "WARN" in peer.log_text() and "--bootstrap names this peer itself" in peer.log_text()
    assert "Distributed mode disabled" not in peer.log_text()
    wait_until(lambda: f"Qdrant HTTP listening on {peer.http_port}" in peer.log_text(), "the HTTP port in the log")
    assert peer.stop() == 0
    # An id is honoured only while there is no Raft state.
    peer.settings["QDRANT__CLUSTER__PEER_ID"] = "4712"
    peer.start()
    assert peer.cluster()["peer_id"] == 4711


def test_start_fails_if_no_bootstrap_peer_responds(new_peer):
    peer = new_peer(bootstrap=[f"http://127.0.0.1:{reserve_port()}"],
                    settings={"QDRANT__CLUSTER__CONSENSUS__BOOTSTRAP_TIMEOUT_SEC": "1"})
    assert peer.launch().wait_exit() == PANIC
    assert NOT_JOINED in peer.log_text()


def test_one_reachable_bootstrap_peer_is_enough(new_cluster):
    cluster = new_cluster(1)
    dead = f"http://127.0.0.1:{reserve_port()}"
    cluster.add(bootstrap=[dead, cluster[0].p2p_uri]).start()
    cluster.wait_formed()


def test_joining_peer_retries_until_a_member_is_up(new_cluster):
    cluster = new_cluster()
    first = cluster.add()
    second = cluster.add().launch()
    first.start()
    second.wait_ready()
    cluster.wait_formed()


def test_standalone_data_does_not_join(new_cluster, new_server):
    standalone = new_server().start()
    assert standalone.client.collection("mine").create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    assert standalone.stop() == 0
    cluster = new_cluster(1)
    peer = cluster.add(storage=standalone.storage)
    assert peer.launch().wait_exit() == PANIC
    assert "standalone server, which cannot join a cluster" in peer.log_text()
    assert standalone.start().client.get("/collections").result["collections"] == [{"name": "mine"}]


def test_new_peer_takes_over_the_address_of_a_peer_without_shards(new_cluster):
    cluster = new_cluster(3)
    lost = cluster[2]
    lost.kill()
    cluster.forget(lost)
    newcomer = cluster.add(uri=lost.p2p_uri)
    newcomer.p2p_port = lost.p2p_port
    newcomer.settings["QDRANT__CLUSTER__P2P__PORT"] = str(lost.p2p_port)
    newcomer.start()
    cluster.wait_formed()
    assert str(lost.id) not in cluster[0].cluster()["peers"]


def test_address_of_a_peer_with_shards_is_rejected(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].create("everywhere").result is True
    lost = cluster[2]
    lost.kill()
    newcomer = cluster.add(uri=lost.p2p_uri)
    cluster.forget(newcomer)
    newcomer.p2p_port = lost.p2p_port
    newcomer.settings["QDRANT__CLUSTER__P2P__PORT"] = str(lost.p2p_port)
    assert newcomer.launch().wait_exit() == PANIC
    text = newcomer.log_text()
    assert NOT_JOINED in text and str(lost.id) in text and "shards" in text
    lost.start()
    cluster.wait_formed()


def test_peer_rejoins_with_the_same_id(new_cluster):
    """A peer that lost its disk and returns with its id at a new address replaces its old membership."""
    cluster = new_cluster(2)
    third = cluster.add(peer_id=77).start()
    cluster.wait_formed()
    third.kill()
    cluster.forget(third)
    again = cluster.add(peer_id=77).start()
    cluster.wait_formed()
    assert cluster[0].cluster()["peers"]["77"] == {"uri": again.p2p_uri}
    assert cluster[0].create("c").result is True
    cluster.wait_equal()


def test_id_of_a_running_peer_is_rejected(new_cluster):
    cluster = new_cluster(2)
    before = cluster[0].cluster()["peers"]
    newcomer = cluster.add(peer_id=cluster[1].id)
    cluster.forget(newcomer)
    assert newcomer.launch().wait_exit() == PANIC
    text = newcomer.log_text()
    assert NOT_JOINED in text and "two peers cannot have one id" in text
    assert cluster[0].cluster()["peers"] == before
    assert cluster[1].create("c").result is True
    cluster.wait_equal()


def test_cluster_endpoints_in_standalone_mode(new_server):
    standalone = new_server().start()
    rest = standalone.client
    assert rest.get("/cluster").result == {"status": "disabled"}
    for method, path, body in [("POST", "/cluster/recover", None), ("DELETE", "/cluster/peer/1", None),
                               ("GET", "/cluster/metadata/keys", None), ("PUT", "/cluster/metadata/keys/a", 1)]:
        rest.request(method, path, body).expect_error(405, "Qdrant is running in standalone mode")
    assert rest.get("/cluster/telemetry").status == 500
    assert rest.get("/collections", linearizable=True).result == {"collections": []}
    assert "Distributed mode disabled" in standalone.log_text()


def test_graceful_shutdown_transfers_leadership(new_cluster):
    cluster = new_cluster(3)
    leader = cluster.wait_leader()
    others = cluster.followers()
    term = leader.raft()["term"]
    assert leader.stop() == 0
    next_leader = cluster.wait_leader(peers=others, other_than=leader)
    assert next_leader.raft()["term"] <= term + 2, "a leadership transfer should take one term"
    leader.start()
    cluster.wait_formed()

    def no_send_failures():
        return all(peer.cluster()["message_send_failures"] == {} for peer in cluster)
    wait_until(no_send_failures, "the next success clears the send failures")


def test_start_fails_if_the_p2p_port_is_in_use(new_cluster, new_peer):
    cluster = new_cluster(1)
    second = new_peer(uri=cluster[0].p2p_uri)
    second.settings["QDRANT__CLUSTER__P2P__PORT"] = str(cluster[0].p2p_port)
    second.p2p_port = cluster[0].p2p_port
    code = second.launch().wait_exit()
    assert code == 1 and "Error: " in second.log_text()
    with pytest.raises(NoResponse):
        second.client.get("/healthz")


def assert_stops_quickly(peer):
    assert peer.stop(seconds=8) == 0
    assert "INFO" in peer.log_text() and "Error: " not in peer.log_text()


@pytest.mark.parametrize("silent", [False, True])
def test_sigterm_interrupts_joining(new_peer, silent):
    with socket.socket() as listener:
        port = reserve_port()
        if silent:
            listener.bind(("127.0.0.1", 0))
            listener.listen()
            port = listener.getsockname()[1]
        peer = new_peer(bootstrap=[f"http://127.0.0.1:{port}"],
                        settings={"QDRANT__CLUSTER__CONSENSUS__BOOTSTRAP_TIMEOUT_SEC": "600"})
        peer.launch()
        wait_until(lambda: "joining" in peer.log_text(), "the peer tries to join")
        assert_stops_quickly(peer)


def test_sigterm_interrupts_the_announcement_of_a_new_address(new_cluster):
    cluster = new_cluster(2)
    first, moved = cluster
    assert moved.stop() == 0
    first.pause()
    moved.p2p_port = reserve_port()
    moved.uri = moved.p2p_uri
    moved.settings["QDRANT__CLUSTER__P2P__PORT"] = str(moved.p2p_port)
    moved.launch()
    wait_until(lambda: "announcing_address" in moved.log_text(), "the peer announces its address")
    assert_stops_quickly(moved)
    first.resume()


def test_unreachable_joining_peer_warns_about_its_address(new_cluster):
    cluster = new_cluster(1)
    wrong = f"http://127.0.0.1:{reserve_port()}/"
    peer = cluster.add(uri=wrong)
    cluster.forget(peer)
    peer.settings["QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS"] = "20"
    peer.launch().wait_live()
    view = peer.cluster()
    assert view["peers"] == {str(peer.id): {"uri": wrong}}
    updated = datetime.fromisoformat(view["consensus_thread_status"]["last_update"].replace("Z", "+00:00"))
    assert abs(time.time() - updated.timestamp()) < 60

    def reported():
        return any("joining_peer_unreachable" in line and wrong in line and "WARN" in line
                   for line in peer.log_text().splitlines())
    wait_until(reported, "the peer warns about its address")


def test_peer_does_not_join_if_its_http_port_is_in_use(new_cluster):
    cluster = new_cluster(1)
    late = cluster.add(bootstrap=[cluster[0].uri])
    cluster.forget(late)
    late.reserved_http_port = cluster[0].http_port
    assert late.launch().wait_exit() == 1
    assert "Address already in use" in late.log_text() and "service.http_port" in late.log_text()
    assert len(cluster[0].cluster()["peers"]) == 1
