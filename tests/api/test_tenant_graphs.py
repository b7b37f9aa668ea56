# SPDX-License-Identifier: Apache-2.0
"""Large tenants get a graph of their own, and the default search effort is calibrated on the data."""

import numpy

from support.waiting import wait_until

SIZE = 48
BATCH = 2000
LARGE = {"must": [{"key": "tenant", "match": {"value": "large"}}]}


def draw(count, seed):
    """Returns vectors that vary in six directions only, which makes them easy to search."""
    return numpy.tile(numpy.random.default_rng(seed).integers(0, 1000, (count, 6)), SIZE // 6)


def upload(collection, vectors, payload_of):
    for start in range(0, len(vectors), BATCH):
        ids = list(range(start, min(start + BATCH, len(vectors))))
        collection.upsert_batch(ids, vectors[ids].tolist(), [payload_of(i) for i in ids]).result


def wait_for_green(collection):
    wait_until(lambda: collection.info().result["status"] == "green", "the background work is done", 120, poll=0.05)


def profile(collection, **body):
    [stage, *_] = collection.query(query=draw(1, 2)[0].tolist(), explain=True, **body).json["explain"]["stages"]
    return stage["shards"][0]


def check_hits(collection, vectors, members, filter=None):
    """Compares searches with brute force over the ids in `members`."""
    correct = 0
    for query in draw(20, 3):
        found = {hit["id"] for hit in collection.query(query=query.tolist(), filter=filter, limit=10).result["points"]}
        assert len(found) == 10 and found <= set(members.tolist())
        correct += len(found & set(members[numpy.argsort(((vectors[members] - query) ** 2).sum(axis=1))[:10]].tolist()))
    assert correct >= 196


def test_a_large_tenant_keeps_its_graph_through_updates_restarts_and_vacuums(new_server):
    server = new_server().start()
    collection = server.client.collection("shared")
    collection.create({"vectors": {"size": SIZE, "distance": "Euclid"}, "optimizers_config": {"indexing_threshold": 10},
                       "hnsw_config": {"m": 0, "payload_m": 16, "ef_construct": 20, "full_scan_threshold": 10}}).result
    vectors, ids = draw(12_000, 1), numpy.arange(12_000)
    upload(collection, vectors, lambda i: {"tenant": "large" if i % 2 else f"small{i % 10}"})
    wait_for_green(collection)
    collection.create_index("tenant", {"type": "keyword", "is_tenant": True}).result
    wait_for_green(collection)
    assert "ignored_settings" not in collection.info().result
    assert profile(collection, filter=LARGE)["strategy"] == "tenant_graph"
    small = profile(collection, filter={"must": [{"key": "tenant", "match": {"value": "small0"}}]})
    assert small["strategy"] == "filtered_scan" and small["vectors_read"] < 100
    check_hits(collection, vectors, ids[1::2], LARGE)

    collection.set_payload({"tenant": "large"}, points=list(range(1000))).result
    collection.set_payload({"tenant": "other"}, points=list(range(1000, 2000))).result
    members = ids[(ids < 1000) | ((ids >= 2000) & (ids % 2 == 1))]
    check_hits(collection, vectors, members, LARGE)

    server.kill()
    collection = server.start().client.collection("shared")
    check_hits(collection, vectors, members, LARGE)
    wait_for_green(collection)
    assert profile(collection, filter=LARGE)["strategy"] == "tenant_graph"

    # The graph keeps the nodes of deleted points until a vacuum replaces it.
    collection.delete(points=list(range(8000, 12_000))).result
    members = members[members < 8000]
    wait_until(lambda: collection.info().result["indexed_vectors_count"] == len(members), "the vacuum has built a new graph", 120, poll=0.05)
    assert profile(collection, filter=LARGE)["strategy"] == "tenant_graph"
    check_hits(collection, vectors, members, LARGE)

    collection.patch({"hnsw_config": {"payload_m": 0}}).result
    wait_until(lambda: profile(collection, filter=LARGE)["strategy"] == "filtered_scan", "the graph is dropped")
    check_hits(collection, vectors, members, LARGE)


def test_the_default_ef_follows_the_data_and_an_explicit_one_does_not(new_collection):
    collection = new_collection({"vectors": {"size": SIZE, "distance": "Euclid"}, "optimizers_config": {"indexing_threshold": 10},
                                 "hnsw_config": {"full_scan_threshold": 10}})
    vectors = draw(34_000, 1)
    upload(collection, vectors, lambda i: {})
    wait_for_green(collection)
    calibrated = profile(collection)["hnsw_ef"]
    assert 64 <= calibrated < 200
    assert profile(collection, params={"hnsw_ef": 100})["hnsw_ef"] == 325
    check_hits(collection, vectors, numpy.arange(len(vectors)))
    assert profile(collection)["hnsw_ef"] == calibrated
