# SPDX-License-Identifier: Apache-2.0
"""A named vector that is added to a running cluster is immediately usable through every peer."""

from typing import Any

SPARSE: dict[str, Any] = {"sparse": {"modifier": "idf"}}


def test_every_peer_accepts_a_new_vector_name_immediately(new_cluster: Any) -> None:
    cluster = new_cluster(3)
    collection = cluster[0].client.collection("c")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}).result is True
    for number in range(12):
        creator, writer, reader = (cluster[(number + i) % 3].client for i in range(3))
        name = f"v{number}"
        assert creator.put(f"/collections/c/vectors/{name}?wait=true", SPARSE).result["status"] == "completed"
        vector = {name: {"indices": [number], "values": [1.0]}}
        points = [{"id": number * 10 + i, "vector": vector} for i in range(10)]
        assert writer.collection("c").upsert(points).result["status"] == "completed"
        found = reader.collection("c").retrieve([number * 10], with_vector=True).result
        assert found[0]["vector"] == vector, found
    cluster.wait_equal()


def test_restarted_peer_learns_of_new_vector_names(new_cluster: Any) -> None:
    cluster = new_cluster(3)
    collection = cluster[0].client.collection("c")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "replication_factor": 3}).result is True
    away = cluster.followers()[0]
    client = next(peer for peer in cluster if peer is not away).client
    away.kill()
    assert client.put("/collections/c/vectors/words?wait=true", SPARSE).result["status"] == "completed"
    client.collection("c").upsert([{"id": 1, "vector": {"words": {"indices": [4], "values": [2.0]}}}]).result
    away.start()
    cluster.wait_formed()
    cluster.wait_equal()
    found = away.client.collection("c").retrieve([1], with_vector=True).result
    assert found[0]["vector"] == {"words": {"indices": [4], "values": [2.0]}}
