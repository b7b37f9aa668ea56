# SPDX-License-Identifier: Apache-2.0
"""Runs the binary's CLI commands as a user would."""

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from support.rest_client import RestClient
from support.server_process import ServerProcess, binary_path

SECONDS = 60


class CommandLine:
    """Runs `qdrantd COMMAND …` against a server, in a separate working directory."""

    def __init__(self, server: ServerProcess, directory: Path) -> None:
        self.url = f"http://{server.host}:{server.http_port}"
        self.directory = directory

    def run(self, *words: str | Path, status: int = 0, stdin: str | None = None, url: str | None = None,
            **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs a command and asserts that it exits with `status`."""
        clean = {name: value for name, value in os.environ.items() if not name.startswith(("QDRANT", "http_proxy"))}
        done = subprocess.run([str(binary_path()), *map(str, words)], cwd=self.directory, text=True, input=stdin or "", capture_output=True,
                              timeout=SECONDS, env={**clean, "QDRANTD_URL": url or self.url, **variables})
        assert done.returncode == status, f"{words} ended with {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done

    def json(self, *words: str | Path, **more: Any) -> Any:
        return json.loads(self.run(*words, "--json", **more).stdout)

    def file(self, name: str, content: str | bytes) -> Path:
        path = self.directory / name
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path


def points_of(rest: RestClient, name: str) -> dict[Any, tuple[Any, Any]]:
    """Returns {id: (vector, payload)} for a whole collection."""
    found = rest.post(f"/collections/{name}/points/scroll", {"limit": 10_000, "with_vector": True}).result["points"]
    return {point["id"]: (point["vector"], point["payload"]) for point in found}
