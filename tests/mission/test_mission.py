# SPDX-License-Identifier: Apache-2.0
"""Follows Qdrant's "Distributed deployment" guide from start to end on three peers.

The tests use the official Python client where it still accepts the guide's calls, and raw HTTP otherwise. They run in order and share one
deployment.
"""

import functools
import http.server
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from qdrant_client import models
from qdrant_client.http.exceptions import UnexpectedResponse

from support.deployment import ConfigFilePeer, vectors_for
from support.server_process import StartFailed, binary_path
from support.waiting import wait_until

SIX_SHARDS = "{collection_name}"
VECTORS = models.VectorParams(size=300, distance=models.Distance.COSINE)


# -- Distributed deployment ---------------------------------------------------------------------


def test_help_lists_the_cluster_options():
    usage = subprocess.run([binary_path(), "--help"], capture_output=True, text=True, check=True).stdout
    assert "--bootstrap" in usage and "--uri" in usage


def test_first_peer_needs_a_uri_and_others_bootstrap_from_it(deployment):
    group = deployment.group
    first = group.add(uri=None)
    with pytest.raises(StartFailed, match="First peer should specify its uri") as rejected:
        first.start()
    assert rejected.value.exit_code == 101
    first.uri = first.p2p_uri
    first.start()
    # These peers' addresses are derived from their requests. One enables cluster mode in the environment, the other in a file.
    group.add(uri=None).launch()
    group.add(uri=None, kind=ConfigFilePeer).launch()
    for peer in group:
        peer.wait_ready(30)
    group.wait_formed()


def test_every_peer_reports_the_cluster_state(deployment):
    for peer in deployment.group:
        response = peer.client.get("/cluster").json
        assert response["status"] == "ok" and response["time"] >= 0
        cluster = response["result"]
        assert cluster["status"] == "enabled" and cluster["peer_id"] == peer.id
        assert {int(one): state["uri"] for one, state in cluster["peers"].items()} == {other.id: other.p2p_uri for other in deployment.group}
        raft = cluster["raft_info"]
        assert {"term", "commit", "pending_operations", "leader", "role"} <= set(raft)
        assert raft["leader"] in [other.id for other in deployment.group] and raft["role"] in ("Leader", "Follower")
        assert deployment.client(peer).cluster_status().peer_id == peer.id


# -- Raft -----------------------------------------------------------------------------------------


def test_creating_a_collection_requires_a_majority(deployment):
    one, two, three = deployment.group
    body = {"vectors": {"size": 4, "distance": "Dot"}}
    two.pause()
    assert one.client.put("/collections/by-two-of-three", body, timeout=20).result is True
    three.pause()
    assert one.client.put("/collections/by-one-of-three", body, timeout=1).status == 500
    two.resume()
    three.resume()
    deployment.group.wait_formed()
    wait_until(lambda: all("by-two-of-three" in peer.collections() for peer in deployment.group), "all peers have the collection")
    assert one.client.delete("/collections/by-two-of-three").result is True
    # The request failed, but it may still have been committed.
    one.client.delete("/collections/by-one-of-three")


# -- Sharding -------------------------------------------------------------------------------------


def test_a_collection_has_six_shards(deployment):
    one = deployment.group[0]
    body = {"name": "example_collection", "vectors": {"size": 300, "distance": "Cosine"}, "shard_number": 6}
    assert one.client.put("/collections/example_collection", body).result is True
    assert one.client.delete("/collections/example_collection").result is True
    client = deployment.client(one)
    assert client.recreate_collection(collection_name=SIX_SHARDS, shard_number=6, vectors_config=VECTORS)
    params = client.get_collection(SIX_SHARDS).config.params
    assert params.shard_number == 6 and params.replication_factor == 1 and params.write_consistency_factor == 1


def test_shards_are_spread_evenly_and_every_peer_knows_the_placement(deployment):
    views = [deployment.replicas(SIX_SHARDS, peer) for peer in deployment.group]
    assert sorted(views[0]) == [0, 1, 2, 3, 4, 5] and views[0] == views[1] == views[2]
    for peer in deployment.group:
        assert len(deployment.shards_of(SIX_SHARDS, peer.id)) == 2
    telemetry = deployment.client().cluster_telemetry().collections[SIX_SHARDS]
    assert {shard.id: {replica.peer_id: replica.state.value for replica in shard.replicas} for shard in telemetry.shards} == views[0]


def test_every_peer_accepts_points_and_finds_all_of_them(deployment):
    deployment.group.wait_equal()
    before = deployment.group[0].raft()["commit"]
    for number, peer in enumerate(deployment.group):
        deployment.upload(SIX_SHARDS, range(number * 200, number * 200 + 200), peer)
        deployment.check(SIX_SHARDS)
    # Points bypass consensus, where the six requests would have added at least six entries. The shards hold disjoint subsets.
    assert deployment.group[0].raft()["commit"] < before + 6
    parts = [points for peer in deployment.group for points in deployment.local_points(SIX_SHARDS, peer).values()]
    assert len(parts) == 6 and sum(parts) == 600 and min(parts) > 0


# -- Cluster scaling ------------------------------------------------------------------------------


def test_shards_move_to_a_new_peer_while_requests_continue(deployment, busy):
    group = deployment.group
    new_peer = deployment.join(group[1])
    assert deployment.shards_of(SIX_SHARDS, new_peer.id) == []
    with busy(SIX_SHARDS, group[2]) as work:
        # Send the request as the guide shows it, through any peer.
        source, shard = group[0], deployment.shards_of(SIX_SHARDS, group[0].id)[0]
        body = {"move_shard": {"shard_id": shard, "from_peer_id": source.id, "to_peer_id": new_peer.id}}
        assert group[2].client.post(f"/collections/{SIX_SHARDS}/cluster", body).result is True
        deployment.wait_replicas_active(SIX_SHARDS, 6)
        work.wait_more()
        second = deployment.shards_of(SIX_SHARDS, group[1].id)[0]
        assert deployment.move(SIX_SHARDS, second, group[1], new_peer)
        deployment.wait_replicas_active(SIX_SHARDS, 6)
        work.wait_more()
    assert deployment.shards_of(SIX_SHARDS, new_peer.id) == sorted([shard, second])
    assert [len(deployment.shards_of(SIX_SHARDS, peer.id)) for peer in group] == [1, 1, 2, 2]
    assert set(deployment.local_points(SIX_SHARDS, source)) == set(deployment.shards_of(SIX_SHARDS, source.id))
    deployment.check(SIX_SHARDS)
    wait_until(lambda: deployment.client().get_collection(SIX_SHARDS).status == models.CollectionStatus.GREEN, "the collection is green")


def test_peer_is_drained_and_removed(deployment, busy):
    group = deployment.group
    leaving, others = group[3], group.peers[:3]
    with pytest.raises(UnexpectedResponse, match="there are shards on it") as rejected:
        deployment.client().remove_peer(leaving.id)
    assert rejected.value.status_code == 400
    with busy(SIX_SHARDS, others[0]):
        for shard in deployment.shards_of(SIX_SHARDS, leaving.id):
            to = min(others, key=lambda peer: len(deployment.shards_of(SIX_SHARDS, peer.id)))
            assert deployment.move(SIX_SHARDS, shard, leaving, to)
            deployment.wait_replicas_active(SIX_SHARDS, 6)
        assert others[1].client.delete(f"/cluster/peer/{leaving.id}").result is True
        group.forget(leaving)
        group.wait_formed(others)
    assert leaving.stop() == 0
    assert [len(deployment.shards_of(SIX_SHARDS, peer.id)) for peer in group] == [2, 2, 2]
    deployment.check(SIX_SHARDS)


# -- Replication ----------------------------------------------------------------------------------


# The request as users paste it from the guide, including the trailing comma.
EXAMPLE = """{
    "name": "example_collection",
    "vectors": {
      "size": 300,
      "distance": "Cosine"
    },
    "shard_number": 6,
    "replication_factor": 2,
    MORE
}"""


def test_six_shards_with_replication_factor_two_have_twelve_replicas(deployment):
    one = deployment.group[0]
    assert one.client.put("/collections/example_collection", raw=EXAMPLE.replace("MORE", "")).result is True
    assert one.client.delete("/collections/example_collection").result is True
    assert deployment.client(one).recreate_collection(collection_name="replicated", shard_number=6, replication_factor=2,
                                                      vectors_config=VECTORS)
    deployment.wait_replicas_active("replicated", 12)
    replicas = deployment.replicas("replicated")
    assert len(replicas) == 6 and all(len(peers) == 2 for peers in replicas.values())
    assert [len(deployment.shards_of("replicated", peer.id)) for peer in deployment.group] == [4, 4, 4]
    deployment.upload("replicated", range(300), one)
    deployment.check("replicated")


def test_replicas_can_be_added_and_dropped_except_the_last_one(deployment, busy):
    group = deployment.group
    assert deployment.client().create_collection("dropped", VECTORS, shard_number=1)
    deployment.upload("dropped", range(200), group[0])
    holder, = (peer for peer in group if deployment.shards_of("dropped", peer.id))
    with busy("dropped", group[0]) as work:
        for replicas, peer in enumerate((peer for peer in group if peer is not holder), 2):
            body = {"replicate_shard": {"shard_id": 0, "from_peer_id": holder.id, "to_peer_id": peer.id}}
            assert group[0].client.post("/collections/dropped/cluster", body).result is True
            deployment.wait_replicas_active("dropped", replicas)
            work.wait_more()
    wait_until(lambda: [deployment.local_points("dropped", peer) for peer in group] == [{0: len(deployment.ids["dropped"])}] * 3,
               "every replica reports all points")
    deployment.check("dropped")
    for peer, left in ((deployment.group[2], 2), (deployment.group[0], 1)):
        body = {"drop_replica": {"shard_id": 0, "peer_id": peer.id}}
        assert deployment.group[1].client.post("/collections/dropped/cluster", body).result is True
        deployment.wait_replicas_active("dropped", left)
        assert deployment.local_points("dropped", peer) == {}
        deployment.check("dropped")
    last = models.DropReplicaOperation(drop_replica=models.Replica(shard_id=0, peer_id=deployment.group[1].id))
    with pytest.raises(UnexpectedResponse, match="must have at least one active replica") as rejected:
        deployment.client().cluster_collection_update("dropped", last)
    assert rejected.value.status_code == 400
    deployment.check("dropped")
    assert deployment.client().delete_collection("dropped")


# -- Error handling; recover with replicated collection -------------------------------------------


def test_reads_searches_and_updates_continue_after_a_node_fails(deployment, busy):
    group = deployment.group
    failed = group.wait_leader()
    one, other = (peer for peer in group if peer is not failed)
    its_shards = deployment.shards_of("replicated", failed.id)
    with busy("replicated", one) as work:
        failed.kill()
        work.wait_more()

        def dead():
            replicas = deployment.replicas("replicated", other)
            return {replicas[shard][failed.id] for shard in its_shards} == {"Dead"}
        wait_until(dead, "the failed peer's replicas are Dead", 30)
        work.wait_more()
        # Collection changes work again too.
        assert deployment.client(other).create_payload_index("replicated", "n", models.PayloadSchemaType.INTEGER)
    deployment.check("replicated")


def test_restarted_node_catches_up(deployment, busy):
    group = deployment.group
    restarted, = (peer for peer in group if not peer.running())
    seen = set()
    with busy("replicated", group.running()[0]) as work:
        restarted.start(30)

        def all_active():
            states = [state for shard in deployment.replicas("replicated", restarted).values() for state in shard.values()]
            seen.update(states)
            return states == ["Active"] * 12
        wait_until(all_active, lambda: f"all replicas are Active: {deployment.replicas('replicated', restarted)}", 60, poll=0.01)
        work.wait_more()
    assert seen <= {"Active", "Dead", "Recovery", "Partial"}
    group.wait_formed()
    deployment.wait_replicas_active("replicated", 12)
    deployment.check("replicated")
    # All replicas of a shard have the same points, including those written while the peer was down.
    counts = {}
    for peer in group:
        for shard, points in deployment.local_points("replicated", peer).items():
            counts.setdefault(shard, []).append(points)
    assert all(len(replicas) == 2 and replicas[0] == replicas[1] for replicas in counts.values()), counts
    assert sum(replicas[0] for replicas in counts.values()) == len(deployment.ids["replicated"])


# -- Recreate node with replicated collections ----------------------------------------------------


def test_a_lost_node_is_replaced_by_an_empty_one(deployment, busy):
    group = deployment.group
    failed = group.followers()[0]
    one, other = (peer for peer in group if peer is not failed)
    # Move its unreplicated shards away first. Losing those is the subject of the next test.
    for shard in deployment.shards_of(SIX_SHARDS, failed.id):
        assert deployment.move(SIX_SHARDS, shard, failed, one)
    deployment.wait_replicas_active(SIX_SHARDS, 6)
    its_shards = deployment.shards_of("replicated", failed.id)
    assert len(its_shards) == 4
    with busy("replicated", other) as work:
        failed.kill()
        with pytest.raises(UnexpectedResponse, match="there are shards on it"):
            deployment.client(one).remove_peer(failed.id)
        assert one.client.delete(f"/cluster/peer/{failed.id}", force=True).result is True
        group.forget(failed)
        new_peer = deployment.join(other)
        assert deployment.shards_of("replicated", new_peer.id) == []
        for shard, replicas in deployment.replicas("replicated").items():
            if len(replicas) == 1:
                source, = (peer for peer in group if peer.id in replicas)
                assert deployment.replicate("replicated", shard, source, new_peer)
        deployment.wait_replicas_active("replicated", 12)
        work.wait_more()
    assert deployment.shards_of("replicated", new_peer.id) == its_shards
    deployment.check("replicated")
    deployment.check(SIX_SHARDS)


# -- Recover from snapshot ------------------------------------------------------------------------


@pytest.fixture
def served_directory(tmp_path):
    """Yields a directory for snapshots outside the cluster, and the URL at which it is served."""
    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_message(self, *_):
            pass
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=tmp_path))
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    yield tmp_path, f"http://127.0.0.1:{server.server_port}"
    server.shutdown()
    server.server_close()
    thread.join()


def test_unreplicated_shards_are_recovered_from_a_snapshot(deployment, served_directory):
    group = deployment.group
    directory, address = served_directory
    failed = next(peer for peer in group if len(deployment.shards_of(SIX_SHARDS, peer.id)) == 2)
    its_shards = deployment.shards_of(SIX_SHARDS, failed.id)
    snapshot = deployment.client(failed).create_snapshot(SIX_SHARDS)
    (directory / snapshot.name).write_bytes(failed.client.get(f"/collections/{SIX_SHARDS}/snapshots/{snapshot.name}").body)
    failed.kill()
    one = group.running()[0]
    # Remove the dead node and add an empty one.
    with pytest.raises(UnexpectedResponse, match="there are shards on it"):
        deployment.client(one).remove_peer(failed.id)
    assert one.client.delete(f"/cluster/peer/{failed.id}", force=True).result is True
    group.forget(failed)
    new_peer = deployment.join(one)
    assert deployment.shards_of(SIX_SHARDS, new_peer.id) == []
    assert one.client.post(f"/collections/{SIX_SHARDS}/points/scroll", {}).status >= 500
    assert deployment.client(new_peer).recover_snapshot(SIX_SHARDS, f"{address}/{snapshot.name}", checksum=snapshot.checksum)
    deployment.wait_replicas_active(SIX_SHARDS, 6)
    assert deployment.shards_of(SIX_SHARDS, new_peer.id) == its_shards
    deployment.check(SIX_SHARDS)
    deployment.upload(SIX_SHARDS, range(5000, 5100), new_peer)
    deployment.check(SIX_SHARDS)


# -- Consistency guarantees -----------------------------------------------------------------------


def test_write_through_one_peer_is_readable_through_any(deployment):
    for i in range(1000, 1060):
        writer, reader = deployment.group[i % 3], deployment.group[i // 3 % 3]
        deployment.upload(SIX_SHARDS, [i], writer)
        assert deployment.client(reader).retrieve(SIX_SHARDS, [i])[0].payload == {"n": i}
    deployment.check(SIX_SHARDS)


def test_write_consistency_factor_puts_a_write_on_all_replicas(deployment):
    one = deployment.group[0]
    assert one.client.put("/collections/example_collection", raw=EXAMPLE.replace("MORE", '"write_concern_factor": 2,')).result is True
    assert deployment.client(one).get_collection("example_collection").config.params.write_consistency_factor == 2
    assert deployment.client(one).recreate_collection(collection_name="example_collection", shard_number=6, replication_factor=2,
                                                      write_consistency_factor=2, vectors_config=VECTORS)
    params = deployment.client(one).get_collection("example_collection").config.params
    assert params.replication_factor == 2 and params.write_consistency_factor == 2
    deployment.wait_replicas_active("example_collection", 12)
    for i in range(30):
        deployment.upload("example_collection", [i], deployment.group[i % 3])
        for peer in deployment.group:
            assert deployment.client(peer).retrieve("example_collection", [i])[0].payload == {"n": i}
    deployment.check("example_collection")


def test_searches_run_concurrently_with_writes(deployment, busy):
    vectors = vectors_for(range(30))

    def search(number):
        client = deployment.client(deployment.group[number % 3])
        return [client.query_points("example_collection", query=vector, limit=1).points[0].id for vector in vectors.values()]
    with busy("example_collection", deployment.group[1]), ThreadPoolExecutor(6) as pool:
        for found in pool.map(search, range(6)):
            assert found == list(vectors)
    deployment.check("example_collection")
