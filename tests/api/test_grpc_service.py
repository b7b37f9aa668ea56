# SPDX-License-Identifier: Apache-2.0
"""General gRPC features: server reflection, health checks, compression and message limits."""

import gzip
import importlib
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import grpc
import pytest
from google.protobuf import descriptor_pb2
from qdrant_client import grpc as api

pytestmark = pytest.mark.smoke

PROTO = Path(__file__).resolve().parents[2] / "proto"


@pytest.fixture(scope="module")
def standard(tmp_path_factory: pytest.TempPathFactory) -> Any:
    """The Python modules generated from the standard health and reflection protos."""
    directory = tmp_path_factory.mktemp("messages")
    subprocess.run(["protoc", f"--proto_path={PROTO}", f"--python_out={directory}", "standard/health.proto", "standard/reflection.proto"],
                   check=True)
    sys.path.insert(0, str(directory))
    try:
        yield importlib.import_module("standard.health_pb2"), importlib.import_module("standard.reflection_pb2")
    finally:
        sys.path.remove(str(directory))


@pytest.fixture
def channel(server: Any) -> Iterator[grpc.Channel]:
    with grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}") as channel:
        yield channel


def unary(channel: grpc.Channel, path: str, response_type: Any, **options: Any) -> Callable[[Any], Any]:
    call = channel.unary_unary(path, request_serializer=lambda message: message if isinstance(message, bytes) else message.SerializeToString(),
                               response_deserializer=response_type.FromString)
    return lambda message: call(message, timeout=30, **options)


@pytest.mark.parametrize("version", ["v1", "v1alpha"])
def test_reflection_lists_services_and_descriptors(channel: grpc.Channel, standard: Any, version: str) -> None:
    messages = standard[1]
    reflect = channel.stream_stream(f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo",
                                    request_serializer=messages.ServerReflectionRequest.SerializeToString,
                                    response_deserializer=messages.ServerReflectionResponse.FromString)
    listed, described, unknown = reflect(iter([messages.ServerReflectionRequest(list_services=""),
                                               messages.ServerReflectionRequest(file_containing_symbol="qdrant.Points"),
                                               messages.ServerReflectionRequest(file_containing_symbol="qdrant.Nothing")]), timeout=30)
    names = {service.name for service in listed.list_services_response.service}
    assert {"qdrant.Qdrant", "qdrant.Collections", "qdrant.Points", "qdrant.Snapshots", "grpc.health.v1.Health"} <= names
    files = [descriptor_pb2.FileDescriptorProto.FromString(file) for file in described.file_descriptor_response.file_descriptor_proto]
    methods = [method.name for file in files for service in file.service if service.name == "Points" for method in service.method]
    assert {"Upsert", "Query", "Scroll"} <= set(methods)
    # A client needs every imported file, exactly once.
    known = [file.name for file in files]
    assert len(known) == len(set(known)) and {name for file in files for name in file.dependency} <= set(known)
    assert unknown.error_response.error_code == grpc.StatusCode.NOT_FOUND.value[0]


def test_health(channel: grpc.Channel, standard: Any) -> None:
    messages = standard[0]
    check = unary(channel, "/grpc.health.v1.Health/Check", messages.HealthCheckResponse)
    serving = messages.HealthCheckResponse.SERVING
    for service in ("", "qdrant.Points"):
        assert check(messages.HealthCheckRequest(service=service)).status == serving
    with pytest.raises(grpc.RpcError) as rejected:
        check(messages.HealthCheckRequest(service="absent"))
    assert rejected.value.code() == grpc.StatusCode.NOT_FOUND
    watch = channel.unary_stream("/grpc.health.v1.Health/Watch", request_serializer=messages.HealthCheckRequest.SerializeToString,
                                 response_deserializer=messages.HealthCheckResponse.FromString)
    watching = watch(messages.HealthCheckRequest(), timeout=30)
    assert next(watching).status == serving
    watching.cancel()


def test_health_watch_does_not_delay_shutdown(new_server: Any, standard: Any) -> None:
    messages = standard[0]
    server = new_server().start()
    with grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}") as channel:
        watch = channel.unary_stream("/grpc.health.v1.Health/Watch", request_serializer=messages.HealthCheckRequest.SerializeToString,
                                     response_deserializer=messages.HealthCheckResponse.FromString)
        watching = watch(messages.HealthCheckRequest(), timeout=120)
        assert next(watching).status == messages.HealthCheckResponse.SERVING
        # Shutdown waits up to 30 s for calls in flight, but it must not wait for the watch.
        assert server.stop(15) == 0
        with pytest.raises(grpc.RpcError) as ended:
            next(watching)
        assert ended.value.code() == grpc.StatusCode.UNAVAILABLE


def test_compressed_messages(channel: grpc.Channel, points: Any) -> None:
    text = "x" * 100_000
    upsert = unary(channel, "/qdrant.Points/Upsert", api.PointsOperationResponse, compression=grpc.Compression.Gzip)
    point = api.PointStruct(id=api.PointId(num=1), vectors=api.Vectors(vector=api.Vector(dense=api.DenseVector(data=[1, 2, 3, 4]))),
                            payload={"t": api.Value(string_value=text)})
    assert upsert(api.UpsertPoints(collection_name=points.name, wait=True, points=[point])).result.status == api.UpdateStatus.Completed
    request = api.GetPoints(collection_name=points.name, ids=[api.PointId(num=1)], with_payload=api.WithPayloadSelector(enable=True))
    for options in ({}, {"compression": grpc.Compression.Gzip}):
        response = unary(channel, "/qdrant.Points/Get", api.GetResponse, **options)(request)
        assert response.result[0].payload["t"].string_value == text


def test_malformed_messages_are_rejected(channel: grpc.Channel) -> None:
    upsert = unary(channel, "/qdrant.Points/Upsert", api.PointsOperationResponse)
    for message, code in ((b"\xff\xff\xff", grpc.StatusCode.INVALID_ARGUMENT),
                          (gzip.compress(bytes(40 << 20)), grpc.StatusCode.INVALID_ARGUMENT),
                          (bytes(33 << 20), grpc.StatusCode.INVALID_ARGUMENT)):
        with pytest.raises(grpc.RpcError) as rejected:
            upsert(message)
        assert rejected.value.code() == code, rejected.value
    # Each element takes two bytes on the wire and twenty times as much once it is decoded.
    with pytest.raises(grpc.RpcError, match="too much memory"):
        unary(channel, "/qdrant.Points/Get", api.GetResponse)(b"\x12\x00" * (15 << 20))
    with pytest.raises(grpc.RpcError) as rejected:
        unary(channel, "/qdrant.Points/Absent", api.PointsOperationResponse)(b"")
    assert rejected.value.code() == grpc.StatusCode.UNIMPLEMENTED
