# SPDX-License-Identifier: Apache-2.0
"""mem0's Qdrant vector store, with the calls that mem0 makes at startup and when it stores memories."""

from __future__ import annotations

import uuid

from mem0.vector_stores import qdrant as mem0_qdrant
from qdrant_client import QdrantClient


def test_memories_are_stored_found_and_deleted(server_url):
    store = mem0_qdrant.Qdrant(collection_name="mem0", embedding_model_dims=3, client=QdrantClient(url=server_url))
    ids = [str(uuid.UUID(int=i)) for i in range(3)]
    store.insert(vectors=[[1.0, 0.0, 0.0], [0.0, 1.0, 0.0], [0.0, 0.0, 1.0]], ids=ids,
                 payloads=[{"data": f"memory {i}", "user_id": "ann" if i < 2 else "bob"} for i in range(3)])
    found = store.search(query="memory", vectors=[0.0, 1.0, 0.1], top_k=2, filters={"user_id": "ann"})
    assert [str(hit.id) for hit in found] == [ids[1], ids[0]]
    store.delete(ids[1])
    assert store.get(ids[1]) is None
