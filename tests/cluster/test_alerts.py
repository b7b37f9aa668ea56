# SPDX-License-Identifier: Apache-2.0
"""Runs the alert rules of `docker/prometheus` in a real Prometheus and checks which alerts fire when a peer is killed."""

import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from support.peer_group import PeerGroup
from support.peer_process import PeerProcess
from support.rest_client import NoResponse, RestClient
from support.server_process import REPOSITORY, free_port
from support.waiting import wait_until

RULES = REPOSITORY / "docker" / "prometheus" / "alerts.yml"
SECONDS_OF = {"m": 60, "h": 3600}
# The rules' `for` durations are divided by this factor, so that half an hour becomes six seconds.
SPEEDUP = 300
# These alerts depend on the machine that runs the test.
HOST_ALERTS = {"QdrantDiskFillsUp", "QdrantMemoryLow", "QdrantDiskFull"}
StartPrometheus = Callable[[PeerGroup], RestClient]


def accelerated(rules: str) -> str:
    """Returns the rules with shortened `for` durations."""
    changed, count = re.subn(r"^( +for: )(\d+)([mh])$", lambda wait: f"{wait[1]}{int(wait[2]) * SECONDS_OF[wait[3]] * 1000 // SPEEDUP}ms",
                             rules, flags=re.MULTILINE)
    assert count == rules.count(" for: ") > 5
    return changed


@pytest.fixture
def start_prometheus(tmp_path: Path) -> Iterator[StartPrometheus]:
    """Starts a Prometheus that scrapes all peers every second, and returns a client for its API."""
    running: list[subprocess.Popen[bytes]] = []

    def start(cluster: PeerGroup) -> RestClient:
        (tmp_path / "alerts.yml").write_text(accelerated(RULES.read_text()))
        (tmp_path / "prometheus.yml").write_text(yaml.safe_dump({
            "global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "1s"},
            "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "qdrant", "static_configs": [{"targets": [address(peer) for peer in cluster]}]}]}))
        api = RestClient("127.0.0.1", free_port())
        with (tmp_path / "prometheus.log").open("wb") as log:
            running.append(subprocess.Popen(
                ["prometheus", f"--config.file={tmp_path / 'prometheus.yml'}", f"--storage.tsdb.path={tmp_path / 'series'}",
                 f"--web.listen-address={api.host}:{api.port}", "--log.level=warn"], stdout=log, stderr=subprocess.STDOUT))
        return api

    yield start
    for process in running:
        process.kill()
        process.wait()


def address(peer: PeerProcess) -> str:
    return f"{peer.host}:{peer.http_port}"


def firing(api: RestClient) -> set[tuple[str, str]]:
    """Returns (alert name, instance) for each firing alert."""
    alerts = api.get("/api/v1/alerts").json["data"]["alerts"]
    return {(alert["labels"]["alertname"], alert["labels"].get("instance", "")) for alert in alerts
            if alert["state"] == "firing" and alert["labels"]["alertname"] not in HOST_ALERTS}


def wait_firing(api: RestClient, expected: set[tuple[str, str]]) -> None:
    wait_until(lambda: firing(api) == expected, lambda: f"alerts {expected}, not {firing(api)}", 60, poll=0.2)


def all_are_scraped(api: RestClient) -> bool:
    try:
        response = api.get("/api/v1/query", query="sum(up) + count(qdrantd_cluster_health)")
    except NoResponse:
        return False
    values = response.json["data"]["result"] if response.status == 200 else []
    # Each of the three peers is up and exports four health verdicts.
    return bool(values) and values[0]["value"][1] == "15"


def test_killed_peer_fires_alerts_and_its_restart_resolves_them(new_cluster: Callable[..., PeerGroup], start_prometheus: StartPrometheus) -> None:
    cluster = new_cluster(3)
    collection = cluster[0].client.collection("docs")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}).status == 200
    assert collection.upsert([{"id": i, "vector": [i, 1]} for i in range(30)]).status == 200
    api = start_prometheus(cluster)
    wait_until(lambda: all_are_scraped(api), "Prometheus has scraped all peers", 60, poll=0.2)
    wait_firing(api, set())

    lost = cluster.followers()[-1]
    instance = address(lost)
    lost.kill()
    wait_firing(api, {("QdrantPeerDown", instance), ("QdrantOneLossFromOutage", ""), ("QdrantCopiesMissing", "")})
    expected = {"qdrantd_cluster_peers_unreachable 1", 'qdrantd_cluster_health{verdict="at_risk"} 1', "qdrantd_cluster_copies_missing 2",
                'qdrantd_cluster_findings{kind="peer_unreachable"} 1', 'qdrantd_cluster_findings{kind="last_copy"} 2'}

    def missing_lines() -> set[str]:
        """An alert fires as soon as one peer reports the loss."""
        return {line for peer in cluster.running() for line in expected - set(peer.client.get("/metrics").text.splitlines())}
    wait_until(lambda: not missing_lines(), lambda: f"every peer reports {missing_lines()}", poll=0.2)

    lost.start()
    wait_firing(api, set())
