# SPDX-License-Identifier: Apache-2.0
"""`GET /cluster/health` as peers fail and return, and its consistency with metrics, warnings and readiness."""

import time
from datetime import datetime, timedelta, timezone
from typing import Any
from urllib.parse import quote

from support.waiting import SLOWDOWN, wait_until

# These findings depend on the machine that runs the test.
HOST_FINDINGS = {"disk_full", "disk_low", "memory_low"}
NAME = "docs & `x` ü"
PATH = f"/collections/{quote(NAME)}"


def health(peer: Any) -> tuple[str, dict[str, list[Any]]]:
    """Returns the verdict and the findings by kind."""
    began = time.monotonic()
    report = peer.client.get("/cluster/health").result
    # The server waits up to two seconds for other peers. The remainder is slack for a busy machine.
    assert time.monotonic() - began < 10 * SLOWDOWN
    found: dict[str, list[Any]] = {}
    for finding in report["findings"]:
        found.setdefault(finding["kind"], []).append(finding)
    assert not HOST_FINDINGS & set(found), f"this machine has too little disk or memory for the test: {report['summary']}"
    return report["verdict"], found


def wait_for(peer: Any, verdict: str, kinds: set[str], seconds: float = 30) -> dict[str, list[Any]]:
    """Waits for the verdict with exactly these kinds of findings, and returns the findings."""
    seen: list[Any] = []

    def reached() -> bool:
        seen[:] = health(peer)
        return (seen[0], set(seen[1])) == (verdict, kinds)
    wait_until(reached, lambda: f"{verdict} by {sorted(kinds)}: {seen}", seconds, poll=0.1)
    return dict(seen[1])


def metrics(peer: Any) -> dict[str, str]:
    lines = peer.client.get("/metrics").text.splitlines()
    return dict(line.rsplit(" ", 1) for line in lines if line.startswith("qdrantd_cluster_"))


def write(peer: Any, number: int) -> int:
    point = {"id": number, "vector": [number, 1]}
    return peer.client.put(f"{PATH}/points", {"points": [point]}, wait=True, timeout=20).status


def test_health_follows_peer_failures_and_recovery(new_cluster: Any) -> None:
    cluster = new_cluster(3)
    first = cluster[0]
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3}
    assert first.client.put(PATH, body).result is True
    for peer in cluster:
        wait_for(peer, "ok", set())

    # With one peer down, everything is still served, and health reports what is missing and since when.
    failed = cluster.followers()[0]
    observer, other = [peer for peer in cluster if peer is not failed]
    before = datetime.now(timezone.utc)
    failed.kill()
    found = wait_for(observer, "degraded", {"peer_unreachable", "quorum_margin", "copies_missing"})
    assert [one["peer_id"] for one in found["peer_unreachable"]] == [failed.id]
    missing, = found["copies_missing"]
    assert (missing["collection"], missing["shard_id"], missing["copies"], missing["copies_wanted"]) == (NAME, 0, 2, 3)
    assert missing["message"] == f"Shard 0 of `{NAME}` has 2 of 3 replicas." and missing["next"]
    since = datetime.fromisoformat(missing["since"])
    assert before - timedelta(seconds=1) <= since <= datetime.now(timezone.utc)
    assert health(observer)[1]["copies_missing"][0]["since"] == missing["since"]
    assert write(observer, 1) == 200
    wait_until(lambda: metrics(observer).get('qdrantd_cluster_findings{kind="copies_missing"}') == "1", "the metrics show the finding")
    assert metrics(observer)['qdrantd_cluster_health{verdict="ok"}'] == "0"
    info = observer.client.get(PATH).result
    assert info["status"] != "red" and info["warnings"][0]["message"] == missing["message"]
    assert observer.client.get("/cluster/health", fail_on="unavailable").status == 200
    assert observer.client.get("/cluster/health", fail_on="degraded").status == 503
    observer.client.get("/cluster/health", fail_on="x").expect_error(400, "fail_on")

    # After a forced removal, the peer is no longer unreachable, but its replica is still missing.
    assert observer.remove_peer(failed.id, force=True).result is True
    cluster.forget(failed)
    missing, = wait_for(observer, "degraded", {"copies_missing"})["copies_missing"]
    assert "add a peer" in missing["action"]

    # With two peers down, the verdict depends on whether the last one accepts writes.
    other.kill()
    wait_until(lambda: "no_majority" in health(observer)[1], lambda: health(observer), 30)
    served = write(observer, 2) == 200
    wait_until(lambda: health(observer)[0] == ("at_risk" if served else "unavailable"), lambda: f"the verdict follows: {health(observer)}")
    verdict, found = health(observer)
    assert verdict == ("at_risk" if served else "unavailable"), found
    response = observer.client.get("/readyz")
    assert response.status == 200
    if not served:
        assert found["writes_stopped"][0]["collection"] == NAME
        assert response.text == "some shards are not ready"
        assert observer.client.get(PATH).result["status"] == "red"

    # Health returns to ok once the peer is back and a new peer has received a replica.
    other.start()
    new = cluster.add().start()
    cluster.wait_formed()
    wait_for(observer, "degraded", {"copies_missing"})
    transfer = {"shard_id": 0, "from_peer_id": observer.id, "to_peer_id": new.id}
    assert observer.client.post(f"{PATH}/cluster", {"replicate_shard": transfer}).result is True
    for peer in cluster:
        wait_for(peer, "ok", set())
    assert observer.client.get("/readyz").text == "all shards are ready"


def test_health_of_a_standalone_server(new_server: Any, tmp_path: Any) -> None:
    server = new_server(tmp_path / "alone").start()
    report = server.client.get("/cluster/health").result
    assert report["number_of_peers"] == 1 and report["silent_peers"] == []
    assert {one["kind"] for one in report["findings"]} <= HOST_FINDINGS
