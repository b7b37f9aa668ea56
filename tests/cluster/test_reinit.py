# SPDX-License-Identifier: Apache-2.0
"""`--reinit` with and without `--bootstrap`, and standalone data that becomes a cluster."""

import shutil

from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until


def fill_one_for_each(cluster):
    """Creates a single-shard collection with ten points on each of two peers. Returns {name: peer}."""
    owners = {}
    for name in ("one", "two"):
        body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1}
        assert cluster[0].client.put(f"/collections/{name}", body).result is True
        cluster.wait_equal()
        points = [{"id": i, "vector": [i, 1]} for i in range(1, 11)]
        assert cluster[0].client.collection(name).upsert(points).status == 200
        # A peer has directories only for the collections whose shards it holds.
        holders = [peer for peer in cluster if len(list((peer.storage / "collections").glob("*/0"))) > len(
            [one for one in owners.values() if one is peer])]
        assert len(holders) == 1
        owners[name] = holders[0]
    assert set(owners.values()) == set(cluster), owners
    return owners


def test_survivor_becomes_a_single_peer_cluster(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].create("kept").result is True
    assert cluster[0].set_key("a", 1).result is True
    cluster.wait_equal()
    survivor, *lost = cluster
    survivor_id = survivor.id
    for peer in cluster:
        peer.kill()
    for peer in lost:
        cluster.forget(peer)
    survivor.reinit = True
    survivor.start()
    cluster.wait_formed()
    assert survivor.cluster()["peer_id"] == survivor_id
    assert survivor.collections() == ["kept"] and survivor.key("a") == 1
    assert survivor.create("new").result is True
    # The next start needs no --reinit.
    survivor.reinit = False
    assert survivor.stop() == 0
    survivor.start()
    # A new peer receives a Raft snapshot, because the log was truncated.
    joined = cluster.add().start()
    cluster.wait_formed()
    cluster.wait_equal()
    assert joined.collections() == ["kept", "new"]


def test_former_members_do_not_disturb_a_reinitialised_cluster(new_cluster):
    cluster = new_cluster(2)
    survivor, left = cluster
    assert survivor.set_key("a", 1).result is True
    survivor.kill()
    survivor.reinit = True
    cluster.forget(left)
    survivor.start()
    cluster.wait_formed()
    assert survivor.set_key("b", 2).result is True
    assert left.key("b") is None and left.running()
    term = survivor.raft()["term"]
    assert survivor.set_key("c", 3).result is True
    assert survivor.raft()["term"] == term


def test_removed_peer_rejoins_with_its_id(new_cluster):
    cluster = new_cluster(3)
    removed, member = cluster.followers()
    removed_id = removed.id
    removed.kill()
    assert member.remove_peer(removed_id).result is True
    assert member.set_key("meanwhile", 1).result is True
    removed.bootstrap = [member.p2p_uri]
    removed.reinit = True
    removed.start()
    cluster.wait_formed()
    assert removed.cluster()["peer_id"] == removed_id
    assert removed.key("meanwhile", linearizable=True) == 1
    assert removed.set_key("back", 1).result is True
    cluster.wait_equal()


def test_peer_that_rejoins_the_survivor_keeps_its_data(new_cluster):
    cluster = new_cluster(2)
    owners = fill_one_for_each(cluster)
    survivor, other = cluster
    other_name = next(name for name, peer in owners.items() if peer is other)
    for peer in (survivor, other):
        peer.kill()
    survivor.reinit = True
    cluster.forget(other)
    survivor.start()
    cluster.wait_formed()
    # A collection created after the reinitialisation must not inherit data from before it.
    assert survivor.client.put("/collections/new", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1}).result is True
    other.bootstrap, other.reinit = [survivor.p2p_uri], True
    other.start()
    wait_until(lambda: other.collections() == ["new", "one", "two"], "the collections arrive", 20)
    assert other.client.collection(other_name).count(exact=True).result["count"] == 10
    other.reinit = False
    assert other.stop() == 0
    # A missing shard must be an error, not an empty result.
    shutil.rmtree(other.storage / "collections")
    other.start()
    response = other.client.collection(other_name).count(exact=True)
    assert response.status == 500, str(response)
    assert other.client.collection(other_name).info().result["status"] == "red"


def test_data_without_metadata_is_rejected_at_every_start(new_cluster):
    cluster = new_cluster(1)
    peer = cluster[0]
    assert peer.create("c").result is True
    assert peer.stop() == 0
    shutil.rmtree(peer.storage / "meta")
    (peer.storage / "meta.mark").unlink()
    for _ in range(2):
        assert peer.launch().wait_exit() != 0
        assert "the metadata of this peer is missing" in peer.log_text()


def test_reinit_needs_an_address(new_cluster):
    cluster = new_cluster(1)
    peer = cluster[0]
    assert peer.stop() == 0
    peer.reinit, peer.uri = True, None
    assert peer.launch().wait_exit() == 101
    assert "First peer should specify its uri." in peer.log_text()


def test_standalone_data_becomes_a_cluster(new_cluster, new_server):
    standalone = new_server().start()
    collection = standalone.client.collection("mine")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    points = [{"id": i, "vector": [i, 1], "payload": {"n": i}} for i in range(1, 21)]
    assert collection.upsert(points).result["status"] == "completed"
    assert collection.create_index("n", "integer").result["status"] == "completed"
    assert standalone.client.post("/collections/aliases", {"actions": [
        {"create_alias": {"collection_name": "mine", "alias_name": "also-mine"}}]}).result is True
    assert standalone.stop() == 0
    cluster = new_cluster()
    first = cluster.add(storage=standalone.storage).start()
    cluster.wait_formed()
    mine = first.client.collection("mine")
    assert mine.count(exact=True).result["count"] == 20
    assert mine.info().result["payload_schema"]["n"]["data_type"] == "integer"
    joined = cluster.add().start()
    cluster.wait_formed()
    cluster.wait_equal()
    assert joined.collections() == ["mine"]
    assert joined.client.get("/aliases").result == {"aliases": [{"alias_name": "also-mine", "collection_name": "mine"}]}
    # Its points are on the first peer.
    assert joined.client.collection("mine").count(exact=True).result["count"] == 20
    assert first.client.collection("mine").count(exact=True).result["count"] == 20


def test_divergent_logs_after_a_reinit_are_distinguished(new_cluster):
    """The survivor and the other peers write different points at the same sequence numbers, across equally many primary terms."""
    cluster = new_cluster(3)
    survivor, *others = cluster
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3}
    assert survivor.client.put("/collections/c", body).result is True

    def write(peer, side, number):
        points = [{"id": 100 * number + i, "vector": [i + 1, 1], "payload": {"side": side}} for i in range(5)]
        for point in points:
            assert peer.client.put("/collections/c/points", {"points": [point]}, wait=True, timeout=60).status == 200
    write(survivor, "both", 0)
    survivor.kill()
    for number in range(1, 5):
        write(others[0], "lost", number)
        for peer in others:
            peer.kill()
        for peer in others:
            peer.launch()
        for peer in others:
            peer.wait_ready(30)
    for peer in others:
        peer.kill()
        cluster.forget(peer)
    survivor.reinit = True
    survivor.start()
    survivor.reinit = False
    cluster.wait_formed()
    for number in range(1, 5):
        write(survivor, "kept", number)
        survivor.kill()
        survivor.start()
    for peer in others:
        peer.bootstrap, peer.reinit = [survivor.p2p_uri], True
        cluster.peers.append(peer)
        peer.start(30)
    cluster.wait_formed()
    wait_replicas_converged(cluster, "c", replicas=3)
    for peer in cluster:
        page = peer.client.post("/collections/c/points/scroll", {"limit": 100}).result["points"]
        assert [one["payload"]["side"] for one in page] == ["both"] * 5 + ["kept"] * 20


def test_reinitialised_peer_can_join_another_cluster(new_cluster):
    """Each of three peers reinitialises as its own cluster and writes different points. Two of them then join the first.

    Which peer has the higher epochs depends on their ids.
    """
    cluster = new_cluster(3)
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3}
    assert cluster[0].client.put("/collections/c", body).result is True
    wait_replicas_converged(cluster, "c", replicas=3)  # every peer has its files
    peers = list(cluster)
    for peer in peers:
        peer.kill()
        cluster.forget(peer)
    for side, peer in enumerate(peers):
        peer.bootstrap, peer.reinit = [], True
        peer.start(30)
        for number in range(10):
            points = [{"id": number, "vector": [1, 1], "payload": {"side": side}}]
            assert peer.client.put("/collections/c/points", {"points": points}, wait=True, timeout=60).status == 200
    first, *others = peers
    first.reinit = False
    cluster.peers.append(first)
    for peer in others:
        peer.kill()
        peer.bootstrap = [first.p2p_uri]
        cluster.peers.append(peer)
        peer.start(60)
    cluster.wait_formed()
    wait_replicas_converged(cluster, "c", replicas=3)
    for peer in cluster:
        page = peer.client.post("/collections/c/points/scroll", {"limit": 100}).result["points"]
        assert [one["payload"]["side"] for one in page] == [0] * 10
    assert first.client.put("/collections/c/points", {"points": [{"id": 99, "vector": [1, 1]}]}, wait=True).status == 200
