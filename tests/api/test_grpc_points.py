# SPDX-License-Identifier: Apache-2.0
"""Point operations over gRPC behave as they do over REST, and invalid messages are rejected with the expected text."""

import uuid
from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import QdrantClient, models
from qdrant_client import grpc as messages

from support.grpc_points import GrpcPoints, as_f32, client_of, plain
from support.random_conditions import RandomConditions
from support.random_input import RandomInput

UUID = "550e8400-e29b-41d4-a716-446655440000"
ALL_VECTOR_TYPES = {"vectors": {"d": {"size": 3, "distance": "Dot"},
                                "m": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}},
                    "sparse_vectors": {"s": {}}}


@pytest.fixture
def client(server: Any) -> Iterator[QdrantClient]:
    client = client_of(server)
    yield client
    client.close()


@pytest.fixture
def stub(client: QdrantClient) -> messages.PointsStub:
    """The raw stub, for messages that the client would not send."""
    return client.grpc_points


def rejection(call: Any, message: Any) -> tuple[grpc.StatusCode, str]:
    with pytest.raises(grpc.RpcError) as rejected:
        call(message)
    return rejected.value.code(), rejected.value.details()


def rest_points(collection: Any, **body: Any) -> list[dict[str, Any]]:
    return [plain(point) for point in collection.scroll(limit=1000, with_vector=True, **body).result["points"]]


@pytest.mark.parametrize("vectors", [{"": 3}, {"a": 2, "b": 3}])
def test_updates_have_the_same_effect_as_over_rest(new_collection: Any, client: QdrantClient, seed: Any, vectors: dict[str, int]) -> None:
    source = RandomInput(seed.rng(f"grpc {len(vectors)}"), vectors)
    params = {name: {"size": size, "distance": "Dot"} for name, size in vectors.items()}
    over_rest = new_collection({"vectors": params.get("", params)})
    other = new_collection({"vectors": params.get("", params)})
    over_grpc = GrpcPoints(client, other.name)
    known: list[int | str] = []
    for step in range(150):
        kind, body = source.operation(known)
        if kind.endswith("_index"):
            continue
        results = over_rest.batch([{kind: body}]).result
        assert over_grpc.apply(kind, body).status.value == results[0]["status"], (step, kind, body)
        expected = rest_points(over_rest)
        assert over_grpc.scroll() == expected, (step, kind, body)
        assert rest_points(other) == expected, (step, kind, body)
        known = [point["id"] for point in expected]


def test_filters_match_the_same_points_as_over_rest(new_collection: Any, client: QdrantClient, seed: Any) -> None:
    rng = seed.rng("grpc filters")
    ids: list[int | str] = [*range(60), *(str(uuid.UUID(int=rng.getrandbits(128), version=4)) for _ in range(20))]
    source = RandomConditions(rng, ids)
    collection = new_collection(size=1)
    collection.upsert([{"id": i, "vector": [1.0] if rng.random() < 0.9 else {}, "payload": source.payload()} for i in ids]).result
    over_grpc = GrpcPoints(client, collection.name)
    selective = 0
    for _ in range(300):
        filter = source.filter()
        expected = [point["id"] for point in rest_points(collection, filter=filter)]
        assert [point["id"] for point in over_grpc.scroll(filter)] == expected, filter
        assert over_grpc.count(filter) == len(expected), filter
        selective += 0 < len(expected) < len(ids)
    assert selective > 60  # Filters that match all points or none prove little.


def test_all_vector_types(new_collection: Any, client: QdrantClient) -> None:
    collection = new_collection(ALL_VECTOR_TYPES)
    vectors = {"d": [0.1, 2.0, 3.0], "m": [[1.0, 2.0], [3.0, 4.5]], "s": {"indices": [9, 3], "values": [0.3, 1.0]}}
    points = GrpcPoints(client, collection.name)
    points.apply("upsert", {"points": [{"id": 1, "vector": vectors}, {"id": UUID, "vector": {}}]})
    stored = as_f32({**vectors, "s": {"indices": [3, 9], "values": [1.0, 0.3]}})
    assert [point["vector"] for point in points.scroll()] == [stored, {}]
    assert [point["vector"] for point in rest_points(collection)] == [stored, {}]
    assert points.scroll(with_vectors=["s"])[0]["vector"] == {"s": stored["s"]}


def test_legacy_vector_fields(new_collection: Any, client: QdrantClient, stub: Any) -> None:
    collection = new_collection(ALL_VECTOR_TYPES)
    vectors = {"d": messages.Vector(data=[1, 2, 3]), "m": messages.Vector(data=[1, 2, 3, 4], vectors_count=2),
               "s": messages.Vector(data=[5, 6], indices=messages.SparseIndices(data=[8, 7]))}
    point = messages.PointStruct(id=messages.PointId(num=1), vectors=messages.Vectors(vectors=messages.NamedVectors(vectors=vectors)))
    stub.Upsert(messages.UpsertPoints(collection_name=collection.name, wait=True, points=[point]))
    assert rest_points(collection)[0]["vector"] == {"d": [1, 2, 3], "m": [[1, 2], [3, 4]], "s": {"indices": [7, 8], "values": [6, 5]}}


def test_payload_keeps_its_types(points: Any, client: QdrantClient) -> None:
    payload: dict[str, Any] = {"int": 2**63 - 1, "least": -2**63, "whole": 2.0, "real": 0.1, "none": None, "flag": True, "deep": [{"a": [[], {}]}],
               "text": 'ä"\\\n\u0000'}
    over_grpc = GrpcPoints(client, points.name)
    over_grpc.apply("upsert", {"points": [{"id": 1, "vector": [1, 2, 3, 4], "payload": payload}]})
    for found in (points.point(1).result["payload"], over_grpc.scroll()[0]["payload"]):
        assert found == payload
        assert {key: type(value) for key, value in found.items()} == {key: type(value) for key, value in payload.items()}
    # Protobuf payload values cannot hold integers above the int64 maximum.
    points.upsert([{"id": 2, "vector": {}, "payload": {"n": 2**64 - 1}}]).result
    assert over_grpc.scroll()[1]["payload"] == {"n": float(2**64 - 1)}


def test_scroll_pagination_and_order_by(points: Any, client: QdrantClient) -> None:
    points.upsert([{"id": i, "vector": {}, "payload": {"n": i // 2, "t": f"2024-01-0{i + 1}T00:00:00Z"}} for i in range(7)]).result
    points.create_index("n", "integer").result
    points.create_index("t", "datetime").result
    page, next_offset = client.scroll(points.name, limit=3)
    assert ([record.id for record in page], next_offset) == ([0, 1, 2], 3)
    assert page[0].payload == {"n": 0, "t": "2024-01-01T00:00:00Z"} and page[0].vector is None
    page, next_offset = client.scroll(points.name, limit=5, offset=3, with_payload=False)
    assert ([record.id for record in page], next_offset) == ([3, 4, 5, 6], None)
    for order in ("n", {"key": "n", "direction": "desc", "start_from": 2}, {"key": "t", "start_from": "2024-01-03T00:00:00Z"}):
        expected = points.scroll(order_by=order, limit=4).result["points"]
        order_by = order if isinstance(order, str) else models.OrderBy.model_validate(order)
        found, next_offset = client.scroll(points.name, order_by=order_by, limit=4)
        assert [(record.id, record.order_value) for record in found] == [(point["id"], point["order_value"]) for point in expected]
        assert next_offset is None


def test_retrieve_returns_only_the_selected_fields(points: Any, client: QdrantClient, stub: Any) -> None:
    points.upsert([{"id": i, "vector": [i, 0, 0, 0], "payload": {"a": {"b": i, "c": 1}}} for i in (1, 2)]).result
    found = client.retrieve(points.name, [2, 5, 1], with_payload=models.PayloadSelectorExclude(exclude=["a.c"]), with_vectors=True)
    assert [(record.id, record.payload, record.vector) for record in found] == [
        (2, {"a": {"b": 2}}, [2, 0, 0, 0]), (1, {"a": {"b": 1}}, [1, 0, 0, 0])]
    bare = stub.Get(messages.GetPoints(collection_name=points.name, ids=[messages.PointId(num=1)])).result
    assert not bare[0].payload and not bare[0].HasField("vectors")


def test_batch_operations_apply_in_order(points: Any, client: QdrantClient, stub: Any) -> None:
    selector = messages.PointsSelector(points=messages.PointsIdsList(ids=[messages.PointId(num=2)]))
    operation = messages.PointsUpdateOperation
    new_points = [messages.PointStruct(id=messages.PointId(num=i), vectors=messages.Vectors(vectors=messages.NamedVectors()),
                                       payload={"a": messages.Value(integer_value=i)}) for i in (1, 2, 3)]
    response = stub.UpdateBatch(messages.UpdateBatchPoints(collection_name=points.name, wait=True, operations=[
        operation(upsert=operation.PointStructList(points=new_points)),
        operation(set_payload=operation.SetPayload(payload={"b": messages.Value(bool_value=True)}, points_selector=selector)),
        operation(clear_payload_deprecated=messages.PointsSelector(points=messages.PointsIdsList(ids=[messages.PointId(num=3)]))),
        operation(delete_deprecated=messages.PointsSelector(points=messages.PointsIdsList(ids=[messages.PointId(num=1)])))]))
    assert [result.status for result in response.result] == [messages.UpdateStatus.Completed] * 4
    assert [result.operation_id for result in response.result] == sorted({result.operation_id for result in response.result})
    assert response.time > 0
    assert [(point["id"], point["payload"]) for point in rest_points(points)] == [(2, {"a": 2, "b": True}), (3, {})]


def test_invalid_messages_are_rejected(points: Any, stub: Any) -> None:
    points.upsert([{"id": 1, "vector": [1, 2, 3, 4]}]).result

    def upsert(**point: Any) -> messages.UpsertPoints:
        return messages.UpsertPoints(collection_name=points.name, wait=True, points=[messages.PointStruct(**point)])

    def dense(*values: float) -> messages.Vectors:
        return messages.Vectors(vector=messages.Vector(dense=messages.DenseVector(data=values)))

    one = messages.PointId(num=1)
    selector = messages.PointsSelector(points=messages.PointsIdsList(ids=[one]))
    cases = [
        (stub.Upsert, upsert(vectors=dense(1, 2, 3, 4)), "Empty ID is not allowed"),
        (stub.Upsert, upsert(id=messages.PointId(), vectors=dense(1, 2, 3, 4)), "No ID options provided"),
        (stub.Upsert, upsert(id=messages.PointId(uuid="x"), vectors=dense(1, 2, 3, 4)), "Unable to parse UUID: x"),
        (stub.Upsert, upsert(id=one), "Expected some vectors"),
        (stub.Upsert, upsert(id=one, vectors=dense()), "Validation error in body: [points[0].vector: dense vector must not be empty]"),
        (stub.Upsert, upsert(id=one, vectors=dense(1)), "Wrong input: Vector dimension error: expected dim: 4, got 1"),
        (stub.Upsert, upsert(id=one, vectors=dense(1, 2, 3, float("nan"))),
         "Wrong input: Vector contains a value that is not finite (point 1)"),
        (stub.Upsert, messages.UpsertPoints(collection_name=points.name), "Bad request: Empty update request"),
        (stub.Delete, messages.DeletePoints(collection_name=points.name), "PointSelector is missing"),
        (stub.ClearPayload, messages.ClearPayloadPoints(collection_name=points.name), "PointSelector is missing"),
        (stub.DeletePayload, messages.DeletePayloadPoints(collection_name=points.name, keys=["a..b"], points_selector=selector),
         "Invalid json path: 'a..b'"),
        (stub.DeleteVectors, messages.DeletePointVectors(collection_name=points.name, points_selector=selector),
         "Validation error in body: [vectors.names: must specify vector names to delete]"),
        (stub.UpdateBatch, messages.UpdateBatchPoints(collection_name=points.name, operations=[messages.PointsUpdateOperation()]),
         "Operation is missing"),
        (stub.UpdateBatch, messages.UpdateBatchPoints(collection_name=points.name),
         "Validation error in body: [operations: must have at least one operation]"),
        (stub.Scroll, messages.ScrollPoints(collection_name=points.name, limit=0),
         "Validation error in body: [limit: value 0 invalid, must be 1 or larger]"),
    ]
    for call, message, expected in cases:
        assert rejection(call, message) == (grpc.StatusCode.INVALID_ARGUMENT, expected)
    code, text = rejection(stub.Count, messages.CountPoints(collection_name="absent"))
    assert (code, text) == (grpc.StatusCode.NOT_FOUND, "Not found: Collection `absent` doesn't exist!")
    absent = messages.SetPayloadPoints(collection_name=points.name, wait=True, payload={"a": messages.Value(bool_value=True)},
                                       points_selector=messages.PointsSelector(points=messages.PointsIdsList(ids=[messages.PointId(num=7)])))
    assert rejection(stub.SetPayload, absent) == (grpc.StatusCode.NOT_FOUND, "Not found: No point with id 7 found")
    assert points.ids() == [1]
