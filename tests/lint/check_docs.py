# SPDX-License-Identifier: Apache-2.0
"""Checks that links resolve and that the indexes of modules, tests, decisions and formats are complete.

Also checks that the troubleshooting page lists exactly the warning and error events that the server can log.

`python3 tests/lint/check_docs.py --write` generates the module table in docs/ARCHITECTURE.md from cmake/Layers.cmake.
"""

from __future__ import annotations

import pathlib
import re
import sys
from collections.abc import Iterator

from sources import Finding, Tree, is_test

LINK = re.compile(r"\[[^\]]*\]\(([^)#\s]+)(?:#[^)]*)?\)")
ARCHITECTURE = "docs/ARCHITECTURE.md"
TABLE = re.compile(r"(<!-- modules:begin[^\n]*-->\n).*?(<!-- modules:end -->)", re.DOTALL)
DECISION = re.compile(r"^docs/decisions/(\d{4})-[a-z0-9-]+\.md$")
TROUBLESHOOTING = "docs/operations/troubleshooting.md"
EVENT_ROW = re.compile(r"\| (`.+?`) \| (W|E|[WE], [WE]) \|")
STRING = r'"(?:[^"\\\n]|\\.)*"'
# Comments and literals are tokens of their own, so that their content is never taken for code.
CPP_TOKEN = re.compile(rf"""//[^\n]*|R"(\w*)\(.*?\)\1"|{STRING}|'(?:[^'\\\n]|\\.)'|\w+|\S""", re.DOTALL)
LOG_CALL = re.compile(r"\blog_(?:warn|error|at)\(")


def module_table(tree: Tree) -> str:
    rows = ["| layer | module | may use |", "|---:|---|---|"]
    for layer in tree.layers():
        if f"src/{layer.module}/CMakeLists.txt" in tree.files:
            uses = ", ".join(f"`{used}`" for used in layer.uses) or "nothing of ours"
            rows.append(f"| {layer.number} | `{layer.module}` | {uses} |")
    return "\n".join(rows) + "\n"


def check_links(tree: Tree, name: str) -> list[Finding]:
    findings = []
    for number, line in enumerate(tree.text(name).splitlines(), 1):
        for target in LINK.findall(line):
            if "://" in target or target.startswith("mailto:"):
                continue
            if not (tree.root / pathlib.PurePosixPath(name).parent / target).exists():
                findings.append(Finding(name, number, f"dead link {target}"))
    return findings


def check_table(tree: Tree) -> list[Finding]:
    match = TABLE.search(tree.text(ARCHITECTURE))
    if not match:
        return [Finding(ARCHITECTURE, 0, "the module table is missing")]
    if match.group(0) != match.group(1) + module_table(tree) + match.group(2):
        return [Finding(ARCHITECTURE, 0, "the module table differs from cmake/Layers.cmake: "
                                         "run tests/lint/check_docs.py --write")]
    return []


def check_index(tree: Tree, directory: str) -> list[Finding]:
    """Checks that the README of a directory links to every page in that directory."""
    pages = [name for name in tree.files
             if name.startswith(directory) and name.endswith(".md") and not name.endswith("README.md")]
    if not pages:
        return []
    index = directory + "README.md"
    if index not in tree.files:
        return [Finding(index, 0, "missing: it must list the pages of its directory")]
    linked = set(LINK.findall(tree.text(index)))
    return [Finding(index, 0, f"does not list {page}") for page in pages
            if page.removeprefix(directory) not in linked]


def check_decisions(tree: Tree) -> list[Finding]:
    numbers = []
    findings = []
    for name in tree.files:
        if name.startswith("docs/decisions/") and not name.endswith("README.md"):
            match = DECISION.match(name)
            if match:
                numbers.append(int(match.group(1)))
            else:
                findings.append(Finding(name, 0, "decision records are named NNNN-title.md"))
    if sorted(numbers) != list(range(1, len(numbers) + 1)):
        findings.append(Finding("docs/decisions", 0, f"numbers must be consecutive from 1: {sorted(numbers)}"))
    return findings


def check_test_directories(tree: Tree) -> list[Finding]:
    text = tree.text("tests/README.md")
    directories = sorted({name.split("/")[1] for name in tree.files
                      if name.startswith("tests/") and name.count("/") >= 2})
    return [Finding("tests/README.md", 0, f"does not mention tests/{directory}") for directory in directories
            if f"`tests/{directory}" not in text]


def log_calls(text: str) -> Iterator[tuple[int, str, list[str]]]:
    """Yields the line, the level expression and the tokens of the event argument of each call that may log a warning or an error."""
    tokens = [token for token in CPP_TOKEN.finditer(text) if not token[0].startswith("//")]
    for index, token in enumerate(tokens):
        if not LOG_CALL.match(text, token.start()):
            continue
        arguments: list[list[str]] = [[]]
        depth = 0
        for word in (following[0] for following in tokens[index + 2:]):
            depth += (word in ("(", "{")) - (word in (")", "}"))
            if depth < 0:
                break
            if depth == 0 and word == ",":
                arguments.append([])
            else:
                arguments[-1].append(word)
        level = "".join(arguments.pop(0)) if token[0] == "log_at" else {"log_warn": "kWarn", "log_error": "kError"}[token[0]]
        yield text.count("\n", 0, token.start()) + 1, level, arguments[1]


def levels_of(expression: str) -> set[str]:
    """Returns "W" and "E" for the levels that the expression names. A variable counts as a warning, because its value is unknown here."""
    named = re.findall(r"k(Trace|Debug|Info|Warn|Error)\b", expression)
    return {name[0] for name in named if name in ("Warn", "Error")} if named else {"W"}


def logged_events(tree: Tree) -> Iterator[tuple[str, set[str], str, int]]:
    """Yields each warning or error event of the server with its levels, file and line. Events that are not string literals are skipped."""
    for name in tree.cpp():
        if is_test(name) or not LOG_CALL.search(text := tree.text(name)):
            continue
        for line, level, argument in log_calls(text):
            # An event that is formatted as "text: {}" is known by its text.
            events = [word[1:-1].removesuffix(": {}") for word in argument if word.startswith('"')]
            levels = [level] * len(events)
            # In log_at(c ? kWarn : kInfo, target, c ? "a" : "b"), each event has the level of its own branch.
            condition, _, branches = level.partition("?")
            if branches and len(events) == 2 and "".join(argument).startswith(condition + "?"):
                levels = re.split(r"(?<!:):(?!:)", branches, maxsplit=1)
            for event, expression in zip(events, levels, strict=True):
                if levels_of(expression):
                    yield event, levels_of(expression), name, line


def check_log_events(tree: Tree) -> list[Finding]:
    """Checks that the events and levels in the tables of the troubleshooting page equal those in the code."""
    lines = tree.text(TROUBLESHOOTING).splitlines() if TROUBLESHOOTING in tree.files else []
    rows = [(number, re.findall(r"`([^`]+)`", row[1]), set(row[2].split(", ")))
            for number, line in enumerate(lines, 1) if (row := EVENT_ROW.match(line))]
    documented = {event for _, events, _ in rows for event in events}
    findings = []
    logged: dict[str, set[str]] = {}
    for event, levels, name, line_number in logged_events(tree):
        logged.setdefault(event, set()).update(levels)
        if event not in documented:
            findings.append(Finding(name, line_number, f"the log event {event} is not listed in {TROUBLESHOOTING}"))
    for number, events, levels in rows:
        unknown = [event for event in events if event not in logged]
        findings += [Finding(TROUBLESHOOTING, number, f"the server logs no warning or error named {event}") for event in unknown]
        if not unknown and (actual := {level for event in events for level in logged[event]}) != levels:
            findings.append(Finding(TROUBLESHOOTING, number, f"the level must be {', '.join(sorted(actual, reverse=True))}"))
    return findings


def check(tree: Tree) -> list[Finding]:
    findings = []
    for name in tree.files:
        if name.endswith(".md"):
            findings += check_links(tree, name)
    for needed in ("README.md", ARCHITECTURE, "docs/CHANGELOG.md", "tests/README.md"):
        if needed not in tree.files:
            return findings + [Finding(needed, 0, "missing")]
    return (findings + check_table(tree) + check_index(tree, "docs/decisions/")
            + check_index(tree, "docs/formats/") + check_decisions(tree) + check_test_directories(tree)
            + check_log_events(tree))


def main() -> int:
    if sys.argv[1:] != ["--write"]:
        print(__doc__)
        return 2
    tree = Tree(pathlib.Path(__file__).resolve().parents[2])
    path = tree.root / ARCHITECTURE
    path.write_text(TABLE.sub(lambda m: m.group(1) + module_table(tree) + m.group(2), path.read_text()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
