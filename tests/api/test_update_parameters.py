# SPDX-License-Identifier: Apache-2.0
"""The `wait`, `ordering`, `timeout` and `consistency` parameters, and batch updates."""

import pytest

pytestmark = pytest.mark.smoke


def put(collection, query, points=None):
    body = {"points": points or [{"id": 1, "vector": [1, 2, 3, 4]}]}
    return collection.client.put(f"{collection.path}/points{query}", body)


def test_wait_determines_the_status(points):
    assert put(points, "").result["status"] == "acknowledged"
    assert put(points, "?wait=false").result["status"] == "acknowledged"
    assert put(points, "?wait=true").result["status"] == "completed"


def test_write_with_wait_also_waits_for_earlier_writes(points):
    for i in range(50):
        points.upsert([{"id": i, "vector": [i, 0, 0, 0]}], wait=False).result
    points.upsert([{"id": 50, "vector": [50, 0, 0, 0]}]).result
    assert points.ids() == list(range(51))


def test_operation_ids_increase(points):
    operation_ids = [put(points, "?wait=true").result["operation_id"] for _ in range(5)]
    assert operation_ids == sorted(set(operation_ids))


@pytest.mark.parametrize("query", ["?ordering=weak&wait=true", "?ordering=medium&wait=true",
                                   "?ordering=strong&wait=true", "?wait=true&timeout=5", "?timeout=0&wait=false",
                                   "?unknown=1&wait=true"])
def test_valid_write_parameters(points, query):
    assert put(points, query).result["status"] in ("completed", "acknowledged")


def test_zero_timeout_is_not_an_error(points):
    assert put(points, "?wait=true&timeout=0").result["status"] in ("completed", "wait_timeout")
    points.upsert([{"id": 2, "vector": [1, 2, 3, 4]}]).result
    assert points.ids() == [1, 2], "the operation must stay queued and be applied"


@pytest.mark.parametrize("query", ["?wait=maybe", "?ordering=best", "?timeout=-1", "?timeout=x", "?timeout=1.5"])
def test_invalid_write_parameters_are_rejected(points, query):
    put(points, query).expect_error(400, "Deserialize error in query parameters: ")
    assert points.ids() == []


@pytest.mark.parametrize("value, accepted", [("", True), ("1", True), ("2", True), ("majority", True), ("quorum", True),
                                             ("all", True), ("0", False), ("some", False), ("-1", False)])
def test_read_consistency_values(points, value, accepted):
    responses = [points.client.post(f"{points.path}/points{path_suffix}?consistency={value}", body) for path_suffix, body in (
        ("", {"ids": [1]}), ("/scroll", {}), ("/count", {}), ("/query", {"limit": 1}))]
    for response in responses:
        if accepted:
            assert response.status == 200, str(response)
        else:
            assert 400 <= response.status < 500 and response.error, str(response)


@pytest.mark.parametrize("value", ["0", "-1", "x"])
def test_invalid_read_timeouts_are_rejected(points, value):
    response = points.client.post(f"{points.path}/points/scroll?timeout={value}", {})
    response.expect_error(400, "Deserialize error in query parameters: ")


def test_valid_read_timeout(points):
    assert points.client.post(f"{points.path}/points/scroll?timeout=3", {}).result["points"] == []


# -- batch -------------------------------------------------------------------------------------


def test_batch_applies_every_operation_type_in_order(new_collection):
    collection = new_collection({"vectors": {"a": {"size": 1, "distance": "Dot"}, "b": {"size": 1, "distance": "Dot"}}})
    results = collection.batch([
        {"upsert": {"points": [{"id": i, "vector": {"a": [i], "b": [i]}, "payload": {"n": i}} for i in (1, 2, 3)]}},
        {"upsert": {"batch": {"ids": [4, 5], "vectors": {"a": [[4], [5]]}, "payloads": [{"n": 4}, None]}}},
        {"delete": {"points": [3]}},
        {"set_payload": {"payload": {"s": 1}, "points": [1]}},
        {"overwrite_payload": {"payload": {"o": 1}, "filter": {"must": [{"key": "n", "match": {"value": 2}}]}}},
        {"set_payload": {"payload": {"p": 1, "q": 1}, "points": [4]}},
        {"delete_payload": {"keys": ["p"], "points": [4]}},
        {"clear_payload": {"points": [5]}},
        {"update_vectors": {"points": [{"id": 1, "vector": {"b": [9]}}]}},
        {"delete_vectors": {"vector": ["a"], "points": [2]}},
        {"delete": {"filter": {"must": [{"has_id": [5]}]}}},
    ]).result
    assert [one["status"] for one in results] == ["completed"] * 11
    assert collection.scroll_all(with_vector=True) == [
        {"id": 1, "vector": {"a": [1.0], "b": [9.0]}, "payload": {"n": 1, "s": 1}},
        {"id": 2, "vector": {"b": [2.0]}, "payload": {"o": 1}},
        {"id": 4, "vector": {"a": [4.0]}, "payload": {"n": 4, "q": 1}}]


def test_empty_batch_and_batch_with_wait_false(points):
    assert points.batch([]).result == []
    results = points.batch([{"upsert": {"points": [{"id": 1, "vector": [1, 2, 3, 4]}]}}], wait=False).result
    assert [one["status"] for one in results] == ["acknowledged"]


def test_batch_stops_at_the_first_failure_and_keeps_earlier_operations(points):
    response = points.batch([
        {"upsert": {"points": [{"id": 1, "vector": [1, 2, 3, 4], "payload": {"n": 1}}]}},
        {"set_payload": {"payload": {"n": 2}, "points": [77]}},
        {"set_payload": {"payload": {"n": 3}, "points": [1]}},
    ])
    response.expect_error(404, "Not found: No point with id 77 found")
    assert points.point(1).result["payload"] == {"n": 1}


@pytest.mark.parametrize("body", [{}, {"operations": {}}, {"operations": [{}]}, {"operations": [{"unknown": {}}]},
                                  {"operations": [{"delete": {}}]}, {"operations": [{"upsert": {}}]}])
def test_malformed_batches_are_rejected(points, body):
    points.client.post(f"{points.path}/points/batch?wait=true", body).expect_error(400, "")
