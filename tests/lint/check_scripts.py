# SPDX-License-Identifier: Apache-2.0
"""Checks for code other than C++: Python (ruff and mypy), shell scripts (shellcheck) and the web UI."""

from __future__ import annotations

import re
import subprocess
import sys

from sources import Finding, Tree

# The rules cover undefined names, unused imports and variables, and common pitfalls. The exceptions allow attribute reads that are meant to
# raise, `zip` without `strict`, and closures in loops, which this code calls immediately.
RULES = "B,E9,F,PLE"
IGNORED_RULES = "B018,B023,B905"
SHELL = "shellcheck"
IMPORT_ROOTS = ("tests/", "cmake/packaging/python/", "cmake/packaging/", "")


def run(tree: Tree, command: list[str], directory: str = ".") -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=tree.root / directory, capture_output=True, text=True, check=False)


def findings(result: subprocess.CompletedProcess[str], line: str, directory: str = "") -> list[Finding]:
    """Parses findings with the pattern `line` (path, line number, text). A tool that fails without a match is itself a finding."""
    found = [Finding(directory + path, int(number), text) for path, number, text in re.findall(line, result.stdout, re.MULTILINE)]
    if result.returncode and not found:
        found.append(Finding(str(result.args[0]), 0, (result.stderr or result.stdout).strip() or f"status {result.returncode}"))
    return found


def check_python(tree: Tree) -> list[Finding]:
    names = [name for name in tree.files if name.endswith(".py")]
    if not names:
        return []
    result = run(tree, [sys.executable, "-m", "ruff", "check", "--isolated", "--no-cache", "--output-format", "concise",
                        "--select", RULES, "--ignore", IGNORED_RULES, *names])
    return findings(result, r"^(\S+?):(\d+):\d+: (.*)$")


def check_types(tree: Tree) -> list[Finding]:
    """Type-checks every Python file, with one mypy run per import root."""
    found = []
    remaining = [name for name in tree.files if name.endswith(".py")]
    for root in IMPORT_ROOTS:
        names = [name.removeprefix(root) for name in remaining if name.startswith(root)]
        remaining = [name for name in remaining if not name.startswith(root)]
        if names:
            result = run(tree, [sys.executable, "-m", "mypy", "--config-file", f"{tree.root}/tests/lint/mypy.ini",
                                "--cache-dir", f"{tree.root}/build/lint/mypy", *names], root)
            found += findings(result, r"^(\S+?):(\d+): error: (.*)$", root)
    return found


def check_shell(tree: Tree) -> list[Finding]:
    names = [name for name in tree.files if name.endswith(".sh") or name in ("dev", ".ci/run")]
    if not names:
        return []
    # ./dev defines variables for the scripts that it sources.
    result = run(tree, [SHELL, "--external-sources", "--exclude", "SC2015,SC2120,SC2154", "--format", "gcc", *names])
    return findings(result, r"^(\S+?):(\d+):\d+: (.*)$")


def check_web_ui(tree: Tree) -> list[Finding]:
    """Runs the web UI's type check, eslint and unit tests in its build directory, where the npm packages are installed."""
    sources, directory = "src/ui/web", "build/ui"
    if f"{sources}/package.json" not in tree.files:
        return []
    built = run(tree, ["src/ui/build_page.sh", f"{tree.root}/{sources}", f"{tree.root}/{directory}"])
    if built.returncode or not (tree.root / directory / "work").is_dir():
        return [Finding(sources, 0, built.stdout + built.stderr)]
    checked = run(tree, ["npm", "run", "check"], f"{directory}/work")
    return [Finding(sources, 0, checked.stdout + checked.stderr)] if checked.returncode else []
