# SPDX-License-Identifier: Apache-2.0
"""`storage.node_type: Witness`: a peer that votes but holds no replicas, so that a cluster with two data peers survives losing one."""

from support.waiting import wait_until

VARIABLE = "QDRANT__STORAGE__NODE_TYPE"
BODY = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 3}


def put(peer, numbers):
    points = [{"id": number, "vector": [1, 1]} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True)


def count(peer):
    return peer.client.post("/collections/c/points/count", {"exact": True}).result["count"]


def holders(peer):
    view = peer.client.get("/collections/c/cluster").result
    local = {view["peer_id"]} if view["local_shards"] else set()
    return local | {transfer["peer_id"] for transfer in view["remote_shards"]}


def test_witness_keeps_the_quorum_and_holds_no_data(new_cluster):
    cluster = new_cluster(3)
    *others, witness = cluster
    assert cluster[0].client.put("/collections/c", BODY).result is True
    assert put(witness, range(50)).status == 200
    # A peer that restarts as a witness is drained automatically.
    assert witness.stop() == 0
    witness.settings[VARIABLE] = "Witness"
    witness.start()
    with_data = {peer.id for peer in others}
    wait_until(lambda: holders(others[0]) == with_data, lambda: f"replicas are on {holders(others[0])}", 60)
    shard = cluster[0].client.get("/collections/c/cluster").result["local_shards"][0]["shard_id"]
    transfer = {"shard_id": shard, "from_peer_id": cluster[0].id, "to_peer_id": witness.id}
    rejected = cluster[0].client.post("/collections/c/cluster", {"replicate_shard": transfer})
    assert rejected.expect_error(400, "is a witness, which has no replicas")
    # With one of two replicas lost, the other fails over with a quorum, not as a degraded primary.
    others[1].kill()
    assert put(witness, range(50, 60)).status == 200
    assert count(witness) == count(others[0]) == 60
    view = others[0].client.get("/collections/c/cluster").result
    assert not any("stand_in" in transfer for transfer in view["local_shards"]), view
