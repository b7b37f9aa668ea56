# SPDX-License-Identifier: Apache-2.0
"""Behaviour that depends on which peer a client uses: gRPC health, snapshots of the local shards, and forwarding of large batches."""

import grpc
import pytest
from qdrant_client import grpc as api

from support.uploads import upload
from support.waiting import SLOWDOWN, wait_until

# HealthCheckResponse messages on the wire.
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"
TWO_SHARDS = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2}


def warnings_in(document):
    return " ".join(warning["message"] for warning in document.get("warnings", []))


def test_grpc_health_follows_readiness(new_cluster):
    staying, leaving = new_cluster(2)
    with grpc.insecure_channel(f"{leaving.host}:{leaving.grpc_port}") as channel:
        watch = channel.unary_stream("/grpc.health.v1.Health/Watch")(b"", timeout=60 * SLOWDOWN)
        assert next(watch) == SERVING
        staying.client.delete(f"/cluster/peer/{leaving.id}").result
        assert next(watch) == NOT_SERVING
        assert channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=30 * SLOWDOWN) == NOT_SERVING
        assert leaving.client.get("/readyz").status == 503


def test_a_snapshot_of_some_shards_is_reported_until_all_are_restored(new_cluster, new_server):
    cluster = new_cluster(2)
    source = cluster[0].client.collection("source")
    source.create(TWO_SHARDS).result
    source.upsert([{"id": number, "vector": [number, 1]} for number in range(40)]).result
    archives = []
    for peer in cluster:
        snapshot = peer.client.post("/collections/source/snapshots")
        assert "the snapshot lacks shard " in warnings_in(snapshot.json)
        archives.append(peer.client.get(f"/collections/source/snapshots/{snapshot.result['name']}").body)
    assert "of collection `source`" in warnings_in(cluster[0].client.post("/snapshots").json)

    def is_incomplete(server):
        return "the collection is incomplete" in warnings_in(server.client.collection("restored").info().result)

    def restore(server, archive):
        response = upload(server.client, "/collections/restored/snapshots/upload", archive)
        assert response.result is True and "holds only 1 of the 2 shards" in warnings_in(response.json)

    restore(cluster[0], archives[0])
    wait_until(lambda: all(map(is_incomplete, cluster)), "both peers warn")
    restore(cluster[1], archives[1])
    wait_until(lambda: not any(map(is_incomplete, cluster)), "no peer warns")
    assert cluster[0].client.get("/cluster/metadata/keys").result == []

    standalone = new_server().start()
    restore(standalone, archives[0])
    assert standalone.stop() == 0
    assert is_incomplete(standalone.start())
    restore(standalone, archives[1])
    assert not is_incomplete(standalone)
    assert standalone.client.collection("restored").count().result["count"] == 40
    assert "warnings" not in standalone.client.post("/collections/restored/snapshots").json


@pytest.mark.deep
def test_a_batch_larger_than_a_message_between_peers(new_cluster):
    cluster = new_cluster(2)
    wide = cluster[0].client.collection("wide")
    wide.create({"vectors": {"size": 65536, "distance": "Dot"}, "shard_number": 1, "hnsw_config": {"m": 0}}).result
    sender = next(peer for peer in cluster if not peer.client.get("/collections/wide/cluster").result["local_shards"])
    vector = api.Vectors(vector=api.Vector(data=[1.0] * 65536))
    points = [api.PointStruct(id=api.PointId(num=number), vectors=vector) for number in range(270)]  # 67.5 MiB
    with grpc.insecure_channel(f"{sender.host}:{sender.grpc_port}") as channel:
        response = api.PointsStub(channel).Upsert(api.UpsertPoints(collection_name="wide", wait=True, points=points), timeout=60 * SLOWDOWN)
    assert response.result.status == api.UpdateStatus.Completed
    assert wide.count().result["count"] == 270
