# SPDX-License-Identifier: Apache-2.0
"""Inference: documents and images in place of vectors, with the built-in BM25 model or an external embedding service."""

import http.server
import json
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pytest
from qdrant_client import QdrantClient, models

from support.tokens import token

Body = dict[str, Any]


class EmbeddingService:
    """A mock embedding service that records the requests it receives."""

    def __init__(self) -> None:
        self.requests: list[tuple[Body, dict[str, str]]] = []
        self.status = 200
        self.text = ""
        self.headers: dict[str, str] = {}
        self.connections: set[int] = set()
        self.barrier = threading.Barrier(1)  # responses wait until this many requests are in flight
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["content-length"])))
                outer.requests.append((body, {name.lower(): value for name, value in self.headers.items()}))
                response = outer.text or json.dumps({
                    "embeddings": [[float(len(str(one["data"]))), 1.0] for one in body["inputs"]],
                    "usage": {"models": {one["model"]: {"tokens": 5} for one in body["inputs"]}}})
                outer.connections.add(self.client_address[1])
                outer.barrier.wait(30)
                self.send_response(200 if self.path == "/moved" else outer.status)
                for name, value in outer.headers.items():
                    self.send_header(name, value)
                self.send_header("content-length", str(len(response)))
                self.end_headers()
                self.wfile.write(response.encode())

            def log_message(self, *_: Any) -> None:
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 64

        self.server = Server(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}/embed"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()


@pytest.fixture
def service() -> Iterator[EmbeddingService]:
    mock = EmbeddingService()
    yield mock
    mock.close()


@pytest.fixture
def collection(new_server, service: EmbeddingService) -> Any:
    server = new_server(settings={"QDRANT__INFERENCE__ADDRESS": service.url, "QDRANT__INFERENCE__TOKEN": "its-token",
                                  "QDRANT__INFERENCE__TIMEOUT": "20"}).start()
    created = server.client.collection("texts")
    assert created.create({"vectors": {"size": 2, "distance": "Dot"}}).result
    return created


def text(words: str, model: str = "some/model", **options: Any) -> Body:
    return {"text": words, "model": model, **({"options": options} if options else {})}


def test_service_embeds_documents_and_images(collection, service: EmbeddingService) -> None:
    points = [{"id": 1, "vector": text("abc")}, {"id": 2, "vector": text("abcdef", size=3)}, {"id": 3, "vector": text("abc")},
              {"id": 4, "vector": {"image": "http://x/y.png", "model": "m"}}]
    written = collection.client.put(f"{collection.path}/points?wait=true", {"points": points}, headers={"x-api-key": "mine", "x-other": "no"})
    assert written.result
    assert written.json["usage"]["inference"] == {"models": {"some/model": {"tokens": 5}, "m": {"tokens": 5}}}
    (body, headers), = service.requests
    assert body == {"inference": "update", "token": "its-token", "inputs": [
        {"data": "abc", "data_type": "text", "model": "some/model"},
        {"data": "abcdef", "data_type": "text", "model": "some/model", "options": {"size": 3}},
        {"data": "http://x/y.png", "data_type": "image", "model": "m"}]}
    assert headers["x-api-key"] == "mine" and "x-other" not in headers
    assert collection.client.get(f"{collection.path}/points/3").result["vector"] == [3.0, 1.0]

    found = collection.query(query=text("abcd"), limit=1, prefetch={"query": {"recommend": {"positive": [text("abcd"), text("x")]}}})
    assert found.result["points"][0]["id"] == 4
    assert service.requests[1][0]["inference"] == "search"
    assert [one["data"] for one in service.requests[1][0]["inputs"]] == ["abcd", "x"]


def test_service_receives_the_token_of_the_tenant(new_server, service: EmbeddingService) -> None:
    key = "a-key-of-more-than-thirty-two-bytes"
    server = new_server(settings={"QDRANT__INFERENCE__ADDRESS": service.url, "QDRANT__INFERENCE__TOKEN": "its-token",
                                  "QDRANT__SERVICE__API_KEY": key, "QDRANT__SERVICE__JWT_RBAC": "true"}).start()
    server.client.api_key = key
    collection = server.client.collection("texts")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result
    for caller, expected_token in ((token(key, sub="tenant-7"), "tenant-7"), (token(key, subject="ann"), "its-token"), (key, "its-token")):
        server.client.api_key = caller
        assert collection.upsert([{"id": 1, "vector": text("abc")}]).result
        assert collection.query(query=text("abcd")).result["points"]
        client = QdrantClient(host=server.host, port=server.http_port, grpc_port=server.grpc_port, prefer_grpc=True, https=False,
                              api_key=caller, check_compatibility=False, cloud_inference=True)
        client.upsert("texts", [models.PointStruct(id=2, vector=models.Document(text="ab", model="m"))])
        assert client.query_points("texts", models.Document(text="ab", model="m")).points
        client.close()
        assert [body["token"] for body, _ in service.requests] == [expected_token] * 4
        service.requests.clear()


@pytest.mark.parametrize("status, response, expected, message", [
    (400, "no such model", 400, "no such model"),
    (413, "too long", 400, "too long"),
    (401, "bad key", 500, "the inference service answered 401: bad key"),
    (503, "broken", 500, "Service internal error: the inference service answered 503: broken"),
    (200, "{}", 500, "without `embeddings`"),
    (200, '{"embeddings":[]}', 500, "returned 0 vectors for 1 objects"),
    (200, '{"embeddings":[[1,2,3]]}', 400, "Vector dimension error: expected dim: 2, got 3"),
])
def test_service_errors_are_passed_to_the_client(status: int, response: str, expected: int, message: str, collection,
                                                 service: EmbeddingService) -> None:
    service.status, service.text = status, response
    collection.query(query=text("abc")).expect_error(expected, message)
    collection.upsert([{"id": 1, "vector": text("abc")}]).expect_error(expected, message)
    assert collection.count().result["count"] == 0


def test_rate_limit_response_keeps_retry_after(collection, service: EmbeddingService) -> None:
    service.status, service.text, service.headers = 429, "slow down", {"retry-after": "17"}
    limited = collection.query(query=text("abc"))
    limited.expect_error(429, "slow down")
    assert limited.headers["retry-after"] == "17"


def test_redirects_are_followed_only_within_the_origin(collection, service: EmbeddingService) -> None:
    service.status, service.headers = 307, {"location": "/moved"}
    assert collection.upsert([{"id": 1, "vector": text("abc")}]).result
    first, second = service.requests
    assert first == second
    other = EmbeddingService()
    try:
        for location in (other.url, service.url):
            service.headers = {"location": location}
            collection.query(query=text("abc")).expect_error(500, "set inference.address to the final URL")
        assert other.requests == []
    finally:
        other.close()


@pytest.mark.parametrize("settings, concurrent", [({}, 12), ({"QDRANT__INFERENCE__MAX_CONCURRENT_REQUESTS": "3"}, 3)])
def test_requests_share_connections_up_to_the_limit(new_server, service: EmbeddingService, settings: dict[str, str], concurrent: int) -> None:
    server = new_server(settings={"QDRANT__INFERENCE__ADDRESS": service.url, **settings}).start()
    collection = server.client.collection("texts")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result
    for _ in range(3):
        assert collection.query(query=text("abc")).status == 200
    assert len(service.connections) == 1
    service.barrier = threading.Barrier(concurrent)
    with ThreadPoolExecutor(12) as pool:
        assert set(pool.map(lambda _: collection.query(query=text("abc")).status, range(12))) == {200}
    assert len(service.connections) == concurrent


def test_without_a_service_only_the_built_in_model_works(new_collection) -> None:
    collection = new_collection({"vectors": {"size": 2, "distance": "Dot"}, "sparse_vectors": {"words": {}}})
    missing = "Service internal error: InferenceService URL not configured - please provide valid address in config"
    collection.query(query=text("abc")).expect_error(500, missing)
    collection.upsert([{"id": 1, "vector": text("abc")}]).expect_error(500, missing)
    built_in = "Qdrant/bm25"
    points = [{"id": i, "vector": {"words": text(words, built_in)}} for i, words in
              enumerate(["the hello world", "hello", "a fish", "World, running worlds"])]
    assert collection.upsert(points).result
    # "the" is a stop word, which leaves two tokens. The weight is the BM25 term frequency with k1=1.2, b=0.75 and avg_len=256.
    stored = collection.client.get(f"{collection.path}/points/0").result["vector"]["words"]
    weight = 2.2 / (1 + 1.2 * (0.25 + 0.75 * 2 / 256))
    assert stored == {"indices": [74040069, 613153351], "values": pytest.approx([weight, weight])}
    found = collection.query(query=text("World hello", built_in), using="words").result["points"]
    assert [point["id"] for point in found][0] == 0 and {point["id"] for point in found} == {0, 1, 3}
    collection.query(query=text("x", built_in, k=-1), using="words").expect_error(400, "BM25 k1 must be finite and >= 0, got -1")
    collection.query(query=text("x", built_in, tokenizer="y"), using="words").expect_error(400, "Wrong input: Invalid BM25 config: ")
    collection.query(query={"image": "x", "model": built_in}, using="words").expect_error(400, "Only text input is supported for qdrant/bm25.")
