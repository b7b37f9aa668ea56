# SPDX-License-Identifier: Apache-2.0
"""What real gRPC clients do: large batches, frequent pings, the deprecated vector fields, and connections that hang."""

import socket
import struct
import time

import grpc
import pytest
from qdrant_client import grpc as api

from support.waiting import SLOWDOWN

SETTINGS, PING, GOAWAY, ACK = 4, 6, 7, 1


def channel_to(server, user_agent=""):
    return grpc.insecure_channel(f"{server.host}:{server.grpc_port}", [("grpc.primary_user_agent", user_agent)])


class Http2Connection:
    """A raw HTTP/2 connection that makes no calls and sends only the frames that the test requests."""

    def __init__(self, server):
        self.socket = socket.create_connection((server.host, server.grpc_port), 30 * SLOWDOWN)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send(SETTINGS, 0)
        self.wait_for(SETTINGS, 0)
        self.send(SETTINGS, ACK)

    def send(self, kind, flags, data=b""):
        self.socket.sendall(len(data).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, 0) + data)

    def wait_for(self, kind, flags):
        while True:
            header = self.input.read(9)
            assert len(header) == 9, "the server closed the connection"
            data = self.input.read(int.from_bytes(header[:3], "big"))
            assert header[3] != GOAWAY, data
            if (header[3], header[4]) == (kind, flags):
                return

    def ping(self):
        self.send(PING, 0, bytes(8))
        self.wait_for(PING, ACK)


def test_any_rate_of_pings_is_accepted(server):
    connection = Http2Connection(server)
    with connection.socket, connection.input:
        for _ in range(20):
            connection.ping()


def test_unresponsive_idle_client_does_not_delay_shutdown(new_server):
    server = new_server().start()
    connection = Http2Connection(server)
    with connection.socket, connection.input:
        connection.ping()
        start = time.monotonic()
        assert server.stop() == 0
        # gRPC by itself waits 20 s for this client.
        assert time.monotonic() - start < 18


def test_batch_larger_than_the_rest_body_limit(new_server):
    server = new_server().start()
    pages = server.client.collection("pages")
    pages.create({"vectors": {"size": 128, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}, "hnsw_config": {"m": 0}}).result
    page = api.Vectors(vector=api.Vector(data=list(range(128)) * 1030, vectors_count=1030))
    points = [api.PointStruct(id=api.PointId(num=number), vectors=page) for number in range(70)]
    with channel_to(server) as channel:
        api.PointsStub(channel).Upsert(api.UpsertPoints(collection_name="pages", wait=True, points=points), timeout=60 * SLOWDOWN)
    assert pages.count().result["count"] == 70


@pytest.mark.parametrize("setting", ["GRPC_MAX_REQUEST_SIZE_MB", "MAX_REQUEST_SIZE_MB"])
def test_configured_message_size_limit_is_enforced(new_server, setting):
    server = new_server(settings={f"QDRANT__SERVICE__{setting}": "1"}).start()
    with channel_to(server) as channel, pytest.raises(grpc.RpcError) as rejected:
        channel.unary_unary("/qdrant.Points/Upsert")(bytes(2 << 20), timeout=30 * SLOWDOWN)
    assert rejected.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED


@pytest.mark.parametrize("user_agent, flat", [("", True), ("python-client/1.13.2 python/3.11", True), ("java-client/1.9.1", True),
                                              ("python-client/1.20.1 python/3.11", False), ("go-client/v2.0.0", False)])
def test_older_clients_get_the_flat_vector_fields(server, new_collection, user_agent, flat):
    collection = new_collection({"vectors": {"dense": {"size": 2, "distance": "Dot"},
                                             "multi": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}},
                                 "sparse_vectors": {"sparse": {}}})
    vectors = {"dense": [1, 2], "multi": [[3, 4], [5, 6]], "sparse": {"indices": [7], "values": [8]}}
    collection.upsert([{"id": 1, "vector": vectors, "payload": {"group": 1}}]).result
    shared = {"collection_name": collection.name, "with_vectors": api.WithVectorsSelector(enable=True)}
    search = {**shared, "vector": [1, 1], "vector_name": "dense", "limit": 1}
    lookup = api.WithLookup(collection=collection.name, with_vectors=shared["with_vectors"])
    with channel_to(server, user_agent) as channel:
        stub = api.PointsStub(channel)
        group = stub.SearchGroups(api.SearchPointGroups(**search, group_by="group", group_size=1, with_lookup=lookup)).result.groups[0]
        found = [stub.Get(api.GetPoints(**shared, ids=[api.PointId(num=1)])).result[0], stub.Scroll(api.ScrollPoints(**shared)).result[0],
                 stub.Search(api.SearchPoints(**search)).result[0], group.hits[0], group.lookup,
                 stub.SearchBatch(api.SearchBatchPoints(collection_name=collection.name, search_points=[search])).result[0].result[0]]
    for point in found:
        dense, multi, sparse = (point.vectors.vectors.vectors[name] for name in vectors)
        assert (list(dense.dense.data), len(multi.multi_dense.vectors), list(sparse.sparse.indices)) == ([1, 2], 2, [7])
        flat_fields = list(dense.data), list(multi.data), multi.vectors_count, list(sparse.indices.data), list(sparse.data)
        assert flat_fields == (([1, 2], [3, 4, 5, 6], 2, [7], [8]) if flat else ([], [], 0, [], []))
