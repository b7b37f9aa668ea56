# SPDX-License-Identifier: Apache-2.0
"""The alerts of `docker/prometheus` in a Prometheus that watches a cluster: whom do they wake when a peer is killed?"""

import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from support.peer_group import PeerGroup
from support.peer_process import PeerProcess
from support.rest_client import NotAnswering, RestClient
from support.server_process import REPOSITORY, free_port
from support.waiting import wait_until

RULES = REPOSITORY / "docker" / "prometheus" / "alerts.yml"
SECONDS_OF = {"m": 60, "h": 3600}
# A wait of the shipped rules takes that much less: half an hour becomes six seconds.
FASTER = 300
# They judge the machine that runs the test.
OF_THE_MACHINE = {"QdrantDiskFillsUp", "QdrantMemoryLow", "QdrantDiskFull"}
Watch = Callable[[PeerGroup], RestClient]


def impatient(rules: str) -> str:
    """The same rules, which wait less before they fire."""
    changed, count = re.subn(r"^( +for: )(\d+)([mh])$", lambda wait: f"{wait[1]}{int(wait[2]) * SECONDS_OF[wait[3]] * 1000 // FASTER}ms",
                             rules, flags=re.MULTILINE)
    assert count == rules.count(" for: ") > 5
    return changed


@pytest.fixture
def watched(tmp_path: Path) -> Iterator[Watch]:
    """Starts a Prometheus that asks all peers each second; gives its API."""
    running: list[subprocess.Popen[bytes]] = []

    def start(cluster: PeerGroup) -> RestClient:
        (tmp_path / "alerts.yml").write_text(impatient(RULES.read_text()))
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
    """Names of alerts, with the server that they are about."""
    alerts = api.get("/api/v1/alerts").json["data"]["alerts"]
    return {(alert["labels"]["alertname"], alert["labels"].get("instance", "")) for alert in alerts
            if alert["state"] == "firing" and alert["labels"]["alertname"] not in OF_THE_MACHINE}


def wait_firing(api: RestClient, expected: set[tuple[str, str]]) -> None:
    wait_until(lambda: firing(api) == expected, lambda: f"alerts {expected}, not {firing(api)}", 60, poll=0.2)


def all_are_watched(api: RestClient) -> bool:
    try:
        answer = api.get("/api/v1/query", query="sum(up) + count(qdrantd_cluster_health)")
    except NotAnswering:
        return False
    values = answer.json["data"]["result"] if answer.status == 200 else []
    # Each peer answers, and tells of four verdicts.
    return bool(values) and values[0]["value"][1] == "15"


def test_a_killed_peer_raises_its_alerts_and_a_return_ends_them(new_cluster: Callable[..., PeerGroup], watched: Watch) -> None:
    cluster = new_cluster(3)
    collection = cluster[0].client.collection("docs")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}).status == 200
    assert collection.upsert([{"id": i, "vector": [i, 1]} for i in range(30)]).status == 200
    api = watched(cluster)
    wait_until(lambda: all_are_watched(api), "a look at all peers", 60, poll=0.2)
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
