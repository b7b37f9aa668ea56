# SPDX-License-Identifier: Apache-2.0
"""The container entrypoint script restarts the server in recovery mode if it was killed while loading its data."""

import os
import signal
import subprocess

import pytest

from support.rest_client import NoResponse
from support.server_process import REPOSITORY, ServerProcess
from support.waiting import wait_until


class EntrypointServer(ServerProcess):
    """Runs the server as a child of the entrypoint script, as in the container."""

    prefix = (str(REPOSITORY / "docker" / "entrypoint.sh"),)

    def server_pid(self):
        children = subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, text=True, check=False).stdout.split()
        return int(children[0]) if children else None


@pytest.fixture
def start_server(new_server):
    """Returns a function that starts a server with one collection. If `initializes` is false, the server cannot write its init marker file."""
    created = []

    def make(initializes, allowed=True):
        server = new_server(kind=EntrypointServer)
        server.settings["QDRANT_ALLOW_RECOVERY_MODE"] = str(allowed).lower()
        if not initializes:
            server.settings["QDRANT_INIT_FILE_PATH"] = str(server.directory / "nowhere" / "mark")
        server.start()
        created.append(server)
        assert server.client.put("/collections/c", {"vectors": {"size": 2, "distance": "Dot"}}).result is True
        return server
    yield make
    for server in created:
        if server.running():
            server.stop()


def test_kill_during_loading_restarts_in_recovery_mode(start_server):
    server = start_server(initializes=False)
    before = server.server_pid()
    os.kill(before, signal.SIGKILL)

    def responds():
        try:
            return server.server_pid() != before and server.client.post("/collections/c/points/count", {})
        except NoResponse:
            return None
    wait_until(responds, "the server responds again", 20).expect_error(500, "Failed to count,  ")
    assert "Qdrant is loaded in recovery mode: " in server.log_text()
    # The script restarts the server only once.
    os.kill(server.server_pid(), signal.SIGKILL)
    assert server.wait_exit() == 137


def test_no_restart_after_startup_or_without_recovery_mode(start_server):
    for options in ({"initializes": True}, {"initializes": False, "allowed": False}):
        server = start_server(**options)
        if options["initializes"]:
            wait_until((server.directory / ".qdrant-initialized").exists, "the init marker file exists")
        os.kill(server.server_pid(), signal.SIGKILL)
        assert server.wait_exit() == 137


@pytest.mark.parametrize("signal_number", [signal.SIGTERM, signal.SIGINT])
def test_signals_reach_the_server(start_server, signal_number):
    server = start_server(initializes=True)
    server.client.close()
    server.process.send_signal(signal_number)
    assert server.wait_exit() == 0
    assert "stopped" in server.log_text()
