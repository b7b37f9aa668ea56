# SPDX-License-Identifier: Apache-2.0
"""GET /openapi.json is well-formed, covers the route table, and describes what the server accepts and returns.

The published schemas allow unknown fields, so that clients tolerate later versions. These tests forbid them, so that a field
which the document lacks is noticed.
"""

import json
import re
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import quote

import pytest
from jsonschema import Draft202012Validator, FormatChecker
from jsonschema.exceptions import best_match

from support.peer_group import PeerGroup
from support.server_process import REPOSITORY
from support.uploads import upload
from support.waiting import wait_until

Json = dict[str, Any]

REST_SOURCES = REPOSITORY / "src" / "api" / "rest"
COLLECTION = "/collections/{collection_name}"
POINTS = COLLECTION + "/points"
SHARD = COLLECTION + "/shards/{shard_id}"
UUID = "550e8400-e29b-41d4-a716-446655440000"
DENSE, SPARSE, MULTI = [1.0, 0.5], {"indices": [3, 1], "values": [1.0, 0.5]}, [[1.0, 0.5], [0.5, 1.0]]
BERLIN = {"lon": 13.4, "lat": 52.5}
FILTER = {"must": [{"key": "color", "match": {"value": "red"}}]}
PAIR = {"positive": 1, "negative": [0.5, 1.0]}

# A standalone server rejects the operations of these paths.
CLUSTER_PATHS = re.compile(r"/cluster/(?!health)|/shards(/delete)?$")


def objects_in(value: Any) -> Iterator[Json]:
    if isinstance(value, dict):
        yield value
    if isinstance(value, (dict, list)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from objects_in(inner)


def operations_of(document: Json) -> dict[tuple[str, str], Json]:
    return {(method.upper(), path): operation for path, item in document["paths"].items() for method, operation in item.items()}


def resolve(document: Json, reference: str) -> Any:
    target = document
    for name in reference.removeprefix("#/").split("/"):
        target = target[name]
    return target


def route_table() -> dict[tuple[str, str], bool]:
    """Maps the method and path of each route to whether the route needs no API key."""
    source = (REST_SOURCES / "route_table.cpp").read_text(encoding="utf-8")
    for name, value in reversed(re.findall(r"#define (\w+) (.*)", source)):
        source = source.replace(name, value)
    rows = re.findall(r"Route\{k(\w+),\s+([^,]+),\s+(\w+),", source)
    assert len(rows) == source.count("Route{"), "a row of the route table has an unexpected form"
    return {(method.upper(), "".join(re.findall(r'"([^"]*)"', path))): right == "kOpen" for method, path, right in rows}


class CheckedClient:
    """Sends requests, and validates each request and its response against the document."""

    def __init__(self, document: Json, rest: Any):
        self.document = json.loads(json.dumps(document))
        for schema in list(objects_in(self.document)):
            if schema.get("type") == "object" and "properties" in schema:
                schema.setdefault("additionalProperties", False)
        self.rest = rest
        self.operations = operations_of(self.document)
        self.succeeded: set[tuple[str, str]] = set()
        self.path_values: Json = {"collection_name": "docs", "shard_id": 0}

    def validate(self, value: Any, schema: Json, what: str) -> None:
        validator = Draft202012Validator({**schema, "components": self.document["components"]}, format_checker=FormatChecker(["uuid"]))
        error = best_match(validator.iter_errors(value))
        assert error is None, f"{what}\nat {error.json_path}: {error.message[:2000]}"

    def __call__(self, method: str, path: str, body: Any = None, status: int = 200, headers: Json | None = None, **parameters: Any) -> Any:
        """Returns the result, or the content of a response without an envelope. A body of bytes is uploaded as a file."""
        operation = self.operations[method, path]
        declared = {parameter["name"]: parameter for parameter in operation.get("parameters", ())}
        for name, value in {**parameters, **(headers or {})}.items():
            assert name in declared, f"{method} {path} does not document the parameter {name}"
            self.validate(value, declared[name]["schema"], f"the parameter {name} of {method} {path}")
        url = path.format(**{name: quote(str(value), safe="") for name, value in {**self.path_values, **parameters}.items()})
        query = {name: value for name, value in parameters.items() if declared[name]["in"] == "query"}

        if isinstance(body, bytes):
            assert operation["requestBody"]["content"]["multipart/form-data"]["schema"]["required"] == ["snapshot"]
            response = upload(self.rest, url, body, **query)
        else:
            if body is None:
                assert not operation.get("requestBody", {}).get("required"), f"{method} {path} documents a required body"
            else:
                self.validate(body, operation["requestBody"]["content"]["application/json"]["schema"], f"the body of {method} {path}")
            response = self.rest.request(method, url, body, headers=headers, **query)
        assert response.status == status, str(response)
        if status < 400:
            self.succeeded.add((method, path))
        return self.check_response(operation, response)

    def check_response(self, operation: Json, response: Any) -> Any:
        documented = operation["responses"].get(str(response.status))
        if documented is None:
            assert response.status >= 400, f"undocumented status: {response}"
            documented = operation["responses"]["default"]
        if "$ref" in documented:
            documented = resolve(self.document, documented["$ref"])
        if "content" not in documented:
            assert not response.body, f"undocumented body: {response}"
            return None
        media_type = response.headers.get_content_type()
        assert media_type in documented["content"], f"undocumented media type {media_type}: {response}"
        if media_type != "application/json":
            return response.body
        self.validate(response.json, documented["content"][media_type]["schema"], str(response))
        return response.json.get("result", response.json)


@pytest.fixture(scope="module")
def document(shared_server: Any) -> Json:
    response = shared_server.client.get("/openapi.json")
    assert (response.status, response.headers.get_content_type()) == (200, "application/json"), str(response)
    return response.json


def test_every_reference_resolves_and_every_schema_is_used(document: Json) -> None:
    references = {inner["$ref"] for inner in objects_in(document) if "$ref" in inner}
    assert all(resolve(document, reference) is not None for reference in references)
    assert {f"#/components/schemas/{name}" for name in document["components"]["schemas"]} <= references


def test_schemas_are_valid(document: Json) -> None:
    inline = {json.dumps(inner["schema"]) for inner in objects_in(document["paths"]) if "schema" in inner}
    for schema in [*document["components"]["schemas"].values(), *map(json.loads, inline)]:
        Draft202012Validator.check_schema(schema)


def test_operations_are_well_formed(document: Json) -> None:
    assert document["openapi"].startswith("3.1.")
    operations = operations_of(document)
    ids = [operation["operationId"] for operation in operations.values()]
    assert sorted(ids) == sorted(set(ids))
    for (method, path), operation in operations.items():
        parameters = [(parameter["in"], parameter["name"]) for parameter in operation.get("parameters", ())]
        assert len(parameters) == len(set(parameters)), (method, path)
        assert [name for location, name in parameters if location == "path"] == re.findall(r"\{(\w+)\}", path)
        assert operation["summary"] and any(status < "400" for status in operation["responses"]), (method, path)


def test_operations_equal_the_route_table(document: Json) -> None:
    assert {route: operation.get("security") == [] for route, operation in operations_of(document).items()} == route_table()


def test_every_field_that_a_decoder_reads_is_documented(document: Json) -> None:
    """Compares only names, which also covers the fields that no scenario sends."""
    config = REPOSITORY / "src" / "model" / "config"
    decoders = [*REST_SOURCES.rglob("decode_*.cpp"), *config.glob("*_json.cpp"), config / "strict_mode.cpp", config / "quota.cpp"]
    tables = [path.read_text(encoding="utf-8") for path in decoders if not path.stem.endswith("_test")]
    for handler in REST_SOURCES.rglob("*_handler.cpp"):
        tables += re.findall(r"read_object\([^;]*;", handler.read_text(encoding="utf-8"))
    # A field is its name and the variable that receives it. The names of enum values are followed by a constant instead.
    decoded = {name for table in tables for name in re.findall(r'\{+"(\w+)"(?:, "\w+"\})?,\s+(?!k[A-Z]|true|false)[a-z][\w.]*[,}]', table)}
    assert len(decoded) > 280, "the decoders list their fields in an unexpected form"
    only_stored = {"born", "changes"}
    assert decoded - {name for schema in objects_in(document) for name in schema.get("properties", ())} == only_stored


def test_the_manual_lists_the_routes_that_qdrant_lacks(document: Json) -> None:
    listed = re.findall(r"^\| `([A-Z]+) (/\S*)` \|", (REPOSITORY / "docs" / "reference" / "api.md").read_text(encoding="utf-8"), re.MULTILINE)
    assert set(listed) == {route for route, operation in operations_of(document).items()
                           if operation.get("x-qdrantd-extension") and route[0] != "HEAD"}


def test_the_document_needs_neither_a_key_nor_the_web_ui(document: Json, new_server: Callable[..., Any]) -> None:
    server = new_server(settings={"QDRANT__SERVICE__API_KEY": "secret", "QDRANT__SERVICE__ENABLE_STATIC_CONTENT": "false"}).start()
    call = CheckedClient(document, server.client)
    assert call("GET", "/openapi.json") == document
    call("GET", "/collections", status=401)


def test_undocumented_fields_are_noticed(document: Json, rest: Any) -> None:
    call = CheckedClient(document, rest)
    del call.document["paths"]["/"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]["properties"]["title"]
    with pytest.raises(AssertionError, match="'title' was unexpected"):
        call("GET", "/")


def exercise_collections(call: CheckedClient) -> None:
    call("PUT", COLLECTION, {
        "vectors": {
            "": {"size": 2, "distance": "Dot", "on_disk": False, "hnsw_config": {"m": 8, "on_disk": True}},
            "multi": {"size": 2, "distance": "Cosine", "datatype": "float16", "multivector_config": {"comparator": "max_sim"}},
            "small": {"size": 2, "distance": "Euclid", "memory": "cached", "quantization_config": {"scalar": {"type": "int8", "quantile": 0.99}}}},
        "sparse_vectors": {"sparse": {"modifier": "idf", "index": {"on_disk": False, "full_scan_threshold": 100, "datatype": "float32"}}},
        "shard_number": 1, "sharding_method": "auto", "replication_factor": 1, "write_consistency_factor": 1, "on_disk_payload": True,
        "payload": {"memory": "cold"}, "id_tracker": {"memory": "pinned"},
        "hnsw_config": {"m": 16, "ef_construct": 64, "full_scan_threshold": 10, "max_indexing_threads": 1, "payload_m": 8},
        "optimizers_config": {"deleted_threshold": 0.3, "vacuum_min_vector_number": 100, "max_optimization_threads": "auto"},
        "wal_config": {"wal_capacity_mb": 1}, "metadata": {"owner": "tests"},
        "strict_mode_config": {"enabled": False, "max_query_limit": 100, "multivector_config": {"multi": {"max_vectors": 8}}}}, timeout=30)
    call("PATCH", COLLECTION, {"params": {"read_fan_out_factor": 1, "read_fan_out_delay_ms": 5}, "vectors": {"small": {"hnsw_config": {"m": 4}}}})
    for quantization in ({"product": {"compression": "x4"}}, {"binary": {"encoding": "two_bits", "query_encoding": "scalar8bits", "always_ram": True}},
                         {"turbo": {"bits": "bits4", "memory": "pinned"}}, "Disabled"):
        call("PATCH", COLLECTION, {"quantization_config": quantization})
        call("GET", COLLECTION)

    call("PUT", COLLECTION + "/vectors/{vector_name}", {"dense": {"size": 3, "distance": "Manhattan"}}, vector_name="added", wait=True)
    call("PUT", COLLECTION + "/vectors/{vector_name}", {"sparse": {"modifier": "none"}}, vector_name="words", wait=True)
    call("DELETE", COLLECTION + "/vectors/{vector_name}", vector_name="added", wait=True)
    text = {"type": "text", "tokenizer": "word", "min_token_len": 2, "max_token_len": 20, "lowercase": True, "ascii_folding": True,
            "phrase_matching": True, "stopwords": {"languages": ["english"], "custom": ["foo"]},
            "stemmer": {"type": "snowball", "language": "english"}, "scoring": True}
    indexes = {"color": {"type": "keyword", "is_tenant": True, "prefix": True}, "rank": {"type": "integer", "lookup": True, "range": True},
               "place": "geo", "day": "datetime", "title": text, "unused": "bool"}
    for name, schema in indexes.items():
        call("PUT", COLLECTION + "/index", {"field_name": name, "field_schema": schema}, wait=True)
    call("DELETE", COLLECTION + "/index/{field_name}", field_name="unused", wait=True)

    call("POST", "/collections/aliases", {"actions": [
        {"create_alias": {"collection_name": "docs", "alias_name": "old"}}, {"create_alias": {"collection_name": "docs", "alias_name": "spare"}},
        {"rename_alias": {"old_alias_name": "old", "new_alias_name": "live"}}, {"delete_alias": {"alias_name": "spare"}}]})
    for path in ("/collections", "/aliases", COLLECTION, COLLECTION + "/aliases", COLLECTION + "/exists"):
        assert call("GET", path, linearizable=True)
    call("GET", COLLECTION, collection_name="absent", status=404)


def exercise_writes(call: CheckedClient) -> None:
    points = [{"id": point_id, "vector": {"": [i, 1], "multi": MULTI, "sparse": SPARSE}, "payload": {
        "color": "red" if i % 2 else "blue", "rank": i, "place": BERLIN, "day": f"2024-01-0{i}T00:00:00Z", "title": "red shoes",
        "parts": [{"size": i}]}} for i, point_id in enumerate([1, 2, 3, 4, 5, UUID], start=1)]
    call("PUT", POINTS, {"points": points}, wait=True, ordering="strong", timeout=30)
    call("PUT", POINTS, {"points": [{"id": 7, "vector": {"words": {"text": "red shoes", "model": "qdrant/bm25"}}}]})
    call("PUT", POINTS, {"batch": {"ids": [8, 9], "vectors": [DENSE, DENSE], "payloads": [{"a": 1}, None]}, "update_mode": "insert_only"})
    updates = {
        "upsert": ("PUT", "", {"points": [{"id": 8, "vector": DENSE}], "update_filter": FILTER}),
        "update_vectors": ("PUT", "/vectors", {"points": [{"id": 8, "vector": {"small": DENSE}}]}),
        "delete_vectors": ("POST", "/vectors/delete", {"points": [8], "vector": ["small"]}),
        "set_payload": ("POST", "/payload", {"points": [8], "payload": {"b": 2}, "key": "inner"}),
        "overwrite_payload": ("PUT", "/payload", {"points": [8], "payload": {"c": 3}}),
        "delete_payload": ("POST", "/payload/delete", {"filter": FILTER, "keys": ["c"]}),
        "clear_payload": ("POST", "/payload/clear", {"points": [8]}),
        "delete": ("POST", "/delete", {"filter": {"must": {"has_id": [9]}}, "explain": True}),
    }
    for method, path, body in updates.values():
        call(method, POINTS + path, body, wait=True)
    call("POST", POINTS + "/batch", {"operations": [{name: body} for name, (_, _, body) in updates.items()]}, wait=True)
    call("POST", SHARD + "/cleanup", wait=True)
    call("POST", COLLECTION + "/truncate_unapplied_wal", wait=True)
    call("PUT", POINTS, {"points": [{"id": 1, "vector": [1, 2, 3]}]}, wait=True, status=400)


def exercise_reads(call: CheckedClient) -> None:
    call("GET", POINTS + "/{id}", id=UUID, consistency="majority", headers={"x-qdrant-route-affinity": "user-1"})
    for points in (POINTS, SHARD + "/points"):
        assert call("POST", points, {"ids": [1, UUID], "with_payload": {"exclude": ["title"]}, "with_vector": [""]}, consistency=1)
        assert call("POST", points + "/scroll", {"offset": 2, "limit": 2, "with_vector": True, "explain": True})["next_page_offset"]
        call("POST", points + "/count", {"filter": FILTER, "exact": False}, timeout=30)
    call("POST", POINTS + "/scroll", {"order_by": {"key": "day", "direction": "desc", "start_from": "2024-01-04T00:00:00Z"}})
    for key in ("color", "rank"):
        assert call("POST", COLLECTION + "/facet", {"key": key, "limit": 5, "filter": FILTER, "exact": True})["hits"]

    ring = {"points": [{"lon": lon, "lat": lat} for lon, lat in ((0, 0), (20, 0), (20, 60), (0, 0))]}
    matches = [{"any": ["red"]}, {"except": [1]}, {"text": "red"}, {"text_any": "red"}, {"phrase": "red shoes"}, {"prefix": "r"}, {"substring": "e"}]
    conditions = [
        *({"key": "title", "match": match} for match in matches),
        {"key": "rank", "range": {"gt": 1, "lte": 4.5}}, {"key": "day", "range": {"gte": "2024-01-02T00:00:00Z"}},
        {"key": "parts", "values_count": {"lt": 2}}, {"key": "rank", "is_empty": False}, {"key": "rank", "is_null": False},
        {"key": "place", "geo_radius": {"center": BERLIN, "radius": 10}}, {"key": "place", "geo_polygon": {"exterior": ring, "interiors": []}},
        {"key": "place", "geo_bounding_box": {"top_left": {"lon": 0, "lat": 60}, "bottom_right": {"lon": 20, "lat": 0}}},
        {"is_empty": {"key": "rank"}}, {"is_null": {"key": "rank"}}, {"has_vector": "multi"}, {"slice": {"total": 2, "index": 1}},
        {"nested": {"key": "parts", "filter": {"must": [{"key": "size", "match": {"value": 1}}]}}},
        {"must_not": [FILTER], "min_should": {"conditions": [FILTER], "min_count": 1}}]
    call("POST", POINTS + "/count", {"filter": {"should": conditions}, "explain": True})


def exercise_search(call: CheckedClient) -> None:
    params = {"hnsw_ef": 32, "exact": False, "indexed_only": False, "quantization": {"ignore": False, "rescore": True, "oversampling": 2},
              "acorn": {"enable": True, "max_selectivity": 0.4}}
    prefetch = [{"query": DENSE, "limit": 5, "filter": FILTER}, {"query": SPARSE, "using": "sparse", "params": {"idf": {"corpus": FILTER}}}]
    formula = {"sum": ["$score", {"mult": [0.5, FILTER]}, {"div": {"left": "rank", "right": 2, "by_zero_default": 0}},
                       {"pow": {"base": {"abs": "rank"}, "exponent": 2}},
                       {"gauss_decay": {"x": {"geo_distance": {"origin": BERLIN, "to": "place"}}, "scale": 1000, "midpoint": 0.5}},
                       {"lin_decay": {"x": {"datetime_key": "day"}, "target": {"datetime": "2024-01-01T00:00:00Z"}}}]}
    feedback = {"target": DENSE, "feedback": [{"example": 1, "score": 0.9}, {"example": 2, "score": 0.1}], "strategy": {"naive": {"a": 1, "b": 1, "c": 1}}}
    queries: list[Json] = [
        {}, {"query": DENSE, "params": params, "score_threshold": 0.1, "offset": 1, "with_payload": ["color"], "with_vector": True},
        {"query": UUID, "lookup_from": {"collection": "docs", "vector": ""}}, {"query": MULTI, "using": "multi"},
        {"query": {"text": "shoes", "model": "qdrant/bm25", "options": {"language": "english"}}, "using": "words"},
        {"query": {"text": {"query": "shoes", "scoring": {"bm25": {"k": 1.5, "b": 0.5}}}}, "using": "title"},
        *({"query": query} for query in (
            {"nearest": DENSE, "mmr": {"diversity": 0.5, "candidates_limit": 10}}, {"recommend": {"positive": [1], "negative": [2], "strategy": "best_score"}},
            {"discover": {"target": DENSE, "context": [PAIR]}}, {"context": PAIR}, {"relevance_feedback": feedback}, {"order_by": "rank"}, {"sample": "random"})),
        *({"query": query, "prefetch": prefetch} for query in (
            {"fusion": "dbsf"}, {"rrf": {"k": 60, "weights": [1, 2]}}, {"formula": formula, "defaults": {"rank": 0}}))]
    for query in queries:
        assert call("POST", POINTS + "/query", {**query, "explain": True})["points"], query
    call("POST", POINTS + "/query/batch", {"searches": queries, "explain": True})

    grouping = {"group_by": "rank", "group_size": 2, "limit": 3, "with_lookup": {"collection": "docs", "with_payload": True, "with_vectors": True}}
    assert "lookup" in call("POST", POINTS + "/query/groups", {"query": [-1, 0], "filter": FILTER, **grouping})["groups"][0]
    legacy = {"/search": {"vector": {"name": "sparse", "vector": SPARSE}, "score_threshold": 0},
              "/recommend": {"positive": [1, DENSE], "negative": [2], "strategy": "average_vector", "using": ""},
              "/discover": {"target": 3, "context": [PAIR]}}
    for path, body in legacy.items():
        request = {**body, "limit": 3, "offset": 0, "filter": FILTER, "params": params, "with_payload": True}
        call("POST", POINTS + path, request)
        call("POST", POINTS + path + "/batch", {"searches": [request]})
        if path != "/discover":
            call("POST", POINTS + path + "/groups", {**body, **grouping, "group_by": "color", "with_lookup": "docs"})
    assert call("POST", POINTS + "/search/matrix/pairs", {"sample": 4, "limit": 2, "using": ""})["pairs"]
    assert call("POST", POINTS + "/search/matrix/offsets", {"filter": FILTER})["scores"]


def exercise_snapshots(call: CheckedClient, other_server: Any) -> None:
    for scope in ("", COLLECTION, SHARD):
        snapshots = scope + "/snapshots"
        snapshot = call("POST", snapshots, wait=True)
        named = {"path": snapshots + "/{snapshot_name}", "snapshot_name": snapshot["name"]}
        assert call("GET", snapshots)
        archive = call("GET", **named)
        call("HEAD", **named)
        call("GET", **named, headers={"Range": "bytes=0-9"}, status=206)
        call("GET", **named, headers={"Range": f"bytes={len(archive)}-"}, status=416)
        call("GET", **named, headers={"If-None-Match": "*"}, status=304)
        if scope:
            url = f"http://{call.rest.host}:{call.rest.port}{snapshots.format(**call.path_values)}/{snapshot['name']}"
            call("PUT", snapshots + "/recover", {"location": url, "priority": "snapshot", "checksum": snapshot["checksum"]})
            call("POST", snapshots + "/upload", archive, priority="snapshot", checksum=snapshot["checksum"])
        call("DELETE", **named)
        call("GET", **named, status=404)

    # A second server starts from a snapshot, falls behind, and catches up by partial snapshots.
    other = CheckedClient(call.document, other_server.client)
    name = call("POST", COLLECTION + "/snapshots")["name"]
    other("POST", COLLECTION + "/snapshots/upload", call("GET", COLLECTION + "/snapshots/{snapshot_name}", snapshot_name=name))
    partial = SHARD + "/snapshot/partial"
    call("POST", partial + "/create", call("GET", partial + "/manifest"), status=304)
    call("PUT", POINTS, {"points": [{"id": 10, "vector": DENSE}]}, wait=True)
    other("POST", partial + "/recover", call("POST", partial + "/create", other("GET", partial + "/manifest")))
    other("POST", partial + "/recover_from", {"peer_url": f"http://{call.rest.host}:{call.rest.port}"})
    other("POST", COLLECTION + "/snapshots", wait=False, status=202)
    call.succeeded |= other.succeeded
    call("GET", SHARD + "/snapshot")


def exercise_backups(call: CheckedClient) -> None:
    name = call("POST", "/backups", {"collections": ["docs"]}, wait=True)["name"]
    assert call("POST", "/backups/{backup_name}/verify", backup_name=name, wait=True)["verified"]
    call("POST", "/backups/{backup_name}/restore", {"collections": ["docs"], "rename": {"docs": "restored"}, "overwrite": False}, backup_name=name, wait=True)
    assert call("GET", "/backups")["backups"]
    call("GET", "/backups/{backup_name}", backup_name=name)
    call("DELETE", "/backups/{backup_name}", backup_name=name)
    call("DELETE", COLLECTION, collection_name="restored")


def exercise_reports(call: CheckedClient) -> None:
    for level in range(5):
        call("GET", "/telemetry", details_level=level, per_collection=True)
    call("GET", "/telemetry", details_level=4, anonymize=True)
    for path in ("/cluster", "/cluster/health", "/memory", "/quotas", COLLECTION, COLLECTION + "/memory"):
        call("GET", path)
    call("GET", COLLECTION + "/cluster", digests=True)
    call("GET", COLLECTION + "/optimizations", completed_limit=4, **{"with": "queued,completed,idle_segments"})


def exercise_service(call: CheckedClient) -> None:
    for method in ("GET", "HEAD"):
        for path in ("/", "/healthz", "/livez", "/readyz", "/metrics", "/cluster/health"):
            call(method, path)
        call(method, "/dashboard", status=302)
    for path in ("/openapi.json", "/debugger", "/stacktrace"):
        call("GET", path)
    call("PATCH", "/debugger", {"pyroscope": None})
    call("POST", "/logger", {"log_level": call("GET", "/logger")["log_level"], "on_disk": {"enabled": False}})
    call("PUT", "/quotas", {"enabled": False, "max_resident_memory_percent": 100, "max_disk_usage_percent": 100, "release_margin_percent": 1}, wait=True)
    call("GET", "/profiler/slow_requests", limit=5)
    call("POST", POINTS + "/query", {"query": DENSE, "filter": {"must": [{"key": "unindexed", "match": {"value": 1}}]}})
    wait_until(lambda: call("GET", "/issues")["issues"], "an issue about the unindexed field")
    call("DELETE", "/issues")
    wait_until(lambda: call("POST", "/audit/logs", {"time_from": "2024-01-01T00:00:00Z", "limit": 5, "filters": {"result": "ok"}})["entries"], "audit entries")

    call("PUT", COLLECTION, {"vectors": {"size": 64, "distance": "Dot"}, "optimizers_config": {"indexing_threshold": 1}}, collection_name="indexed")
    call("PUT", POINTS, {"points": [{"id": i, "vector": [i] + [1] * 63} for i in range(50)]}, collection_name="indexed", wait=True)
    wait_until(lambda: call("GET", COLLECTION + "/optimizations", collection_name="indexed", **{"with": "completed"})["completed"], "a completed optimization")


def is_cluster_only(route: tuple[str, str]) -> bool:
    return bool(CLUSTER_PATHS.search(route[1])) or route == ("POST", COLLECTION + "/cluster")


def test_a_standalone_server_conforms(document: Json, new_server: Callable[..., Any], tmp_path: Any) -> None:
    (tmp_path / "backups").mkdir()
    server = new_server(settings={
        "QDRANT__SERVICE__HARDWARE_REPORTING": "true", "QDRANT__SERVICE__SLOW_QUERY_SECS": "0",
        "QDRANT__AUDIT__ENABLED": "true", "QDRANT__AUDIT__DIR": str(tmp_path / "audit"), "QDRANT__BACKUPS__FOLDER": str(tmp_path / "backups")}).start()
    call = CheckedClient(document, server.client)
    exercise_collections(call)
    exercise_writes(call)
    exercise_reads(call)
    exercise_search(call)
    exercise_service(call)
    exercise_reports(call)
    exercise_snapshots(call, new_server().start())
    exercise_backups(call)
    call("GET", "/cluster/autopilot", status=405)
    assert {route for route in call.operations if not is_cluster_only(route)} - call.succeeded == set()


def test_a_cluster_conforms(document: Json, new_server: Callable[..., Any]) -> None:
    first, second = PeerGroup(new_server, 2)
    call = CheckedClient(document, first.client)
    call.path_values.update(peer_id=second.id, key="owner")

    call("PUT", "/cluster/metadata/keys/{key}", {"team": "search"}, wait=True)
    assert call("GET", "/cluster/metadata/keys") and call("GET", "/cluster/metadata/keys/{key}")
    call("POST", "/cluster/autopilot", {"paused": True})

    call("PUT", COLLECTION, {"vectors": {"size": 2, "distance": "Dot"}, "sharding_method": "custom"})
    call("PUT", COLLECTION + "/shards", {"shard_key": "eu", "shards_number": 1, "replication_factor": 1, "placement": [first.id]})
    call("POST", COLLECTION + "/cluster", {"create_sharding_key": {"shard_key": 7, "shards_number": 1, "placement": [second.id], "initial_state": "Active"}})
    assert len(call("GET", COLLECTION + "/shards")["shard_keys"]) == 2
    call("PUT", POINTS, {"points": [{"id": 1, "vector": DENSE}], "shard_key": {"target": "us", "fallback": "eu"}}, wait=True)
    assert call("POST", POINTS + "/query", {"query": DENSE, "shard_key": ["eu", 7], "explain": True})["points"]
    call("POST", COLLECTION + "/snapshots")

    def replica_states() -> list[str]:
        call("GET", "/cluster/telemetry")
        cluster = call("GET", COLLECTION + "/cluster")
        busy = cluster["shard_transfers"] or cluster.get("resharding_operations")
        return [] if busy else [replica["state"] for replica in cluster["local_shards"] + cluster["remote_shards"]]

    shard = call("GET", COLLECTION + "/cluster")["local_shards"][0]["shard_id"]
    call("POST", COLLECTION + "/cluster", {"replicate_shard": {"shard_id": shard, "from_peer_id": first.id, "to_peer_id": second.id, "method": "snapshot"}})
    wait_until(lambda: replica_states() == ["Active"] * 3, "the new replica", 60)
    exercise_reports(call)
    call("POST", COLLECTION + "/cluster", {"drop_replica": {"shard_id": shard, "peer_id": second.id}})
    call("POST", COLLECTION + "/cluster", {"start_resharding": {"direction": "up", "shard_key": "eu", "peer_id": first.id}})
    wait_until(lambda: replica_states() == ["Active"] * 3, "the end of resharding", 60)

    drain = "/cluster/peer/{peer_id}/drain"
    call("GET", drain)
    call("POST", drain)
    wait_until(lambda: call("GET", "/cluster/autopilot") and call("GET", drain)["status"] == "empty", "the end of the drain", 60)
    call("DELETE", drain)
    call("POST", COLLECTION + "/shards/delete", {"shard_key": 7})
    call("DELETE", "/cluster/metadata/keys/{key}", wait=True)
    call("POST", "/cluster/recover")
    call("DELETE", "/cluster/peer/{peer_id}", force=True, timeout=30)
    assert {route for route in call.operations if is_cluster_only(route)} - call.succeeded == set()
