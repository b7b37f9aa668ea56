# SPDX-License-Identifier: Apache-2.0
"""Explain output, hardware usage, slow requests and issues include the work done on other peers."""

from typing import Any

from support.waiting import wait_until

ROME = {"must": [{"key": "city", "match": {"value": "Rome"}}]}


def test_explain_covers_the_shards_of_all_peers(new_cluster: Any) -> None:
    cluster = new_cluster(2, settings={"QDRANT__SERVICE__HARDWARE_REPORTING": "true"})
    client = cluster[0].client
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 4, "replication_factor": 1}
    assert client.put("/collections/c", body).result is True
    points = [{"id": i, "vector": [i % 7, 1], "payload": {"city": "Rome" if i % 4 == 0 else "Oslo"}} for i in range(400)]
    assert client.put("/collections/c/points?wait=true", {"points": points}).status == 200
    for peer in cluster.peers:
        response = peer.client.post("/collections/c/points/count", {"filter": ROME, "explain": True}).json
        [stage] = response["explain"]["stages"]
        assert response["result"] == {"count": 100} and response["explain"]["advice"] == ["no index on `city`: 400 payloads were read"]
        assert sorted(holder["shard_id"] for holder in stage["shards"]) == [0, 1, 2, 3]
        assert {holder["peer_id"] for holder in stage["shards"]} == {one.id for one in cluster.peers}
        assert sum(holder["matches"]["found"] for holder in stage["shards"]) == 100
        # Usage includes the work of all peers, whichever peer coordinates the request.
        plain = peer.client.post("/collections/c/points/count", {"filter": ROME}).json
        assert plain["usage"]["hardware"]["payload_io_read"] == sum(len('{"city":"Rome"}') for _ in points)
        assert "explain" not in plain


def test_every_peer_reports_all_slow_requests_and_missing_indexes(new_cluster: Any) -> None:
    cluster = new_cluster(2, settings={"QDRANT__SERVICE__SLOW_QUERY_SECS": "0"})
    client = cluster[0].client
    body = {"vectors": {"size": 256, "distance": "Dot"}, "shard_number": 1, "replication_factor": 1}
    assert client.put("/collections/c", body).result is True
    [holder] = [peer for peer in cluster.peers if peer.client.get("/collections/c/cluster").result["local_shards"]]

    def listed(peer: Any) -> Any:
        return peer.client.get("/profiler/slow_requests", request="update").result["requests"]

    def write_large_batch() -> bool:
        points = [{"id": i, "vector": [i % 7] * 256, "payload": {"city": "Rome"}} for i in range(4000)]
        assert client.put("/collections/c/points?wait=true", {"points": points}).status == 200
        return bool(listed(cluster[0]))

    wait_until(write_large_batch, "a write is slow")
    for peer in cluster.peers:
        requests = listed(peer)
        assert requests and {one["peer_id"] for one in requests} == {holder.id}
        assert requests == sorted(requests, key=lambda one: -one["duration"])
    assert client.post("/collections/c/points/count", {"filter": ROME}).result == {"count": 4000}
    for peer in cluster.peers:
        assert [issue["id"] for issue in peer.client.get("/issues").result["issues"]] == ["UNINDEXED_FIELD/c/city"]
    [other] = [peer for peer in cluster.peers if peer is not holder]
    assert other.client.delete("/issues").result is True
    assert holder.client.get("/issues").result == {"issues": []}
    # A peer that is down is left out.
    holder.kill()
    assert listed(other) == []
