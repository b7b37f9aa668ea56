# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on every C++ file that has not passed it yet (ledger.py).

Most of the time of a run goes into the headers that all sources share, so sources with equal compiler options are checked together
in one translation unit.
"""

from __future__ import annotations

import concurrent.futures
import dataclasses
import functools
import json
import posixpath
import re
import shlex
import tempfile
from collections.abc import Callable

from check_compile import run
from ledger import LEDGER, Ledger
from sources import Finding, Tree

TIDY = "clang-tidy-22"
BUILD = "build/tidy"
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.MULTILINE)
UNNAMED_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
DECLARED_NAME = re.compile(r"^(?:struct|class|enum class) (\w+)|^(?!namespace |using [\w:]+;)[\w\[][^(={;\n]*?\b(\w+)(?:\[\w*\])?(?:\(| =|\{|;)",
                           re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Unit:
    sources: tuple[str, ...]
    options: tuple[str, ...]


class Sources:
    """The sources of the build, with their compiler options and the files of the repository that they include."""

    def __init__(self, tree: Tree):
        self._tree = tree
        self._known = set(tree.cpp())
        self._included_by = functools.cache(self._read_includes)
        self.options: dict[str, tuple[str, ...]] = {}
        for entry in json.loads((tree.root / BUILD / "compile_commands.json").read_text()):
            name = entry["file"].removeprefix(f"{tree.root}/")
            words = shlex.split(entry["command"])
            if name in self._known:
                self.options.setdefault(name, tuple(words[1:words.index("-o")]))
        self.files = {name: self._reached_from(name) for name in self.options}

    def _read_includes(self, path: str) -> set[str]:
        directories = (posixpath.dirname(path), "include", "src", "")
        names = (name.removeprefix(f"{self._tree.root}/") for name in INCLUDE.findall(self._tree.text(path)))
        return {posixpath.join(directory, name) for name in names for directory in directories} & self._known

    def _reached_from(self, source: str) -> set[str]:
        reached = {source}
        waiting = [source, *(option for option in self.options[source] if option.endswith("cmake_pch.hxx"))]
        while waiting:
            new = self._included_by(waiting.pop()) - reached
            reached |= new
            waiting += new
        return reached

    def covering(self, names: set[str]) -> list[str]:
        """Returns the sources among `names`, plus enough other sources to include every header among `names`."""
        chosen = sorted(names & self.files.keys())
        uncovered = names.difference(*(self.files[source] for source in chosen))
        while uncovered and (best := max(self.files, key=lambda source: len(self.files[source] & uncovered))) and self.files[best] & uncovered:
            chosen.append(best)
            uncovered -= self.files[best]
        return chosen


def private_names(text: str) -> set[str]:
    """Returns an approximation of the names that a formatted source declares in unnamed namespaces."""
    return {first or second for block in UNNAMED_NAMESPACE.findall(text) for first, second in DECLARED_NAME.findall(block)}


def module_directory(tree: Tree, name: str) -> str:
    """The nearest directory above a source that has a CMakeLists.txt."""
    directory = posixpath.dirname(name)
    while directory and not (tree.root / directory / "CMakeLists.txt").exists():
        directory = posixpath.dirname(directory)
    return directory


def form_units(tree: Tree, sources: Sources, names: list[str]) -> list[Unit]:
    """Groups sources of one module that have equal options and no private name in common."""
    groups: dict[tuple[str, tuple[str, ...]], list[tuple[list[str], set[str]]]] = {}
    for name in names:
        declared = private_names(tree.text(name))
        candidates = groups.setdefault((module_directory(tree, name), sources.options[name]), [])
        group = next((group for group in candidates if not group[1] & declared), None)
        if group is None:
            candidates.append(group := ([], set()))
        group[0].append(name)
        group[1].update(declared)
    return [Unit(tuple(members), options) for (_, options), candidates in groups.items() for members, _ in candidates]


def check_unit(tree: Tree, unit: Unit) -> tuple[list[Finding], list[str]]:
    """Returns the findings and the fully checked sources. Sources that do not compile together are checked separately."""
    with tempfile.NamedTemporaryFile("w", dir=tree.root / BUILD, suffix=".cpp") as combined:
        combined.write("".join(f'#include "{tree.root / name}"\n' for name in unit.sources))
        combined.flush()
        result = run([TIDY, "--quiet", combined.name, "--", *unit.options, "-w", "-ferror-limit=0"], tree.root)
    findings = [Finding(path.removeprefix(f"{tree.root}/"), int(line), text)
                for path, line, text in re.findall(r"^(\S+?):(\d+):\d+: (?:error|warning): (.*)$", result.stdout, re.MULTILINE)]
    if result.returncode and not findings:
        return [Finding(unit.sources[0], 0, f"{TIDY}: {(result.stdout + result.stderr).strip()[-2000:]}")], []
    broken = {finding.path for finding in findings if "[clang-diagnostic-error]" in finding.text}
    if not broken:
        return findings, list(unit.sources)
    if len(unit.sources) == 1:
        return findings, []
    separated = broken.intersection(unit.sources)
    if not 0 < len(separated) < len(unit.sources):
        separated = set(unit.sources[::2])
    first, second = (check_unit(tree, Unit(tuple(name for name in unit.sources if (name in separated) == side), unit.options))
                     for side in (False, True))
    return first[0] + second[0], first[1] + second[1]


def prepare_build(tree: Tree, jobs: int) -> list[Finding]:
    """Generates the compile commands, the generated headers and the precompiled headers."""
    for command in (["cmake", "--preset", "tidy"], ["ninja", "-C", BUILD, "-j", str(jobs), "tidy_inputs"]):
        result = run(command, tree.root)
        if result.returncode:
            return [Finding(BUILD, 0, f"{' '.join(command)} failed:\n{(result.stdout + result.stderr)[-4000:]}")]
    return []


def check(tree: Tree, jobs: int, prepare: Callable[[], list[Finding]]) -> list[Finding]:
    ledger = Ledger(tree, TIDY + tree.text(".clang-tidy"))
    pending = set(ledger.pending())
    print(f"   {len(tree.cpp()) - len(pending)} files have passed before ({LEDGER}), {len(pending)} are checked now", flush=True)
    if not pending:
        return []
    if failures := prepare():
        return failures
    sources = Sources(tree)
    findings = {Finding(name, 0, "no source of the build includes this file") for name in pending.difference(*sources.files.values())}
    units = form_units(tree, sources, sources.covering(pending))
    checked: set[str] = set()
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        for number, (found, complete) in enumerate(pool.map(lambda unit: check_unit(tree, unit), units), 1):
            findings.update(found)
            checked.update(*(sources.files[name] & pending for name in complete))
            print(f"   unit {number} of {len(units)}: {len(found)} findings", flush=True)
            # Record progress after each unit, so that an interrupted run is not lost. Headers are recorded only after all units.
            ledger.record({name for name in checked if name.endswith(".cpp")} - {finding.path for finding in findings})
    ledger.record(checked - {finding.path for finding in findings})
    return sorted(findings, key=lambda finding: (finding.path, finding.line))
