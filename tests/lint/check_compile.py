# SPDX-License-Identifier: Apache-2.0
"""Checks that run a compiler front end: clang-format, clang-tidy, and whether each public header compiles alone."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import functools
import json
import pathlib
import posixpath
import re
import subprocess
from collections.abc import Callable

from ledger import LEDGER, Ledger
from sources import Finding, Tree

COMPILER = "clang++-22"
TIDY = "clang-tidy-22"
FORMAT = "clang-format-14"
BUILD = "build/tidy"
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.MULTILINE)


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
            findings += [Finding(path, line, "clang-format wants it otherwise (./dev format)")
                         for path, line in first.items()]
            if result.returncode and not found:
                findings.append(Finding(FORMAT, 0, result.stderr.strip() or f"status {result.returncode}"))
    return findings


@dataclasses.dataclass(frozen=True)
class Unit:
    """A translation unit of the build, and the files of the repository that it includes, directly or not."""

    path: str
    files: frozenset[str]


def read_units(tree: Tree) -> list[Unit]:
    known = set(tree.cpp())

    @functools.cache
    def included_by(path: str) -> set[str]:
        folders = (posixpath.dirname(path), "include", "src", "")
        names = (name.removeprefix(f"{tree.root}/") for name in INCLUDE.findall(tree.text(path)))
        return {posixpath.join(folder, name) for name in names for folder in folders} & known

    units = []
    for entry in json.loads((tree.root / BUILD / "compile_commands.json").read_text()):
        path = entry["file"].removeprefix(f"{tree.root}/")
        reached, waiting = {path}, [path]
        while waiting:
            new = included_by(waiting.pop()) - reached
            reached |= new
            waiting += new
        units.append(Unit(path, frozenset(reached & known)))
    return units


def units_covering(units: list[Unit], names: set[str]) -> list[Unit]:
    """A few units that together include all of `names` that any unit includes. Sources come first: most headers come with them."""
    chosen, left = [], set(names)
    for name in sorted(names, key=lambda name: (name.endswith(".hpp"), name)):
        if name in left and (candidates := [unit for unit in units if name in unit.files]):
            chosen.append(max(candidates, key=lambda unit: len(unit.files & left)))
            left -= chosen[-1].files
    return chosen


def tidy_unit(tree: Tree, unit: Unit) -> tuple[list[Finding], bool]:
    """The findings in a unit, and whether clang-tidy could check all of it."""
    result = run([TIDY, "--quiet", "-p", BUILD, unit.path], tree.root)
    found = re.findall(r"^(\S+?):(\d+):\d+: (?:error|warning): (.*)$", result.stdout, re.MULTILINE)
    findings = [Finding(path.removeprefix(f"{tree.root}/"), int(line), text) for path, line, text in found]
    if result.returncode and not findings:
        return [Finding(unit.path, 0, f"{TIDY}: {(result.stdout + result.stderr).strip()[-2000:]}")], False
    return findings, result.returncode in (0, 1) and "[clang-diagnostic-error]" not in result.stdout


def check_headers(tree: Tree, jobs: int) -> list[Finding]:
    """Compiles each public header by itself, without the precompiled headers that would hide a missing include."""
    def compile_alone(header: str) -> list[Finding]:
        result = run([COMPILER, "-std=c++20", "-fsyntax-only", "-w", "-I", "include", "-x", "c++", header], tree.root)
        return [Finding(header, 0, "does not compile alone:\n" + result.stderr)] if result.returncode else []

    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        return [finding for found in pool.map(compile_alone, [name for name in tree.cpp() if name.startswith("include/")])
                for finding in found]


def check_tidy(tree: Tree, jobs: int, prepare_build: Callable[[], list[Finding]]) -> list[Finding]:
    """Checks every C++ file that the ledger does not list. `prepare_build` makes the compile commands and precompiled headers."""
    ledger = Ledger(tree, TIDY + tree.text(".clang-tidy"))
    pending = set(ledger.pending())
    print(f"   {len(tree.cpp()) - len(pending)} files have passed before ({LEDGER}), {len(pending)} are checked now", flush=True)
    if not pending:
        return []
    if failures := prepare_build():
        return failures
    units = units_covering(read_units(tree), pending)
    findings = {Finding(name, 0, "no translation unit of the build includes this file")
                for name in pending.difference(*(unit.files for unit in units))}
    checked: set[str] = set()
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for unit, (found, complete) in zip(units, pool.map(lambda unit: tidy_unit(tree, unit), units)):
            findings.update(found)
            print(f"   {unit.path}: {len(found)} findings", flush=True)
            if complete:
                checked |= unit.files & pending
                # Recorded as the run goes, so that an interrupted run is not lost. A header waits for all units that use it.
                ledger.record({name for name in checked if name.endswith(".cpp")} - {finding.path for finding in findings})
    ledger.record(checked - {finding.path for finding in findings})
    return sorted(findings, key=lambda finding: (finding.path, finding.line))


def prepare_tidy_build(tree: Tree, jobs: int) -> list[Finding]:
    for command in (["cmake", "--preset", "tidy"], ["ninja", "-C", BUILD, "-j", str(jobs), "tidy_inputs"]):
        result = run(command, tree.root)
        if result.returncode:
            return [Finding(BUILD, 0, f"{' '.join(command)} failed:\n{(result.stdout + result.stderr)[-4000:]}")]
    return []
