# SPDX-License-Identifier: Apache-2.0
"""The examples in the manual run as written, and the assertions in them hold."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from manual.code_blocks import FRAMEWORKS_PAGE, code_blocks, examples, run_examples, run_shell
from support.peer_process import PeerProcess
from support.server_process import REPOSITORY, ServerProcess, binary_path

GUIDES = sorted(str(path.relative_to(REPOSITORY)) for path in (REPOSITORY / "docs/guides").glob("*.md"))
PAGES = [page for page in ("README.md", "docs/quick-start.md", *GUIDES) if page != FRAMEWORKS_PAGE and examples(page)]
# Text that the responses to a page's curl commands must contain.
EXPECTED_RESPONSES = {"README.md": '"name":"one"'}
# Shard keys need cluster mode.
CLUSTER_PAGES = {"docs/guides/multitenancy.md"}


@pytest.fixture
def server(new_server: Callable[..., Any]) -> ServerProcess:
    return new_server().start()


@pytest.mark.parametrize("page", PAGES)
def test_examples_run_in_order(page: str, new_server: Callable[..., Any]) -> None:
    server = new_server(kind=PeerProcess if page in CLUSTER_PAGES else ServerProcess).start()
    assert EXPECTED_RESPONSES.get(page, "") in run_examples(page, server)


def test_no_python_block_is_overlooked() -> None:
    assert {"README.md", "docs/quick-start.md", "docs/guides/hybrid-search.md"} <= set(PAGES)
    for page in ("README.md", "docs/quick-start.md", *GUIDES):
        extracted = [block for block in examples(page) if block.language == "python"]
        assert len(extracted) == (REPOSITORY / page).read_text(encoding="utf-8").count("```py"), page


def test_limits_reference_requests_are_accepted(server: ServerProcess) -> None:
    assert server.client.collection("docs").create({"vectors": {"size": 2, "distance": "Dot"}}).result
    assert '"max_disk_usage_percent":90' in run_examples("docs/reference/limits.md", server)
    assert server.client.get("/collections/docs").result["config"]["strict_mode_config"]["max_query_limit"] == 100


def test_cli_reference_commands_succeed(server: ServerProcess, tmp_path: Path) -> None:
    """Runs the commands that need only one server. The others are tested in tests/cli."""
    (tmp_path / "books.csv").write_text('id,title,year,vector\n17,Emma,1815,"[0.1, 0.9]"\n18,Ulysses,1922,"[0.9, 0.1]"\n')
    environment = {**os.environ, "QDRANTD_URL": server.url, "PATH": f"{binary_path().parent}:{os.environ['PATH']}"}
    lines = [line for block in code_blocks("docs/reference/cli.md") if block.language == "sh" for line in block.text.splitlines()]
    for command in ("import books", "status", "collections create", "collections show", "query books --id", "query books --vector",
                    "export books books.jsonl", "export books recent.csv", "export books vectors.npy"):
        (line,) = (line for line in lines if line.startswith(f"qdrantd {command}"))
        run_shell(line, tmp_path, environment)
