# SPDX-License-Identifier: Apache-2.0
"""Text indexes and BM25 documents tokenize as Qdrant Edge does, checked with random texts, queries and options.

Where Edge is known to drop tokens, the test rewrites its input so that it returns the correct result.
"""

from __future__ import annotations

import random
import re
import shutil
import tempfile
import unicodedata
from collections.abc import Iterator
from typing import Any

import pytest
import qdrant_edge as edge

WORDS = """the The and running runs dogs Dog getUserName get_user_name user HTTPServer XMLHttpRequest URLs getURLs x86_64 utf8 été Été
    ÀÉ Straße café naïve héroïque Привет мир ещё foo_barBaz foo bar _x __init__ 3DPoint 1_000 iOS don't it's user@host a.b ΣΑΣ 42 7 ² ½ 你好
    世界 x²""".split()
# Edge assigns leading digits to the script of the preceding text, and segments Chinese with its own dictionary.
MULTILINGUAL_WORDS = [word for word in WORDS if word not in ("3DPoint", "½", "你好", "世界")]
NUMBER = re.compile(r"(?<![^\W_])[0-9²]+(?![^\W_])")
SEPARATORS = [" ", " ", " ", " ", ", ", ". ", "-", "::", "\n"]

OPTIONS: dict[str, dict[str, Any]] = {
    "word": {"tokenizer": "word"},
    "word-english": {"tokenizer": "word", "stopwords": "english", "stemmer": {"type": "snowball", "language": "english"}},
    "word-own-stopwords": {"tokenizer": "word", "stopwords": {"languages": ["german"], "custom": ["USER", "été"]}},
    "word-lengths": {"tokenizer": "word", "min_token_len": 2, "max_token_len": 4, "lowercase": False},
    "word-folded": {"tokenizer": "word", "ascii_folding": True, "stemmer": {"type": "snowball", "language": "french"}},
    "whitespace": {"tokenizer": "whitespace"},
    "prefix": {"tokenizer": "prefix"},
    "prefix-lengths": {"tokenizer": "prefix", "min_token_len": 2, "max_token_len": 4, "stopwords": "english"},
    "multilingual": {"tokenizer": "multilingual"},
    "code": {"tokenizer": "code"},
    "code-english": {"tokenizer": "code", "stopwords": "english", "stemmer": {"type": "snowball", "language": "english"}},
    "code-case": {"tokenizer": "code", "lowercase": False},
}


def edge_options(options: dict[str, Any]) -> dict[str, Any]:
    converted = dict(options)
    converted["tokenizer"] = getattr(edge.TokenizerType, options["tokenizer"].title())
    stopwords = options.get("stopwords")
    if isinstance(stopwords, str):
        converted["stopwords"] = getattr(edge.Language, stopwords.title())
    elif stopwords:
        converted["stopwords"] = edge.StopwordsSet(
            languages={getattr(edge.Language, name.title()) for name in stopwords["languages"]}, custom=set(stopwords["custom"]))
    if "stemmer" in options:
        converted["stemmer"] = edge.SnowballParams(getattr(edge.SnowballLanguage, options["stemmer"]["language"].title()))
    return converted


class EdgeTextIndex:
    """A Qdrant Edge shard with a text index on the field `t`."""

    MATCHES = {"text": edge.MatchText, "text_any": edge.MatchTextAny, "phrase": edge.MatchPhrase}

    def __init__(self, options: dict[str, Any]) -> None:
        self._options = options
        self._directory = tempfile.mkdtemp(prefix="text-edge-")
        vector = edge.EdgeVectorParams(size=4, distance=edge.Distance.Dot)
        self._shard = edge.EdgeShard.create(self._directory, edge.EdgeConfig(vectors=vector))
        self._shard.update(edge.UpdateOperation.create_field_index("t", edge.TextIndexParams(**edge_options(options))))

    def close(self) -> None:
        self._shard.close()
        shutil.rmtree(self._directory)

    def upsert(self, points: list[dict[str, Any]]) -> None:
        edge_points = [edge.Point(point["id"], point["vector"], {"t": self._with_numbers(point["payload"]["t"])}) for point in points]
        self._shard.update(edge.UpdateOperation.upsert_points(edge_points))

    def _with_numbers(self, value: Any) -> Any:
        """Edge's `multilingual` tokenizer drops standalone numbers but keeps them after a letter, so this adds a prefix to them."""
        if self._options["tokenizer"] != "multilingual":
            return value
        return NUMBER.sub(r"num\g<0>", value) if isinstance(value, str) else [self._with_numbers(one) for one in value]

    def _without_stopwords(self, query: str) -> str:
        """Edge's `prefix` tokenizer drops stop words from texts but still requires those of a query, so this removes them."""
        if self._options["tokenizer"] != "prefix" or "stopwords" not in self._options:
            return query
        options = {"tokenizer": "word", "stopwords": self._options["stopwords"]}
        model = edge.Bm25(edge.Bm25Config(**edge_options(options)))
        words = [word for word in re.findall(r"[^\W_]+", query)
                 if len(word) >= self._options["min_token_len"] and model.embed_query(word).indices]
        return " ".join(words) or query

    def ids(self, kind: str, query: str) -> list[int]:
        query = self._with_numbers(self._without_stopwords(query) if kind == "text" else query)
        condition = edge.FieldCondition("t", match=self.MATCHES[kind](query))
        request = edge.ScrollRequest(limit=10_000, filter=edge.Filter(must=[condition]))
        return sorted(point.id for point in self._shard.scroll(request)[0])


@pytest.fixture
def edge_index(request: pytest.FixtureRequest) -> Iterator[EdgeTextIndex]:
    index = EdgeTextIndex(request.param)
    yield index
    index.close()


def random_text(rng: random.Random, words: list[str], words_max: int) -> str:
    return "".join(rng.choice(words) + rng.choice(SEPARATORS) for _ in range(rng.randint(0, words_max)))


def random_value(rng: random.Random, words: list[str]) -> str | list[str]:
    if rng.random() < 0.15:
        return [random_text(rng, words, 5) for _ in range(rng.randint(0, 3))]
    return random_text(rng, words, 12)


def random_query(rng: random.Random, words: list[str], values: list[Any]) -> str:
    """Returns a substring of a stored text about half of the time, so that phrase queries have matches."""
    value = rng.choice(values)
    if rng.random() < 0.5 or not isinstance(value, str):
        return random_text(rng, words, 3)
    start = rng.randint(0, len(value))
    return value[start:start + rng.randint(1, 25)]


@pytest.mark.parametrize("edge_index, options", [({**options, "phrase_matching": True}, options) for options in OPTIONS.values()],
                         ids=list(OPTIONS), indirect=["edge_index"])
def test_text_conditions_match_qdrant_edge(edge_index: EdgeTextIndex, options: dict[str, Any], points: Any, seed: Any) -> None:
    rng = seed.rng()
    words = MULTILINGUAL_WORDS if options["tokenizer"] == "multilingual" else WORDS
    values = [random_value(rng, words) for _ in range(200)]
    new_points = [{"id": i, "vector": [1, 0, 0, 0], "payload": {"t": value}} for i, value in enumerate(values)]
    assert points.create_index("t", {"type": "text", "phrase_matching": True, **options}).result["status"] == "completed"
    points.upsert(new_points).result
    edge_index.upsert(new_points)
    for _ in range(100):
        query = random_query(rng, words, values)
        for kind in EdgeTextIndex.MATCHES:
            found = points.ids({"must": [{"key": "t", "match": {kind: query}}]})
            assert sorted(found) == edge_index.ids(kind, query), (kind, query)


@pytest.mark.parametrize("options", OPTIONS.values(), ids=list(OPTIONS))
def test_bm25_document_vectors_match_qdrant_edge(options: dict[str, Any], new_collection: Any, seed: Any) -> None:
    rng = seed.rng()
    words = [word for word in MULTILINGUAL_WORDS if not NUMBER.search(word)] if options["tokenizer"] == "multilingual" else WORDS
    collection = new_collection({"sparse_vectors": {"s": {}}})
    texts = [random_text(rng, words, 20) for _ in range(60)]
    model = edge.Bm25(edge.Bm25Config(avg_len=8, **edge_options(options)))
    document = {"model": "qdrant/bm25", "options": {"avg_len": 8, **options}}
    collection.upsert([{"id": i, "vector": {"s": {"text": text, **document}}} for i, text in enumerate(texts)]).result
    stored = {record["id"]: record["vector"].get("s", {"indices": [], "values": []}) for record in collection.scroll_all(with_vector=True)}
    for i, text in enumerate(texts):
        expected = model.embed_document(text)
        assert stored[i]["indices"] == list(expected.indices), text
        assert stored[i]["values"] == pytest.approx(list(expected.values)), text


@pytest.mark.parametrize("options, text", [
    ({"tokenizer": "multilingual"}, "error 404"),
    ({"tokenizer": "word"}, "हिन्दी"),
    ({"tokenizer": "word"}, unicodedata.normalize("NFD", "naïve")),
    ({"tokenizer": "word", "stopwords": "german", "ascii_folding": True}, "für"),
])
def test_bm25_queries_match_vectors_tokenized_by_qdrant_edge(options: dict[str, Any], text: str, new_collection: Any) -> None:
    collection = new_collection({"sparse_vectors": {"s": {}}})
    stored = edge.Bm25(edge.Bm25Config(**edge_options(options))).embed_document(text)
    collection.upsert([{"id": 1, "vector": {"s": {"indices": list(stored.indices), "values": list(stored.values)}}}]).result
    [hit] = collection.query(query={"text": text, "model": "qdrant/bm25", "options": options}, using="s").result["points"]
    assert hit["score"] == pytest.approx(sum(stored.values))


@pytest.mark.parametrize("tokenizer", [None, "word", "whitespace", "prefix", "multilingual", "code"])
def test_text_matches_in_both_unicode_normalization_forms(tokenizer: str | None, points: Any) -> None:
    if tokenizer:
        points.create_index("t", {"type": "text", "tokenizer": tokenizer, "phrase_matching": True, "stopwords": "english"}).result
    texts = [unicodedata.normalize(form, "the naïve café 404 한국어") for form in ("NFC", "NFD")]
    points.upsert([{"id": i, "vector": [1, 0, 0, 0], "payload": {"t": text}} for i, text in enumerate([*texts, "the naïve café 500 한국어"])]).result
    for text in texts:
        for kind in ("text", "phrase"):
            assert sorted(points.ids({"must": [{"key": "t", "match": {kind: text}}]})) == [0, 1], (kind, text)
