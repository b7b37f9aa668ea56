# SPDX-License-Identifier: Apache-2.0
"""Switching between standalone mode and a single-peer cluster loses no data."""

import pytest

from support.peer_process import PeerProcess
from support.waiting import wait_until

BODY = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2}


def put(server, ids):
    points = [{"id": i, "vector": [i, 1], "payload": {"n": i}} for i in ids]
    assert server.client.collection("c").upsert(points).status == 200


def check(server, last):
    assert [one["id"] for one in server.client.collection("c").scroll_all()] == list(range(1, last + 1))
    found = server.client.collection("c").count(exact=True, filter={"must": [{"key": "n", "range": {"gte": 1}}]})
    assert found.result["count"] == last
    schema = server.client.collection("c").info().result["payload_schema"]
    assert list(schema) == ["n"]
    aliases = server.client.get("/aliases").result["aliases"]
    assert aliases == [{"alias_name": "a", "collection_name": "c"}]


@pytest.mark.parametrize("clean", [True, False])
def test_cluster_mode_can_be_enabled_and_disabled_repeatedly(new_peer, new_server, clean):
    standalone = new_server()
    peer = new_peer(storage=standalone.storage)

    def end(server):
        if clean:
            assert server.stop() == 0
        else:
            server.kill()

    standalone.start()
    assert standalone.client.collection("c").create(BODY).result is True
    standalone.client.collection("c").create_index("n", "integer")
    actions = {"actions": [{"create_alias": {"collection_name": "c", "alias_name": "a"}}]}
    assert standalone.client.post("/collections/aliases", actions).result is True
    put(standalone, range(1, 11))
    last = 10
    peer_id = None
    for _ in range(2):
        end(standalone)
        peer.start()
        assert peer_id in (None, peer.id)
        peer_id = peer.id
        check(peer, last)
        put(peer, range(last + 1, last + 11))
        last += 10
        assert peer.set_key("k", last).result is True
        end(peer)
        standalone.start()
        assert standalone.client.get("/cluster").result == {"status": "disabled"}
        check(standalone, last)
        put(standalone, range(last + 1, last + 11))
        last += 10
        # This change is made only in standalone mode.
        assert standalone.client.collection(f"d{last}").create(BODY).result is True
    end(standalone)
    peer.start()
    check(peer, last)
    assert peer.collections() == ["c", "d30", "d50"] and peer.key("k") == 40
    # The cluster accepts new peers as usual.
    other = new_peer(kind=PeerProcess, bootstrap=[peer.p2p_uri]).start()
    shard = {"shard_id": 0, "from_peer_id": peer.id, "to_peer_id": other.id}
    assert peer.client.post("/collections/c/cluster", {"replicate_shard": shard}).result is True

    def replicated():
        local = other.client.get("/collections/c/cluster").result["local_shards"]
        return [one["state"] for one in local] == ["Active"]
    wait_until(replicated, "the other peer has a replica", 30)
    check(other, last)


def test_member_of_a_larger_cluster_cannot_start_standalone(new_cluster, new_server):
    cluster = new_cluster(2)
    # With two unreplicated shards, each peer holds part of the data.
    assert cluster[0].client.put("/collections/c", BODY).result is True
    cluster[0].client.collection("c").upsert([{"id": i, "vector": [i, 1]} for i in range(20)]).result
    first, second = cluster
    standalone = new_server(storage=first.storage)
    assert first.stop() == 0
    assert standalone.launch().wait_exit() == 1
    assert f"it is not the only member (others: {second.id})" in standalone.log_text()
    assert "DELETE /cluster/peer/ID" in standalone.log_text()
    # The failed start changed nothing.
    first.start()
    cluster.wait_formed()
    assert first.client.collection("c").count(exact=True).result["count"] == 20
    # The removed peer had the only replica of a shard. Starting standalone would hide that loss.
    second.kill()
    cluster.forget(second)
    survivor = new_server(storage=first.storage)
    assert first.stop() == 0
    first.reinit = True
    first.start()
    assert first.stop() == 0
    assert survivor.launch().wait_exit() == 1
    assert "has no active replica here" in survivor.log_text()
    first.reinit = False
    first.start()
    assert first.client.delete("/collections/c").result is True
    assert first.stop() == 0
    survivor.start()
    assert survivor.client.get("/collections").result["collections"] == []
