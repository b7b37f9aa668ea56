# SPDX-License-Identifier: Apache-2.0
"""Fixtures that run the CLI against a shared server."""

import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from support.command_line import CommandLine
from support.faulty_proxy import FaultyProxy
from support.rest_client import RestClient
from support.server_process import ServerProcess


@pytest.fixture
def rest(shared_server: ServerProcess) -> Iterator[RestClient]:
    """A client for the shared server. All collections are deleted after the test."""
    yield shared_server.client
    for collection in shared_server.client.get("/collections").result["collections"]:
        shared_server.client.collection(collection["name"]).drop()


@pytest.fixture
def cli(shared_server: ServerProcess, rest: RestClient, tmp_path: Path) -> CommandLine:
    return CommandLine(shared_server, tmp_path)


@pytest.fixture
def cli_of(tmp_path: Path) -> Callable[[ServerProcess], CommandLine]:
    return lambda server: CommandLine(server, tmp_path)


@pytest.fixture
def proxy(shared_server: ServerProcess) -> Iterator[FaultyProxy]:
    """A proxy in front of the shared server that can reject writes."""
    server = FaultyProxy(shared_server)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    yield server
    server.shutdown()
    thread.join()
    server.server_close()
