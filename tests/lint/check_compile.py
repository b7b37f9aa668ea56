# SPDX-License-Identifier: Apache-2.0
"""Checks that run a compiler front end: clang-format, and whether each public header is self-contained."""

from __future__ import annotations

import concurrent.futures
import pathlib
import re
import subprocess

from sources import Finding, Tree

COMPILER = "clang++-22"
FORMAT = "clang-format-14"


def run(command: list[str], cwd: pathlib.Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)


def check_format(tree: Tree, jobs: int) -> list[Finding]:
    names = tree.cpp()
    groups = [group for group in (names[i::jobs] for i in range(jobs)) if group]
    findings = []
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for result in pool.map(lambda group: run([FORMAT, "--dry-run", "-Werror", *group], tree.root), groups):
            found = re.findall(r"^(\S+?):(\d+):\d+: error: (.*)$", result.stderr, re.MULTILINE)
            first = {path: int(line) for path, line, _ in reversed(found)}
            findings += [Finding(path, line, "not formatted with clang-format (run ./dev format)")
                         for path, line in first.items()]
            if result.returncode and not found:
                findings.append(Finding(FORMAT, 0, result.stderr.strip() or f"status {result.returncode}"))
    return findings


def check_headers(tree: Tree, jobs: int) -> list[Finding]:
    """Compiles each public header by itself, without the precompiled headers that would hide a missing include."""
    def compile_alone(header: str) -> list[Finding]:
        result = run([COMPILER, "-std=c++20", "-fsyntax-only", "-w", "-I", "include", "-x", "c++", header], tree.root)
        return [Finding(header, 0, "does not compile on its own:\n" + result.stderr)] if result.returncode else []

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return [finding for found in pool.map(compile_alone, [name for name in tree.cpp() if name.startswith("include/")])
                for finding in found]
