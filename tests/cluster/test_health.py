# SPDX-License-Identifier: Apache-2.0
"""`GET /cluster/health` through the life of a cluster, and what agrees with it."""

import time
from datetime import datetime, timedelta, timezone
from typing import Any
from urllib.parse import quote

from support.waiting import SLOWDOWN, wait_until

# Of the machine that runs the test.
OF_THE_MACHINE = {"disk_full", "disk_low", "memory_low"}
NAME = "docs & `x` ü"
PATH = f"/collections/{quote(NAME)}"


def health(peer: Any) -> tuple[str, dict[str, list[Any]]]:
    """The verdict, and the findings by kind."""
    began = time.monotonic()
    report = peer.client.get("/cluster/health").result
    # Peers are waited for up to two seconds; the rest is for a busy machine.
    assert time.monotonic() - began < 10 * SLOWDOWN
    found: dict[str, list[Any]] = {}
    for finding in report["findings"]:
        found.setdefault(finding["kind"], []).append(finding)
    assert not OF_THE_MACHINE & set(found), f"this machine has too little room for the test: {report['summary']}"
    return report["verdict"], found


def wait_for(peer: Any, verdict: str, kinds: set[str], seconds: float = 30) -> dict[str, list[Any]]:
    """The findings, once they are of these kinds."""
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


def test_a_cluster_through_its_life(new_cluster: Any) -> None:
    cluster = new_cluster(3)
    first = cluster[0]
    body = {"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 1, "replication_factor": 3}
    assert first.client.put(PATH, body).result is True
    for peer in cluster:
        wait_for(peer, "ok", set())

    # One is lost: all is served, and it is told what is missing, and since when.
    gone = cluster.followers()[0]
    asked, other = [peer for peer in cluster if peer is not gone]
    before = datetime.now(timezone.utc)
    gone.kill()
    found = wait_for(asked, "degraded", {"peer_unreachable", "quorum_margin", "copies_missing"})
    assert [one["peer_id"] for one in found["peer_unreachable"]] == [gone.id]
    missing, = found["copies_missing"]
    assert (missing["collection"], missing["shard_id"], missing["copies"], missing["copies_wanted"]) == (NAME, 0, 2, 3)
    assert missing["message"] == f"Shard 0 of `{NAME}` has 2 of 3 copies." and missing["next"]
    since = datetime.fromisoformat(missing["since"])
    assert before - timedelta(seconds=1) <= since <= datetime.now(timezone.utc)
    assert health(asked)[1]["copies_missing"][0]["since"] == missing["since"]
    assert write(asked, 1) == 200
    wait_until(lambda: metrics(asked).get('qdrantd_cluster_findings{kind="copies_missing"}') == "1", "the metrics show the finding")
    assert metrics(asked)['qdrantd_cluster_health{verdict="ok"}'] == "0"
    info = asked.client.get(PATH).result
    assert info["status"] != "red" and info["warnings"][0]["message"] == missing["message"]
    assert asked.client.get("/cluster/health", fail_on="unavailable").status == 200
    assert asked.client.get("/cluster/health", fail_on="degraded").status == 503
    asked.client.get("/cluster/health", fail_on="x").expect_error(400, "fail_on")

    # Removed by force: nobody waits for it, and its copy is still missed.
    assert asked.remove_peer(gone.id, force=True).result is True
    cluster.forget(gone)
    missing, = wait_for(asked, "degraded", {"copies_missing"})["copies_missing"]
    assert "add a peer" in missing["action"]

    # Two are lost: the verdict says whether the last one takes writes.
    other.kill()
    wait_until(lambda: "no_majority" in health(asked)[1], lambda: health(asked), 30)
    served = write(asked, 2) == 200
    wait_until(lambda: health(asked)[0] == ("at_risk" if served else "unavailable"), lambda: f"the verdict follows: {health(asked)}")
    verdict, found = health(asked)
    assert verdict == ("at_risk" if served else "unavailable"), found
    answer = asked.client.get("/readyz")
    assert answer.status == 200
    if not served:
        assert found["writes_stopped"][0]["collection"] == NAME
        assert answer.text == "some shards are not ready"
        assert asked.client.get(PATH).result["status"] == "red"

    # Back, and with a new one that gets a copy.
    other.start()
    new = cluster.add().start()
    cluster.wait_formed()
    wait_for(asked, "degraded", {"copies_missing"})
    order = {"shard_id": 0, "from_peer_id": asked.id, "to_peer_id": new.id}
    assert asked.client.post(f"{PATH}/cluster", {"replicate_shard": order}).result is True
    for peer in cluster:
        wait_for(peer, "ok", set())
    assert asked.client.get("/readyz").text == "all shards are ready"


def test_a_process_alone(new_server: Any, tmp_path: Any) -> None:
    server = new_server(tmp_path / "alone").start()
    report = server.client.get("/cluster/health").result
    assert report["number_of_peers"] == 1 and report["silent_peers"] == []
    assert {one["kind"] for one in report["findings"]} <= OF_THE_MACHINE
