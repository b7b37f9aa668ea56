# SPDX-License-Identifier: Apache-2.0
"""Each advanced API feature either returns a correct result or is rejected with a clear error. None is silently ignored.

A feature that has its own test suite needs no case here.
"""

import pytest


@pytest.fixture
def populated(new_collection):
    collection = new_collection(size=2)
    collection.upsert([{"id": i, "vector": [i, 1], "payload": {
        "t": f"word{i} other", "d": f"2024-01-0{i}T00:00:00Z", "n": i, "g": {"lon": float(i), "lat": 0.0}}} for i in range(1, 6)]).result
    return collection


def assert_correct_or_rejected(response, check):
    """Accepts either a descriptive error or a result that passes `check`."""
    if response.status == 200:
        check(response.result)
        return
    assert response.status in (400, 422, 501), str(response)
    assert len(response.error) > 15, str(response)


def ids(result):
    return sorted(p["id"] for p in (result["points"] if isinstance(result, dict) else result))


@pytest.mark.parametrize("body", [
    {"query": {"recommend": {"positive": [1]}}}, {"query": {"discover": {"target": 1, "context": []}}},
    {"query": {"context": [{"positive": 1, "negative": 2}]}}, {"query": {"sample": "random"}},
    {"query": {"fusion": "rrf"}, "prefetch": [{"query": [1, 0]}, {"query": [0, 1]}]},
    {"query": [1, 0], "prefetch": [{"query": [0, 1], "limit": 2}]}, {"prefetch": [{"query": [0, 1], "limit": 2}]},
    {"query": {"formula": {"sum": ["$score", 1]}}, "prefetch": [{"query": [0, 1]}]},
    {"query": {"nearest": [1, 0], "mmr": {"diversity": 0.5}}}, {"query": [1, 0], "lookup_from": {"collection": "absent"}},
    {"query": {"text": "some text", "model": "some/model"}},
])
def test_advanced_query_types(populated, body):
    response = populated.query(**body)
    if response.status == 200:
        assert set(ids(response.result)) <= {1, 2, 3, 4, 5} and "lookup_from" not in body and "text" not in body["query"]
        if "recommend" in str(body):
            assert 1 not in ids(response.result)
        if body.get("prefetch") == [{"query": [0, 1], "limit": 2}]:
            assert "query" in body and len(ids(response.result)) == 2
    else:
        assert 400 <= response.status < 600 and len(response.error) > 15


@pytest.mark.parametrize("vector", [{"text": "some text", "model": "some/model"}, {"image": "https://example.org/x.png", "model": "m"}])
def test_inference_without_a_service_is_rejected(populated, vector):
    """The error is the one that Qdrant returns when no inference service is configured."""
    text = "Service internal error: InferenceService URL not configured - please provide valid address in config"
    for response in (populated.upsert([{"id": 9, "vector": vector}]), populated.query(query=vector), populated.query(query={"nearest": vector})):
        assert response.expect_error(500, "") == text


@pytest.mark.parametrize("order", ["n", {"key": "n", "direction": "desc"}])
def test_order_by(populated, order):
    def check(result):
        found = [p["id"] for p in result["points"]]
        assert found == ([1, 2, 3, 4, 5] if order == "n" else [5, 4, 3, 2, 1])
    assert populated.scroll(order_by=order).status >= 400, "order_by must fail without an index"
    populated.create_index("n", "integer").result
    assert_correct_or_rejected(populated.scroll(order_by=order), check)
    assert_correct_or_rejected(populated.query(query={"order_by": order}), check)


@pytest.mark.parametrize("body", [
    {"sparse_vectors": {"s": {}}}, {"vectors": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}},
    {"vectors": {"size": 2, "distance": "Dot", "datatype": "uint8"}}, {"vectors": {"size": 2, "distance": "Dot", "datatype": "float16"}},
    {"vectors": {"size": 2, "distance": "Dot"}, "quantization_config": {"scalar": {"type": "int8"}}},
    {"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom"},
])
def test_advanced_collection_options(rest, body):
    collection = rest.collection("other-kind")
    response = collection.create(body)
    try:
        if response.status == 200:
            reported = collection.info().result["config"]
            for key, value in body.items():
                assert reported.get(key, reported["params"].get(key)) == value, "an accepted option must appear in the collection info"
        else:
            assert response.status in (400, 422, 501) and len(response.error) > 15, str(response)
            assert collection.info().status == 404
    finally:
        collection.drop()


@pytest.mark.parametrize("schema", ["geo", "datetime", "text", "uuid", {"type": "text", "tokenizer": "word"}])
def test_advanced_payload_index_types(populated, schema):
    kind = schema if isinstance(schema, str) else schema["type"]
    response = populated.create_index("d", schema)
    if response.status == 200:
        assert populated.info().result["payload_schema"]["d"]["data_type"] == kind
    else:
        assert response.status in (400, 422, 501) and kind in response.error, str(response)
        assert populated.info().result["payload_schema"] == {}


def test_shard_keys_need_a_cluster(populated):
    response = populated.client.put(populated.path + "/shards", {"shard_key": "x"})
    assert response.expect_error(405, "") == "Qdrant is running in standalone mode"
