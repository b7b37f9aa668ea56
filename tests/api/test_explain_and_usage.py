# SPDX-License-Identifier: Apache-2.0
"""Request cost and diagnostics: `explain`, `usage.hardware`, issues and slow requests."""

import json
from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import grpc as messages
from qdrant_client.grpc import points_service_pb2_grpc as points_grpc

from support.file_systems import directory_in_memory
from support.server_process import ServerProcess
from support.tokens import for_collection
from support.waiting import wait_until

POINTS = 600
ROME = {"must": [{"key": "city", "match": {"value": "Rome"}}]}
HARDWARE = {"cpu", "payload_io_read", "payload_io_write", "payload_index_io_read", "payload_index_io_write", "vector_io_read", "vector_io_write"}
API_KEY = "the-full-key-of-more-than-32-bytes"


def points(count: int = POINTS) -> list[dict[str, Any]]:
    return [{"id": i, "vector": [i % 7, 1], "payload": {"city": "Rome" if i % 3 == 0 else "Oslo", "n": i}} for i in range(count)]


def only_shard(explain: Any) -> Any:
    [stage] = explain["stages"]
    [shard] = stage["shards"]
    return shard


def test_explain_reflects_payload_indexes(new_collection: Any) -> None:
    collection = new_collection(size=2)
    collection.upsert(points()).result
    plain = collection.scroll(filter=ROME, limit=5)
    assert set(plain.json) == {"result", "status", "time"}

    def explained() -> list[Any]:
        responses = [collection.scroll(filter=ROME, limit=POINTS, explain=True), collection.count(filter=ROME, explain=True),
                     collection.query(query=[1, 0], filter=ROME, limit=POINTS, explain=True)]
        assert len(responses[0].result["points"]) == responses[1].result["count"] == len(responses[2].result["points"]) == POINTS // 3
        return [response.json["explain"] for response in responses]

    for explain in explained():
        assert explain["advice"] == [f"no index on `city`: {POINTS} payloads were read"]
        shard = only_shard(explain)
        assert shard["without_index"] == ["city"] and shard["indexes"] == [] and shard["points"] == POINTS
        assert shard["matches"] == {"estimated": POINTS // 2, "found": POINTS // 3, "complete": True} or shard["strategy"] != "payloads"
    collection.create_index("city", "keyword").result
    for explain in explained():
        assert explain["advice"] == []
        shard = only_shard(explain)
        assert shard["indexes"] == [{"field": "city", "type": "keyword"}] and shard["without_index"] == []
        assert shard["matches"] == {"estimated": POINTS // 3, "found": POINTS // 3, "complete": True}
    assert [only_shard(explain)["strategy"] for explain in explained()] == ["payload_index", "payload_index", "filtered_scan"]


def test_explain_separates_stages_and_batch_queries(new_collection: Any, rest: Any) -> None:
    collection = new_collection(size=2, shard_number=2)
    collection.upsert(points(50)).result
    fused = {"prefetch": [{"query": [1, 0]}, {"query": [0, 1]}], "query": {"fusion": "rrf"}, "with_payload": True}
    body = {"searches": [{"query": [1, 0]}, fused], "explain": True}
    explain = rest.post(f"/collections/{collection.name}/points/query/batch", body).json["explain"]
    stages = [(stage["query"], stage["name"], len(stage["shards"])) for stage in explain["stages"]]
    assert sorted(stages) == [(0, "query", 2), (1, "merge", 0), (1, "points", 2), (1, "prefetch", 2), (1, "prefetch", 2)]


def test_explain_of_delete_by_filter(new_collection: Any) -> None:
    collection = new_collection(size=2)
    collection.upsert(points(60)).result
    response = collection.delete(filter=ROME, explain=True)
    assert response.result["status"] == "completed" and collection.count().result["count"] == 40
    shard = only_shard(response.json["explain"])
    assert (shard["strategy"], shard["payloads_read"], shard["matches"]["found"]) == ("payloads", 60, 20)
    collection.count(explain="yes").expect_error(400, "explain")


def test_grpc_returns_explain_in_trailing_metadata(new_collection: Any, rest: Any, server: Any) -> None:
    collection = new_collection(size=2)
    collection.upsert([{**point, "payload": {"städte": "Rom"}} for point in points(60)]).result
    name = collection.name
    rome = messages.Filter(must=[messages.Condition(field=messages.FieldCondition(key="städte", match=messages.Match(keyword="Rom")))])
    query = messages.QueryPoints(collection_name=name, filter=rome, limit=3)
    with grpc.insecure_channel(f"127.0.0.1:{server.grpc_port}") as channel:
        stub = points_grpc.PointsStub(channel)

        def explain_of(method: Any, request: Any, header_value: str = "true") -> Any:
            response, call = method.with_call(request, metadata=[("qdrantd-explain", header_value)])
            assert not response.HasField("usage")
            found = dict(call.trailing_metadata()).get("qdrantd-explain-bin")
            return found and json.loads(found)

        count = messages.CountPoints(collection_name=name, filter=rome)
        over_grpc = explain_of(stub.Count, count)
        over_rest = collection.count(filter={"must": [{"key": "städte", "match": {"value": "Rom"}}]}, explain=True).json["explain"]
        for explain in (over_grpc, over_rest):
            for timed in (explain["stages"][0], only_shard(explain)):
                del timed["time"]
        assert over_grpc == over_rest and over_grpc["advice"] == ["no index on `städte`: 60 payloads were read"]
        assert only_shard(explain_of(stub.Scroll, messages.ScrollPoints(collection_name=name, filter=rome)))["without_index"] == ["städte"]
        assert explain_of(stub.Query, query)["stages"]
        many = explain_of(stub.QueryBatch, messages.QueryBatchPoints(collection_name=name, query_points=[query] * 100))
        assert many["left_out"] > 50 and many["stages"] and len(json.dumps(many, separators=(",", ":"))) < 5200
        assert explain_of(stub.Count, count, "false") is None
        with pytest.raises(grpc.RpcError) as rejected:
            explain_of(stub.Count, count, "yes")
        assert rejected.value.code() == grpc.StatusCode.INVALID_ARGUMENT and "qdrantd-explain" in rejected.value.details()
        selector = messages.PointsSelector(filter=rome)
        assert only_shard(explain_of(stub.Delete, messages.DeletePoints(collection_name=name, points=selector, wait=True)))["matches"]["found"] == 60


@pytest.fixture(scope="module")
def reporting(tmp_path_factory: Any) -> Iterator[ServerProcess]:
    """A server that reports hardware usage for every request and treats every request as slow."""
    settings = {"QDRANT__SERVICE__HARDWARE_REPORTING": "true", "QDRANT__SERVICE__SLOW_QUERY_SECS": "0",
                "QDRANT__SERVICE__API_KEY": API_KEY, "QDRANT__SERVICE__JWT_RBAC": "true"}
    with directory_in_memory(tmp_path_factory.mktemp("reporting")) as directory:
        server = ServerProcess(directory, settings=settings)
        try:
            yield server.start()
        finally:
            server.kill()


def send(server: ServerProcess, method: str, path: str, body: Any = None, key: str = API_KEY) -> Any:
    return server.client.request(method, path, body, headers={"api-key": key})


def create_collection(server: ServerProcess, name: str) -> None:
    assert send(server, "PUT", f"/collections/{name}", {"vectors": {"size": 2, "distance": "Dot"}}).status == 200


def test_responses_report_hardware_usage(reporting: ServerProcess) -> None:
    create_collection(reporting, "costly")
    written = send(reporting, "PUT", "/collections/costly/points?wait=true", {"points": points(100)}).json["usage"]
    assert set(written["hardware"]) == HARDWARE and written["inference"] is None
    assert written["hardware"]["vector_io_write"] == 100 * 2 * 4 and written["hardware"]["payload_io_write"] > 1000
    assert "usage" not in send(reporting, "PUT", "/collections/costly/points", {"points": points(1)}).json
    body = {"query": [1, 0], "filter": ROME, "limit": 3}
    read = send(reporting, "POST", "/collections/costly/points/query", body).json
    assert set(read) == {"result", "status", "time", "usage"}
    assert read["usage"]["hardware"]["cpu"] > 0 and read["usage"]["hardware"]["payload_io_read"] > 0
    with grpc.insecure_channel(f"127.0.0.1:{reporting.grpc_port}") as channel:
        counted = points_grpc.PointsStub(channel).Count(
            messages.CountPoints(collection_name="costly", filter=messages.Filter(must=[messages.Condition(
                field=messages.FieldCondition(key="city", match=messages.Match(keyword="Rome")))])),
            metadata=[("api-key", API_KEY)])
    assert counted.result.count == 34 and counted.usage.hardware.payload_io_read > 1000


def test_missing_index_is_reported_as_an_issue_until_it_is_created(reporting: ServerProcess) -> None:
    create_collection(reporting, "towns")
    send(reporting, "PUT", "/collections/towns/points?wait=true", {"points": points(10)})
    send(reporting, "DELETE", "/issues")
    send(reporting, "POST", "/collections/towns/points/scroll", {"filter": ROME})
    [issue] = send(reporting, "GET", "/issues").result["issues"]
    assert issue["id"] == "UNINDEXED_FIELD/towns/city" and issue["related_collection"] == "towns"
    assert set(issue) == {"id", "description", "solution", "timestamp", "related_collection"}
    action = issue["solution"]["immediate"]["action"]
    assert action["body"] == {"field_name": "city", "field_schema": "keyword"}
    mine, other = (for_collection(API_KEY, name, "r") for name in ("towns", "elsewhere"))
    assert len(send(reporting, "GET", "/issues", key=mine).result["issues"]) == 1
    assert send(reporting, "GET", "/issues", key=other).result["issues"] == []
    assert send(reporting, action["method"], action["uri"] + "?wait=true", action["body"]).status == 200
    assert send(reporting, "GET", "/issues").result["issues"] == []

    number = {"must": [{"key": "n", "range": {"gt": 3}}]}
    send(reporting, "POST", "/collections/towns/points/count", {"filter": number})
    [issue] = send(reporting, "GET", "/issues").result["issues"]
    schemas = [choice["action"]["body"]["field_schema"] for choice in issue["solution"]["immediate_choice"]]
    assert schemas == ["float", "integer"]
    assert send(reporting, "DELETE", "/collections/towns").status == 200
    # The issue remains until the background work of the deleted collection has finished.
    wait_until(lambda: send(reporting, "GET", "/issues").result["issues"] == [], "no issue is left")


def test_slow_requests_are_listed(reporting: ServerProcess) -> None:
    listed = send(reporting, "GET", "/profiler/slow_requests?limit=3&request=query").result["requests"]
    assert len(listed) <= 3 and all(one["request_name"] == "query" for one in listed)
    assert send(reporting, "GET", "/profiler/slow_requests?limit=x").status == 400
