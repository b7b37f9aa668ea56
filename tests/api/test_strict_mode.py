# SPDX-License-Identifier: Apache-2.0
"""Strict mode: each limit holds, with the texts of data.md 1.9, and only while it is enabled."""

import pytest

SOME = [{"id": i, "vector": [float(i), 1, 2, 3], "payload": {"k": f"w{i % 3}", "n": i}} for i in range(20)]


@pytest.fixture
def strict(new_collection):
    """Makes a filled collection and then sets its limits."""

    def make(**limits):
        collection = new_collection()
        collection.upsert(SOME).result
        set_limits(collection, enabled=True, **limits)
        return collection

    return make


def set_limits(collection, **limits):
    assert collection.client.patch(collection.path, {"strict_mode_config": limits}).result is True


def limit_text(value, limit, name):
    return (f'Bad request: Limit exceeded {value} > {limit} for "{name}". '
            f'Help: Reduce the "{name}" parameter to or below {limit}.')


def test_limits_are_shown_and_merge(new_collection):
    collection = new_collection(strict_mode_config={"enabled": False, "max_query_limit": 3})
    set_limits(collection, max_timeout=7)
    shown = collection.info().result["config"]["strict_mode_config"]
    assert shown == {"enabled": False, "max_query_limit": 3, "max_timeout": 7}
    assert len(collection.query(query=[1, 0, 0, 0], limit=50).result["points"]) == 0  # not enabled
    set_limits(collection, enabled=True)
    assert collection.query(query=[1, 0, 0, 0], limit=4).error == limit_text(4, 3, "limit")


@pytest.mark.parametrize("limits, status, part", [
    ({"max_query_limit": 0}, 422, "strict_mode_config.max_query_limit: value 0 invalid, must be 1 or larger"),
    ({"read_rate_limit": 0}, 422, "strict_mode_config.read_rate_limit"),
    ({"max_timeout": "x"}, 400, "strict_mode_config.max_timeout"),
    ({"search_allow_exact": 1}, 400, "strict_mode_config.search_allow_exact"),
    ({"max_resident_memory_percent": 101}, 422, "strict_mode_config.max_resident_memory_percent"),
    ({"sparse_config": {"s": {"max_length": 0}}}, 422, "strict_mode_config.sparse_config"),
    ({"multivector_config": {"m": 5}}, 400, "strict_mode_config.multivector_config"),
])
def test_limits_that_cannot_be_kept_are_refused(points, limits, status, part):
    points.client.patch(points.path, {"strict_mode_config": limits}).expect_error(status, part)
    body = {"vectors": {"size": 4, "distance": "Dot"}, "strict_mode_config": limits}
    points.client.put("/collections/never-made", body).expect_error(status, part)
    assert "strict_mode_config" not in points.info().result["config"]


def test_reads(strict):
    c = strict(max_query_limit=5, max_timeout=9, search_max_hnsw_ef=40, search_allow_exact=False, search_max_batchsize=2,
               search_max_oversampling=2)
    query = {"query": [1, 0, 0, 0], "limit": 5}
    assert len(c.client.post(f"{c.path}/points/query", query).result["points"]) == 5
    post = lambda tail, body: c.client.post(f"{c.path}/points{tail}", body)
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
    assert post("/scroll", {}).error == limit_text(10, 5, "limit")  # the default counts, too
    assert post("/query?timeout=10", query).error == limit_text(10, 9, "timeout")
    post("/query?timeout=9", query).result
    assert post("?timeout=10", {"ids": [1]}).error == limit_text(10, 9, "timeout")
    assert len(post("", {"ids": [1, 2, 3, 4, 5, 6, 7]}).result) == 7


def test_filters(strict):
    c = strict(unindexed_filtering_retrieve=False, unindexed_filtering_update=False, filter_max_conditions=2, condition_max_size=3,
               max_payload_index_count=1)
    by_word = {"must": [{"key": "k", "match": {"value": "w1"}}]}
    text = ('Bad request: Index required but not found for "k" of one of the following types: [keyword]. '
            'Help: Create an index for this key or use a different filter.')
    post = lambda tail, body: c.client.post(f"{c.path}/points{tail}", body)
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


def test_batches_of_writes(strict):
    c = strict(upsert_max_batchsize=2)
    c.upsert(SOME[:2]).result
    assert c.upsert(SOME[:3]).error == limit_text(3, 2, "upsert limit")
    vectors = [{"id": i, "vector": [1, 1, 1, 1]} for i in range(3)]
    assert c.client.put(f"{c.path}/points/vectors", {"points": vectors}).error == limit_text(3, 2, "update limit")
    # Nothing of a batch is done when a later part breaks a limit.
    parts = {"operations": [{"delete": {"points": [1]}}, {"upsert": {"points": SOME[:3]}}]}
    c.client.post(f"{c.path}/points/batch?wait=true", parts).expect_error(400, "upsert limit")
    assert c.point(1).status == 200


def test_growth(strict):
    c = strict(max_points_count=21)
    c.upsert([{**SOME[0], "id": 100}, {**SOME[0], "id": 101}]).result  # the batch that crosses the limit
    assert c.upsert([{**SOME[0], "id": 102}]).error == "Bad request: Max points count limit of 21 reached!"
    c.delete(points=[100, 101]).result
    c.upsert([{**SOME[0], "id": 102}]).result

    c = strict(max_collection_vector_size_bytes=20 * 16)
    assert c.upsert(SOME[:1]).error.startswith("Bad request: Max vector storage size limit of 0.000")
    c.client.post(f"{c.path}/points/payload?wait=true", {"payload": {"a": 1}, "points": [1]}).result

    c = strict(max_collection_payload_size_bytes=100_000)
    for i in range(8):
        c.upsert([{"id": i, "vector": [0, 0, 0, 1], "payload": {"text": "0123456789abcdef" * 4096}}])
    c.client.post(f"{c.path}/points/payload", {"payload": {"a": 1}, "points": [1]}).expect_error(
        400, "Max payload storage size limit of 0.09536743MB reached!")
    c.delete(points=list(range(8))).result


def test_rates(strict):
    c = strict(read_rate_limit=10, write_rate_limit=30)
    post = lambda tail, body: c.client.post(f"{c.path}/points{tail}", body)
    for _ in range(2):
        post("/scroll", {"filter": {"must": [{"has_id": [1]}, {"has_id": [1]}, {"has_id": [2]}]}}).result  # 4 each
    refused = post("", {"ids": [1, 2, 3, 4, 5]})
    refused.expect_error(429, "Rate limiting exceeded: Read rate limit exceeded: Operation requires 5 tokens but only 2.")
    assert 1 <= int(refused.headers["Retry-After"]) <= 18
    refused = post("", {"ids": list(range(11))})
    refused.expect_error(429, "Read rate limit exceeded, request larger than rate limiter capacity")
    assert "Retry-After" not in refused.headers
    c.upsert(SOME).result
    c.delete(points=[19]).result
    c.upsert(SOME).expect_error(429, "Write rate limit exceeded: Operation requires 20 tokens but only ")
    # A filter costs what it changes.
    post("/payload", {"payload": {"x": 1}, "filter": {"must": [{"has_id": list(range(15))}]}}).expect_error(
        429, "Operation requires 15 tokens")
    set_limits(c, enabled=False)
    c.upsert(SOME).result
    post("", {"ids": [1, 2, 3, 4, 5]}).result


def test_a_query_is_charged_for_each_of_its_vectors(new_collection):
    c = new_collection({"vectors": {"size": 2, "distance": "Dot", "multivector_config": {"comparator": "max_sim"}}, "sparse_vectors": {"s": {}},
                        "strict_mode_config": {"enabled": True, "read_rate_limit": 4}})
    examples = {"recommend": {"positive": [[[1, 0]] * 3], "negative": [[[0, 1]] * 2], "strategy": "best_score"}}
    for body in ({"query": [[1, 0]] * 5}, {"query": examples}, {"query": {"indices": list(range(257)), "values": [1] * 257}, "using": "s"}):
        c.query(**body).expect_error(429, "request larger than rate limiter capacity")
    c.query(query=[[1, 0]] * 4).result
    c.query(query=[[1, 0]] * 4).expect_error(429, "Operation requires 4 tokens")


def test_limits_that_are_not_enforced_are_not_shown(new_server):
    server = new_server(settings={"QDRANT__STORAGE__COLLECTION__STRICT_MODE__FROM_SETTINGS": "1"}).start()
    c = server.client.collection("c")
    c.create({"vectors": {"size": 2, "distance": "Dot"}, "strict_mode_config": {"enabled": True, "require_tenant_filter": True}}).result
    set_limits(c, made_up=1, sparse_config={"s": {"max_length": 5, "max_weight": 1}})
    assert c.info().result["config"]["strict_mode_config"] == {"enabled": True, "sparse_config": {"s": {"max_length": 5}}}
