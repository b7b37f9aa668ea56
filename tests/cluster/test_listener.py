# SPDX-License-Identifier: Apache-2.0
"""`storage.node_type: Listener`: replicas that receive every update but never delay a write."""

import pytest

from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until

VARIABLE = "QDRANT__STORAGE__NODE_TYPE"


def put(peer, numbers):
    points = [{"id": number, "vector": [number % 7 + 1, 1]} for number in numbers]
    return peer.client.put("/collections/c/points", {"points": points}, wait=True)


def count(peer):
    return peer.client.post("/collections/c/points/count", {"exact": True}).result["count"]


def states(peer):
    """Returns {peer id: states of its replicas}."""
    view = peer.client.get("/collections/c/cluster").result
    found = {view["peer_id"]: {transfer["state"] for transfer in view["local_shards"]}}
    for transfer in view["remote_shards"]:
        found.setdefault(transfer["peer_id"], set()).add(transfer["state"])
    return found


def local_points(peer):
    return sum(transfer["points_count"] for transfer in peer.client.get("/collections/c/cluster").result["local_shards"])


@pytest.fixture
def trio(new_cluster):
    cluster = new_cluster(3)
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 3}
    assert cluster[0].client.put("/collections/c", body).result is True
    return cluster


def restart(peer, node_type):
    assert peer.stop() == 0
    peer.settings[VARIABLE] = node_type
    peer.start()


def test_listener_receives_updates_and_delays_no_write(trio):
    *others, listener = trio
    put(trio[0], range(50))
    restart(listener, "Listener")
    wait_until(lambda: states(others[0])[listener.id] == {"Listener"}, lambda: f"the replicas are listeners: {states(others[0])}", 30)
    assert put(listener, range(50, 100)).status == 200
    assert count(listener) == 100
    # The listener's local replicas have every update.
    wait_until(lambda: local_points(listener) == 100, lambda: f"{local_points(listener)} local points", 10)
    # No write waits for a suspended or killed listener, and it stays a listener after a restart.
    listener.pause()
    try:
        for number in range(100, 200):
            assert put(others[number % 2], [number]).status == 200
    finally:
        listener.resume()
    listener.kill()
    assert put(others[0], range(200, 300)).status == 200
    assert states(others[0])[listener.id] == {"Listener"}
    listener.start()
    wait_until(lambda: local_points(listener) == 300, lambda: f"{local_points(listener)} local points", 30)
    assert states(others[1]) == {others[0].id: {"Active"}, others[1].id: {"Active"}, listener.id: {"Listener"}}
    restart(listener, "Normal")
    wait_until(lambda: states(others[0])[listener.id] == {"Active"}, lambda: f"the replicas are Active: {states(others[0])}", 30)
    wait_replicas_converged(trio, "c", replicas=3)


def test_last_active_replica_does_not_become_a_listener(new_cluster):
    cluster = new_cluster(2)
    cluster[1].settings[VARIABLE] = "Listener"
    assert cluster[1].stop() == 0
    cluster[1].start()
    cluster.wait_formed()
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 1}
    assert cluster[0].client.put("/collections/c", body).result is True
    assert put(cluster[0], range(50)).status == 200
    assert states(cluster[0]) == {peer.id: {"Active"} for peer in cluster}
    assert count(cluster[1]) == 50
    # Once the other peer has a replica, this one becomes a listener.
    view = cluster[1].client.get("/collections/c/cluster").result
    shard = view["local_shards"][0]["shard_id"]
    transfer = {"shard_id": shard, "from_peer_id": cluster[1].id, "to_peer_id": cluster[0].id}
    assert cluster[0].client.post("/collections/c/cluster", {"replicate_shard": transfer}).result is True
    wait_until(lambda: states(cluster[0])[cluster[1].id] == {"Listener"}, lambda: f"{states(cluster[0])}", 30)
    assert count(cluster[0]) == 50 and count(cluster[1]) == 50
