# SPDX-License-Identifier: Apache-2.0
"""Planned operations log no warnings or errors, and one request queries the audit logs of all peers."""

from typing import Any

from support.replica_digests import wait_replicas_converged
from support.waiting import wait_until

KEY = "a-key-that-all-of-these-peers-know"


def warnings_and_errors(cluster: Any) -> list[str]:
    return [f"{peer.directory.name}: {line}" for peer in cluster for line in peer.log_text().splitlines() if " WARN " in line or " ERROR " in line]


def test_planned_operations_log_no_warnings(new_cluster: Any) -> None:
    settings = {"QDRANT__SERVICE__API_KEY": KEY, "QDRANT__AUDIT__ENABLED": "true", "QDRANT__AUDIT__DIR": "audit"}
    trio = new_cluster(2, settings=settings)
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 2, "replication_factor": 2}
    assert trio[0].client.put("/collections/c", body).result is True
    trio.add().start()
    trio.wait_formed()
    points = {"points": [{"id": i, "vector": [i, 1]} for i in range(20)]}
    assert trio[2].client.put("/collections/c/points", points, wait=True).status == 200
    wait_replicas_converged(trio, "c", replicas=2)
    # Restart a follower, then the leader.
    for peer in (trio.followers()[0], trio.wait_leader()):
        assert peer.stop() == 0
        trio.wait_leader()
        peer.start()
        trio.wait_formed()
        wait_replicas_converged(trio, "c", replicas=2)
    assert warnings_and_errors(trio) == []

    query = {"filters": {"method": "list_aliases"}}

    def logged() -> list[str]:
        return [entry["tracing_id"] for entry in trio[1].client.post("/audit/logs", query).result["entries"]]

    for number, peer in enumerate(trio):
        assert peer.client.request("GET", "/aliases", headers={"x-request-id": f"peer{number}"}).status == 200
        # A peer may record a request after the client has received the response.
        wait_until(lambda: f"peer{number}" in logged(), "the request is in the audit log")  # noqa: B023
    assert logged() == ["peer2", "peer1", "peer0"]
    trio[2].kill()
    # The request fails rather than omit the entries of an unreachable peer.
    trio[1].client.post("/audit/logs", query, timeout=5).expect_error(500, f"the audit log of peer {trio[2].id} is missing")
