# SPDX-License-Identifier: Apache-2.0
"""With `storage.recovery_mode`, shards stay closed, metadata can still be changed, and replicas on other peers keep serving."""

import pytest

from support.replica_digests import wait_replicas_converged
from support.waiting import let_run, wait_until

TEXT = "too little memory, delete something"
VARIABLE = "QDRANT__STORAGE__RECOVERY_MODE"


def fill(peer, name="c", numbers=range(50), **params):
    if params:
        body = {"vectors": {"size": 2, "distance": "Dot"}, **params}
        assert peer.client.put(f"/collections/{name}", body).result is True
    points = [{"id": number, "vector": [number + 1, 1], "payload": {"n": number}} for number in numbers]
    return peer.client.put(f"/collections/{name}/points", {"points": points}, wait=True)


def count(peer, name="c"):
    return peer.client.post(f"/collections/{name}/points/count", {"exact": True})


def states(peer, name="c"):
    """Returns {peer id: {shard: state}}."""
    view = peer.client.get(f"/collections/{name}/cluster").result
    found = {}
    for replica in view["local_shards"]:
        found.setdefault(view["peer_id"], {})[replica["shard_id"]] = replica["state"]
    for replica in view["remote_shards"]:
        found.setdefault(replica["peer_id"], {})[replica["shard_id"]] = replica["state"]
    return found


def check_closed(peer, name="c"):
    """Asserts that every point request fails with the operator's message."""
    path = f"/collections/{name}/points"
    for action, response in {
        "Update Points": fill(peer, name, range(1)),
        "query": peer.client.post(f"{path}/query", {"query": [1, 1], "limit": 1}),
        "Scroll": peer.client.post(f"{path}/scroll", {"limit": 1}),
        "count": count(peer, name),
        "retrieve": peer.client.post(path, {"ids": [1]}),
    }.items():
        response.expect_error(500, f"Service internal error: Failed to {action},  {TEXT}")


def test_standalone_server_in_recovery_mode(new_server):
    server = new_server().start()
    fill(server, "kept", shard_number=1)
    fill(server, "large", shard_number=2)
    assert server.stop() == 0
    server.settings[VARIABLE] = TEXT
    server.start()
    assert f"Qdrant is loaded in recovery mode: {TEXT}" in server.log_text()
    assert "app_status_recovery_mode 1" in server.client.get("/metrics").text
    check_closed(server, "kept")
    # Snapshots fail, because one without the points would look like a valid backup.
    for path in ("/collections/kept/snapshots", "/collections/kept/shards/0/snapshots", "/snapshots"):
        server.client.post(path).expect_error(500, TEXT)
    info = server.client.get("/collections/kept").result
    assert info["status"] == "red" and info["points_count"] == 0 and TEXT in str(info["optimizer_status"])
    # Operations that need no points still work.
    assert server.client.delete("/collections/large").result is True
    assert [one["name"] for one in server.client.get("/collections").result["collections"]] == ["kept"]
    assert server.client.put("/collections/kept/index", {"field_name": "n", "field_schema": "integer"}, wait=True).status == 200
    alias = {"create_alias": {"collection_name": "kept", "alias_name": "also"}}
    assert server.client.post("/collections/aliases", {"actions": [alias]}).result is True
    fill(server, "new", range(7), shard_number=1)
    assert count(server, "new").result["count"] == 7
    assert server.stop() == 0
    assert [len(list(one.iterdir())) for one in (server.storage / "collections").iterdir() if one.is_dir()] == [1, 1]
    server.settings.pop(VARIABLE)
    server.start()
    assert count(server, "also").result["count"] == 50 and count(server, "new").result["count"] == 7
    assert server.client.get("/collections/kept").result["payload_schema"]["n"]["points"] == 50


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def test_replicas_keep_their_state_until_the_first_write(trio):
    fill(trio[0], shard_number=3, replication_factor=3)
    victim, *others = reversed(trio.peers)

    def restart(text):
        """Restarts the victim unobserved: a graceful stop or a refused connection would remove its replicas from the in-sync sets."""
        for peer in others:
            peer.pause()
        try:
            victim.kill()
            victim.settings.update({VARIABLE: text})
            victim.launch().wait_live()
        finally:
            for peer in others:
                peer.resume()
        victim.wait_ready()
        trio.wait_formed()
    for attempt in range(5):
        if attempt > 0:
            # On a busy machine, the other peers may have noticed the restart anyway.
            restart("")
            wait_replicas_converged(trio, "c", replicas=3)
        restart(TEXT)
        # Wait longer than an unresponsive replica stays in sync. A failover appends a log entry, which counts as a write.
        let_run(7)
        if "Active" in states(others[0])[victim.id].values():
            break
    assert "Active" in states(others[0])[victim.id].values()
    fill(others[0], numbers=range(50))
    wait_until(lambda: set(states(others[0])[victim.id].values()) == {"Dead"}, "the first write marks the victim's replicas Dead", 20)
    # The other peers' replicas serve the requests sent to the victim.
    assert count(victim).result["count"] == 50
    assert fill(victim, numbers=range(50, 60)).status == 200
    wait_until(lambda: victim.client.get("/collections/c").result["status"] == "green", "the collection is green")
    # No shard transfer starts.
    assert all(not peer.client.get("/collections/c/cluster").result["shard_transfers"] for peer in others)
    assert victim.stop() == 0
    victim.settings.pop(VARIABLE)
    victim.start()
    wait_until(lambda: set(states(others[0])[victim.id].values()) == {"Active"}, "the victim catches up automatically", 30)
    wait_replicas_converged(trio, "c", replicas=3)
    assert count(victim).result["count"] == 60


def test_unreplicated_shards_report_the_message_through_every_peer(new_cluster):
    cluster = new_cluster(2)
    fill(cluster[0], shard_number=2, replication_factor=1)
    assert cluster[1].stop() == 0
    cluster[1].settings[VARIABLE] = TEXT
    cluster[1].start()
    cluster.wait_formed()
    for peer in cluster:
        count(peer).expect_error(500, f"Failed to count,  {TEXT}")
        fill(peer).expect_error(500, f"Failed to Update Points,  {TEXT}")
    assert set(states(cluster[0])[cluster[1].id].values()) == {"Active"}
    cluster[1].settings.pop(VARIABLE)
    assert cluster[1].stop() == 0
    cluster[1].start()
    cluster.wait_formed()
    assert fill(cluster[0], numbers=range(50, 60)).status == 200
    assert count(cluster[0]).result["count"] == 60
