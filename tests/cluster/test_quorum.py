# SPDX-License-Identifier: Apache-2.0
"""Without a quorum, metadata cannot be changed but can still be read."""

import time

import pytest

from support.waiting import wait_until

NO_LEADER = "Failed to propose operation: leader is not established within"
NOT_COMMITTED = "Waiting for consensus operation commit failed. Timeout set at: "


def assert_no_quorum(response):
    """Asserts one of two 500 errors. Which one occurs depends on whether the peer still believes that there is a leader."""
    assert response.status == 500, str(response)
    assert NO_LEADER in response.error or NOT_COMMITTED in response.error, str(response)
    return response.error


@pytest.fixture
def survivor(new_cluster):
    """The survivor of two peers, with one collection and one metadata key."""
    cluster = new_cluster(2)
    assert cluster[0].create("kept").result is True
    assert cluster[0].set_key("kept", 1).result is True
    cluster[1].kill()
    return cluster[0]


def test_changes_fail_and_reads_continue(survivor):
    for method, path, body in [
            ("PUT", "/collections/new", {"vectors": {"size": 2, "distance": "Dot"}}), ("DELETE", "/collections/kept", None),
            ("PUT", "/cluster/metadata/keys/a?wait=true", 1),
            ("POST", "/collections/aliases", {"actions": [{"create_alias": {"collection_name": "kept", "alias_name": "a"}}]}),
            ("DELETE", "/cluster/peer/12345", None)]:
        began = time.monotonic()
        assert_no_quorum(survivor.client.request(method, path, body, timeout=1))
        assert 0.5 < time.monotonic() - began < 20, (method, path)
    assert survivor.collections() == ["kept"]
    assert survivor.key("kept") == 1
    assert survivor.client.get("/aliases").result == {"aliases": []}
    rejected = survivor.client.get("/collections", linearizable=True, timeout=1)
    assert rejected.status in (408, 500, 503) and rejected.error, "a linearizable read must fail without a quorum"
    assert survivor.client.get("/healthz").status == 200


def test_no_leader_is_known_after_a_while(survivor):
    wait_until(lambda: not survivor.raft()["leader"], "the leader is forgotten", 20)
    assert survivor.raft()["role"] in ("Follower", "Candidate", "PreCandidate")
    began = time.monotonic()
    response = survivor.create("new", timeout=1)
    assert response.status == 500
    assert "Failed to propose operation: leader is not established within 1" in response.error
    assert 0.9 < time.monotonic() - began < 20


def test_timed_out_change_is_applied_at_most_once(new_cluster):
    """A change that timed out may still be committed. All peers must then agree on it."""
    cluster = new_cluster(3)
    survivor, *others = cluster
    for peer in others:
        peer.kill()
    assert_no_quorum(survivor.client.put("/cluster/metadata/keys/maybe", 1, wait=True, timeout=1))
    for peer in others:
        peer.launch()
    for peer in others:
        peer.wait_ready()
    cluster.wait_formed()
    assert others[0].set_key("after", 2).result is True
    cluster.wait_equal()
    assert survivor.key("after") == 2
    assert len({repr(peer.key("maybe")) for peer in cluster}) == 1
