# SPDX-License-Identifier: Apache-2.0
"""`GET /metrics` as Prometheus parses it, and the dashboard and alerts in `docker/` that depend on it."""

import json
import re
import subprocess
from typing import Any, Iterator

import pytest
import yaml
from qdrant_client import QdrantClient

from support.certificates import CertificateAuthority
from support.peer_process import PeerProcess
from support.rest_client import RestClient
from support.server_process import REPOSITORY, free_port
from support.waiting import wait_until

RULES = REPOSITORY / "docker" / "prometheus" / "alerts.yml"
RULES_TESTS = [str(RULES.with_name(name)) for name in ("alerts_test.yml", "alerts_long_outage_test.yml")]
DASHBOARD = REPOSITORY / "docker" / "grafana" / "qdrantd.json"
KEY = "a key that nobody guesses, of 32 bytes"
# Prometheus generates these metrics itself.
PROMETHEUS_METRICS = {"up"}
LINT_FOUND = 3
# JSON would escape this name in a way that Prometheus does not accept.
NAME = "a\tb"


def promtool(*arguments: str, text: str | None = None) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["promtool", *arguments], input=text, capture_output=True, text=True, check=False, timeout=60)


def names_in(expression: str) -> set[str]:
    """Returns the metric names that a query uses."""
    stripped = re.sub(r'"[^"]*"', "", expression)  # strings can contain braces
    stripped = re.sub(r"\{[^}]*\}|\[[^\]]*\]", " ", stripped)
    stripped = re.sub(r"\b(by|without|on|ignoring)\s*\([^)]*\)", " ", stripped)
    return set(re.findall(r"\b[a-z][a-z0-9_]*\b(?!\s*\()", stripped)) - {"and", "or", "unless"}


def test_names_are_found_in_queries() -> None:
    assert names_in('sum by (le) (rate(a_b{c="/{d}/e"}[5m])) / on (x) f and g > 0.5') == {"a_b", "f", "g"}


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The metrics page of a peer that has served point requests over REST and gRPC."""
    port = free_port()
    settings = {"QDRANT__SERVICE__API_KEY": KEY, "QDRANT__SERVICE__METRICS_PORT": str(port),
                "QDRANT__STORAGE__QUOTAS__ENABLED": "true", "QDRANT__STORAGE__QUOTAS__MAX_DISK_USAGE_PERCENT": "100"}
    # Some metrics exist only with a certificate or a backup target.
    ca = CertificateAuthority(tmp_path_factory.mktemp("certificates"))
    settings |= ca.settings(ca.issue("peer"), QDRANT__CLUSTER__P2P__ENABLE_TLS="true",
                            QDRANT__BACKUPS__FOLDER=str(tmp_path_factory.mktemp("backups")))
    peer: Any = PeerProcess(tmp_path_factory.mktemp("monitoring"), settings=settings)
    try:
        peer.start()
        collection = peer.client.collection(NAME)
        collection.create({"vectors": {"size": 2, "distance": "Dot"}})
        collection.upsert([{"id": 1, "vector": [1, 2]}])
        assert peer.client.post(f"{collection.path}/points/query", {"query": [1, 1]}).status == 200
        assert peer.client.post(f"{collection.path}/snapshots").status == 200
        grpc = QdrantClient(host=peer.host, port=peer.http_port, grpc_port=peer.grpc_port, prefer_grpc=True, https=False, api_key=KEY,
                            check_compatibility=False)
        assert grpc.count(NAME).count == 1
        grpc.close()
        metrics_client = RestClient(peer.host, port)
        assert RestClient(peer.host, peer.http_port).get("/metrics").status == 401
        assert metrics_client.get("/collections").status == 404
        # Cluster health is evaluated every two seconds.
        wait_until(lambda: "qdrantd_cluster_health" in metrics_client.get("/metrics").text, "the first health evaluation", 20)
        yield metrics_client.get("/metrics").text
        assert peer.stop() == 0
    finally:
        peer.kill()


def test_prometheus_parses_the_metrics_page(page: str) -> None:
    checked = promtool("check", "metrics", text=page)
    # Metric names inherited from Qdrant are fixed. Our own names must follow Prometheus's conventions.
    assert checked.returncode in (0, LINT_FOUND), checked.stderr
    ours = [line for line in checked.stderr.splitlines() if line.startswith("qdrantd_")]
    assert not ours
    assert f'collection_points{{id="{NAME}"}} 1' in page.splitlines()
    assert 'rest_responses_total{method="PUT",endpoint="/collections/{collection_name}/points",status="200"} 1' in page.splitlines()
    assert 'grpc_responses_total{endpoint="/qdrant.Points/Count",status="0"} 1' in page.splitlines()


def test_dashboard_and_alerts_use_only_existing_metrics(page: str) -> None:
    available = set(re.findall(r"^([a-z_0-9]+)[ {]", page, re.MULTILINE)) | PROMETHEUS_METRICS
    rules = [rule["expr"] for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]]
    panels = json.loads(DASHBOARD.read_text())["panels"]
    queries = [target["expr"] for panel in panels for target in panel.get("targets", [])]
    assert len(rules) > 5 and len(queries) > 20
    for query in rules + queries:
        assert names_in(query) <= available, query


def test_alerts_fire_when_they_should() -> None:
    for arguments in (("check", "rules", str(RULES)), ("test", "rules", *RULES_TESTS)):
        done = promtool(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
