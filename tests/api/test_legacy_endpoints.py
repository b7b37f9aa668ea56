# SPDX-License-Identifier: Apache-2.0
"""The legacy search, recommend and discover endpoints return the same results as the Query API."""

from typing import Any

import pytest

Body = dict[str, Any]


@pytest.fixture
def populated(new_collection):
    """Points with the unnamed vector, the dense vector `other` and a sparse vector. Point 9 has only the unnamed vector."""
    collection = new_collection({"vectors": {"": {"size": 2, "distance": "Dot"}, "other": {"size": 2, "distance": "Cosine"}},
                                 "sparse_vectors": {"words": {}}})
    collection.upsert([{"id": i, "vector": {"": [i, 10 - i], "other": [10 - i, i], "words": {"indices": [1, i], "values": [i / 10, 1]}} if i != 9 else [1, 1],
                        "payload": {"group": i % 3}} for i in range(2, 12)]).result
    return collection


def post(collection, path_suffix: str, **body: Any):
    return collection.client.post(f"{collection.path}/points/{path_suffix}", body)


EXAMPLES: Body = {"positive": [3, [4, 1]], "negative": [5]}
PAIRS = [{"positive": 3, "negative": [4, 1]}]


@pytest.mark.parametrize("endpoint, legacy, query", [
    ("search", {"vector": [1, 2]}, {"query": [1, 2]}),
    ("search", {"vector": {"name": "other", "vector": [1, 2]}}, {"query": [1, 2], "using": "other"}),
    ("search", {"vector": {"name": "words", "vector": {"indices": [4, 1], "values": [1, 1]}}},
     {"query": {"indices": [1, 4], "values": [1, 1]}, "using": "words"}),
    ("recommend", EXAMPLES, {"query": {"recommend": EXAMPLES}}),
    ("recommend", {**EXAMPLES, "strategy": "best_score", "using": "other"}, {"query": {"recommend": {**EXAMPLES, "strategy": "best_score"}}, "using": "other"}),
    ("recommend", {"negative": [5], "strategy": "sum_scores"}, {"query": {"recommend": {"negative": [5], "strategy": "sum_scores"}}}),
    ("discover", {"target": [1, 1], "context": PAIRS}, {"query": {"discover": {"target": [1, 1], "context": PAIRS}}}),
    ("discover", {"target": 4}, {"query": {"discover": {"target": 4, "context": []}}}),
    ("discover", {"context": PAIRS, "using": "other"}, {"query": {"context": PAIRS}, "using": "other"}),
])
def test_legacy_endpoints_match_the_query_api(populated, endpoint: str, legacy: Body, query: Body) -> None:
    extra = {"filter": {"must_not": [{"has_id": [7]}]}, "limit": 4, "offset": 1, "with_payload": True}
    expected = populated.query(**query, **extra).result["points"]
    assert len(expected) > 1
    found = post(populated, endpoint, **legacy, **extra).result
    assert [(hit["score"], hit["payload"]) for hit in found] == [(pytest.approx(hit["score"]), hit["payload"]) for hit in expected]
    assert post(populated, f"{endpoint}/batch", searches=[{**legacy, **extra}, {**legacy, "top": 1}]).result == [
        found, post(populated, endpoint, **legacy, limit=1).result]


@pytest.mark.parametrize("endpoint, body", [("search", {"vector": [1, 2]}), ("recommend", {"positive": [3]})])
def test_groups(populated, endpoint: str, body: Body) -> None:
    groups = post(populated, f"{endpoint}/groups", **body, group_by="group", group_size=2, limit=3).result["groups"]
    assert sorted(group["id"] for group in groups) == [0, 1, 2] and all(len(group["hits"]) == 2 for group in groups)
    best = post(populated, endpoint, **body, limit=1).result[0]
    assert groups[0]["hits"][0]["score"] == best["score"]


def test_examples_without_the_vector_are_ignored(populated) -> None:
    alone = post(populated, "recommend", positive=[3], using="other", limit=20, filter={"must_not": [{"has_id": [9]}]}).result
    assert post(populated, "recommend", positive=[3, 9], using="other", limit=20).result == alone
    populated.query(query={"recommend": {"positive": [3, 9]}}, using="other").expect_error(404, 'Vector with name "other" for point not found')


def test_lookup_from_another_collection(populated, new_collection) -> None:
    source = new_collection({"vectors": {"": {"size": 2, "distance": "Dot"}, "other": {"size": 2, "distance": "Dot"}}})
    source.upsert([{"id": 100, "vector": {"": [1, 0], "other": [0, 1]}}]).result
    for vector, expected in ((None, [1, 0]), ("other", [0, 1])):
        lookup = {"collection": source.name, "vector": vector}
        found = post(populated, "recommend", positive=[100], using="other", lookup_from=lookup, limit=5).result
        assert found == post(populated, "search", vector={"name": "other", "vector": expected}, limit=5).result


@pytest.mark.parametrize("endpoint, body, status, message", [
    ("recommend", {"positive": [3]}, 400, "missing field `limit`"),
    ("recommend", {"positive": [3], "limit": 0}, 422, "recommend_request.limit: value 0 invalid, must be 1 or larger"),
    ("recommend", {"limit": 1}, 400, "Bad request: At least one positive vector ID required with this strategy"),
    ("recommend", {"negative": [3], "limit": 1}, 400, "Bad request: At least one positive vector ID required with this strategy"),
    ("recommend", {"positive": [77], "limit": 1}, 404, "Not found: No point with id 77 found"),
    ("recommend", {"positive": [[[1, 2]]], "limit": 1}, 400, "Format error in JSON body: "),
    ("discover", {"limit": 1}, 400, "Bad request: target and/or context_pairs must be specified"),
    ("discover", {"target": [1], "limit": 1}, 400, "Vector dimension error: expected dim: 2, got 1"),
    ("recommend/groups", {"positive": [3], "limit": 1, "group_by": "group"}, 400, "missing field `group_size`"),
])
def test_invalid_requests_are_rejected(populated, endpoint: str, body: Body, status: int, message: str) -> None:
    post(populated, endpoint, **body).expect_error(status, message)
