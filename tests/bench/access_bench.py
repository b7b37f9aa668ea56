#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures the overhead that an API key, a JWT, TLS and hardware reporting add to a search: server CPU time and client latency.

Each feature is compared with a baseline server in alternating order (A-B-B-A), so that machine load affects both equally.
"""

from __future__ import annotations

import argparse
import json
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import grpc  # noqa: E402
from qdrant_client import grpc as api  # noqa: E402

from support.certificates import CertificateAuthority, TlsServer  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.tokens import for_collection  # noqa: E402

COLLECTION = "measured"
DIMENSIONS = 768
API_KEY = "a key of thirty-two bytes, or more"
Search = Callable[[], None]


@dataclass(frozen=True)
class Feature:
    """The server settings of a feature, and the credential that clients must send."""

    settings: dict[str, str] = field(default_factory=dict)
    credential: str | None = None
    tls: bool = False


FEATURES = {
    "API key": Feature({"QDRANT__SERVICE__API_KEY": API_KEY}, API_KEY),
    "collection-scoped JWT": Feature({"QDRANT__SERVICE__API_KEY": API_KEY, "QDRANT__SERVICE__JWT_RBAC": "true"},
                                     for_collection(API_KEY, COLLECTION, "r")),
    "`hardware_reporting`": Feature({"QDRANT__SERVICE__HARDWARE_REPORTING": "true"}),
    "TLS": Feature({"QDRANT__SERVICE__ENABLE_TLS": "true"}, tls=True),
}


class BenchServer:
    """A server with 100 points, and one prepared search request for each of REST and gRPC."""

    def __init__(self, directory: Path, ca: CertificateAuthority, feature: Feature) -> None:
        self._feature = feature
        self._roots = ca.certificate.read_bytes()
        server_options: dict[str, Any] = {"settings": ca.settings(ca.issue(directory.name), **feature.settings)
                                          if feature.tls else feature.settings}
        tls = ca.trusting()
        # Some systems' openssl.cnf prefers P-384, whose key exchange takes four times as long.
        tls.set_ecdh_curve("prime256v1")
        self.server = TlsServer(directory, tls, **server_options) if feature.tls else ServerProcess(directory, **server_options)
        self.server.start()
        self.server.client.api_key = feature.settings.get("QDRANT__SERVICE__API_KEY")
        rng = random.Random(1)
        vectors = [[rng.gauss(0, 1) for _ in range(DIMENSIONS)] for _ in range(100)]
        collection = self.server.client.collection(COLLECTION)
        assert collection.create({"vectors": {"size": DIMENSIONS, "distance": "Cosine"}}).status == 200
        assert collection.upsert([{"id": i, "vector": vector} for i, vector in enumerate(vectors)]).status == 200
        self.server.client.api_key = feature.credential
        self._json = json.dumps({"query": vectors[0], "limit": 10}).encode()
        self._message = api.QueryPoints(collection_name=COLLECTION, limit=10, query=api.Query(
            nearest=api.VectorInput(dense=api.DenseVector(data=vectors[0])))).SerializeToString()
        self._channel = self._connect()

    def _connect(self) -> grpc.Channel:
        # Without this option, channels to the same address share one connection.
        options = [("grpc.use_local_subchannel_pool", 1)]
        address = f"localhost:{self.server.grpc_port}"
        if self._feature.tls:
            return grpc.secure_channel(address, grpc.ssl_channel_credentials(self._roots), options=options)
        return grpc.insecure_channel(address, options=options)

    def rest(self) -> None:
        response = self.server.client.post(f"/collections/{COLLECTION}/points/query", raw=self._json)
        assert response.status == 200, str(response)[:300]

    def rest_new_connection(self) -> None:
        self.server.client.close()
        self.rest()

    def grpc(self) -> None:
        metadata = [("api-key", self._feature.credential)] if self._feature.credential else None
        self._channel.unary_unary("/qdrant.Points/Query")(self._message, metadata=metadata)

    def grpc_new_connection(self) -> None:
        self._channel.close()
        self._channel = self._connect()
        self.grpc()

    def cpu_seconds(self) -> float:
        """Returns the CPU time of all server threads. The clock ID is the one that clock_getcpuclockid(3) would return."""
        return time.clock_gettime((~self.server.process.pid << 3) | 2)


class Cost:
    """Accumulates the CPU time and latency of searches on one server over one API."""

    def __init__(self, target: BenchServer, search: Search) -> None:
        self._target, self._search = target, search
        self._cpu: list[float] = []
        self._latencies: list[float] = []

    def measure(self, searches: int, record: bool) -> None:
        latencies = []
        before = self._target.cpu_seconds()
        for _ in range(searches):
            start_time = time.perf_counter()
            self._search()
            latencies.append(time.perf_counter() - start_time)
        if record:
            self._cpu.append((self._target.cpu_seconds() - before) / searches)
            self._latencies += latencies

    def microseconds(self) -> tuple[float, float]:
        """Returns the median CPU time and the median latency of a search."""
        return statistics.median(self._cpu) * 1e6, statistics.median(self._latencies) * 1e6


def compare(name: str, pairs: list[tuple[Cost, Cost]], rounds: int, searches: int) -> None:
    """Prints one table row: for each API, the baseline cost of a search and the overhead of the feature."""
    cells = []
    for baseline, with_feature in pairs:
        for round_number in range(rounds + 1):
            for cost in (baseline, with_feature, with_feature, baseline):
                cost.measure(searches, record=round_number > 0)  # The first round is a warm-up.
        cells += [f"{base:8.0f} {total - base:+6.0f}" for base, total in zip(baseline.microseconds(), with_feature.microseconds(), strict=True)]
    print(f"{name:28}" + "".join(cells), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--searches", type=int, default=20, help="searches per measurement (a quarter as many with new connections)")
    args = parser.parse_args()
    print(f"{'microseconds per search':28}" + "".join(f"{title:>15}" for title in ("REST: CPU", "latency", "gRPC: CPU", "latency")))
    with tempfile.TemporaryDirectory() as name:
        directory, targets = Path(name), []
        ca = CertificateAuthority(directory)
        try:
            targets.append(BenchServer(directory / "plain", ca, Feature()))
            base = targets[0]
            for number, (title, feature) in enumerate(FEATURES.items()):
                target = BenchServer(directory / f"guarded{number}", ca, feature)
                targets.append(target)
                compare(title, [(Cost(base, base.rest), Cost(target, target.rest)), (Cost(base, base.grpc), Cost(target, target.grpc))],
                        args.rounds, args.searches)
                if feature.tls:
                    compare(f"{title}, new connection", [(Cost(base, base.rest_new_connection), Cost(target, target.rest_new_connection)),
                                                         (Cost(base, base.grpc_new_connection), Cost(target, target.grpc_new_connection))],
                            args.rounds, args.searches // 4)
        finally:
            for target in targets:
                target.server.kill()


if __name__ == "__main__":
    main()
