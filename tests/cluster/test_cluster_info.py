# SPDX-License-Identifier: Apache-2.0
"""The fields of the cluster info, telemetry and metrics that a running cluster reports about its shards."""

import re

from support.waiting import wait_until

COMMENT = re.compile(r"^[a-z ]+ \(\d+\.\d\ds\)( \| Transferring records \(\d+/\d+\)(, ETA: \d+\.\d\ds)?)?( \| [a-z ]+ \(\d+\.\d\ds\))?$")


def fill(cluster):
    client = cluster[0].client
    body = {"vectors": {"size": 64, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}
    assert client.put("/collections/c", body).result is True
    for first in range(0, 12_000, 1000):
        points = [{"id": n, "vector": [n % 97] * 64, "payload": {"text": "x" * 300}} for n in range(first, first + 1000)]
        assert client.put("/collections/c/points", {"points": points}, wait="true").status == 200


def test_transfers_and_replicas_are_reported_in_the_api_format(new_cluster):
    cluster = new_cluster(3)
    fill(cluster)
    held = {replica["shard_id"] for replica in cluster[2].client.get("/collections/c/cluster").result["local_shards"]}
    [lacking] = {0, 1, 2} - held
    source = next(peer for peer in cluster.peers[:2])
    move = {"shard_id": lacking, "from_peer_id": source.id, "to_peer_id": cluster[2].id}
    views, telemetry = [], []
    assert source.client.post("/collections/c/cluster", {"replicate_shard": move}).result is True

    def finished():
        views.append(source.client.get("/collections/c/cluster").result)
        telemetry.append(cluster[2].client.get("/cluster/telemetry").result)
        return not views[-1]["shard_transfers"]
    wait_until(finished, "the transfer ends", 60, poll=0.001)
    states = []
    for view in views:
        assert set(view) == {"peer_id", "shard_count", "local_shards", "remote_shards", "shard_transfers"}
        assert view["shard_count"] == 3
        assert all(set(replica) == {"shard_id", "points_count", "state"} for replica in view["local_shards"])
        assert all(set(replica) == {"shard_id", "peer_id", "state"} for replica in view["remote_shards"])
        for one in view["shard_transfers"]:
            assert set(one) == {"shard_id", "from", "to", "sync", "method", "comment"}
            assert one["sync"] is True and one["method"] == "snapshot"
            assert COMMENT.match(one["comment"]), one
        new = [replica["state"] for replica in view["remote_shards"] if (replica["shard_id"], replica["peer_id"]) == (lacking, cluster[2].id)]
        states += [state for state in new if states[-1:] != [state]]
    assert states in (["Recovery", "Partial", "Active"], ["Recovery", "Active"], ["Partial", "Active"], ["Active"]), states

    cluster.wait_equal()
    last = cluster[1].client.get("/cluster/telemetry").result
    assert set(last) == {"collections", "cluster"} and set(last["cluster"]) == {"enabled", "number_of_peers", "peers"}
    assert set(last["collections"]["c"]) == {"id", "shards", "shard_transfers", "reshardings"}
    for shard in last["collections"]["c"]["shards"]:
        assert len(shard["replicas"]) == (3 if shard["id"] == lacking else 2)
        assert len({replica["num_points"] for replica in shard["replicas"]}) == 1
        for replica in shard["replicas"]:
            assert set(replica) == {"peer_id", "state", "status", "total_optimized_points", "vectors_size_bytes",
                                 "payloads_size_bytes", "num_points", "num_vectors"}
            assert replica["num_vectors"] == replica["num_points"] and replica["vectors_size_bytes"] >= replica["num_points"] * 256
    assert sum(shard["replicas"][0]["num_points"] for shard in last["collections"]["c"]["shards"]) == 12_000
    comments = [transfer["comment"] for one in telemetry for transfer in one["collections"]["c"]["shard_transfers"] if "comment" in transfer]
    assert [comment for comment in comments if not COMMENT.match(comment)] == []
    assert comments or len(telemetry) < 20, "with this many samples, some must have been taken during the transfer"


def test_cluster_metrics_have_the_expected_names(new_cluster):
    cluster = new_cluster(3)
    assert cluster[0].client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}}).result is True
    text = cluster[1].client.get("/metrics").text
    names = set(re.findall(r"^([a-z_]+)[ {]", text, re.MULTILINE))
    assert {"cluster_enabled", "cluster_peers_total", "cluster_term", "cluster_commit", "cluster_pending_operations_total",
            "cluster_voter", "cluster_last_update_timestamp_seconds", "cluster_working_state", "collection_active_replicas_min",
            "collection_active_replicas_max", "collection_dead_replicas", "collection_shard_transfer_incoming",
            "collection_shard_transfer_outgoing", "collections_total"} <= names


def test_metrics_count_points_and_snapshots(new_cluster):
    cluster = new_cluster(1)
    collection = cluster[0].client.collection("c")
    collection.create({"vectors": {"size": 2, "distance": "Dot"}})
    collection.upsert([{"id": id, "vector": [1, id]} for id in range(7)])
    assert cluster[0].client.post("/collections/c/snapshots").status == 200
    lines = cluster[0].client.get("/metrics").text.splitlines()
    for line in ("collections_total 1", 'collection_points{id="c"} 7', 'collection_update_queue_length{id="c"} 0',
                 'snapshot_creation_running{id="c"} 0', 'snapshot_recovery_running{id="c"} 0', 'snapshot_created_total{id="c"} 1'):
        assert line in lines, line
