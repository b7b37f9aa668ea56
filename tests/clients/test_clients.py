# SPDX-License-Identifier: Apache-2.0
"""Runs the official clients, installed from their package registries, against the server.

Every client has a program with the same three scenarios: `search` (filters, dense and sparse vectors, hybrid fusion), `changes`
(scrolling, payload updates, deletes) and `service` (collection info, aliases, snapshots, errors).
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import programs
import pytest

from support.server_process import ServerProcess

Command = list[str | Path]
Ports = tuple[str, str]

# The command line of each client's program, given the REST and gRPC ports. The collection and the scenario are appended.
CLIENTS: dict[str, Callable[[Ports], Command]] = {
    "python-rest": lambda ports: [*programs.python(), "rest", *ports],
    "python-rest-async": lambda ports: [*programs.python(), "rest-async", *ports],
    "python-grpc": lambda ports: [*programs.python(), "grpc", *ports],
    "python-grpc-async": lambda ports: [*programs.python(), "grpc-async", *ports],
    "javascript-rest": lambda ports: ["node", programs.javascript() / "rest.mjs", ports[0]],
    "javascript-grpc": lambda ports: ["node", programs.javascript() / "grpc.mjs", ports[1]],
    "go": lambda ports: [*programs.go(), ports[1]],
    "java": lambda ports: [*programs.java(), ports[1]],
    "rust": lambda ports: [*programs.rust(), f"http://127.0.0.1:{ports[1]}"],
}
# The dependencies of these clients take minutes to compile.
SLOW_TO_BUILD = ("rust",)


def run_scenario(client: str, scenario: str, server: ServerProcess, directory: Path) -> None:
    command = CLIENTS[client]((str(server.http_port), str(server.grpc_port)))
    programs.run([*command, f"{client}-{scenario}", scenario], directory, 120)
    server.assert_running()


@pytest.mark.parametrize("client", [
    pytest.param(client, marks=[pytest.mark.deep] if client in SLOW_TO_BUILD else []) for client in CLIENTS])
def test_search(client: str, shared_server: ServerProcess, tmp_path: Path) -> None:
    run_scenario(client, "search", shared_server, tmp_path)


@pytest.mark.deep
@pytest.mark.parametrize("scenario", ["changes", "service"])
@pytest.mark.parametrize("client", CLIENTS)
def test_other_scenarios(client: str, scenario: str, shared_server: ServerProcess, tmp_path: Path) -> None:
    run_scenario(client, scenario, shared_server, tmp_path)
