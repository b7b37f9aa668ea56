# SPDX-License-Identifier: Apache-2.0
"""Well-formed but extreme requests: each gets a result or a client error in time, and the server stays up with bounded memory."""

import collections
import itertools
import time

import grpc
import pytest

from support import extreme_requests as extreme
from support.file_systems import directory_in_memory
from support.peer_process import PeerProcess
from support.server_process import ServerProcess
from support.waiting import SLOWDOWN

# The request's own timeout, and time to transfer and decode megabytes.
RESPONSE_SECONDS = extreme.TIMEOUT_SECONDS + 5 * SLOWDOWN
MEMORY_GROWTH_MAX = 1536 << 20
REQUESTS_BETWEEN_RESETS = 150
GRPC_CLIENT_ERRORS = {grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.NOT_FOUND, grpc.StatusCode.DEADLINE_EXCEEDED}


class Target:
    """A server with the generator's collections."""

    def __init__(self, server, channel):
        self.server = server
        self.channel = channel
        self.outcomes = collections.Counter()
        self.fill(extreme.READ_ONLY)
        self.reset()
        server.client.collection(extreme.WITHOUT_SHARDS).create({**extreme.CONFIG, "sharding_method": "custom"}).result
        self.memory_max = server.resident_bytes() + MEMORY_GROWTH_MAX

    def reset(self):
        self.fill(extreme.WRITABLE)
        # A standalone server has no shard keys, and rejects the requests that use them.
        self.fill(extreme.KEYED, extreme.SHARD_KEYS if isinstance(self.server, PeerProcess) else ())

    def fill(self, name, shard_keys=()):
        collection = self.server.client.collection(name)
        collection.drop().result
        collection.create({**extreme.CONFIG, "sharding_method": "custom" if shard_keys else "auto"}).result
        for key in shard_keys:
            collection.client.put(f"{collection.path}/shards", {"shard_key": key, "shards_number": 1}).result
        for field, schema in extreme.INDEXES.items():
            collection.create_index(field, schema).result
        collection.upsert([extreme.point(number) for number in range(extreme.POINT_COUNT)], shard_key=shard_keys or None).result

    def accepts(self, request):
        """Whether the request succeeds. Anything but a result or an explained client error fails the test."""
        start = time.monotonic()
        if request.method == "gRPC":
            try:
                self.channel.unary_unary(request.path)(request.data, timeout=2 * RESPONSE_SECONDS)
                accepted = True
            except grpc.RpcError as error:
                assert error.code() in GRPC_CLIENT_ERRORS and error.details(), f"{request.description}: {error.code()} {error.details()[:500]}"
                accepted = False
        else:
            response = self.server.client.request(request.method, request.path, raw=request.data)
            accepted = response.status == 200
            assert accepted or (400 <= response.status < 500 and response.error), f"{request.description}: {response}"
        assert time.monotonic() - start < RESPONSE_SECONDS, request.description
        assert self.server.peak_bytes() < self.memory_max, request.description
        self.outcomes[request.method == "gRPC", accepted] += 1
        return accepted


@pytest.fixture
def target(request, new_server, tmp_path):
    with directory_in_memory(tmp_path) as directory:
        server = new_server(directory, kind=getattr(request, "param", ServerProcess)).start()
        try:
            with grpc.insecure_channel(f"{server.host}:{server.grpc_port}", [("grpc.max_receive_message_length", -1)]) as channel:
                yield Target(server, channel)
            assert server.stop() == 0, server.log_tail()
            server.assert_no_sanitizer_report()
        finally:
            server.kill()


def test_every_pair_of_query_features(target):
    served = set()
    for pair in extreme.FEATURE_PAIRS:
        request = extreme.pair_request(*pair)
        over_rest, over_grpc = target.accepts(extreme.for_rest(request)), target.accepts(extreme.for_grpc(request))
        assert over_rest == over_grpc, pair
        served.update(pair if over_rest else ())
    assert served == {*extreme.RANKINGS, *extreme.OPTIONS}


@pytest.mark.parametrize("target", [ServerProcess, PeerProcess], ids=["standalone", "cluster"], indirect=True)
@pytest.mark.parametrize("seconds", [5, pytest.param(150, marks=pytest.mark.deep)])
def test_exaggerated_requests(target, seed, seconds):
    requests = extreme.extreme_requests(seed.rng())
    end = time.monotonic() + seconds
    # However slow the machine is, both APIs must have accepted and rejected something.
    for count in itertools.count(1):
        target.accepts(next(requests))
        if count % REQUESTS_BETWEEN_RESETS == 0:
            target.reset()
        if count >= REQUESTS_BETWEEN_RESETS and time.monotonic() > end:
            break
    assert len(target.outcomes) == 4, target.outcomes
    assert target.server.client.collection(extreme.READ_ONLY).count().result["count"] == extreme.POINT_COUNT


def test_batch_of_operations_that_complete_at_once(target):
    """Without shards, each operation completes before the call that starts it has returned."""
    collection = target.server.client.collection(extreme.WITHOUT_SHARDS)
    assert len(collection.batch([{"delete": {"filter": {}}}] * 50_000).result) == 50_000


MANY_IDS = {"must": [{"has_id": list(range(100_000))}]}
PRODUCTS = {
    "a large filter over many prefetches": ("query", {"prefetch": [{"limit": 1}] * 2000, "query": {"fusion": "rrf"}, "filter": MANY_IDS}),
    "many references to a large vector": ("query", {"query": {"recommend": {"positive": [1000] * 10_000}}, "using": "multi"}),
    "many queries for a large vector": ("query batch", {"searches": [{"query": 1000, "using": "multi", "limit": 1}] * 10_000}),
    "many queries that return a large vector": (
        "query batch", {"searches": [{"filter": {"must": [{"has_id": [1000]}]}, "with_vector": True}] * 10_000}),
}


@pytest.mark.parametrize("product", PRODUCTS)
def test_memory_does_not_grow_with_the_product_of_two_sizes(target, product):
    large = {"id": 1000, "vector": {"multi": [[1, 2]] * 40_000}}
    target.server.client.collection(extreme.WRITABLE).upsert([large]).result
    kind, body = PRODUCTS[product]
    request = extreme.for_rest(extreme.Request(kind, extreme.WRITABLE, body))
    request.description = product
    target.accepts(request)
