#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The servers of the released versions, built from this repository's history, for tests of rolling upgrades.

Run this file to build those that are missing. They are kept in build/released, or in the directory that QDRANTD_RELEASED names.
"""

import os
import shutil
import subprocess
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
RELEASES = ("0c4783b", "09085ce")
DIRECTORY = Path(os.environ.get("QDRANTD_RELEASED", REPOSITORY / "build" / "released"))


def released_server(commit: str) -> Path:
    path = DIRECTORY / commit / "qdrantd"
    assert path.is_file(), f"the server of release {commit} is not at {path}: run tests/support/released_servers.py to build it"
    return path


def build(commit: str) -> None:
    """Builds a release with its own `./dev build`, and keeps only the program."""
    sources = DIRECTORY / commit / "sources"
    sources.mkdir(parents=True, exist_ok=True)
    archive = subprocess.run(["git", "archive", commit], cwd=REPOSITORY, stdout=subprocess.PIPE, check=False)
    if archive.returncode:
        raise SystemExit(f"commit {commit} is not in this clone; a shallow one needs `git fetch --unshallow`")
    subprocess.run(["tar", "-x", "-C", sources], input=archive.stdout, check=True)
    subprocess.run(["./dev", "build"], cwd=sources, check=True)
    (sources / "build" / "release" / "qdrantd").rename(DIRECTORY / commit / "qdrantd")
    shutil.rmtree(sources)


if __name__ == "__main__":
    for release in RELEASES:
        if not (DIRECTORY / release / "qdrantd").is_file():
            build(release)
