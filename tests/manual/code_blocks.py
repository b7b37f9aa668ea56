# SPDX-License-Identifier: Apache-2.0
"""Extracts the code blocks of a page of the manual and runs them against a test server."""

import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.server_process import REPOSITORY, ServerProcess

FENCE = re.compile(r"^( *)```(\w+)\n(.*?)^\1```$", re.DOTALL | re.MULTILINE)
REST_ADDRESS = "localhost:6333"
GRPC_ADDRESS = "localhost:6334"
# Its examples need the packages of tests/integrations, so a test there runs them.
FRAMEWORKS_PAGE = "docs/guides/frameworks.md"


@dataclass(frozen=True)
class CodeBlock:
    language: str
    first_line: int
    text: str

    @property
    def is_example(self) -> bool:
        """Python blocks are run, and so are shell blocks that send requests to the local server with curl."""
        return self.language == "python" or (self.language == "sh" and self.text.startswith("curl ") and REST_ADDRESS in self.text)


def code_blocks(page: str) -> list[CodeBlock]:
    markdown = (REPOSITORY / page).read_text(encoding="utf-8")
    return [CodeBlock(match[2], markdown.count("\n", 0, match.start(3)) + 1, re.sub(f"(?m)^{match[1]}", "", match[3]))
            for match in FENCE.finditer(markdown)]


def examples(page: str) -> list[CodeBlock]:
    return [block for block in code_blocks(page) if block.is_example]


def run_shell(script: str, directory: Path, environment: dict[str, str] | None = None) -> str:
    done = subprocess.run(["bash", "-euc", script], cwd=directory, env=environment, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
    return done.stdout


def run_examples(page: str, server: ServerProcess) -> str:
    """Runs the examples in order, with one Python namespace, and returns the responses that curl printed."""
    namespace: dict[str, Any] = {"__name__": "example"}
    responses = ""
    for block in examples(page):
        text = block.text.replace(REST_ADDRESS, f"{server.host}:{server.http_port}").replace(GRPC_ADDRESS, f"{server.host}:{server.grpc_port}")
        if block.language == "python":
            # The padding makes a traceback point at the right line of the page.
            exec(compile("\n" * (block.first_line - 1) + text, str(REPOSITORY / page), "exec"), namespace)
        else:
            output = run_shell(text, server.directory)
            assert '"error"' not in output, f"{page}:{block.first_line}\n{output}"
            responses += output
    return responses
