# SPDX-License-Identifier: Apache-2.0
"""The image and docker/compose.yaml on a real container engine: three peers survive a kill and a full down and up."""

import subprocess
import sys

import pytest

from support.bare_root import AS_ROOT
from support.container_engine import ContainerEngine
from support.curl_client import CurlClient
from support.server_process import REPOSITORY, binary_path
from support.waiting import wait_until

COMPOSE = REPOSITORY / "docker" / "compose.yaml"
PACKAGE = REPOSITORY / "cmake" / "packaging" / "package.py"


@pytest.fixture
def engine(distributions, tmp_path):
    """A container engine with a locally built base image, so that no registry is needed."""
    with ContainerEngine(tmp_path) as engine:
        base = tmp_path / "base.tar"
        subprocess.run([*AS_ROOT, "tar", "-C", distributions("bookworm").directory, "-cf", base, "."], check=True)
        engine.run("docker", "import", base, "debian:bookworm-slim")
        yield engine


@pytest.mark.deep
def test_three_peer_cluster_survives_a_kill_and_a_restart(engine, tmp_path, print_result, stopwatch):
    elapsed = stopwatch()
    engine.run(sys.executable, PACKAGE, "image", "--binary", binary_path(), "--out", tmp_path / "packages")
    print_result(f"the image is built after {elapsed()}")
    clients = [CurlClient(engine.inside, port) for port in (6333, 6343, 6353)]

    def compose(*arguments):
        return engine.run("docker-compose", "-f", COMPOSE, *arguments)

    def wait_for_cluster():
        def formed():
            return all(client.ready() and len(client.request("GET", "/cluster")["peers"]) == 3 for client in clients)
        wait_until(formed, lambda: compose("logs", "--tail", "30"), 90, poll=0.2)

    def wait_for_all_points():
        wait_until(lambda: [client.count("first") for client in clients] == [300] * 3, "every peer has all points", 30, poll=0.2)
    try:
        compose("up", "--detach", "--no-build")
        wait_for_cluster()
        print_result(f"three peers are ready after {elapsed()}")
        clients[0].request("PUT", "/collections/first", {"vectors": {"size": 2, "distance": "Cosine"}, "shard_number": 3, "replication_factor": 2})
        clients[1].request("PUT", "/collections/first/points?wait=true", {"points": [{"id": number, "vector": [number, 1]} for number in range(300)]})

        killed = compose("ps", "-q", "qdrant_node_3").strip()
        # Kill the process directly. The engine would treat `docker kill` as an intentional stop and not restart the container.
        engine.run("kill", "-9", engine.run("docker", "inspect", "-f", "{{.State.Pid}}", killed).strip())
        wait_until(lambda: engine.run("docker", "inspect", "-f", "{{.RestartCount}}", killed).strip() == "1", "the killed peer is restarted", 30)
        wait_for_cluster()
        wait_for_all_points()

        compose("down")
        compose("up", "--detach", "--no-build")
        wait_for_cluster()
        wait_for_all_points()
        for container in compose("ps", "-q").split():
            wait_until(lambda one=container: engine.run("docker", "inspect", "-f", "{{.State.Health.Status}}", one).strip() == "healthy",
                       "the container is healthy", 60, poll=0.5)
    finally:
        compose("down", "--volumes")
