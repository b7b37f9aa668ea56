# SPDX-License-Identifier: Apache-2.0
"""Haystack's Qdrant document store: dense, sparse and hybrid retrieval, grouping and filters."""

from __future__ import annotations

import pytest
from haystack_integrations.document_stores import qdrant as haystack_qdrant
from haystack import Document
from haystack.dataclasses import SparseEmbedding
from haystack_integrations.components.retrievers.qdrant import (
    QdrantEmbeddingRetriever,
    QdrantHybridRetriever,
    QdrantSparseEmbeddingRetriever,
)


@pytest.fixture
def store(server_url):
    document_store = haystack_qdrant.QdrantDocumentStore(url=server_url, index="haystack", embedding_dim=2, similarity="dot_product",
                                                         use_sparse_embeddings=True, recreate_index=True)
    document_store.write_documents([
        Document(content=f"text {i}", meta={"part": i // 2, "number": i}, embedding=[float(i), 1.0],
                 sparse_embedding=SparseEmbedding(indices=[i, 100], values=[1.0, 0.1 * i])) for i in range(6)])
    return document_store


def numbers(response: dict) -> list[int]:
    return [document.meta["number"] for document in response["documents"]]


def test_dense_sparse_and_hybrid(store):
    sparse = SparseEmbedding(indices=[3], values=[1.0])
    assert numbers(QdrantEmbeddingRetriever(store, top_k=2).run(query_embedding=[1.0, 0.0])) == [5, 4]
    assert numbers(QdrantSparseEmbeddingRetriever(store, top_k=2).run(query_sparse_embedding=sparse)) == [3]
    both = numbers(QdrantHybridRetriever(store, top_k=2).run(query_embedding=[1.0, 0.0], query_sparse_embedding=sparse))
    assert set(both) == {3, 5}


def test_groups_and_filters(store):
    grouped = QdrantEmbeddingRetriever(store, top_k=3, group_by="meta.part", group_size=1)
    assert numbers(grouped.run(query_embedding=[1.0, 0.0])) == [5, 3, 1]
    below = {"field": "meta.number", "operator": "<", "value": 2}
    assert numbers(QdrantEmbeddingRetriever(store, filters=below).run(query_embedding=[1.0, 0.0])) == [1, 0]
