# SPDX-License-Identifier: Apache-2.0
"""Builds the program of each client into build/clients, with the packages that its lock file names.

A toolchain that is missing or too old fails the test and says what it wants. Packages come from the registries that the
user's own settings name, and stay in the caches that the toolchain has for them.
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
BUILT = REPOSITORY / "build" / "clients"


def run(command: list[str | Path], folder: Path, seconds: float) -> str:
    """Returns what the command wrote; a failure shows the end of it."""
    ended = subprocess.run(
        command, cwd=folder, text=True, errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, timeout=seconds * SLOWDOWN, check=False)
    assert ended.returncode == 0, f"{' '.join(map(str, command))} ended with {ended.returncode}\n{ended.stdout[-4000:]}"
    return ended.stdout


def need(program: str, *ask_version: str, at_least: tuple[int, int]) -> None:
    """Fails the test where a program is missing, or older than the client's packages allow."""
    wanted = f"{program} {'.'.join(map(str, at_least))} or newer"
    if shutil.which(program) is None:
        pytest.fail(f"the client needs {wanted}; there is none")
    told = run([program, *ask_version], SOURCES, 60)
    version = re.search(r"(\d+)\.(\d+)", told)
    assert version, f"{program} does not tell its version: {told}"
    if tuple(map(int, version.groups())) < at_least:
        pytest.fail(f"the client needs {wanted}, this is {version.group()}")


def folder_of(language: str) -> Path:
    folder = BUILT / language
    folder.mkdir(parents=True, exist_ok=True)
    return folder


@functools.cache
def python() -> list[str | Path]:
    """The client is among the packages of the tests."""
    return [sys.executable, SOURCES / "python" / "client_check.py"]


@functools.cache
def javascript() -> Path:
    """The folder with the programs and their packages."""
    need("node", "--version", at_least=(20, 18))
    need("npm", "--version", at_least=(9, 0))
    source, folder = SOURCES / "javascript", folder_of("javascript")
    lock, installed = source / "package-lock.json", folder / "installed.json"
    if not installed.exists() or installed.read_bytes() != lock.read_bytes():
        for name in ("package.json", lock.name):
            shutil.copy(source / name, folder)
        # Without peers: the one there is, the compiler of TypeScript, is not for running.
        run(["npm", "ci", "--omit=peer", "--ignore-scripts", "--no-audit", "--no-fund"], folder, 300)
        shutil.copy(lock, installed)
    for program in source.glob("*.mjs"):
        shutil.copy(program, folder)
    return folder


@functools.cache
def go() -> list[str | Path]:
    need("go", "version", at_least=(1, 24))
    program = folder_of("go") / "client-check"
    run(["go", "mod", "download"], SOURCES / "go", 300)
    run(["go", "build", "-o", program, "."], SOURCES / "go", 900)
    return [program]


@functools.cache
def rust() -> list[str | Path]:
    need("cargo", "--version", at_least=(1, 88))
    folder = folder_of("rust")
    run(["cargo", "build", "--locked", "--target-dir", folder], SOURCES / "rust", 1800)
    return [folder / "debug" / "client-check"]


@functools.cache
def java() -> list[str | Path]:
    need("javac", "-version", at_least=(17, 0))
    need("mvn", "--version", at_least=(3, 6))
    source, folder = SOURCES / "java", folder_of("java")
    libraries, classes, fetched = folder / "libraries", folder / "classes", folder / "fetched.xml"
    if not fetched.exists() or fetched.read_bytes() != (source / "pom.xml").read_bytes():
        shutil.rmtree(libraries, ignore_errors=True)
        run(["mvn", "-B", "-q", "dependency:copy-dependencies", f"-DoutputDirectory={libraries}"], source, 600)
        shutil.copy(source / "pom.xml", fetched)
    run(["javac", "--release", "17", "-cp", f"{libraries}/*", "-d", classes, "ClientCheck.java"], source, 300)
    return ["java", "-cp", f"{classes}:{libraries}/*", "ClientCheck"]
