# SPDX-License-Identifier: Apache-2.0
"""A collection with one shard on each of three peers behaves like one on a single server, through any peer."""

import random
import time

import pytest
from qdrant_client import QdrantClient, models

from support.differential import run_differential
from support.waiting import SLOWDOWN, wait_until

SIZE = 8
COLORS = ["red", "green", "blue"]


class AnyPeer:
    """A client for the collection `name` that sends each request through a random peer."""

    def __init__(self, cluster, name, rng):
        self._collections = [peer.client.collection(name) for peer in cluster]
        self._rng = rng

    def __getattr__(self, method):
        return getattr(self._rng.choice(self._collections), method)


@pytest.fixture
def trio(new_cluster):
    return new_cluster(3)


def official_client(peer):
    return QdrantClient(url=f"http://{peer.host}:{peer.reserved_http_port}", timeout=30, check_compatibility=False)


def timed(request):
    began = time.monotonic()
    return request(), time.monotonic() - began


@pytest.mark.parametrize("name", ["euclid-3-shards", "named-3-shards"])
def test_results_match_the_qdrant_engine_through_any_peer(trio, seed, name):
    rng = seed.rng(name)

    def new_collection(body):
        assert rng.choice(trio.peers).client.put("/collections/points", body).result is True
        return AnyPeer(trio, "points", rng)
    run_differential(name, new_collection, rng, 45)


def random_points(rng, count):
    return [models.PointStruct(id=number, vector=[rng.uniform(-1, 1) for _ in range(SIZE)],
                               payload={"color": rng.choice(COLORS), "n": rng.randrange(100)}) for number in range(count)]


def test_the_official_client_sees_one_collection(trio, seed):
    rng = seed.rng()
    clients, local = [official_client(peer) for peer in trio], QdrantClient(":memory:")
    params = models.VectorParams(size=SIZE, distance=models.Distance.COSINE)
    clients[1].create_collection("c", vectors_config=params)
    local.create_collection("c", vectors_config=params)
    assert clients[0].get_collection("c").config.params.shard_number == 3
    points = random_points(rng, 1500)
    clients[2].upload_points("c", points, batch_size=250, parallel=2, wait=True)
    local.upload_points("c", points)
    red = models.Filter(must=[models.FieldCondition(key="color", match=models.MatchValue(value="red"))])
    low = models.Filter(must=[models.FieldCondition(key="n", range=models.Range(lt=20))])
    clients[0].create_payload_index("c", "n", models.PayloadSchemaType.INTEGER, wait=True)
    everyone = [*clients, local]

    def same(request):
        responses = [request(client) for client in everyone]
        assert all(one == responses[-1] for one in responses), responses
        return responses[-1]

    def compare():
        same(lambda client: client.count("c").count)
        same(lambda client: client.count("c", count_filter=red).count)
        same(lambda client: [(one.id, one.payload) for one in client.retrieve("c", [5, 900, 1, 77777, 1400])])
        same(lambda client: [(one.id, one.payload) for one in client.scroll("c", scroll_filter=low, limit=1000)[0]])
        vector = [rng.uniform(-1, 1) for _ in range(SIZE)]
        stored = same(lambda client: client.scroll("c", limit=50)[0][-1].id)
        for query in (vector, stored):
            for condition in (None, red):
                same(lambda client, q=query, f=condition: [
                    (one.id, one.payload) for one in client.query_points("c", query=q, query_filter=f, limit=20).points])
    compare()
    for client in clients:
        assert client.get_collection("c").points_count == 1500
    # Update by ids and by filter, each through a different peer. The local oracle gets the same updates.
    for target in (clients[0], local):
        target.set_payload("c", {"seen": True}, points=[1, 5, 900], wait=True)
    for target in (clients[1], local):
        target.set_payload("c", {"low": 1}, points=low, wait=True)
    for target in (clients[2], local):
        target.delete("c", points_selector=models.FilterSelector(filter=red), wait=True)
    compare()
    # Fetch the pages through different peers.
    seen, offset = [], None
    while True:
        page, offset = clients[len(seen) % 3].scroll("c", limit=101, offset=offset)
        seen += [one.id for one in page]
        if offset is None:
            break
    assert seen == [one.id for one in local.scroll("c", limit=10000)[0]]
    # With wait=false, every shard has appended the write to its log.
    clients[0].upsert("c", [models.PointStruct(id=one, vector=[1.0] * SIZE) for one in range(2000, 2050)], wait=False)
    wait_until(lambda: clients[1].count("c", count_filter=models.Filter(
        must=[models.HasIdCondition(has_id=list(range(2000, 2050)))])).count == 50, "the write with wait=false is visible")
    for client in everyone:
        client.close()


def test_a_peer_without_the_shard_serves_it(trio, seed):
    trio[0].client.put("/collections/one", {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1})
    assert trio[1].client.collection("one").upsert([{"id": i, "vector": [i, 1]} for i in range(10)]).status == 200
    for peer in trio:
        hits = peer.client.collection("one").query(query=[1, 0], limit=3).result["points"]
        assert [hit["id"] for hit in hits] == [9, 8, 7]
        # The shard's error is forwarded verbatim.
        rejected = peer.client.collection("one").set_payload({"a": 1}, points=[77])
        assert rejected.status == 404 and rejected.error == "Not found: No point with id 77 found", str(rejected)
    limits = {"strict_mode_config": {"enabled": True, "read_rate_limit": 3}}
    assert trio[2].client.patch("/collections/one", limits).result is True
    statuses = [peer.client.collection("one").count().status for peer in (trio[0], trio[1], trio[2], trio[0])]
    assert statuses == [200, 200, 200, 429], "the rate limit must apply per shard, whichever peer coordinates"


def test_killed_peer_makes_only_its_shard_unavailable(trio, seed):
    rng = random.Random(seed.value)
    assert trio[0].client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}}).result is True
    assert trio[0].client.collection("c").upsert([{"id": i, "vector": [i, 1]} for i in range(300)]).status == 200
    victim = rng.choice(trio.peers)
    survivors = [peer for peer in trio if peer is not victim]
    victim.kill()
    trio.wait_leader(peers=survivors)
    for peer in survivors:
        collection = peer.client.collection("c")
        rejected = wait_until(lambda c=collection: [a for a in [c.count(exact=True)] if a.status in (500, 503)],
                             "a count without the shard fails")[0]
        assert rejected.error
        read = [timed(lambda i=i, c=collection: c.retrieve([i])) for i in range(60)]
        written = [timed(lambda i=i, c=collection: c.upsert([{"id": i, "vector": [i, 2]}])) for i in range(60)]
        for responses in (read, written):
            assert {response.status for response, _ in responses} <= {200, 500, 503}
            assert 20 <= sum(response.status == 200 for response, _ in responses) <= 58
            # Ignore the two slowest requests, which a busy machine may delay. About twenty requests target the killed peer.
            assert sorted(seconds for _, seconds in responses)[-3] < 3 * SLOWDOWN
        info = collection.info()
        assert info.status == 200 and 0 < info.result["points_count"] < 300, str(info)
    victim.start()
    for peer in trio:
        collection = peer.client.collection("c")
        wait_until(lambda c=collection: c.count(exact=True).status == 200, "the shard is back", 20)
        assert collection.count(exact=True).result["count"] == 300
        wait_until(lambda c=collection: c.info().result["status"] == "green", "the collection is green")
        assert collection.info().result["points_count"] == 300
