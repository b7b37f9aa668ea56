# SPDX-License-Identifier: Apache-2.0
"""Fixtures that package the server under test and provide minimal distribution root file systems to install it in."""

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

from support.bare_root import BareRoot
from support.server_process import REPOSITORY, binary_path


@pytest.fixture(scope="session")
def new_package(tmp_path_factory):
    """`new_package("deb", version="0.0.1")` returns the path of the package. Each package is built once per session."""
    created = {}

    def make(kind, version="1.0.0"):
        if (kind, version) not in created:
            out = tmp_path_factory.mktemp("packages")
            result = subprocess.run([sys.executable, REPOSITORY / "cmake" / "packaging" / "package.py", kind, "--binary", binary_path(),
                                     "--version", version,
                                     "--out", out], capture_output=True, text=True, check=False)
            assert result.returncode == 0, result.stdout + result.stderr
            created[kind, version], = out.iterdir()
        return created[kind, version]
    return make


@pytest.fixture(scope="session")
def distributions(tmp_path_factory):
    """Returns a function that bootstraps a minimal Debian or Ubuntu root, once per release.

    QDRANTD_BARE_ROOTS can name a directory of prebuilt roots, with one subdirectory per release.
    """
    prebuilt, created = os.environ.get("QDRANTD_BARE_ROOTS"), {}

    def root(suite):
        if prebuilt and (Path(prebuilt) / suite).is_dir():
            return BareRoot(Path(prebuilt) / suite)
        if suite not in created:
            created[suite] = BareRoot.make(tmp_path_factory.mktemp("roots") / suite, suite)
        return created[suite]
    yield root
    for one in created.values():
        one.remove()


@pytest.fixture
def bare_root(distributions, tmp_path):
    """`bare_root("bookworm")` returns a private copy of that root for one test."""
    copies = []

    def copy(suite):
        copies.append(distributions(suite).copy(tmp_path / suite))
        return copies[-1]
    yield copy
    for one in copies:
        one.remove()


@pytest.fixture
def stopwatch():
    """`elapsed = stopwatch()` starts a timer, and `elapsed()` returns the time since then as text."""
    def start():
        start_time = time.monotonic()
        return lambda: f"{time.monotonic() - start_time:.0f} s"
    return start
