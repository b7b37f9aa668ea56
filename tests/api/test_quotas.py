# SPDX-License-Identifier: Apache-2.0
"""Resource quotas: which operations they reject, with which messages, and which operations remain allowed."""

from collections.abc import Iterator
from typing import Any

import grpc
import pytest
from qdrant_client import grpc as messages

from support.grpc_points import client_of
from support.server_process import ServerProcess

POINT = {"id": 1, "vector": [1, 1, 1, 1], "payload": {"k": "a"}}


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Any]:
    """A dedicated server on a real disk, so that the disk usage is above zero."""
    process = ServerProcess(tmp_path_factory.mktemp("quotas"))
    try:
        yield process.start()
    finally:
        process.kill()


@pytest.fixture
def quotas(rest: Any) -> Iterator[Any]:
    """Returns a function that sets the quotas. They are cleared when the test ends."""
    def put(**config: Any) -> Any:
        return rest.put("/quotas?wait=true", config)
    yield put
    assert put().result is True


def test_quotas_are_reported_as_set(rest: Any, quotas: Any) -> None:
    assert quotas(max_disk_usage_percent=99, release_margin_percent=0).result is True
    reported = rest.get("/quotas").result
    assert reported["config"] == {"enabled": False, "max_disk_usage_percent": 99, "release_margin_percent": 0}
    assert set(reported) == {"config", "usage"} and set(reported["usage"]) == {"resident_memory_percent", "disk_usage_percent"}
    for field, value, text in (("max_disk_usage_percent", 0, "value 0 invalid"), ("max_resident_memory_percent", 101, "value 101 invalid"),
                               ("release_margin_percent", 101, "value 101 invalid")):
        quotas(**{field: value}).expect_error(422, f"Validation error in JSON body: [{field}: {text}")
    quotas(enabled="yes").expect_error(400, "Format error in JSON body")
    assert rest.get("/quotas").result == reported
    assert quotas().result is True
    assert rest.get("/quotas").result["config"] == {"enabled": False}


def test_writes_above_the_disk_quota_are_rejected_but_deletes_are_allowed(points: Any, rest: Any, server: Any, quotas: Any) -> None:
    points.upsert([POINT, {**POINT, "id": 2}]).result
    used = rest.get("/quotas").result["usage"]["disk_usage_percent"]
    assert used >= 1, "this test requires a disk that is at least 1% full"
    quotas(enabled=True, max_disk_usage_percent=used).result
    text = f"Insufficient storage: Disk usage is at {used}% of total capacity, exceeding the configured limit of {used}%. Help: "
    path = points.path
    for method, path_suffix, body in (
        ("put", "/points", {"points": [POINT]}),
        ("put", "/points/vectors", {"points": [{"id": 1, "vector": [2, 2, 2, 2]}]}),
        ("post", "/points/payload", {"payload": {"x": 1}, "points": [1]}),
        ("put", "/points/payload", {"payload": {"x": 1}, "points": [1]}),
        ("post", "/points/payload/delete", {"keys": ["k"], "points": [1]}),
        ("post", "/points/payload/clear", {"points": [1]}),
        ("put", "/index", {"field_name": "k", "field_schema": "keyword"}),
        ("put", "/vectors/more", {"sparse": {}}),
    ):
        rejected = getattr(rest, method)(f"{path}{path_suffix}?wait=true", body)
        rejected.expect_error(507, text)
        assert rejected.error.endswith("raise `max_disk_usage_percent` in the global quota config.")
    client = client_of(server)
    with pytest.raises(grpc.RpcError) as over_grpc:
        client.grpc_points.ClearPayload(messages.ClearPayloadPoints(
            collection_name=points.name, wait=True,
            points=messages.PointsSelector(points=messages.PointsIdsList(ids=[messages.PointId(num=1)]))))
    assert over_grpc.value.code() == grpc.StatusCode.RESOURCE_EXHAUSTED

    assert points.point(1).result["payload"] == {"k": "a"}
    points.delete(points=[1]).result
    assert rest.post(f"{path}/points/count", {}).result["count"] == 1
    quotas(enabled=False, max_disk_usage_percent=used).result
    points.upsert([POINT]).result


def test_truncate_unapplied_wal_succeeds(points: Any, rest: Any) -> None:
    assert rest.post(f"{points.path}/truncate_unapplied_wal?wait=true").result is True
    rest.post("/collections/absent/truncate_unapplied_wal").expect_error(404, "Collection `absent` doesn't exist!")
