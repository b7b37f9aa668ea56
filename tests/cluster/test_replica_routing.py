# SPDX-License-Identifier: Apache-2.0
"""Consistency and routing options for replicas, and the errors returned when replicas are unavailable."""

import time

import pytest

from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until

PATH = "/collections/c/cluster"


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def create(peer, **params):
    assert peer.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}, **params}).result is True


def put(peer, numbers, **query):
    points = [{"id": n, "vector": [n % 7 + 1, 1], "payload": {"v": n}} for n in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait="true", **query)


def count(peer, **how):
    return peer.client.post("/collections/c/points/count", {"exact": True}, **how)


def states(peer):
    """Returns {peer id: state} for the replicas of shard 0, as this peer reports them."""
    view = peer.client.get(PATH).result
    return {one.get("peer_id", view["peer_id"]): one["state"]
            for one in [*view["local_shards"], *view["remote_shards"]] if one["shard_id"] == 0}


def test_read_options_and_the_legacy_write_concern_factor_are_accepted(trio):
    create(trio[0], shard_number=3, replication_factor=2, write_concern_factor=1)
    patch = {"params": {"write_concern_factor": 2, "read_fan_out_factor": 1, "read_fan_out_delay_ms": 20}}
    assert trio[1].client.patch("/collections/c", patch).result is True
    for peer in trio:
        params = peer.client.get("/collections/c").result["config"]["params"]
        assert (params["write_consistency_factor"], params["read_fan_out_factor"], params["read_fan_out_delay_ms"]) == (2, 1, 20)
    assert put(trio[0], range(90)).status == 200
    for peer in trio:
        for consistency in ("", "1", "2", "9", "majority", "quorum", "all"):
            for headers in ({}, {"x-qdrant-route-affinity": "session 7"}):
                response = count(peer, consistency=consistency, headers=headers)
                assert response.status == 200 and response.result["count"] == 90, f"{consistency} {headers}: {response}"
        for wrong in ("0", "most", "-1"):
            assert count(peer, consistency=wrong).status == 400


def test_partially_failed_write_reports_how_many_shards_failed(trio):
    create(trio[0], shard_number=6)
    assert put(trio[0], range(60)).status == 200
    body = {"points": [{"id": n, "vector": [1, 2]} for n in [*range(60), 777]]}
    response = trio[1].client.put("/collections/c/points/vectors", body, wait="true")
    response.expect_error(404, "1 out of 6 shards failed to apply operation. First error captured: ")
    assert "No point with id 777 found" in response.error
    wrong = {"points": [{"id": 1000 + n, "vector": [1] if n == 59 else [1, 2]} for n in range(60)]}
    trio[1].client.put("/collections/c/points", wrong, wait="true").expect_error(400, "Vector dimension error")
    assert count(trio[2]).result["count"] == 60, "an invalid request must be rejected as a whole"


def test_shard_without_replicas_returns_an_error(trio):
    create(trio[0], shard_number=3)
    assert put(trio[0], range(60)).status == 200
    victim, others = trio[2], [trio[0], trio[1]]
    victim_id = victim.id
    victim.kill()
    wait_until(lambda: others[0].remove_peer(victim_id, force="true").status == 200, "the peer is removed", 30)
    for peer in others:
        wait_until(lambda p=peer: "does not have enough active replicas" in count(p).text,
                   lambda p=peer: f"the shard is known to be lost: {count(p)}")
        count(peer).expect_error(500, "does not have enough active replicas")
        put(peer, range(60)).expect_error(500, "has no active replica")


def test_unresponsive_replica_is_dead_until_it_returns(trio, print_result):
    create(trio[0], shard_number=1, replication_factor=3, write_consistency_factor=3)
    assert put(trio[0], range(50)).status == 200
    victim, others = trio[2], [trio[0], trio[1]]
    victim_id = victim.id
    victim.pause()
    began = time.monotonic()
    assert put(others[0], range(50, 60)).status == 200
    print_result(f"a write that requires all replicas waited {time.monotonic() - began:.1f} s for a suspended one")
    wait_until(lambda: all(states(peer)[victim_id] == "Dead" for peer in others), lambda: f"the replica is Dead: {states(others[0])}", 20)
    assert all(count(peer).result["count"] == 60 for peer in others)
    victim.resume()
    wait_replicas_converged(trio, "c", replicas=3)


def test_forced_promotion_requires_accepting_data_loss(trio):
    create(trio[0], shard_number=1, replication_factor=2)
    holders = states(trio[0])
    by_id = {peer.id: peer for peer in trio}
    assert len(holders) == 2
    up_to_date, lagging = sorted(holders)
    third = next(peer for peer in trio if peer.id not in holders)
    assert put(third, range(100)).status == 200
    by_id[lagging].kill()
    assert put(third, range(100, 200)).status == 200, "writes must continue on the other replica"
    wait_until(lambda: states(third)[lagging] == "Dead", lambda: f"the replica leaves the in-sync set: {states(third)}", 30)
    by_id[up_to_date].kill()
    by_id[lagging].start(30)
    force = {"force_promote_replica": {"shard_id": 0, "peer_id": lagging}}
    rejected = wait_until(lambda: (a := third.client.post(PATH, force)).status == 400 and "is not in sync" in a.error and a,
                         lambda: f"the error describes the data loss: {third.client.post(PATH, force)}", 30)
    assert "loses every acknowledged write that it lacks" in rejected.error and str(up_to_date) in rejected.error
    assert count(third, consistency="all").status == 503
    force["force_promote_replica"]["accept_data_loss"] = True
    assert third.client.post(PATH, force).result is True
    wait_until(lambda: count(third, consistency="all").status == 200, lambda: f"the promoted replica is primary: {count(third)}", 30)
    assert count(third).result["count"] == 100, "the writes that only the other replica had must be lost"
    assert put(third, range(1000, 1010)).status == 200
    by_id[up_to_date].start(30)
    wait_replicas_converged(trio, "c", replicas=2)
    assert all(count(peer).result["count"] == 110 for peer in trio)


def test_large_responses_pass_through_every_peer(trio):
    create(trio[0], shard_number=1)
    points = [{"id": n, "vector": [1, 1], "payload": {"text": "x" * 1_000_000}} for n in range(80)]
    for first in range(0, 80, 20):
        response = trio[0].client.put("/collections/c/points", {"points": points[first:first + 20]}, wait="true")
        assert response.status == 200, str(response)
    for peer in trio:
        response = peer.client.post("/collections/c/points/scroll", {"limit": 100, "with_payload": True})
        assert response.status == 200 and len(response.body) > 80_000_000, str(response)[:500]
