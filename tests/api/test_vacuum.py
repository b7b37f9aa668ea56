# SPDX-License-Identifier: Apache-2.0
"""A vacuum keeps the HNSW graph, and points that are written during a large delete survive it."""

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import numpy as np

from support.waiting import wait_until

SIZE = 48
POINTS = 3000
LARGE_DELETE = 20_000  # more than fit into one log entry


def test_vacuum_carries_the_graph_into_the_order_of_tenants(new_collection: Any) -> None:
    vectors = np.random.default_rng(1).normal(size=(POINTS, SIZE))
    collection = new_collection({"vectors": {"size": SIZE, "distance": "Euclid"}, "hnsw_config": {"full_scan_threshold": 10},
                                 "optimizers_config": {"indexing_threshold": 10, "flush_interval_sec": 1}})
    collection.create_index("tenant", {"type": "keyword", "is_tenant": True}).result
    collection.upsert_batch(list(range(POINTS)), vectors.tolist(), [{"tenant": f"t{i % 7}"} for i in range(POINTS)]).result
    wait_until(lambda: collection.info().result["indexed_vectors_count"] == POINTS, "all points are indexed")
    # From here on, only a graph that is carried over can have any nodes.
    collection.patch({"optimizers_config": {"indexing_threshold": 0}}).result
    collection.delete(points=list(range(0, POINTS, 3))).result
    live = np.flatnonzero(np.arange(POINTS) % 3)
    wait_until(lambda: collection.info().result["indexed_vectors_count"] == len(live), "the vacuum has completed")

    found = 0
    for query in np.random.default_rng(2).normal(size=(30, SIZE)):
        nearest = live[np.argsort(np.linalg.norm(vectors[live] - query, axis=1))[:10]]
        hits = collection.query(query=query.tolist(), limit=10, params={"hnsw_ef": 100}).result["points"]
        found += len({hit["id"] for hit in hits} & set(nearest.tolist()))
    assert found >= 285


def test_upserts_during_a_large_delete_survive_it(new_collection: Any) -> None:
    collection = new_collection(size=1)
    collection.upsert_batch(list(range(LARGE_DELETE)), [[1]] * LARGE_DELETE, [{"old": True}] * LARGE_DELETE).result
    written = range(LARGE_DELETE - 20, LARGE_DELETE)
    with ThreadPoolExecutor(1) as pool:
        deleting = pool.submit(collection.delete, filter={"must": [{"key": "old", "match": {"value": True}}]})
        # Each of these either no longer matches the filter or follows the delete.
        for number in written:
            collection.upsert([{"id": number, "vector": [2]}]).result
        deleting.result().result
    assert sorted(collection.ids()) == list(written)
