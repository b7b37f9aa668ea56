# SPDX-License-Identifier: Apache-2.0
"""The committed record of the C++ files that have passed the slow checks, so that only changed files are checked again.

Each line holds a path and a hash of the file's content and of the rules. A file whose line is missing or outdated is checked,
however long that takes, and a change of the rules outdates every line.
"""

from __future__ import annotations

import hashlib

from sources import Tree

LEDGER = "tests/lint/passed.tsv"


class Ledger:
    def __init__(self, tree: Tree, rules: str):
        self._tree = tree
        self._path = tree.root / LEDGER
        # Hashed now, so that a file which is edited while it is being checked does not count as passed.
        self._current = {name: hashlib.sha256(rules.encode() + (tree.root / name).read_bytes()).hexdigest()[:16]
                         for name in tree.cpp()}
        lines = self._path.read_text().splitlines() if self._path.exists() else []
        recorded = dict(line.split("\t") for line in lines)
        self._passed = {name for name, digest in self._current.items() if recorded.get(name) == digest}

    def pending(self) -> list[str]:
        return [name for name in self._current if name not in self._passed]

    def record(self, names: set[str]) -> None:
        """Adds files that have passed, and drops the lines of files that were changed or removed."""
        self._passed |= names
        self._path.parent.mkdir(parents=True, exist_ok=True)
        self._path.write_text("".join(f"{name}\t{self._current[name]}\n" for name in sorted(self._passed)))
