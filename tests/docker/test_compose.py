# SPDX-License-Identifier: Apache-2.0
"""Checks compose.yaml without a Docker daemon.

The file must be consistent, and its commands must form a cluster when they run as processes under the host names of their services.
"""

import itertools
import os
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from support.peer_group import PeerGroup
from support.peer_network import NetworkedPeer, network
from support.server_process import REPOSITORY

COMPOSE = REPOSITORY / "docker" / "compose.yaml"
SERVICE_KEYS = {"image", "build", "restart", "stop_grace_period", "depends_on", "command", "environment", "ports", "volumes"}
AS_ROOT = [] if os.geteuid() == 0 else ["sudo", "-n"]
HOST = re.compile(r"^http://([a-z0-9_]+):6335$")


@pytest.fixture(scope="module")
def compose():
    return yaml.safe_load(COMPOSE.read_text())


def arguments(service):
    """Returns the server flags of a service as a dictionary."""
    words = service["command"]
    assert words[0] == "./qdrant"
    return dict(zip(words[1::2], words[2::2], strict=True))


def test_only_known_keys_are_used(compose):
    # Compose 1.29 in Debian 12 rejects the top-level key `name`.
    assert set(compose) == {"x-peer", "services", "volumes"}
    assert len(compose["services"]) == 3
    for service in compose["services"].values():
        assert set(service) <= SERVICE_KEYS
        assert service["image"] == "qdrantd" and service["restart"] == "unless-stopped"
        assert service["environment"] == {"QDRANT__CLUSTER__ENABLED": "true"}


def test_one_service_builds_the_image(compose):
    built, = [service["build"] for service in compose["services"].values() if "build" in service]
    context = (COMPOSE.parent / built["context"]).resolve()
    assert context == REPOSITORY and (context / built["dockerfile"]).is_file()


def test_each_peer_has_its_own_named_volumes(compose):
    mounts = [mount.split(":") for service in compose["services"].values() for mount in service["volumes"]]
    assert sorted(name for name, _ in mounts) == sorted(compose["volumes"]), "a volume is shared, not declared or not used"
    for service in compose["services"].values():
        assert sorted(mount.split(":")[1] for mount in service["volumes"]) == ["/qdrant/snapshots", "/qdrant/storage"]


def test_only_rest_is_published(compose):
    ports = [port.rsplit(":", 1) for service in compose["services"].values() for port in service["ports"]]
    assert {container_port for _, container_port in ports} == {"6333"}, "port 6335 is for peer-to-peer traffic and must not be published"
    assert len({host_port for host_port, _ in ports}) == 3


def test_uris_use_the_service_names(compose):
    for name, service in compose["services"].items():
        flags = arguments(service)
        assert HOST.match(flags["--uri"]).group(1) == name
        if "--bootstrap" in flags:
            assert HOST.match(flags["--bootstrap"]).group(1) in compose["services"]
            assert list(service["depends_on"].values()) == [{"condition": "service_healthy"}]
    assert sum("--bootstrap" in arguments(service) for service in compose["services"].values()) == 2


@pytest.fixture
def named_network():
    """Returns a function that lets the hosts of a network resolve each other by service name."""
    directories = []

    def name_hosts(net, names):
        lines = "".join(f"{net.address(host)} {name}\n" for host, name in enumerate(names))
        for host in net.hosts:
            directory = Path("/etc/netns") / net.name(host)
            subprocess.run([*AS_ROOT, "mkdir", "-p", str(directory)], check=True)
            directories.append(directory)
            subprocess.run([*AS_ROOT, "tee", str(directory / "hosts")], input=f"127.0.0.1 localhost\n{lines}", text=True,
                           stdout=subprocess.DEVNULL, check=True)
    yield name_hosts
    for directory in directories:
        subprocess.run([*AS_ROOT, "rm", "-r", str(directory)], check=True)


def test_commands_form_a_cluster(compose, named_network, new_server):
    names, places = list(compose["services"]), itertools.count()
    with network(3) as net:
        named_network(net, names)

        def make(kind, name):
            flags = arguments(compose["services"][name])
            bootstrap = [flags["--bootstrap"]] if "--bootstrap" in flags else []
            return new_server(kind=kind, net=net, place=next(places), uri=flags["--uri"], bootstrap=bootstrap)
        group = PeerGroup(lambda kind, bootstrap, name: make(kind, name), kind=NetworkedPeer)
        for name in names:
            group.add(name=name).launch().wait_live()
        group.wait_formed()
        assert sorted(one["uri"] for one in group[0].cluster()["peers"].values()) == [f"http://{name}:6335/" for name in names]
        # Restart all peers at once with their data, as `docker compose restart` does.
        for peer in group:
            peer.stop()
        for peer in group:
            peer.launch()
        for peer in group:
            peer.wait_ready()
        group.wait_formed()
        for peer in group:
            peer.kill()
