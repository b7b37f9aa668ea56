# SPDX-License-Identifier: Apache-2.0
"""Authentication and authorization with API keys and JWTs, over REST and gRPC."""

import time
from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import QdrantClient, models

from support.file_systems import directory_in_memory
from support.server_process import ServerProcess
from support.tokens import for_collection, token

API_KEY, ALT_API_KEY, READ_ONLY_KEY = "the-full-key-of-more-than-32-bytes", "the-other-key-for-a-change-of-keys", "the-key-for-reading"
BODY = {"vectors": {"size": 2, "distance": "Dot"}}


@pytest.fixture(scope="module")
def secured(tmp_path_factory: Any) -> Iterator[ServerProcess]:
    settings = {"QDRANT__SERVICE__API_KEY": API_KEY, "QDRANT__SERVICE__ALT_API_KEY": ALT_API_KEY,
                "QDRANT__SERVICE__READ_ONLY_API_KEY": READ_ONLY_KEY, "QDRANT__SERVICE__JWT_RBAC": "true"}
    with directory_in_memory(tmp_path_factory.mktemp("secured")) as directory:
        server = ServerProcess(directory, settings=settings)
        try:
            server.start()
            for name in ("mine", "theirs"):
                assert send(server, "PUT", f"/collections/{name}", API_KEY, BODY).status == 200
                points = [{"id": i, "vector": [i, 1], "payload": {"role": f"r{i}"}} for i in range(1, 4)]
                assert send(server, "PUT", f"/collections/{name}/points?wait=true", API_KEY, {"points": points}).status == 200
            aliases = [{"create_alias": {"collection_name": name, "alias_name": f"{name}-too"}} for name in ("mine", "theirs")]
            assert send(server, "POST", "/collections/aliases", API_KEY, {"actions": aliases}).status == 200
            yield server
        finally:
            server.kill()


def send(server: ServerProcess, method: str, path: str, key: str | None, body: Any = None, **headers: str) -> Any:
    return server.client.request(method, path, body, headers={**({"api-key": key} if key else {}), **headers})


def test_only_health_probes_need_no_key(secured: ServerProcess) -> None:
    for path in ("/", "/healthz", "/livez", "/readyz", "/openapi.json"):
        assert send(secured, "GET", path, None).status == 200
    for path in ("/collections", "/metrics", "/telemetry", "/no/such/path", "/collections/mine%2f"):
        rejected = send(secured, "GET", path, None)
        assert (rejected.status, rejected.body) == (401, b"Must provide an API key or an Authorization bearer token"), path
    assert send(secured, "GET", "/no/such/path", READ_ONLY_KEY).status == 404
    assert send(secured, "GET", "/collections", "wrong").body == b"Invalid API key or JWT"
    preflight = {"Origin": "http://a", "Access-Control-Request-Method": "PUT"}
    assert send(secured, "OPTIONS", "/collections/mine", None, **preflight).status == 200


def test_telemetry_is_limited_to_the_collections_of_the_token(secured: ServerProcess) -> None:
    reported = send(secured, "GET", "/telemetry?details_level=4&per_collection=true", for_collection(API_KEY, "mine", "r")).result
    assert [one["id"] for one in reported["collections"]["collections"]] == ["mine"]
    assert "theirs" not in str(reported) and not {"cluster", "requests", "memory", "quota"} & set(reported)


def test_permissions_of_api_keys(secured: ServerProcess) -> None:
    for headers in ({"api-key": ALT_API_KEY}, {"Authorization": f"Bearer {API_KEY}"}):
        assert secured.client.request("PUT", "/collections/made", BODY, headers=headers).status == 200
        assert secured.client.request("DELETE", "/collections/made", headers=headers).status == 200
    # The api-key header takes precedence, even if its key is wrong.
    assert send(secured, "GET", "/collections", "wrong", Authorization=f"Bearer {API_KEY}").status == 401
    assert send(secured, "GET", "/collections/mine", READ_ONLY_KEY).status == 200
    rejected = send(secured, "PUT", "/collections/made", READ_ONLY_KEY, BODY)
    assert rejected.expect_error(403, "") == "Forbidden: Global manage access is required"


@pytest.mark.parametrize("access,allowed", [("r", "R"), ("prw", "RP"), ("rw", "RPWS")])
def test_permissions_of_collection_scoped_tokens(secured: ServerProcess, access: str, allowed: str) -> None:
    key = for_collection(API_KEY, "mine", access)
    calls = {
        "R": ("POST", "/collections/{}/points/scroll", {}),
        "P": ("POST", "/collections/{}/points/payload", {"payload": {"a": 1}, "points": [1]}),
        "W": ("PUT", "/collections/{}/index", {"field_name": "role", "field_schema": "keyword"}),
        "S": ("GET", "/collections/{}/snapshots", None),
        "M": ("PATCH", "/collections/{}", {"optimizers_config": {}}),
    }
    for kind, (method, path, body) in calls.items():
        expected = {200} if kind in allowed else {403}
        if kind == "S" and access == "r":
            expected = {200}
        response = send(secured, method, path.format("mine"), key, body)
        assert response.status in expected, f"{kind} {response}"
        # The error is the same whether or not the collection exists.
        for other in ("theirs", "absent"):
            rejected = send(secured, method, path.format(other), key, body)
            assert rejected.expect_error(403, "") == f"Forbidden: Access to collection {other} is required"
    listed = send(secured, "GET", "/collections", key).result["collections"]
    assert listed == [{"name": "mine"}]
    assert send(secured, "GET", "/aliases", key).result["aliases"] == []
    assert send(secured, "GET", "/cluster", key).expect_error(403, "Global access is required")


def test_lookups_cannot_read_other_collections(secured: ServerProcess) -> None:
    key = for_collection(API_KEY, "mine", "r")
    for query in ({"query": 1, "lookup_from": {"collection": "theirs"}},
                  {"query": [1, 0], "prefetch": [{"query": 1, "lookup_from": {"collection": "theirs"}}]}):
        rejected = send(secured, "POST", "/collections/mine/points/query", key, query)
        assert rejected.expect_error(403, "Access to collection theirs is required")
    groups = {"query": [1, 0], "group_by": "role", "with_lookup": "theirs"}
    assert send(secured, "POST", "/collections/mine/points/query/groups", key, groups).status == 403


def test_token_expiry_signature_and_value_exists_claim(secured: ServerProcess) -> None:
    now = int(time.time())
    assert send(secured, "GET", "/collections", token(ALT_API_KEY, exp=now + 60)).status == 200
    for rejected, text in ((token(API_KEY, exp=now - 60), b"ExpiredSignature"), (token("nobody's", exp=now + 60), b"InvalidSignature")):
        response = send(secured, "GET", "/collections", rejected)
        assert (response.status, response.body) == (403, text)

    def request_with_claim(collection: str, role: str) -> Any:
        claim = {"collection": collection, "matches": [{"key": "role", "value": role}]}
        return send(secured, "GET", "/collections/mine", token(API_KEY, access="r", value_exists=claim))
    assert request_with_claim("mine", "r1").status == 200
    assert (request_with_claim("mine", "r9").status, request_with_claim("mine", "r9").body) == (401, b"Invalid JWT, stateful validation failed")
    assert request_with_claim("absent", "r1").status == 403


def test_access_control_over_grpc(secured: ServerProcess) -> None:
    def client(key: str | None) -> QdrantClient:
        return QdrantClient(host=secured.host, port=secured.http_port, grpc_port=secured.grpc_port, prefer_grpc=True, https=False,
                            api_key=key, check_compatibility=False)

    def rejection(call: Any) -> tuple[Any, str]:
        with pytest.raises(grpc.RpcError) as rejected:
            call()
        return rejected.value.code(), rejected.value.details()

    scoped = client(for_collection(API_KEY, "mine", "r"))
    assert [one.name for one in scoped.get_collections().collections] == ["mine"]
    assert len(scoped.query_points("mine", query=[1.0, 0.0]).points) == 3
    assert rejection(lambda: scoped.query_points("theirs", query=[1.0, 0.0])) == (
        grpc.StatusCode.PERMISSION_DENIED, "Forbidden: Access to collection theirs is required")
    point = models.PointStruct(id=9, vector=[1.0, 1.0])
    assert rejection(lambda: scoped.upsert("mine", [point]))[0] == grpc.StatusCode.PERMISSION_DENIED
    assert rejection(lambda: client(None).get_collections())[0] == grpc.StatusCode.UNAUTHENTICATED
    assert rejection(lambda: client("wrong").get_collections()) == (grpc.StatusCode.UNAUTHENTICATED, "Invalid API key or JWT")
    missing = {"collection": "mine", "matches": [{"key": "role", "value": "r9"}]}
    stateful = client(token(API_KEY, value_exists=missing))
    assert rejection(stateful.get_collections) == (grpc.StatusCode.UNAUTHENTICATED, "Invalid JWT, stateful validation failed")
