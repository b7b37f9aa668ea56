# SPDX-License-Identifier: Apache-2.0
"""IDF and BM25 scores do not depend on how the points are spread over shards and peers."""

from random import Random
from typing import Any

import pytest

Json = Any
EVEN = {"must": [{"key": "even", "match": {"value": True}}]}
SPARSE = {"indices": [1, 5, 17, 99], "values": [1, 2, 1, 1]}
OTHER = {"indices": [2, 5], "values": [1, 1]}
QUERIES: list[Json] = [
    {"query": {"text": "w1 w5 w17 unknown"}, "using": "text"},
    {"query": {"text": "w1 w5"}, "using": "text", "params": {"idf": {"corpus": EVEN}}},
    {"query": {"text": "w1 w5"}, "using": "text", "prefetch": {"filter": {"must": [{"has_id": list(range(30))}]}, "limit": 30}},
    {"query": SPARSE, "using": "words"},
    {"query": SPARSE, "using": "words", "filter": EVEN},
    {"query": SPARSE, "using": "words", "params": {"idf": {"corpus": EVEN}}},
    {"query": {"recommend": {"positive": [SPARSE], "negative": [OTHER], "strategy": "sum_scores"}}, "using": "words"},
]


def test_scores_equal_those_of_one_shard(new_cluster: Any) -> None:
    cluster = new_cluster(2)
    rng = Random(11)
    documents = [rng.sample(range(20), rng.randint(1, 8)) for _ in range(90)]
    points = [{"id": i, "vector": {"words": {"indices": words, "values": [1] * len(words)}},
               "payload": {"text": " ".join(f"w{word}" for word in words), "even": i % 2 == 0}} for i, words in enumerate(documents)]
    one, six = (cluster[0].client.collection(name) for name in ("one", "six"))
    for collection, shards in ((one, 1), (six, 6)):
        assert collection.create({"sparse_vectors": {"words": {"modifier": "idf"}}, "shard_number": shards, "replication_factor": 1}).result
        assert collection.create_index("text", {"type": "text", "scoring": True}).result

    def scores(collection: Any, body: Json) -> dict[int, float]:
        return {hit["id"]: hit["score"] for hit in collection.query(limit=100, **body).result["points"]}

    # The second batch changes the statistics, which the next query must see.
    for batch in (points[:40], points[40:]):
        assert one.upsert(batch).result and six.upsert(batch).result
        for body in QUERIES:
            expected = scores(one, body)
            assert len(set(expected.values())) > 1, body
            assert scores(six, body) == pytest.approx(expected, rel=1e-5), body
