# SPDX-License-Identifier: Apache-2.0
"""The audit log and its search API, and the runtime logger and debugger endpoints."""

import json
import re
from collections.abc import Iterator
from typing import Any

import pytest
from qdrant_client import QdrantClient

from support.file_systems import directory_in_memory
from support.server_process import ServerProcess, StartFailed
from support.tokens import for_collection
from support.waiting import wait_until

API_KEY = "the-full-key-of-more-than-32-bytes"
BODY = {"vectors": {"size": 2, "distance": "Dot"}}
LOCAL = {"remote": "127.0.0.1"}


@pytest.fixture(scope="module")
def audited(tmp_path_factory: Any) -> Iterator[ServerProcess]:
    with directory_in_memory(tmp_path_factory.mktemp("audited")) as directory:
        # A POSIX TZ rule works without the time zone database.
        settings = {"QDRANT__SERVICE__API_KEY": API_KEY, "QDRANT__SERVICE__JWT_RBAC": "true", "QDRANT__AUDIT__ENABLED": "true",
                    "QDRANT__AUDIT__DIR": str(directory / "audit"), "QDRANT__AUDIT__OUTPUT": "file_and_stdout", "TZ": "IST-5:30"}
        server = ServerProcess(directory, settings=settings)
        try:
            server.start()
            for name in ("mine", "theirs"):
                assert send(server, "PUT", f"/collections/{name}", BODY).status == 200
            yield server
        finally:
            server.kill()


def send(server: ServerProcess, method: str, path: str, body: Any = None, key: str | None = API_KEY, **headers: str) -> Any:
    return server.client.request(method, path, body, headers={**({"api-key": key} if key else {}), **headers})


def search_audit_log(server: ServerProcess, limit: int = 100, **query: Any) -> list[dict[str, str]]:
    response = send(server, "POST", "/audit/logs", {"limit": limit, **query})
    assert response.status == 200, str(response)
    entries: list[dict[str, str]] = response.result["entries"]
    return entries


def entry_of(server: ServerProcess, tracing_id: str) -> dict[str, str]:
    """Returns the audit entry of one request, without the fields that vary between runs."""
    entries = search_audit_log(server, filters={"tracing_id": tracing_id})
    assert len(entries) == 1, entries
    assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z", entries[0].pop("timestamp"))
    assert entries[0].pop("kind") == "audit" and entries[0].pop("tracing_id") == tracing_id
    return entries[0]


def test_requests_are_recorded_with_their_caller(audited: ServerProcess) -> None:
    assert send(audited, "POST", "/collections/mine/points/count?exact=true", {}, **{"X-Request-Id": "one"}).status == 200
    assert entry_of(audited, "one") == {"method": "count", "api": "/collections/mine/points/count", "auth_type": "ApiKey",
                                        "collection": "mine", "result": "ok", **LOCAL}
    reader = for_collection(API_KEY, "mine", "r", subject="ann")
    headers = {"X-Forwarded-For": "1.2.3.4", "traceparent": "three", "x-tracing-id": "two"}
    assert send(audited, "GET", "/collections/mine", key=reader, **headers).status == 200
    assert entry_of(audited, "two") == {"method": "get_collection", "api": "/collections/mine", "auth_type": "Jwt", "subject": "ann",
                                        "collection": "mine", "result": "ok", **LOCAL}
    client = QdrantClient(host=audited.host, port=audited.http_port, grpc_port=audited.grpc_port, prefer_grpc=True, https=False,
                          api_key=API_KEY, headers={"x-request-id": "four"}, check_compatibility=False)
    assert client.count("mine").count == 0
    assert entry_of(audited, "four") == {"method": "count", "api": "/qdrant.Points/Count", "auth_type": "ApiKey", "collection": "mine",
                                         "result": "ok", **LOCAL}


def test_denied_requests_are_recorded_with_the_reason(audited: ServerProcess) -> None:
    assert send(audited, "GET", "/metrics", key="wrong", **{"x-request-id": "stranger"}).status == 401
    assert entry_of(audited, "stranger") == {"api": "/metrics", "auth_type": "None", "result": "denied",
                                             "error": "Invalid API key or JWT", **LOCAL}
    reader = for_collection(API_KEY, "mine", "r")
    assert send(audited, "DELETE", "/collections/mine", key=reader, **{"x-request-id": "reader"}).status == 403
    entry = entry_of(audited, "reader")
    assert (entry["method"], entry["result"], entry["auth_type"]) == ("delete_collection", "denied", "Jwt") and entry["error"]
    # This violation is detected in the request body, after authentication has succeeded.
    body = {"query": 1, "lookup_from": {"collection": "theirs"}}
    assert send(audited, "POST", "/collections/mine/points/query", body, key=reader, **{"x-request-id": "lookup"}).status == 403
    entry = entry_of(audited, "lookup")
    assert entry["result"] == "denied" and "theirs" in entry["error"]


def test_unauthenticated_clients_cannot_flood_the_audit_log(new_server: Any) -> None:
    settings = {"QDRANT__SERVICE__API_KEY": API_KEY, "QDRANT__AUDIT__ENABLED": "true"}
    server = new_server(settings={**settings, "QDRANT__AUDIT__DIR": "audit"})
    server.start()
    for _ in range(300):
        assert send(server, "GET", "/collections", key="wrong").status == 401
    for number in range(100):
        assert send(server, "GET", "/aliases", **{"x-request-id": f"n{number}"}).status == 200
    server.stop()
    lines = [json.loads(line) for file in (server.directory / "audit").iterdir() for line in file.read_text().splitlines()]
    assert len([line for line in lines if line["result"] == "ok"]) == 100
    suppressed = [int(match[1]) for line in lines if (match := re.match(r"(\d+) more requests were refused", line.get("error", "")))]
    denied = len(lines) - 100 - len(suppressed)
    # The limit is per minute, and the requests may span two minutes.
    assert suppressed and denied in (60, 120) and denied + sum(suppressed) == 300, (denied, suppressed)


def test_audit_search_applies_filters_and_time_range(audited: ServerProcess) -> None:
    for number in range(5):
        assert send(audited, "GET", "/aliases", **{"x-request-id": f"n{number}"}).status == 200
    assert send(audited, "GET", "/healthz").status == 200
    newest = search_audit_log(audited, 5, filters={"method": "list_aliases"})
    assert [entry["tracing_id"] for entry in newest] == ["n4", "n3", "n2", "n1", "n0"]
    second, fourth = newest[3]["timestamp"], newest[1]["timestamp"]
    between = search_audit_log(audited, time_from=second, time_to=fourth, filters={"method": "list_aliases"})
    assert [entry["tracing_id"] for entry in between] == ["n2", "n1"]
    assert search_audit_log(audited, filters={"colour": "red"}) == []
    assert not [entry for entry in search_audit_log(audited, 1000) if entry.get("api") == "/healthz"]
    send(audited, "POST", "/audit/logs", {"limit": 0}).expect_error(422, "limit: value 0 invalid")
    send(audited, "POST", "/audit/logs", {"limit": 10_001}).expect_error(422, "limit: value 10001 invalid")
    send(audited, "POST", "/audit/logs", {"time_from": "soon"}).expect_error(400, "expected a date and time")
    send(audited, "POST", "/audit/logs?timeout=0", {}).expect_error(400, "timeout")


def test_audit_entries_go_to_file_and_stdout(audited: ServerProcess) -> None:
    assert send(audited, "GET", "/telemetry").result["app"]["audit"] == {
        "dir": str(audited.directory / "audit"), "rotation": "daily", "max_log_files": 7, "trust_forwarded_headers": False,
        "log_api": True, "output": "file_and_stdout"}
    search_audit_log(audited)
    text = audited.log_text()
    entries = [json.loads(line) for line in text.splitlines() if line.startswith("{")]
    assert entries and all(entry["kind"] == "audit" for entry in entries)
    assert re.search(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}\+05:30  INFO qdrantd::", text, re.MULTILINE), text[:2000]
    assert len(list((audited.directory / "audit").iterdir())) in (1, 2)  # The log may have rotated at midnight.


def test_logger_can_be_reconfigured_at_runtime(audited: ServerProcess) -> None:
    before = send(audited, "GET", "/logger").result
    assert before["log_level"] == "INFO" and before["color"] == "auto" and before["on_disk"]["enabled"] is False
    assert send(audited, "POST", "/logger", {**before, "log_level": "off"}).result is True
    send(audited, "GET", "/collections?unseen")
    assert send(audited, "POST", "/logger", {"log_level": "info"}).result is True
    send(audited, "GET", "/collections?seen")
    assert send(audited, "GET", "/logger").result == {**before, "log_level": "info"}
    for body, text in (({"log_level": "loud"}, "`log_level`: expected a level"), ({"on_disk": {"enabled": True}}, "log_file")):
        send(audited, "POST", "/logger", body).expect_error(400, text)
    send(audited, "POST", "/logger", {"span_events": ["new"]}).expect_error(501, "span_events")
    wait_until(lambda: "?seen" in audited.log_text(), "the request appears in the log")
    assert "?unseen" not in audited.log_text()


def test_debugger_and_stacktrace_endpoints(audited: ServerProcess) -> None:
    assert send(audited, "GET", "/debugger").result == {"pyroscope": None}
    assert send(audited, "PATCH", "/debugger", {"pyroscope": None}).result is True
    send(audited, "PATCH", "/debugger", {"pyroscope": {"url": "http://localhost"}}).expect_error(501, "pyroscope")
    threads = send(audited, "GET", "/stacktrace").result["threads"]
    assert {"rest", "audit", "search"} <= {thread["name"] for thread in threads}


def test_audit_search_fails_if_audit_logging_is_disabled(rest: Any) -> None:
    rest.post("/audit/logs", {}).expect_error(400, "Audit logging is not configured")


def test_unusable_audit_directory_fails_startup(new_server: Any, tmp_path: Any) -> None:
    (tmp_path / "file").write_text("")
    server = new_server(settings={"QDRANT__AUDIT__ENABLED": "true", "QDRANT__AUDIT__DIR": str(tmp_path / "file")})
    with pytest.raises(StartFailed) as failed:
        server.start()
    assert failed.value.exit_code == 101
    assert "cannot open the audit log: cannot " in str(failed.value) and "(audit.dir)" in str(failed.value)
