# SPDX-License-Identifier: Apache-2.0
"""Sparse vectors and multivectors are stored and ranked as in Qdrant Edge. Named vectors can be added and deleted."""

import shutil
import tempfile
from typing import Any, Iterator

import pytest
import qdrant_edge as edge

Body = dict[str, Any]

POINTS = 150
CONFIG: Body = {
    "vectors": {
        "plain": {"size": 3, "distance": "Dot"},
        "rows": {"size": 3, "distance": "Cosine", "multivector_config": {"comparator": "max_sim"}},
        "far": {"size": 3, "distance": "Euclid", "multivector_config": {"comparator": "max_sim"}},
    },
    "sparse_vectors": {"words": {}, "rare": {"modifier": "idf"}},
}


def dense_vector(i: int) -> list[float]:
    """Returns a distinct, well-spread vector for each ID."""
    return [((i * factor) % 97) / 97 - 0.4 + i / 1e4 for factor in (31, 57, 71)]


def sparse_vector(i: int) -> Body:
    """Returns a sparse vector with unsorted indices, as clients may send it."""
    dimensions = sorted({(i * factor) % 23 for factor in (3, 7, 11)}, reverse=True)
    return {"indices": dimensions, "values": [((i + dimension) % 13) / 7 - 0.5 + i / 1e4 for dimension in dimensions]}


def vectors(i: int) -> Body:
    named: Body = {"plain": dense_vector(i), "rows": [dense_vector(i + k) for k in range(1 + i % 4)],
                   "far": [dense_vector(2 * i + k) for k in range(1 + i % 3)],
                   "words": sparse_vector(i), "rare": sparse_vector(i + 1)}
    if i % 10 == 0:
        del named["words"], named["far"]
    return named


def edge_vector(value: Any) -> Any:
    return edge.SparseVector(**value) if isinstance(value, dict) else value


@pytest.fixture(scope="module")
def collection(shared_server: Any) -> Iterator[Any]:
    created = shared_server.client.collection("vector-kinds")
    assert created.create(CONFIG).result
    assert created.upsert([{"id": i, "vector": vectors(i), "payload": {"n": i}} for i in range(POINTS)]).result
    yield created
    created.drop()


@pytest.fixture(scope="module")
def edge_shard() -> Iterator[Any]:
    directory = tempfile.mkdtemp(prefix="edge-kinds-")
    max_sim = edge.MultiVectorConfig(comparator=edge.MultiVectorComparator.MaxSim)
    shard = edge.EdgeShard.create(directory, edge.EdgeConfig(
        vectors={"plain": edge.EdgeVectorParams(size=3, distance=edge.Distance.Dot),
                 "rows": edge.EdgeVectorParams(size=3, distance=edge.Distance.Cosine, multivector_config=max_sim),
                 "far": edge.EdgeVectorParams(size=3, distance=edge.Distance.Euclid, multivector_config=max_sim)},
        sparse_vectors={"words": edge.EdgeSparseVectorParams(), "rare": edge.EdgeSparseVectorParams(modifier=edge.Modifier.Idf)}))
    shard.update(edge.UpdateOperation.upsert_points(
        [edge.Point(i, {name: edge_vector(value) for name, value in vectors(i).items()}, {"n": i}) for i in range(POINTS)]))
    yield shard
    shard.close()
    shutil.rmtree(directory)


QUERIES = {"plain": dense_vector(500), "rows": [dense_vector(500), dense_vector(501)], "far": [dense_vector(500), dense_vector(501)],
           "words": sparse_vector(500), "rare": sparse_vector(501)}


def assert_same_ranking(response: Any, expected: list[Any]) -> None:
    """Asserts that the scores are the same and in the same order. Points with equal scores may swap places."""
    found = response.result["points"]
    assert [hit["score"] for hit in found] == pytest.approx([hit.score for hit in expected], rel=1e-4, abs=1e-5)
    by_id = {hit.id: hit.score for hit in expected}
    assert all(by_id.get(hit["id"], hit["score"]) == pytest.approx(hit["score"], rel=1e-4, abs=1e-5) for hit in found)


@pytest.mark.parametrize("name", QUERIES)
def test_nearest(collection: Any, edge_shard: Any, name: str) -> None:
    for limit in (5, POINTS):
        expected = edge_shard.query(edge.QueryRequest(
            limit=limit, query=edge.Query.Nearest(edge_vector(QUERIES[name]), using=name)))
        assert_same_ranking(collection.query(query=QUERIES[name], using=name, limit=limit), expected)


def test_dense_query_is_treated_as_a_multivector_with_one_vector(collection: Any) -> None:
    one = collection.query(query=dense_vector(7), using="far", limit=9).result["points"]
    assert one == collection.query(query=[dense_vector(7)], using="far", limit=9).result["points"]


@pytest.mark.parametrize("name", QUERIES)
def test_recommend_strategies_match_qdrant_edge(collection: Any, edge_shard: Any, name: str) -> None:
    values = {"plain": dense_vector, "rows": lambda i: [dense_vector(i)], "far": lambda i: [dense_vector(i)], "words": sparse_vector,
              "rare": sparse_vector}[name]
    positive, negative = [values(601), values(602)], [values(603)]
    examples = edge.RecommendQuery([edge_vector(one) for one in positive], [edge_vector(one) for one in negative])
    for strategy, query_type in (("best_score", edge.Query.RecommendBestScore), ("sum_scores", edge.Query.RecommendSumScores)):
        expected = edge_shard.query(edge.QueryRequest(limit=10, query=query_type(examples, using=name)))
        assert_same_ranking(collection.query(query={"recommend": {"positive": positive, "negative": negative, "strategy": strategy}},
                                             using=name, limit=10), expected)


def test_vectors_are_returned_in_their_stored_form(collection: Any) -> None:
    found = collection.point(3).result["vector"]
    sent = vectors(3)
    assert found["far"] == [pytest.approx(one) for one in sent["far"]]
    assert found["words"]["indices"] == sorted(sent["words"]["indices"])
    assert dict(zip(found["words"]["indices"], found["words"]["values"])) == pytest.approx(
        dict(zip(sent["words"]["indices"], sent["words"]["values"])))
    for one in found["rows"]:
        assert sum(value * value for value in one) == pytest.approx(1)
    assert set(collection.point(10).result["vector"]) == {"plain", "rows", "rare"}


def test_has_vector_condition(collection: Any) -> None:
    for name in ("words", "far"):
        assert collection.count(filter={"must": [{"has_vector": name}]}, exact=True).result["count"] == POINTS - 15


def test_update_and_delete_of_every_vector_type(new_collection: Any) -> None:
    collection = new_collection(CONFIG)
    assert collection.upsert([{"id": 1, "vector": vectors(1)}]).result
    assert collection.update_vectors([{"id": 1, "vector": {"words": {"indices": [9, 2], "values": [1, 2]}, "far": [[1, 2, 3]]}}]).result
    found = collection.point(1).result["vector"]
    assert found["words"] == {"indices": [2, 9], "values": [2.0, 1.0]}
    assert found["far"] == [[1.0, 2.0, 3.0]]
    assert set(found) == set(vectors(1))
    assert collection.delete_vectors(["words", "rows"], points=[1]).result
    assert set(collection.point(1).result["vector"]) == {"plain", "far", "rare"}


def test_named_vectors_can_be_added_and_deleted(new_collection: Any) -> None:
    collection = new_collection({"vectors": {"a": {"size": 2, "distance": "Dot"}}})
    path = f"{collection.path}/vectors"
    assert collection.upsert([{"id": 1, "vector": {"a": [1, 2]}}]).result
    assert collection.client.put(f"{path}/later?wait=true", {"sparse": {}}).result
    assert collection.query(query={"indices": [1], "values": [1]}, using="later").result["points"] == []
    assert collection.update_vectors([{"id": 1, "vector": {"later": {"indices": [1], "values": [3]}}}]).result
    assert collection.query(query={"indices": [1], "values": [1]}, using="later").result["points"][0]["score"] == 3.0
    assert collection.client.delete(f"{path}/later?wait=true").result
    assert collection.point(1).result["vector"] == {"a": [1.0, 2.0]}
    # Reuse the name for another vector type. The old vectors must not reappear.
    assert collection.client.put(f"{path}/later?wait=true", {"dense": {"size": 1, "distance": "Dot"}}).result
    assert collection.point(1).result["vector"] == {"a": [1.0, 2.0]}
    assert collection.update_vectors([{"id": 1, "vector": {"later": [4]}}]).result
    assert collection.point(1).result["vector"] == {"a": [1.0, 2.0], "later": [4.0]}


def test_all_vector_types_survive_a_crash(new_server: Any) -> None:
    server = new_server()
    server.start()
    collection = server.client.collection("kinds")
    assert collection.create(CONFIG).result
    assert collection.upsert([{"id": i, "vector": vectors(i)} for i in range(40)]).result
    assert collection.client.put(f"{collection.path}/vectors/later?wait=true", {"sparse": {}}).result
    assert collection.update_vectors([{"id": 3, "vector": {"later": sparse_vector(3)}}]).result
    before = collection.scroll(limit=100, with_vector=True).result
    hits = {name: collection.query(query=query, using=name, limit=9).result for name, query in QUERIES.items()}
    server.kill()
    server.start()
    collection = server.client.collection("kinds")
    assert collection.scroll(limit=100, with_vector=True).result == before
    assert {name: collection.query(query=query, using=name, limit=9).result for name, query in QUERIES.items()} == hits


def test_snapshot_with_an_added_vector_restores_into_a_collection_created_with_it(new_collection: Any) -> None:
    source = new_collection({"vectors": {"a": {"size": 2, "distance": "Dot"}}})
    assert source.client.put(f"{source.path}/vectors/later?wait=true", {"sparse": {}}).result
    assert source.upsert([{"id": i, "vector": {"a": [i, 2], "later": {"indices": [1], "values": [i]}}} for i in range(1, 30)]).result
    name = source.client.post(f"{source.path}/snapshots?wait=true").result["name"]
    archive = source.client.get(f"{source.path}/snapshots/{name}").body
    target = new_collection({"vectors": {"a": {"size": 2, "distance": "Dot"}}, "sparse_vectors": {"later": {}}})
    form = b'--part\r\nContent-Disposition: form-data; name="snapshot"; filename="s"\r\n\r\n' + archive + b"\r\n--part--\r\n"
    assert target.client.post(f"{target.path}/snapshots/upload?wait=true&priority=snapshot", raw=form,
                              headers={"Content-Type": "multipart/form-data; boundary=part"}).result
    search: Body = {"query": {"indices": [1], "values": [1]}, "using": "later", "limit": 3}
    assert target.point(3).result == source.point(3).result
    assert target.query(**search).result == source.query(**search).result
    assert target.upsert([{"id": 99, "vector": {"later": {"indices": [1], "values": [99]}}}]).result
    assert target.query(**search).result["points"][0]["id"] == 99
