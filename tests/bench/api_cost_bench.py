#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the server CPU time of requests over REST and gRPC: searches, a search batch, upserts and a scroll page.

Also compares the latency of a single upsert with a raw write and fsync of the same size, and measures the memory of idle connections.
The measurements are interleaved, so that machine load affects all of them equally. With --against PROGRAM, that server runs the same
requests in A-B-B-A order, and the ratio is this server's time divided by the other's.
The data comes from ../shared/data or the directory QDRANTD_DATA, and is generated if neither exists.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import grpc  # noqa: E402
from qdrant_client import grpc as api  # noqa: E402

from support import shared_data  # noqa: E402
from support.hostile_client import raise_descriptor_limit  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

SEARCHED, WRITTEN = "searched", "written"
SELECTIVITY = 0.001  # the fraction of the points that match the filter
STEP = 7919  # a prime, which scatters the matching points over the collection
NO_LIMIT = [("grpc.max_receive_message_length", -1), ("grpc.max_send_message_length", -1)]
Call = Callable[[], Any]


class Bodies:
    """The same requests for REST and gRPC. They are serialized in advance, so that client work does not affect the measurement."""

    def __init__(self, data: Any) -> None:
        bound = max(int(len(data) * SELECTIVITY), 20)
        selective = {"must": [{"key": "n", "range": {"lt": bound}}]}
        selective_grpc = api.Filter(must=[api.Condition(field=api.FieldCondition(key="n", range=api.Range(lt=bound)))])
        vectors = [[float(f"{x:.7g}") for x in query] for query in data.queries[:100]]
        searches = [{"query": vector, "limit": 10} for vector in vectors]

        def query(vector: list[float], **extra: Any) -> api.QueryPoints:
            return api.QueryPoints(collection_name=SEARCHED, limit=10, **extra,
                                   query=api.Query(nearest=api.VectorInput(dense=api.DenseVector(data=vector))))

        points = [{"id": i, "vector": data.vectors[i].tolist(), "payload": json.loads(data.payloads[i])} for i in range(100)]
        page = {"limit": 1000, "with_vector": True}
        page_grpc = api.ScrollPoints(collection_name=SEARCHED, limit=1000, with_payload=api.WithPayloadSelector(enable=True),
                                     with_vectors=api.WithVectorsSelector(enable=True))
        read, write = f"/collections/{SEARCHED}/points", f"/collections/{WRITTEN}/points?wait=true"
        #: name -> (requests per measurement, items per request, REST method, path and bodies, gRPC method and messages)
        self.all: dict[str, tuple[int, int, str, str, list[Any], str, list[Any]]] = {
            "search": (400, 1, "POST", f"{read}/query", searches, "Query", [query(v) for v in vectors]),
            "search, 0.1 % selectivity": (400, 1, "POST", f"{read}/query", [one | {"filter": selective} for one in searches], "Query",
                                             [query(v, filter=selective_grpc) for v in vectors]),
            "batch of 100 searches": (10, 1, "POST", f"{read}/query/batch", [{"searches": searches}], "QueryBatch",
                                      [api.QueryBatchPoints(collection_name=SEARCHED, query_points=[query(v) for v in vectors])]),
            "scroll of 1,000 points with vectors": (10, 1, "POST", f"{read}/scroll", [page], "Scroll", [page_grpc]),
            "upsert of 100 points, per point": (20, 100, "PUT", write, [{"points": points}], "Upsert", [upsert(points)]),
            "single upsert": (100, 1, "PUT", write, [{"points": [one]} for one in points], "Upsert", [upsert([one]) for one in points])}


def upsert(points: list[dict[str, Any]]) -> api.UpsertPoints:
    from qdrant_client.conversions.conversion import payload_to_grpc

    return api.UpsertPoints(collection_name=WRITTEN, wait=True, points=[
        api.PointStruct(id=api.PointId(num=one["id"]), payload=payload_to_grpc(one["payload"]),
                        vectors=api.Vectors(vector=api.Vector(dense=api.DenseVector(data=one["vector"])))) for one in points])


class RestConnection:
    """One keep-alive connection. Responses are read but not parsed."""

    def __init__(self, port: int) -> None:
        self._socket = socket.create_connection(("127.0.0.1", port))
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def call(self, request: bytes) -> None:
        self._socket.sendall(request)
        response = self._socket.recv(1 << 20)
        head, _, body = response.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), response[:300]
        remaining = int(head.lower().split(b"content-length: ")[1].split(b"\r\n")[0]) - len(body)
        while remaining > 0:
            remaining -= len(self._socket.recv(1 << 20))


def over_rest(server: ServerProcess, method: str, path: str, bodies: list[Any]) -> list[Call]:
    connection = RestConnection(server.http_port)
    texts = [json.dumps(body).encode() for body in bodies]
    requests = [f"{method} {path} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: {len(text)}\r\n\r\n".encode() + text
                for text in texts]
    return [partial(connection.call, request) for request in requests]


def over_grpc(server: ServerProcess, method: str, messages: list[Any]) -> list[Call]:
    channel = grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}", options=NO_LIMIT)
    call = channel.unary_unary(f"/qdrant.Points/{method}", request_serializer=None, response_deserializer=None)
    return [partial(call, message.SerializeToString()) for message in messages]


def fill(server: ServerProcess, data: Any) -> None:
    size = data.vectors.shape[1]
    for name, threshold in ((SEARCHED, 100), (WRITTEN, 0)):
        server.client.put(f"/collections/{name}", {"vectors": {"size": size, "distance": "Cosine"},
                                                   "optimizers_config": {"indexing_threshold": threshold}}).result
    server.client.put(f"/collections/{SEARCHED}/index?wait=true", {"field_name": "n", "field_schema": "integer"}).result
    for start in range(0, len(data), 500):
        server.client.put(f"/collections/{SEARCHED}/points?wait=true", {"points": [
            {"id": i, "vector": data.vectors[i].tolist(), "payload": {"n": i * STEP % len(data)}}
            for i in range(start, min(start + 500, len(data)))]}).result
    wait_until(lambda: server.client.get(f"/collections/{SEARCHED}").result["indexed_vectors_count"] >= len(data), "all points indexed", 900,
               poll=0.2)


def microseconds(server: ServerProcess, calls: list[Call], count: int) -> tuple[float, float]:
    """Returns the server CPU time and the median latency of one call."""
    latencies = []
    before = server.cpu_seconds()
    for number in range(count):
        start_time = time.perf_counter()
        calls[number % len(calls)]()
        latencies.append(time.perf_counter() - start_time)
    return (server.cpu_seconds() - before) / count * 1e6, statistics.median(latencies) * 1e6


def raw_write_latency(directory: Path, size: int, count: int) -> float:
    """Returns the median time to append `size` bytes to a preallocated file and sync it, as a write-ahead log does."""
    latencies = []
    with open(directory / "bare", "wb", buffering=0) as file:
        os.posix_fallocate(file.fileno(), 0, size * count)
        for _ in range(count):
            start_time = time.perf_counter()
            file.write(b"x" * size)
            os.fdatasync(file.fileno())
            latencies.append(time.perf_counter() - start_time)
    return statistics.median(latencies) * 1e6


def idle_bytes(server: ServerProcess, port: int, connections: int, greeting: bytes) -> float:
    """Returns the resident memory of one idle connection."""
    before = server.resident_bytes()
    sockets = []
    for _ in range(connections):
        one = socket.create_connection(("127.0.0.1", port))
        one.sendall(greeting)
        sockets.append(one)
    for one in sockets:
        one.recv(1)
    used = server.resident_bytes() - before
    for one in sockets:
        one.close()
    return used / connections


def compare(servers: list[ServerProcess], bodies: Bodies, directory: Path, rounds: int) -> None:
    print(f"{'server CPU, us':36}{'REST':>9}{'gRPC':>9}" + (f"{'ratio':>9}{'ratio':>9}" if len(servers) > 1 else ""))
    for name, (count, items, method, path, texts, call, messages) in bodies.all.items():
        calls = [[over_rest(server, method, path, texts), over_grpc(server, call, messages)] for server in servers]
        costs: dict[tuple[int, int], list[tuple[float, float]]] = {}
        raw_latencies: list[float] = []
        for round_number in range(rounds + 1):
            order = [*range(len(servers)), *reversed(range(len(servers)))]
            for api_index in range(2):
                for server_index in order:
                    cost = microseconds(servers[server_index], calls[server_index][api_index], count)
                    if round_number > 0:  # The first round is a warm-up.
                        costs.setdefault((server_index, api_index), []).append(cost)
            if name == "single upsert":
                raw_latencies.append(raw_write_latency(directory, 2 * len(messages[0].SerializeToString()), count))
        cpu, latencies = ({key: statistics.median(one[kind] for one in samples) / items for key, samples in costs.items()} for kind in (0, 1))
        ratios = "".join(f"{cpu[0, api_index] / cpu[1, api_index]:9.2f}" for api_index in range(2)) if len(servers) > 1 else ""
        print(f"{name:36}{cpu[0, 0]:9.1f}{cpu[0, 1]:9.1f}{ratios}", flush=True)
        if raw_latencies:
            one = statistics.median(raw_latencies)
            print(f"{'  latency / raw write and fsync':36}" + "".join(f"{latencies[server_index, api_index] / one:9.2f}"
                                                                      for server_index in range(len(servers))
                                                                         for api_index in range(2)) + f"   (raw: {one:.0f} us)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", type=Path, help="another server binary to compare with")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    parser.add_argument("--connections", type=int, default=1000)
    args = parser.parse_args()
    raise_descriptor_limit(args.connections + 200)
    data = shared_data.load(args.limit)
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        settings = {"QDRANT__SERVICE__HTTP_KEEP_ALIVE_TIMEOUT_SEC": "3600"}
        servers = [ServerProcess(directory / "ours", settings=settings).start()]
        try:
            fill(servers[0], data)
            if args.against:
                servers[0].stop()
                shutil.copytree(directory / "ours" / "storage", directory / "other" / "storage")
                servers.append(ServerProcess(directory / "other", settings=settings))
                servers[1].binary = args.against
                for server in servers:
                    server.start()
            compare(servers, Bodies(data), directory, args.rounds)
            preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
            request = b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"
            print(f"{'KiB per idle connection':36}{idle_bytes(servers[0], servers[0].http_port, args.connections, request) / 1024:9.1f}"
                  f"{idle_bytes(servers[0], servers[0].grpc_port, args.connections, preface) / 1024:9.1f}")
        finally:
            for server in servers:
                server.stop()


if __name__ == "__main__":
    main()
