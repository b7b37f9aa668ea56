# SPDX-License-Identifier: Apache-2.0
"""The peers of one run as real processes, each with its own network namespace and its own small file system."""

import contextlib
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.file_systems import tmpfs
from support.peer_group import PeerGroup
from support.peer_network import NetworkedPeer, network
from support.rest_client import RestResponse, NoResponse, RestClient
from support.waiting import wait_until

PEERS_MAX = 4
FIRST_PEER_ID = 100
DISK_MIB = 400
READY_SECONDS = 90
REQUEST_SECONDS = 30

Peer = NetworkedPeer


@dataclass(frozen=True)
class ClusterConfig:
    peers: int
    replication_factor: int
    shards: int
    autopilot: bool
    writes_without_quorum: bool
    log_tail_mb: int


@dataclass
class Response:
    """`status` is 0 if no response arrived. A request that was not `sent` certainly had no effect."""

    status: int
    result: Any = None
    error: str = ""
    sent: bool = True
    explain: Any = None

    @property
    def ok(self) -> bool:
        return self.status == 200

    def __str__(self) -> str:
        return f"{self.status} {self.error}".strip()


def call(peer: Peer, method: str, path: str, body: Any = None, seconds: float = REQUEST_SECONDS, **query: Any) -> Response:
    """Sends one request on a new connection and never repeats it."""
    client = RestClient(peer.host, peer.reserved_http_port, timeout=seconds, retry=False)
    try:
        raw: RestResponse = client.request(method, path, body, **query)
    except NoResponse as failure:
        return Response(0, error=repr(failure.__cause__), sent=not isinstance(failure.__cause__, ConnectionRefusedError))
    finally:
        client.close()
    if raw.status != 200:
        return Response(raw.status, error=raw.text[:400])
    if not raw.body.startswith(b"{"):
        return Response(200, raw.text)
    document = raw.json
    return Response(200, document.get("result", document), explain=document.get("explain"))


class Testbed:
    """`members` are the peers of the cluster. Clients use only the `serving` ones, which have been ready since their last start."""

    def __init__(self, directory: Path, config: ClusterConfig, stack: contextlib.ExitStack) -> None:
        self.config = config
        self.net = stack.enter_context(network(PEERS_MAX))
        self.members: list[Peer] = []
        self.serving: set[Peer] = set()
        self.impaired: set[Peer] = set()
        self.all_peers: list[Peer] = []
        self._directory, self._stack = directory, stack
        self._lock = threading.Lock()
        (directory / "backups").mkdir()

    def form(self) -> None:
        self.add_peer()
        with ThreadPoolExecutor(PEERS_MAX) as pool:
            list(pool.map(lambda _: self.add_peer(), range(self.config.peers - 1)))
        self.members.sort(key=peer_id)
        PeerGroup(None).wait_formed(self.members, len(self.members))

    def add_peer(self) -> Peer | None:
        """Starts a new peer and waits until it is ready. Returns None if the network has no host left."""
        with self._lock:
            place = len(self.all_peers)
            if place == PEERS_MAX:
                return None
            directory = self._directory / f"peer{FIRST_PEER_ID + place}"
            disk = self._stack.enter_context(tmpfs(directory / "disk", DISK_MIB))
            contacts = sorted(self.members, key=lambda member: member in self.impaired)
            peer = Peer(directory, self.net, place, storage=disk / "storage", peer_id=FIRST_PEER_ID + place, settings=self._settings(),
                        bootstrap=[member.p2p_uri for member in contacts])
            self._stack.callback(peer.kill)
            self.all_peers.append(peer)
        self.start(peer)
        self.members.append(peer)
        return peer

    def start(self, peer: Peer) -> None:
        def ready() -> bool:
            peer.assert_running()
            return call(peer, "GET", "/readyz").ok
        peer.launch()
        wait_until(ready, f"peer {peer_id(peer)} is ready", READY_SECONDS, poll=0.2)
        self.serving.add(peer)

    def _settings(self) -> dict[str, str]:
        settings = {
            "BACKUPS__FOLDER": self._directory / "backups",
            "CLUSTER__AUTOPILOT__ENABLED": str(self.config.autopilot).lower(),
            "CLUSTER__AUTOPILOT__GRACE_SEC": 2,
            "CLUSTER__CONSENSUS__BOOTSTRAP_TIMEOUT_SEC": READY_SECONDS,
            "CLUSTER__REPLICATION__LOG_TAIL_MB": self.config.log_tail_mb,
            "CLUSTER__REPLICATION__WITHOUT_MAJORITY": "stand_in" if self.config.writes_without_quorum else "refuse",
            "STORAGE__WAL__WAL_CAPACITY_MB": 4,
        }
        return {f"QDRANT__{name}": str(value) for name, value in settings.items()}


def peer_id(peer: Peer) -> int:
    return FIRST_PEER_ID + int(peer.place)


def fill_disk(peer: Peer) -> None:
    """Shrinks the file system to what it holds. The kernel refuses that if the peer has written more in the meantime."""
    disk = peer.storage.parent
    wait_until(lambda: _resize(disk, shutil.disk_usage(disk).used), f"{disk} shrinks")


def free_disk(peer: Peer) -> None:
    assert _resize(peer.storage.parent, DISK_MIB << 20), f"{peer.storage.parent} could not be enlarged again"


def _resize(disk: Path, size_bytes: int) -> bool:
    return subprocess.run(["mount", "-o", f"remount,size={size_bytes}", str(disk)], capture_output=True, check=False).returncode == 0
