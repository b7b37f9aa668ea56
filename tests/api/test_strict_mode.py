# SPDX-License-Identifier: Apache-2.0
"""Strict mode: each limit is enforced with Qdrant's error text, and only while strict mode is enabled."""

import pytest

POINTS = [{"id": i, "vector": [float(i), 1, 2, 3], "payload": {"k": f"w{i % 3}", "n": i}} for i in range(20)]


@pytest.fixture
def strict(new_collection):
    """Returns a function that creates a collection with points and then enables the given limits."""

    def make(**limits):
        collection = new_collection()
        collection.upsert(POINTS).result
        set_limits(collection, enabled=True, **limits)
        return collection

    return make


def set_limits(collection, **limits):
    assert collection.client.patch(collection.path, {"strict_mode_config": limits}).result is True


def limit_text(value, limit, name):
    return (f'Bad request: Limit exceeded {value} > {limit} for "{name}". '
            f'Help: Reduce the "{name}" parameter to or below {limit}.')


def test_limits_are_reported_and_merged(new_collection):
    collection = new_collection(strict_mode_config={"enabled": False, "max_query_limit": 3})
    set_limits(collection, max_timeout=7)
    reported = collection.info().result["config"]["strict_mode_config"]
    assert reported == {"enabled": False, "max_query_limit": 3, "max_timeout": 7}
    assert len(collection.query(query=[1, 0, 0, 0], limit=50).result["points"]) == 0  # Strict mode is disabled.
    set_limits(collection, enabled=True)
    assert collection.query(query=[1, 0, 0, 0], limit=4).error == limit_text(4, 3, "limit")


@pytest.mark.parametrize("limits, status, message", [
    ({"max_query_limit": 0}, 422, "strict_mode_config.max_query_limit: value 0 invalid, must be 1 or larger"),
    ({"read_rate_limit": 0}, 422, "strict_mode_config.read_rate_limit"),
    ({"max_timeout": "x"}, 400, "strict_mode_config.max_timeout"),
    ({"search_allow_exact": 1}, 400, "strict_mode_config.search_allow_exact"),
    ({"max_resident_memory_percent": 101}, 422, "strict_mode_config.max_resident_memory_percent"),
    ({"sparse_config": {"s": {"max_length": 0}}}, 422, "strict_mode_config.sparse_config"),
    ({"multivector_config": {"m": 5}}, 400, "strict_mode_config.multivector_config"),
])
def test_invalid_limits_are_rejected(points, limits, status, message):
    points.client.patch(points.path, {"strict_mode_config": limits}).expect_error(status, message)
    body = {"vectors": {"size": 4, "distance": "Dot"}, "strict_mode_config": limits}
    points.client.put("/collections/never-made", body).expect_error(status, message)
    assert "strict_mode_config" not in points.info().result["config"]


def test_read_limits(strict):
    c = strict(max_query_limit=5, max_timeout=9, search_max_hnsw_ef=40, search_allow_exact=False, search_max_batchsize=2,
               search_max_oversampling=2)
    query = {"query": [1, 0, 0, 0], "limit": 5}
    assert len(c.client.post(f"{c.path}/points/query", query).result["points"]) == 5
    post = lambda path_suffix, body: c.client.post(f"{c.path}/points{path_suffix}", body)
    assert post("/query", {**query, "limit": 6}).error == limit_text(6, 5, "limit")
    assert post("/search", {"vector": [1, 0, 0, 0], "limit": 6}).error == limit_text(6, 5, "limit")
    assert post("/query", query | {"params": {"hnsw_ef": 41}}).error == limit_text(41, 40, "hnsw_ef")
    assert post("/query", query | {"params": {"quantization": {"oversampling": 2.5}}}).error == limit_text(2.5, 2, "oversampling")
    assert post("/query", query | {"params": {"exact": True}}).error == "Bad request: Exact search disabled!. Help: Set exact=false."
    assert post("/query/batch", {"searches": [query] * 3}).error == limit_text(3, 2, "search batch size")
    assert len(post("/query/batch", {"searches": [query] * 2}).result) == 2
    post("/count", {}).expect_error(400, "Exact search disabled!")
    assert post("/count", {"exact": False}).result["count"] == 20
    assert post("/scroll", {"limit": 6}).error == limit_text(6, 5, "limit")
    assert post("/scroll", {}).error == limit_text(10, 5, "limit")  # The default limit is checked too.
    assert post("/query?timeout=10", query).error == limit_text(10, 9, "timeout")
    post("/query?timeout=9", query).result
    assert post("?timeout=10", {"ids": [1]}).error == limit_text(10, 9, "timeout")
    assert len(post("", {"ids": [1, 2, 3, 4, 5, 6, 7]}).result) == 7


def test_filter_limits(strict):
    c = strict(unindexed_filtering_retrieve=False, unindexed_filtering_update=False, filter_max_conditions=2, condition_max_size=3,
               max_payload_index_count=1)
    by_word = {"must": [{"key": "k", "match": {"value": "w1"}}]}
    text = ('Bad request: Index required but not found for "k" of one of the following types: [keyword]. '
            'Help: Create an index for this key or use a different filter.')
    post = lambda path_suffix, body: c.client.post(f"{c.path}/points{path_suffix}", body)
    assert post("/query", {"query": [1, 0, 0, 0], "filter": by_word}).error == text
    assert post("/scroll", {"filter": by_word}).error == text
    assert post("/count", {"filter": by_word}).error == text
    assert post("/delete", {"filter": by_word}).error == text
    assert post("/payload", {"payload": {"x": 1}, "filter": by_word}).error == text
    post("/scroll", {"filter": {"must": [{"has_id": [1, 2]}]}}).result
    c.client.put(f"{c.path}/index?wait=true", {"field_name": "k", "field_schema": "keyword"}).result
    assert post("/count", {"filter": by_word}).result["count"] == 7
    post("/payload?wait=true", {"payload": {"x": 1}, "filter": by_word}).result
    c.client.put(f"{c.path}/index", {"field_name": "n", "field_schema": "integer"}).expect_error(
        400, "Collection already has the maximum number of payload indices (1)")
    three = {"must": by_word["must"] * 3}
    post("/count", {"filter": three}).expect_error(400, "Filter condition limit reached (3 > 2)")
    wide = {"must": [{"key": "k", "match": {"any": ["a", "b", "c", "d"]}}]}
    post("/count", {"filter": wide}).expect_error(400, "Condition size limit reached (4 > 3)")


def test_write_batch_limits(strict):
    c = strict(upsert_max_batchsize=2)
    c.upsert(POINTS[:2]).result
    assert c.upsert(POINTS[:3]).error == limit_text(3, 2, "upsert limit")
    vectors = [{"id": i, "vector": [1, 1, 1, 1]} for i in range(3)]
    assert c.client.put(f"{c.path}/points/vectors", {"points": vectors}).error == limit_text(3, 2, "update limit")
    # No operation of a batch is applied if a later one exceeds a limit.
    batch = {"operations": [{"delete": {"points": [1]}}, {"upsert": {"points": POINTS[:3]}}]}
    c.client.post(f"{c.path}/points/batch?wait=true", batch).expect_error(400, "upsert limit")
    assert c.point(1).status == 200


def test_collection_size_limits(strict):
    c = strict(max_points_count=21)
    c.upsert([{**POINTS[0], "id": 100}, {**POINTS[0], "id": 101}]).result  # The batch that crosses the limit is still accepted.
    assert c.upsert([{**POINTS[0], "id": 102}]).error == "Bad request: Max points count limit of 21 reached!"
    c.delete(points=[100, 101]).result
    c.upsert([{**POINTS[0], "id": 102}]).result

    c = strict(max_collection_vector_size_bytes=20 * 16)
    assert c.upsert(POINTS[:1]).error.startswith("Bad request: Max vector storage size limit of 0.000")
    c.client.post(f"{c.path}/points/payload?wait=true", {"payload": {"a": 1}, "points": [1]}).result

    c = strict(max_collection_payload_size_bytes=100_000)
    for i in range(8):
        c.upsert([{"id": i, "vector": [0, 0, 0, 1], "payload": {"text": "0123456789abcdef" * 4096}}])
    c.client.post(f"{c.path}/points/payload", {"payload": {"a": 1}, "points": [1]}).expect_error(
        400, "Max payload storage size limit of 0.09536743MB reached!")
    c.delete(points=list(range(8))).result


def test_rate_limits(strict):
    c = strict(read_rate_limit=10, write_rate_limit=30)
    post = lambda path_suffix, body: c.client.post(f"{c.path}/points{path_suffix}", body)
    for _ in range(2):
        post("/scroll", {"filter": {"must": [{"has_id": [1]}, {"has_id": [1]}, {"has_id": [2]}]}}).result  # Each request costs 4 tokens.
    rejected = post("", {"ids": [1, 2, 3, 4, 5]})
    rejected.expect_error(429, "Rate limiting exceeded: Read rate limit exceeded: Operation requires 5 tokens but only 2.")
    assert 1 <= int(rejected.headers["Retry-After"]) <= 18
    rejected = post("", {"ids": list(range(11))})
    rejected.expect_error(429, "Read rate limit exceeded, request larger than rate limiter capacity")
    assert "Retry-After" not in rejected.headers
    c.upsert(POINTS).result
    c.delete(points=[19]).result
    c.upsert(POINTS).expect_error(429, "Write rate limit exceeded: Operation requires 20 tokens but only ")
    # An update by filter costs one token per matching point.
    post("/payload", {"payload": {"x": 1}, "filter": {"must": [{"has_id": list(range(15))}]}}).expect_error(
        429, "Operation requires 15 tokens")
    set_limits(c, enabled=False)
    c.upsert(POINTS).result
    post("", {"ids": [1, 2, 3, 4, 5]}).result


def test_query_is_charged_for_each_of_its_vectors(new_collection):
    c = new_collection({"vectors": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}, "sparse_vectors": {"s": {}},
                        "strict_mode_config": {"enabled": True, "read_rate_limit": 4}})
    examples = {"recommend": {"positive": [[[1, 0]] * 3], "negative": [[[0, 1]] * 2], "strategy": "best_score"}}
    for body in ({"query": [[1, 0]] * 5}, {"query": examples}, {"query": {"indices": list(range(257)), "values": [1] * 257}, "using": "s"}):
        c.query(**body).expect_error(429, "request larger than rate limiter capacity")
    c.query(query=[[1, 0]] * 4).result
    c.query(query=[[1, 0]] * 4).expect_error(429, "Operation requires 4 tokens")


def test_unknown_limits_are_not_reported(new_server):
    server = new_server(settings={"QDRANT__STORAGE__COLLECTION__STRICT_MODE__FROM_SETTINGS": "1"}).start()
    c = server.client.collection("c")
    c.create({"vectors": {"size": 2, "distance": "Dot"}, "strict_mode_config": {"enabled": True, "require_tenant_filter": True}}).result
    set_limits(c, made_up=1, sparse_config={"s": {"max_length": 5, "max_weight": 1}})
    assert c.info().result["config"]["strict_mode_config"] == {"enabled": True, "sparse_config": {"s": {"max_length": 5}}}
