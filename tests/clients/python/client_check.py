# SPDX-License-Identifier: Apache-2.0
"""Runs typical usage scenarios with the official Python client, over REST or gRPC, synchronously or asynchronously.

Usage: client_check.py KIND HTTP_PORT GRPC_PORT COLLECTION SCENARIO, where KIND is a key of KINDS. Fails if a response is wrong.
"""

from __future__ import annotations

import asyncio
import inspect
import sys
from collections.abc import Awaitable, Callable
from typing import Any

import grpc
from qdrant_client import AsyncQdrantClient, QdrantClient, models
from qdrant_client.http.exceptions import UnexpectedResponse

KINDS = {
    "rest": (QdrantClient, False),
    "grpc": (QdrantClient, True),
    "rest-async": (AsyncQdrantClient, False),
    "grpc-async": (AsyncQdrantClient, True),
}
UUID = "58384991-3295-4e21-b711-fd3b94fa73e3"


class Client:
    """Makes every call awaitable, so that the same scenario code drives the synchronous and the asynchronous client."""

    def __init__(self, client: QdrantClient | AsyncQdrantClient) -> None:
        self._client = client

    def __getattr__(self, name: str) -> Callable[..., Awaitable[Any]]:
        async def call(*arguments: Any, **named: Any) -> Any:
            response = getattr(self._client, name)(*arguments, **named)
            return await response if inspect.isawaitable(response) else response
        return call


def product(number: int, dense: list[float], words: dict[int, float], color: str, price: int) -> models.PointStruct:
    sparse = models.SparseVector(indices=list(words), values=list(words.values()))
    return models.PointStruct(id=number, vector={"dense": dense, "words": sparse}, payload={"color": color, "price": price})


async def fill(client: Client, name: str) -> None:
    """Creates five products with a dense and a sparse vector each, and payload indexes for the filters."""
    await client.create_collection(
        name, vectors_config={"dense": models.VectorParams(size=4, distance=models.Distance.DOT)},
        sparse_vectors_config={"words": models.SparseVectorParams()})
    await client.upsert(name, [
        product(1, [1, 0, 0, 0], {1: 1}, "red", 10),
        product(2, [0.9, 0.1, 0, 0], {2: 1}, "blue", 20),
        product(3, [0, 1, 0, 0], {1: 2, 3: 1}, "red", 30),
        product(4, [0, 0, 1, 0], {4: 1}, "green", 40),
        product(5, [0, 0, 0, 1], {3: 1}, "red", 50),
    ])
    await client.create_payload_index(name, "color", models.PayloadSchemaType.KEYWORD)
    await client.create_payload_index(name, "price", models.PayloadSchemaType.INTEGER)


def matches(key: str, value: str) -> models.FieldCondition:
    return models.FieldCondition(key=key, match=models.MatchValue(value=value))


async def search(client: Client, name: str) -> None:
    found = (await client.query_points(name, query=[1, 0, 0, 0], using="dense", limit=2)).points
    assert [point.id for point in found] == [1, 2]

    from_twenty = models.FieldCondition(key="price", range=models.Range(gte=20))
    found = (await client.query_points(
        name, query=[0.1, 1, 0, 0.5], using="dense",
        query_filter=models.Filter(must=[matches("color", "red"), from_twenty]))).points
    assert [point.id for point in found] == [3, 5]
    assert found[0].payload == {"color": "red", "price": 30}

    found = (await client.query_points(
        name, query=models.FusionQuery(fusion=models.Fusion.RRF),
        prefetch=[models.Prefetch(query=[1, 0, 0, 0], using="dense", limit=2),
                  models.Prefetch(query=models.SparseVector(indices=[1], values=[1]), using="words", limit=2)])).points
    assert [point.id for point in found] == [1, 3, 2]
    assert abs(found[0].score - 5 / 6) < 1e-5, found[0].score


async def payload(client: Client, name: str, point: int | str) -> dict[str, Any]:
    found, = await client.retrieve(name, [point])
    return found.payload


async def changes(client: Client, name: str) -> None:
    seen: list[int] = []
    offset = None
    while not seen or offset is not None:
        page, offset = await client.scroll(name, limit=2, offset=offset)
        seen += [point.id for point in page]
    assert seen == [1, 2, 3, 4, 5]

    await client.set_payload(name, {"sold": True}, points=[1, 2])
    await client.overwrite_payload(name, {"color": "black"}, points=[3])
    await client.delete_payload(name, ["price"], points=[4])
    await client.clear_payload(name, points_selector=[5])
    assert await payload(client, name, 1) == {"color": "red", "price": 10, "sold": True}
    assert await payload(client, name, 3) == {"color": "black"}
    assert await payload(client, name, 4) == {"color": "green"}
    assert await payload(client, name, 5) == {}

    nested = {"list": [True, 1, "x"], "nested": {"half": 0.5}, "none": None}
    await client.upsert(name, [models.PointStruct(id=UUID, vector={"dense": [1, 1, 1, 1]}, payload=nested)])
    assert await payload(client, name, UUID) == nested

    await client.delete(name, models.Filter(must=[matches("color", "blue")]))
    await client.delete(name, [1])
    assert (await client.count(name, exact=True)).count == 4


async def service(client: Client, name: str) -> None:
    assert (await client.info()).version.startswith("1.20.")
    assert name in [one.name for one in (await client.get_collections()).collections]
    info = await client.get_collection(name)
    assert info.points_count == 5
    assert info.payload_schema["color"].data_type == models.PayloadSchemaType.KEYWORD
    assert len((await client.collection_cluster_info(name)).local_shards) == 1

    alias = f"{name}-alias"
    create = models.CreateAlias(collection_name=name, alias_name=alias)
    await client.update_collection_aliases([models.CreateAliasOperation(create_alias=create)])
    assert (await client.count(alias, exact=True)).count == 5
    delete = models.DeleteAlias(alias_name=alias)
    await client.update_collection_aliases([models.DeleteAliasOperation(delete_alias=delete)])

    snapshot = await client.create_snapshot(name)
    assert [one.name for one in await client.list_snapshots(name)] == [snapshot.name]
    await client.delete_snapshot(name, snapshot.name)
    assert await client.list_snapshots(name) == []

    assert await error_status(client.get_collection("no-such-collection")) in (404, grpc.StatusCode.NOT_FOUND)
    assert await error_status(client.query_points(name, query=[1.0], using="dense")) in (400, grpc.StatusCode.INVALID_ARGUMENT)


async def error_status(response: Awaitable[Any]) -> int | grpc.StatusCode | None:
    """Returns the HTTP or gRPC status of a call that must fail."""
    try:
        await response
    except UnexpectedResponse as error:
        return error.status_code
    except grpc.RpcError as error:
        return error.code()
    raise AssertionError("expected an error, but the call succeeded")


async def main(kind: str, http_port: str, grpc_port: str, name: str, scenario: str) -> None:
    client_class, prefer_grpc = KINDS[kind]
    client = Client(client_class(host="127.0.0.1", port=int(http_port), grpc_port=int(grpc_port), prefer_grpc=prefer_grpc))
    await fill(client, name)
    await {"search": search, "changes": changes, "service": service}[scenario](client, name)
    await client.delete_collection(name)
    assert not await client.collection_exists(name)
    await client.close()


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
