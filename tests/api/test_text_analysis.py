# SPDX-License-Identifier: Apache-2.0
"""Text indexes and BM25 documents cut text as the original engine does: random texts, questions and options on both.

Where the original loses words, it is given a text for which it returns the right result.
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
# The original gives leading digits to the script of the text before them, and cuts Chinese by a dictionary of its own.
MULTILINGUAL_WORDS = [word for word in WORDS if word not in ("3DPoint", "½", "你好", "世界")]
NUMBER = re.compile(r"(?<![^\W_])[0-9²]+(?![^\W_])")
ENDS = [" ", " ", " ", " ", ", ", ". ", "-", "::", "\n"]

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
    made = dict(options)
    made["tokenizer"] = getattr(edge.TokenizerType, options["tokenizer"].title())
    stopwords = options.get("stopwords")
    if isinstance(stopwords, str):
        made["stopwords"] = getattr(edge.Language, stopwords.title())
    elif stopwords:
        made["stopwords"] = edge.StopwordsSet(
            languages={getattr(edge.Language, name.title()) for name in stopwords["languages"]}, custom=set(stopwords["custom"]))
    if "stemmer" in options:
        made["stemmer"] = edge.SnowballParams(getattr(edge.SnowballLanguage, options["stemmer"]["language"].title()))
    return made


class Original:
    """One shard of the original engine with one text index, on the field `t`."""

    MATCHES = {"text": edge.MatchText, "text_any": edge.MatchTextAny, "phrase": edge.MatchPhrase}

    def __init__(self, options: dict[str, Any]) -> None:
        self._options = options
        self._folder = tempfile.mkdtemp(prefix="text-original-")
        vector = edge.EdgeVectorParams(size=4, distance=edge.Distance.Dot)
        self._shard = edge.EdgeShard.create(self._folder, edge.EdgeConfig(vectors=vector))
        self._shard.update(edge.UpdateOperation.create_field_index("t", edge.TextIndexParams(**edge_options(options))))

    def close(self) -> None:
        self._shard.close()
        shutil.rmtree(self._folder)

    def upsert(self, points: list[dict[str, Any]]) -> None:
        made = [edge.Point(point["id"], point["vector"], {"t": self._with_numbers(point["payload"]["t"])}) for point in points]
        self._shard.update(edge.UpdateOperation.upsert_points(made))

    def _with_numbers(self, value: Any) -> Any:
        """The original's `multilingual` drops numbers, but keeps them behind a letter."""
        if self._options["tokenizer"] != "multilingual":
            return value
        return NUMBER.sub(r"num\g<0>", value) if isinstance(value, str) else [self._with_numbers(one) for one in value]

    def _without_stopwords(self, question: str) -> str:
        """The original's `prefix` requires the stop words of a question, although it drops those of a text."""
        if self._options["tokenizer"] != "prefix" or "stopwords" not in self._options:
            return question
        options = {"tokenizer": "word", "stopwords": self._options["stopwords"]}
        model = edge.Bm25(edge.Bm25Config(**edge_options(options)))
        words = [word for word in re.findall(r"[^\W_]+", question)
                 if len(word) >= self._options["min_token_len"] and model.embed_query(word).indices]
        return " ".join(words) or question

    def ids(self, kind: str, question: str) -> list[int]:
        question = self._with_numbers(self._without_stopwords(question) if kind == "text" else question)
        condition = edge.FieldCondition("t", match=self.MATCHES[kind](question))
        request = edge.ScrollRequest(limit=10_000, filter=edge.Filter(must=[condition]))
        return sorted(point.id for point in self._shard.scroll(request)[0])


@pytest.fixture
def original(request: pytest.FixtureRequest) -> Iterator[Original]:
    made = Original(request.param)
    yield made
    made.close()


def random_text(rng: random.Random, words: list[str], most: int) -> str:
    return "".join(rng.choice(words) + rng.choice(ENDS) for _ in range(rng.randint(0, most)))


def random_value(rng: random.Random, words: list[str]) -> str | list[str]:
    if rng.random() < 0.15:
        return [random_text(rng, words, 5) for _ in range(rng.randint(0, 3))]
    return random_text(rng, words, 12)


def random_question(rng: random.Random, words: list[str], values: list[Any]) -> str:
    """A part of a stored text as often as not, so that phrases are found."""
    value = rng.choice(values)
    if rng.random() < 0.5 or not isinstance(value, str):
        return random_text(rng, words, 3)
    start = rng.randint(0, len(value))
    return value[start:start + rng.randint(1, 25)]


@pytest.mark.parametrize("original, options", [({**options, "phrase_matching": True}, options) for options in OPTIONS.values()],
                         ids=list(OPTIONS), indirect=["original"])
def test_text_conditions_find_what_the_original_finds(original: Original, options: dict[str, Any], points: Any, seed: Any) -> None:
    rng = seed.rng()
    words = MULTILINGUAL_WORDS if options["tokenizer"] == "multilingual" else WORDS
    values = [random_value(rng, words) for _ in range(200)]
    rows = [{"id": i, "vector": [1, 0, 0, 0], "payload": {"t": value}} for i, value in enumerate(values)]
    assert points.create_index("t", {"type": "text", "phrase_matching": True, **options}).result["status"] == "completed"
    points.upsert(rows).result
    original.upsert(rows)
    for _ in range(100):
        question = random_question(rng, words, values)
        for kind in Original.MATCHES:
            found = points.ids({"must": [{"key": "t", "match": {kind: question}}]})
            assert sorted(found) == original.ids(kind, question), (kind, question)


@pytest.mark.parametrize("options", OPTIONS.values(), ids=list(OPTIONS))
def test_bm25_documents_become_the_vectors_of_the_original(options: dict[str, Any], new_collection: Any, seed: Any) -> None:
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
def test_bm25_queries_still_match_vectors_with_the_tokens_of_the_original(options: dict[str, Any], text: str, new_collection: Any) -> None:
    collection = new_collection({"sparse_vectors": {"s": {}}})
    stored = edge.Bm25(edge.Bm25Config(**edge_options(options))).embed_document(text)
    collection.upsert([{"id": 1, "vector": {"s": {"indices": list(stored.indices), "values": list(stored.values)}}}]).result
    [hit] = collection.query(query={"text": text, "model": "qdrant/bm25", "options": options}, using="s").result["points"]
    assert hit["score"] == pytest.approx(sum(stored.values))


@pytest.mark.parametrize("tokenizer", [None, "word", "whitespace", "prefix", "multilingual", "code"])
def test_a_text_is_found_in_either_normal_form(tokenizer: str | None, points: Any) -> None:
    if tokenizer:
        points.create_index("t", {"type": "text", "tokenizer": tokenizer, "phrase_matching": True, "stopwords": "english"}).result
    texts = [unicodedata.normalize(form, "the naïve café 404 한국어") for form in ("NFC", "NFD")]
    points.upsert([{"id": i, "vector": [1, 0, 0, 0], "payload": {"t": text}} for i, text in enumerate([*texts, "the naïve café 500 한국어"])]).result
    for text in texts:
        for kind in ("text", "phrase"):
            assert sorted(points.ids({"must": [{"key": "t", "match": {kind: text}}]})) == [0, 1], (kind, text)
