# SPDX-License-Identifier: Apache-2.0
"""LlamaIndex's Qdrant vector store: hybrid search with dense and sparse vectors."""

from __future__ import annotations

import zlib

from llama_index.core.schema import TextNode
from llama_index.core.vector_stores.types import VectorStoreQuery, VectorStoreQueryMode
from llama_index.vector_stores.qdrant import QdrantVectorStore
from qdrant_client import QdrantClient

TEXTS = ["the cat sat on the mat", "a dog barks", "ships sail the sea", "blue sea"]


def sparse_vectors(texts: list[str]) -> tuple[list[list[int]], list[list[float]]]:
    indices = [sorted({zlib.crc32(word.encode()) % 100_000 for word in text.split()}) for text in texts]
    return indices, [[1.0] * len(one) for one in indices]


def test_hybrid_search(server_url):
    store = QdrantVectorStore(collection_name="llamaindex", client=QdrantClient(url=server_url), enable_hybrid=True,
                              sparse_doc_fn=sparse_vectors, sparse_query_fn=sparse_vectors)
    store.add([TextNode(text=text, embedding=[float(i), 1.0]) for i, text in enumerate(TEXTS)])
    found = store.query(VectorStoreQuery(query_embedding=[0.0, 1.0], query_str="sea", similarity_top_k=3, sparse_top_k=3,
                                         mode=VectorStoreQueryMode.HYBRID))
    texts = [node.get_content() for node in found.nodes]
    assert len(texts) == 3 and {"ships sail the sea", "blue sea"} & set(texts)
