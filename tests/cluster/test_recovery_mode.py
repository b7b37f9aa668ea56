# SPDX-License-Identifier: Apache-2.0
"""storage.recovery_mode: shards stay closed, metadata can be changed, and copies elsewhere go on (operations.md 5.7)."""

import pytest

from support.copy_digests import wait_copies_equal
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
    """Peer to the states of its copies, by shard."""
    view = peer.client.get(f"/collections/{name}/cluster").result
    found = {}
    for copy in view["local_shards"]:
        found.setdefault(view["peer_id"], {})[copy["shard_id"]] = copy["state"]
    for copy in view["remote_shards"]:
        found.setdefault(copy["peer_id"], {})[copy["shard_id"]] = copy["state"]
    return found


def check_closed(peer, name="c"):
    """Each request for points tells the text of the operator."""
    path = f"/collections/{name}/points"
    for action, answer in {
        "Update Points": fill(peer, name, range(1)),
        "query": peer.client.post(f"{path}/query", {"query": [1, 1], "limit": 1}),
        "Scroll": peer.client.post(f"{path}/scroll", {"limit": 1}),
        "count": count(peer, name),
        "retrieve": peer.client.post(path, {"ids": [1]}),
    }.items():
        answer.expect_error(500, f"Service internal error: Failed to {action},  {TEXT}")


def test_alone(new_server):
    server = new_server().start()
    fill(server, "kept", shard_number=1)
    fill(server, "large", shard_number=2)
    assert server.stop() == 0
    server.settings[VARIABLE] = TEXT
    server.start()
    assert f"Qdrant is loaded in recovery mode: {TEXT}" in server.log_text()
    assert "app_status_recovery_mode 1" in server.client.get("/metrics").text
    check_closed(server, "kept")
    # A backup without the points would look like one.
    for path in ("/collections/kept/snapshots", "/collections/kept/shards/0/snapshots", "/snapshots"):
        server.client.post(path).expect_error(500, TEXT)
    info = server.client.get("/collections/kept").result
    assert info["status"] == "red" and info["points_count"] == 0 and TEXT in str(info["optimizer_status"])
    # What needs no points works.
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


def test_copies_keep_their_state_until_the_first_write(trio):
    fill(trio[0], shard_number=3, replication_factor=3)
    victim, *others = reversed(trio.peers)

    def restart(text):
        """Its copies leave the sets where it is stopped in order, or refuses connections for a moment: nobody sees how long it takes."""
        for peer in others:
            peer.pause()
        try:
            victim.kill()
            victim.settings.update({VARIABLE: text})
            victim.launch().wait_answering()
        finally:
            for peer in others:
                peer.resume()
        victim.wait_ready()
        trio.wait_formed()
    for attempt in range(5):
        if attempt > 0:
            # On a busy machine the others missed it all the same.
            restart("")
            wait_copies_equal(trio, "c", copies=3)
        restart(TEXT)
        # Longer than a silent copy stays. Where another one took its reign over, that began with an entry, which counts as a write.
        let_run(7)
        if "Active" in states(others[0])[victim.id].values():
            break
    assert "Active" in states(others[0])[victim.id].values()
    fill(others[0], numbers=range(50))
    wait_until(lambda: set(states(others[0])[victim.id].values()) == {"Dead"}, "its copies leave at the first write", 20)
    # Requests to it are answered by the others.
    assert count(victim).result["count"] == 50
    assert fill(victim, numbers=range(50, 60)).status == 200
    wait_until(lambda: victim.client.get("/collections/c").result["status"] == "green", "the collection is green")
    # No recovery begins.
    assert all(not peer.client.get("/collections/c/cluster").result["shard_transfers"] for peer in others)
    assert victim.stop() == 0
    victim.settings.pop(VARIABLE)
    victim.start()
    wait_until(lambda: set(states(others[0])[victim.id].values()) == {"Active"}, "it catches up by itself", 30)
    wait_copies_equal(trio, "c", copies=3)
    assert count(victim).result["count"] == 60


def test_only_copies_tell_the_text_through_every_peer(new_cluster):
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
