# SPDX-License-Identifier: Apache-2.0
"""A cluster peer as a process. It keeps its ports across restarts and exposes its view of the cluster."""

import contextlib
import fcntl
import functools
import json
import os
import random
import signal
import socket
import tempfile
from pathlib import Path

from support.rest_client import NoResponse
from support.server_process import ServerProcess
from support.waiting import wait_until

# This range is below the ephemeral ports, so that no outgoing connection takes the port of a stopped peer.
_PORTS = range(12000, 30000)
_allocated_ports: set[int] = set()
# This is half the default, so that an election takes one to two seconds.
TICK_MS = 50


@functools.cache
def _port_locks():
    """A file in which a process locks one byte for each of its ports, so that concurrent test runs never choose the same one."""
    return os.open(os.path.join(tempfile.gettempdir(), f"qdrantd-test-ports-{os.geteuid()}"), os.O_RDWR | os.O_CREAT, 0o600)


def reserve_port():
    """A free port that stays free while its owner is down."""
    while True:
        port = random.SystemRandom().choice(_PORTS)
        if port in _allocated_ports:
            continue
        with socket.socket() as probe:
            try:
                fcntl.lockf(_port_locks(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        _allocated_ports.add(port)
        return port


class PeerProcess(ServerProcess):
    """`uri` is the address that the peer advertises. With None, the member that admits the peer derives the address."""

    def __init__(self, directory, bootstrap=(), uri="own", reinit=False, peer_id=None, **options):
        super().__init__(directory, **options)
        self.reserved_http_port = self.new_port("http")
        self.p2p_port = self.new_port("p2p")
        self.uri = f"http://{self.host}:{self.p2p_port}/" if uri == "own" else uri
        self.bootstrap = list(bootstrap)
        self.reinit = reinit
        self.more_arguments = []
        self.settings = {
            "QDRANT__CLUSTER__ENABLED": "true",
            "QDRANT__CLUSTER__P2P__PORT": str(self.p2p_port),
            "QDRANT__CLUSTER__CONSENSUS__TICK_PERIOD_MS": str(TICK_MS),
            **self.settings,
        }
        if peer_id is not None:
            self.settings["QDRANT__CLUSTER__PEER_ID"] = str(peer_id)
        self._id = None

    def new_port(self, _purpose):
        return reserve_port()

    def choose_http_port(self):
        return self.reserved_http_port

    # -- life cycle ---------------------------------------------------------------------------

    def launch(self):
        self.arguments = list(self.more_arguments)
        if self.uri is not None:
            self.arguments += ["--uri", self.uri]
        if self.bootstrap:
            self.arguments += ["--bootstrap", ",".join(self.bootstrap)]
        if self.reinit:
            self.arguments += ["--reinit"]
        super().launch()
        self.client.api_key = self.settings.get("QDRANT__SERVICE__API_KEY")
        return self

    def wait_live(self, seconds=60.0):
        """Waits until HTTP is up, regardless of the cluster's state. Fails if the peer exits."""
        def responses():
            self.assert_running()
            try:
                return self.client.get("/healthz").status == 200
            except NoResponse:
                return False
        wait_until(responses, f"/healthz of {self.directory}", seconds, poll=0.02)
        return self

    def wait_ready(self, seconds=60.0):
        super().wait_ready(seconds)
        # Cache the peer id, so that it is available after the process has exited.
        assert self.id
        return self

    def pause(self):
        """Suspends the process, leaving its connections open. Waits for every thread to stop, which can take a moment on a busy machine."""
        self.process.send_signal(signal.SIGSTOP)
        wait_until(lambda: self._thread_states() <= {"T", "t"}, lambda: f"all threads are stopped: {self._thread_states()}", 30)

    def _thread_states(self):
        states = set()
        for thread in Path(f"/proc/{self.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                states.add((thread / "stat").read_text().rsplit(")", 1)[1].split()[0])
        return states

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    # -- cluster view -------------------------------------------------------------------------

    @property
    def p2p_uri(self):
        return f"http://{self.host}:{self.p2p_port}/"

    @property
    def id(self):
        if self._id is None:
            self._id = self.cluster()["peer_id"]
        return self._id

    def cluster(self):
        return self.client.get("/cluster").result

    def raft(self):
        return self.cluster()["raft_info"]

    def metadata_state(self):
        """Returns the applied index and the state hash of the metadata, both as strings."""
        state = self.client.get("/telemetry", details_level=1).result["cluster"]["status"]["metadata_state"]
        return state["index"], state["hash"]

    def collections(self, **query):
        return sorted(one["name"] for one in self.client.get("/collections", **query).result["collections"])

    def create(self, name, **query):
        body = {"vectors": {"size": 2, "distance": "Dot"}}
        return self.client.put(f"/collections/{name}", body, **query)

    def key(self, name, **query):
        return self.client.get(f"/cluster/metadata/keys/{name}", **query).result

    def set_key(self, name, value, **query):
        return self.client.put(f"/cluster/metadata/keys/{name}", raw=json.dumps(value), wait=True, **query)

    def remove_peer(self, peer_id, **query):
        return self.client.delete(f"/cluster/peer/{peer_id}", **query)
