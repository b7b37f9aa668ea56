# SPDX-License-Identifier: Apache-2.0
"""Builds the test program of each client in build/clients, with the dependencies pinned in its lock file.

If a toolchain is missing or too old, the test fails and names the required version. Dependencies come from the registries that the user
has configured, and stay in each toolchain's own cache.
"""

from __future__ import annotations

import functools
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support.server_process import REPOSITORY
from support.waiting import SLOWDOWN

SOURCES = Path(__file__).resolve().parent
BUILD_DIRECTORY = REPOSITORY / "build" / "clients"


def run(command: list[str | Path], directory: Path, seconds: float) -> str:
    """Runs a command and returns its output. On failure, the assertion message shows the end of the output."""
    result = subprocess.run(
        command, cwd=directory, text=True, errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, timeout=seconds * SLOWDOWN, check=False)
    assert result.returncode == 0, f"{' '.join(map(str, command))} exited with status {result.returncode}\n{result.stdout[-4000:]}"
    return result.stdout


def require_tool(program: str, *version_arguments: str, at_least: tuple[int, int]) -> None:
    """Fails the test if a program is missing or older than the client's dependencies require."""
    required = f"{program} {'.'.join(map(str, at_least))} or newer"
    if shutil.which(program) is None:
        pytest.fail(f"the client requires {required}, but it is not installed")
    output = run([program, *version_arguments], SOURCES, 60)
    version = re.search(r"(\d+)\.(\d+)", output)
    assert version, f"cannot parse the version of {program}: {output}"
    if tuple(map(int, version.groups())) < at_least:
        pytest.fail(f"the client requires {required}, but version {version.group()} is installed")


def build_directory(language: str) -> Path:
    directory = BUILD_DIRECTORY / language
    directory.mkdir(parents=True, exist_ok=True)
    return directory


@functools.cache
def python() -> list[str | Path]:
    """Needs no build, because the Python client is already in the test environment."""
    return [sys.executable, SOURCES / "python" / "client_check.py"]


@functools.cache
def javascript() -> Path:
    """Returns the directory that contains the scripts and their npm packages."""
    require_tool("node", "--version", at_least=(20, 18))
    require_tool("npm", "--version", at_least=(9, 0))
    source, directory = SOURCES / "javascript", build_directory("javascript")
    lock, installed = source / "package-lock.json", directory / "installed.json"
    if not installed.exists() or installed.read_bytes() != lock.read_bytes():
        for name in ("package.json", lock.name):
            shutil.copy(source / name, directory)
        # The only peer dependency is the TypeScript compiler, which is not needed at run time.
        run(["npm", "ci", "--omit=peer", "--ignore-scripts", "--no-audit", "--no-fund"], directory, 300)
        shutil.copy(lock, installed)
    for program in source.glob("*.mjs"):
        shutil.copy(program, directory)
    return directory


@functools.cache
def go() -> list[str | Path]:
    require_tool("go", "version", at_least=(1, 24))
    program = build_directory("go") / "client-check"
    run(["go", "mod", "download"], SOURCES / "go", 300)
    run(["go", "build", "-o", program, "."], SOURCES / "go", 900)
    return [program]


@functools.cache
def rust() -> list[str | Path]:
    require_tool("cargo", "--version", at_least=(1, 88))
    directory = build_directory("rust")
    run(["cargo", "build", "--locked", "--target-dir", directory], SOURCES / "rust", 1800)
    return [directory / "debug" / "client-check"]


@functools.cache
def java() -> list[str | Path]:
    require_tool("javac", "-version", at_least=(17, 0))
    require_tool("mvn", "--version", at_least=(3, 6))
    source, directory = SOURCES / "java", build_directory("java")
    libraries, classes, fetched = directory / "libraries", directory / "classes", directory / "fetched.xml"
    if not fetched.exists() or fetched.read_bytes() != (source / "pom.xml").read_bytes():
        shutil.rmtree(libraries, ignore_errors=True)
        run(["mvn", "-B", "-q", "dependency:copy-dependencies", f"-DoutputDirectory={libraries}"], source, 600)
        shutil.copy(source / "pom.xml", fetched)
    run(["javac", "--release", "17", "-cp", f"{libraries}/*", "-d", classes, "ClientCheck.java"], source, 300)
    return ["java", "-cp", f"{classes}:{libraries}/*", "ClientCheck"]
