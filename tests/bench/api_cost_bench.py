#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What requests cost the server over REST and over gRPC, in processor time: searches, a batch, an upload, a page of points. Also how long
a single write waits beside a bare write and fsync of as many bytes, and what idle connections hold. All are asked in turns, so that load
of the machine falls on all. With --against PROGRAM the same is asked of that server, in the order A-B-B-A, and the ratio is ours by its.
Data: ../shared/data or the folder QDRANTD_DATA, else generated."""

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
KEPT = 0.001  # of the points, by the filter
STEP = 7919  # a prime: those that it keeps lie anywhere among the points
NO_LIMIT = [("grpc.max_receive_message_length", -1), ("grpc.max_send_message_length", -1)]
Call = Callable[[], Any]


class Bodies:
    """The same requests for both doors, as prepared bytes: the client's own work is none of the server's."""

    def __init__(self, data: Any) -> None:
        bound = max(int(len(data) * KEPT), 20)
        few = {"must": [{"key": "n", "range": {"lt": bound}}]}
        few_grpc = api.Filter(must=[api.Condition(field=api.FieldCondition(key="n", range=api.Range(lt=bound)))])
        vectors = [[float(f"{x:.7g}") for x in query] for query in data.queries[:100]]
        asked = [{"query": vector, "limit": 10} for vector in vectors]

        def query(vector: list[float], **more: Any) -> api.QueryPoints:
            return api.QueryPoints(collection_name=SEARCHED, limit=10, **more,
                                   query=api.Query(nearest=api.VectorInput(dense=api.DenseVector(data=vector))))

        points = [{"id": i, "vector": data.vectors[i].tolist(), "payload": json.loads(data.payloads[i])} for i in range(100)]
        page = {"limit": 1000, "with_vector": True}
        page_grpc = api.ScrollPoints(collection_name=SEARCHED, limit=1000, with_payload=api.WithPayloadSelector(enable=True),
                                     with_vectors=api.WithVectorsSelector(enable=True))
        read, write = f"/collections/{SEARCHED}/points", f"/collections/{WRITTEN}/points?wait=true"
        #: Name: how many in one turn, how many things in each, method, path and body over REST, method and message over gRPC.
        self.all: dict[str, tuple[int, int, str, str, list[Any], str, list[Any]]] = {
            "search": (400, 1, "POST", f"{read}/query", asked, "Query", [query(v) for v in vectors]),
            "search, a filter keeps 0.1 %": (400, 1, "POST", f"{read}/query", [one | {"filter": few} for one in asked], "Query",
                                             [query(v, filter=few_grpc) for v in vectors]),
            "batch of 100 searches": (10, 1, "POST", f"{read}/query/batch", [{"searches": asked}], "QueryBatch",
                                      [api.QueryBatchPoints(collection_name=SEARCHED, query_points=[query(v) for v in vectors])]),
            "scroll of 1,000 points with vectors": (10, 1, "POST", f"{read}/scroll", [page], "Scroll", [page_grpc]),
            "upload, for each of 100 points": (20, 100, "PUT", write, [{"points": points}], "Upsert", [upsert(points)]),
            "single upsert": (100, 1, "PUT", write, [{"points": [one]} for one in points], "Upsert", [upsert([one]) for one in points])}


def upsert(points: list[dict[str, Any]]) -> api.UpsertPoints:
    from qdrant_client.conversions.conversion import payload_to_grpc

    return api.UpsertPoints(collection_name=WRITTEN, wait=True, points=[
        api.PointStruct(id=api.PointId(num=one["id"]), payload=payload_to_grpc(one["payload"]),
                        vectors=api.Vectors(vector=api.Vector(dense=api.DenseVector(data=one["vector"])))) for one in points])


class Rest:
    """One kept connection; an answer is read and not looked at."""

    def __init__(self, port: int) -> None:
        self._socket = socket.create_connection(("127.0.0.1", port))
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def call(self, request: bytes) -> None:
        self._socket.sendall(request)
        answer = self._socket.recv(1 << 20)
        head, _, body = answer.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 200"), answer[:300]
        left = int(head.lower().split(b"content-length: ")[1].split(b"\r\n")[0]) - len(body)
        while left > 0:
            left -= len(self._socket.recv(1 << 20))


def over_rest(server: ServerProcess, method: str, path: str, bodies: list[Any]) -> list[Call]:
    door = Rest(server.http_port)
    texts = [json.dumps(body).encode() for body in bodies]
    requests = [f"{method} {path} HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: {len(text)}\r\n\r\n".encode() + text
                for text in texts]
    return [partial(door.call, request) for request in requests]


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
    """Of one call: processor time of the server, and the median time that the caller waits."""
    waits = []
    before = server.cpu_seconds()
    for number in range(count):
        began = time.perf_counter()
        calls[number % len(calls)]()
        waits.append(time.perf_counter() - began)
    return (server.cpu_seconds() - before) / count * 1e6, statistics.median(waits) * 1e6


def bare_write(folder: Path, size: int, count: int) -> float:
    """The median time of a write and fsync of `size` bytes at the end of a file that has room for them, as a log has."""
    waits = []
    with open(folder / "bare", "wb", buffering=0) as file:
        os.posix_fallocate(file.fileno(), 0, size * count)
        for _ in range(count):
            began = time.perf_counter()
            file.write(b"x" * size)
            os.fdatasync(file.fileno())
            waits.append(time.perf_counter() - began)
    return statistics.median(waits) * 1e6


def idle_bytes(server: ServerProcess, port: int, connections: int, greeting: bytes) -> float:
    """Of one connection."""
    before = server.resident_bytes()
    held = []
    for _ in range(connections):
        one = socket.create_connection(("127.0.0.1", port))
        one.sendall(greeting)
        held.append(one)
    for one in held:
        one.recv(1)
    used = server.resident_bytes() - before
    for one in held:
        one.close()
    return used / connections


def compare(servers: list[ServerProcess], bodies: Bodies, folder: Path, rounds: int) -> None:
    print(f"{'server CPU, us':36}{'REST':>9}{'gRPC':>9}" + (f"{'ratio':>9}{'ratio':>9}" if len(servers) > 1 else ""))
    for name, (count, things, method, path, texts, call, messages) in bodies.all.items():
        doors = [[over_rest(server, method, path, texts), over_grpc(server, call, messages)] for server in servers]
        costs: dict[tuple[int, int], list[tuple[float, float]]] = {}
        bare: list[float] = []
        for turn in range(rounds + 1):
            order = [*range(len(servers)), *reversed(range(len(servers)))]
            for door in range(2):
                for at in order:
                    cost = microseconds(servers[at], doors[at][door], count)
                    if turn > 0:  # the first one warms up
                        costs.setdefault((at, door), []).append(cost)
            if name == "single upsert":
                bare.append(bare_write(folder, 2 * len(messages[0].SerializeToString()), count))
        cpu, waits = ({key: statistics.median(one[kind] for one in of) / things for key, of in costs.items()} for kind in (0, 1))
        beside = "".join(f"{cpu[0, door] / cpu[1, door]:9.2f}" for door in range(2)) if len(servers) > 1 else ""
        print(f"{name:36}{cpu[0, 0]:9.1f}{cpu[0, 1]:9.1f}{beside}", flush=True)
        if bare:
            one = statistics.median(bare)
            print(f"{'  its time by a bare write and fsync':36}" + "".join(f"{waits[at, door] / one:9.2f}" for at in range(len(servers))
                                                                         for door in range(2)) + f"   (bare: {one:.0f} us)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", type=Path, help="another server program")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--limit", type=int, help="only the first LIMIT points")
    parser.add_argument("--connections", type=int, default=1000)
    args = parser.parse_args()
    raise_descriptor_limit(args.connections + 200)
    data = shared_data.load(args.limit)
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        settings = {"QDRANT__SERVICE__HTTP_KEEP_ALIVE_TIMEOUT_SEC": "3600"}
        servers = [ServerProcess(folder / "ours", settings=settings).start()]
        try:
            fill(servers[0], data)
            if args.against:
                servers[0].stop()
                shutil.copytree(folder / "ours" / "storage", folder / "other" / "storage")
                servers.append(ServerProcess(folder / "other", settings=settings))
                servers[1].binary = args.against
                for server in servers:
                    server.start()
            compare(servers, Bodies(data), folder, args.rounds)
            preface = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
            request = b"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n"
            print(f"{'KiB of an idle connection':36}{idle_bytes(servers[0], servers[0].http_port, args.connections, request) / 1024:9.1f}"
                  f"{idle_bytes(servers[0], servers[0].grpc_port, args.connections, preface) / 1024:9.1f}")
        finally:
            for server in servers:
                server.stop()


if __name__ == "__main__":
    main()
