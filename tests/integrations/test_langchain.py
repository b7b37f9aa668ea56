# SPDX-License-Identifier: Apache-2.0
"""LangChain's Qdrant vector store: dense, sparse and hybrid search, MMR and filters."""

from __future__ import annotations

import zlib

import pytest
from langchain_core.documents import Document
from langchain_core.embeddings import Embeddings
from langchain_qdrant import QdrantVectorStore, RetrievalMode
from langchain_qdrant.sparse_embeddings import SparseEmbeddings, SparseVector
from qdrant_client import models

TEXTS = ["the cat sat on the mat", "a dog and a cat", "ships sail the sea", "the sea is blue", "dogs chase cats"]


class LetterCountEmbeddings(Embeddings):
    """Embeds a text as its letter counts, so that similar texts get similar vectors without a model."""

    def embed_query(self, text: str) -> list[float]:
        return [text.count(letter) + 0.01 for letter in "abcdefghijklmnopqrstuvwxyz"]

    def embed_documents(self, texts: list[str]) -> list[list[float]]:
        return [self.embed_query(text) for text in texts]


class WordHashEmbeddings(SparseEmbeddings):
    def embed_query(self, text: str) -> SparseVector:
        words = sorted({zlib.crc32(word.encode()) % 100_000 for word in text.split()})
        return SparseVector(indices=words, values=[1.0] * len(words))

    def embed_documents(self, texts: list[str]) -> list[SparseVector]:
        return [self.embed_query(text) for text in texts]


@pytest.fixture
def store(server_url):
    def make(mode: RetrievalMode) -> QdrantVectorStore:
        return QdrantVectorStore.from_documents(
            [Document(page_content=text, metadata={"number": i}) for i, text in enumerate(TEXTS)], LetterCountEmbeddings(), url=server_url,
            sparse_embedding=WordHashEmbeddings(), collection_name=f"langchain-{mode.value}", retrieval_mode=mode, force_recreate=True)
    return make


def contents(documents: list[Document]) -> list[str]:
    return [document.page_content for document in documents]


@pytest.mark.parametrize("mode", list(RetrievalMode))
def test_exact_text_ranks_first(store, mode):
    assert contents(store(mode).similarity_search("ships sail the sea", k=2))[0] == "ships sail the sea"


def test_sparse_search_finds_texts_with_the_word(store):
    assert set(contents(store(RetrievalMode.SPARSE).similarity_search("sea", k=5))) == {"ships sail the sea", "the sea is blue"}


def test_mmr_and_filters(store):
    dense = store(RetrievalMode.DENSE)
    assert len(set(contents(dense.max_marginal_relevance_search("a cat", k=3, fetch_k=5)))) == 3
    first = models.Filter(must=[models.FieldCondition(key="metadata.number", range=models.Range(lt=1))])
    assert contents(dense.similarity_search("a cat", k=3, filter=first)) == TEXTS[:1]
