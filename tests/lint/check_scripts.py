# SPDX-License-Identifier: Apache-2.0
"""Checks of what is not C++: mistakes and types in Python, mistakes in shell scripts, and those of the web page."""

from __future__ import annotations

import re
import subprocess
import sys

from sources import Finding, Tree

# Names that nobody knows, what is imported or assigned for nothing, and traps of the language. Left out: an attribute that is read
# to raise an error, `zip` of lists of one length, and functions in loops, which are called at once here.
RULES = "B,E9,F,PLE"
EXCEPT = "B018,B023,B905"
SHELL = "shellcheck"
IMPORT_ROOTS = ("tests/", "cmake/packaging/python/", "cmake/packaging/", "")


def run(tree: Tree, command: list[str], folder: str = ".") -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=tree.root / folder, capture_output=True, text=True, check=False)


def findings(result: subprocess.CompletedProcess[str], line: str, folder: str = "") -> list[Finding]:
    """What `line` finds in the output: a path, a line and a text. A tool that fails without such lines has not looked."""
    found = [Finding(folder + path, int(number), text) for path, number, text in re.findall(line, result.stdout, re.MULTILINE)]
    if result.returncode and not found:
        found.append(Finding(str(result.args[0]), 0, (result.stderr or result.stdout).strip() or f"status {result.returncode}"))
    return found


def check_python(tree: Tree) -> list[Finding]:
    names = [name for name in tree.files if name.endswith(".py")]
    if not names:
        return []
    result = run(tree, [sys.executable, "-m", "ruff", "check", "--isolated", "--no-cache", "--output-format", "concise",
                        "--select", RULES, "--ignore", EXCEPT, *names])
    return findings(result, r"^(\S+?):(\d+):\d+: (.*)$")


def check_types(tree: Tree) -> list[Finding]:
    """Every Python file, in one run of mypy for each directory that imports start from."""
    found = []
    left = [name for name in tree.files if name.endswith(".py")]
    for root in IMPORT_ROOTS:
        names = [name.removeprefix(root) for name in left if name.startswith(root)]
        left = [name for name in left if not name.startswith(root)]
        if names:
            result = run(tree, [sys.executable, "-m", "mypy", "--config-file", f"{tree.root}/tests/lint/mypy.ini",
                                "--cache-dir", f"{tree.root}/build/lint/mypy", *names], root)
            found += findings(result, r"^(\S+?):(\d+): error: (.*)$", root)
    return found


def check_shell(tree: Tree) -> list[Finding]:
    names = [name for name in tree.files if name.endswith(".sh") or name in ("dev", ".ci/run")]
    if not names:
        return []
    # Variables of ./dev are there for the scripts that it reads.
    result = run(tree, [SHELL, "--external-sources", "--exclude", "SC2015,SC2120,SC2154", "--format", "gcc", *names])
    return findings(result, r"^(\S+?):(\d+):\d+: (.*)$")


def check_page(tree: Tree) -> list[Finding]:
    """Types, eslint and unit tests, where the page is built, for there are the packages that they need."""
    sources, folder = "src/ui/web", "build/ui"
    if f"{sources}/package.json" not in tree.files:
        return []
    built = run(tree, ["src/ui/build_page.sh", f"{tree.root}/{sources}", f"{tree.root}/{folder}"])
    if built.returncode or not (tree.root / folder / "work").is_dir():
        return [Finding(sources, 0, built.stdout + built.stderr)]
    checked = run(tree, ["npm", "run", "check"], f"{folder}/work")
    return [Finding(sources, 0, checked.stdout + checked.stderr)] if checked.returncode else []
