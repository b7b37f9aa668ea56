# SPDX-License-Identifier: Apache-2.0
"""Inspecting and changing shards and replicas with the official client over gRPC."""

from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import QdrantClient, models

from support.waiting import wait_until

NAME = "keyed"


def client_of(peer: Any, prefer_grpc: bool) -> QdrantClient:
    return QdrantClient(host=peer.host, port=peer.http_port, grpc_port=peer.grpc_port, prefer_grpc=prefer_grpc, timeout=60)


@pytest.fixture
def peers(new_cluster: Any) -> Any:
    return new_cluster(2)


@pytest.fixture
def rest(peers: Any) -> Iterator[QdrantClient]:
    client = client_of(peers[0], False)
    yield client
    client.close()


@pytest.fixture
def client(peers: Any) -> Iterator[QdrantClient]:
    client = client_of(peers[0], True)
    assert client.create_collection(NAME, vectors_config=models.VectorParams(size=2, distance=models.Distance.DOT),
                                    sharding_method=models.ShardingMethod.CUSTOM)
    yield client
    client.close()


def shards(client: QdrantClient) -> models.CollectionClusterInfo:
    # gRPC cannot distinguish an empty list from a missing one.
    return client.collection_cluster_info(NAME).model_copy(update={"resharding_operations": None})


def test_shard_keys_replicas_and_points_are_managed_over_grpc(peers: Any, rest: QdrantClient, client: QdrantClient) -> None:
    first, second = peers[0].id, peers[1].id
    assert client.create_shard_key(NAME, "words", placement=[first])
    assert client.create_shard_key(NAME, 7, shards_number=1, replication_factor=1, placement=[first])
    assert client.list_shard_keys(NAME) == rest.list_shard_keys(NAME)
    assert {one.key for one in client.list_shard_keys(NAME).shard_keys} == {"words", 7}
    client.upsert(NAME, [models.PointStruct(id=i, vector=[1, i], payload={"n": i}) for i in range(10)], shard_key_selector="words", wait=True)
    assert shards(client) == shards(rest)

    def where(key: str | int) -> dict[int, models.ReplicaState]:
        info = shards(client)
        replicas = [(first, one) for one in info.local_shards] + [(one.peer_id, one) for one in info.remote_shards]
        return {peer: one.state for peer, one in replicas if one.shard_key == key}

    shard = next(one.shard_id for one in shards(client).local_shards if one.shard_key == "words")
    transfer = models.ReplicateShard(shard_id=shard, from_peer_id=first, to_peer_id=second, method=models.ShardTransferMethod.STREAM_RECORDS)
    assert client.cluster_collection_update(NAME, models.ReplicateShardOperation(replicate_shard=transfer))
    wait_until(lambda: where("words") == {first: models.ReplicaState.ACTIVE, second: models.ReplicaState.ACTIVE}, "the shard has two replicas")
    wait_until(lambda: not shards(client).shard_transfers, "the transfer ends")
    assert client.cluster_collection_update(NAME, models.DropReplicaOperation(drop_replica=models.Replica(shard_id=shard, peer_id=second)))
    assert set(where("words")) == {first}

    low = models.Filter(must=[models.FieldCondition(key="n", range=models.Range(lt=4))])
    points = models.ReplicatePoints(from_shard_key="words", to_shard_key=7, filter=low)
    assert client.cluster_collection_update(NAME, models.ReplicatePointsOperation(replicate_points=points))
    wait_until(lambda: client.count(NAME, shard_key_selector=7).count == 4, "the points are replicated")
    wait_until(lambda: not shards(client).shard_transfers, "the transfer ends")
    assert client.delete_shard_key(NAME, "words")
    assert [one.key for one in client.list_shard_keys(NAME).shard_keys] == [7]


def test_invalid_requests_get_descriptive_errors(peers: Any, client: QdrantClient) -> None:
    def error_of(operation: Any) -> tuple[grpc.StatusCode, str]:
        with pytest.raises(grpc.RpcError) as rejected:
            client.cluster_collection_update(NAME, operation)
        return rejected.value.code(), rejected.value.details()

    peer = peers[0].id
    invalid = grpc.StatusCode.INVALID_ARGUMENT
    same = models.MoveShardOperation(move_shard=models.MoveShard(shard_id=0, from_peer_id=peer, to_peer_id=peer))
    assert error_of(same) == (invalid, f"Validation error in body: [to_peer_id: must not match from_peer_id, both are {peer}]")
    absent = models.DropShardingKeyOperation(drop_sharding_key=models.DropShardingKey(shard_key="absent"))
    code, text = error_of(absent)
    assert code == invalid and "does not exist for collection" in text
    unknown_transfer = models.AbortTransferOperation(abort_transfer=models.AbortShardTransfer(shard_id=0, from_peer_id=peer, to_peer_id=peers[1].id))
    assert error_of(unknown_transfer)[0] in (invalid, grpc.StatusCode.NOT_FOUND)
