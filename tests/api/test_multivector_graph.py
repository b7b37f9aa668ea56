# SPDX-License-Identifier: Apache-2.0
"""HNSW search on multivectors: recall against exact search, with quantization and after a restart."""

from typing import Any

import numpy
import pytest

from support.waiting import wait_until

DOCUMENTS = 3000
VECTORS_PER_DOCUMENT = 5
SIZE = 40
K = 10


def random_documents(rng: Any, centres: Any, count: int, vectors_per_document: int) -> Any:
    """Returns multivectors whose vectors are drawn from two topic clusters each."""
    topics = rng.integers(0, len(centres), (count, 2))
    chosen = numpy.take_along_axis(topics, rng.integers(0, 2, (count, vectors_per_document)), axis=1)
    return numpy.round(centres[chosen] + 0.5 * rng.standard_normal((count, vectors_per_document, SIZE)), 4)


def wait_until_indexed(collection: Any) -> None:
    wait_until(lambda: (info := collection.info().result)["status"] == "green" and info["indexed_vectors_count"] == DOCUMENTS,
               "the points are indexed", 60, poll=0.1)


def quantized_memory(collection: Any) -> Any:
    vector, = collection.client.get(f"{collection.path}/memory").result["vectors"]
    return vector.get("quantized", {"ram_bytes": 0})


def recall(collection: Any, queries: Any, **params: Any) -> float:
    found = 0
    for query in queries:
        body = {"query": query.tolist(), "limit": K}
        exact = collection.query(**body, params={"exact": True}).result["points"]
        hits = collection.query(**body, params={"hnsw_ef": 16, **params}).result["points"]
        assert len(hits) == K
        found += len({hit["id"] for hit in exact} & {hit["id"] for hit in hits})
    return found / (K * len(queries))


def test_recall_with_quantization_and_after_a_restart(new_server: Any) -> None:
    rng = numpy.random.default_rng(5)
    centres = rng.standard_normal((40, SIZE))
    documents = random_documents(rng, centres, DOCUMENTS, VECTORS_PER_DOCUMENT)
    queries = random_documents(rng, centres, 20, 3)
    server = new_server().start()
    collection = server.client.collection("documents")
    assert collection.create({
        "vectors": {"size": SIZE, "distance": "Cosine", "multivector_config": {"comparator": "max_sim"}},
        "optimizers_config": {"indexing_threshold": 10}, "hnsw_config": {"ef_construct": 64, "full_scan_threshold": 10}}).result
    for start in range(0, DOCUMENTS, 250):
        assert collection.upsert([{"id": i, "vector": documents[i].tolist()} for i in range(start, start + 250)]).result
    wait_until_indexed(collection)
    assert recall(collection, queries) >= 0.95

    assert collection.patch({"quantization_config": {"scalar": {"type": "int8", "always_ram": True}}}).result
    wait_until(lambda: quantized_memory(collection)["ram_bytes"] >= DOCUMENTS * VECTORS_PER_DOCUMENT * SIZE, "all vectors are quantized",
               60, poll=0.1)
    assert recall(collection, queries, quantization={"rescore": True}) >= 0.95
    assert recall(collection, queries, quantization={"ignore": True}) >= 0.95
    first = {"query": queries[0].tolist(), "limit": 1}
    exact = collection.query(**first, params={"exact": True}).result["points"][0]["score"]
    assert collection.query(**first).result["points"][0]["score"] == pytest.approx(exact, rel=0.02)

    assert server.stop() == 0
    server.start()
    restarted = server.client.collection("documents")
    wait_until_indexed(restarted)
    assert recall(restarted, queries, quantization={"rescore": True}) >= 0.95
