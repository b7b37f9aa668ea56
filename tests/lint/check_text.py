# SPDX-License-Identifier: Apache-2.0
"""Checks file sizes, file names, licence lines, forbidden words, and code that inspects error messages."""

from __future__ import annotations

import pathlib
import re

from sources import CODE_SUFFIXES, CPP_SUFFIXES, Finding, Tree, is_test

MAX_LINES = 800
MAX_PUBLIC_HEADER_LINES = 250
BANNED_STEMS = re.compile(r"^(.*_)?(util|utils|helper|helpers|misc|types|stuff)$|^common$")
# The patterns are assembled from pieces so that this file does not match them.
UNFINISHED = re.compile(r"\b(" + "|".join(["TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK"]) + r")\b")
MACHINE_PATHS = re.compile(r"(?<![\w.])/(" + "|".join(["wo" + "rk", "fa" + "rm", "ro" + "ot", "ho" + "me"]) + r")/")
SLEEPS = re.compile(r"\b(sleep_" + r"for|sleep_" + r"until|u" + r"sleep|nano" + r"sleep|time\.sl" + r"eep)\s*\(")
PREFETCHES = re.compile(r"\b(__builtin_pre" + r"fetch|_mm_pre" + r"fetch)\b")
PREFETCH_HEADER = "include/qdrantd/base/prefetch.hpp"
LICENCE = "SPDX-License-Identifier: Apache-2.0"
NEEDS_LICENCE = CODE_SUFFIXES
# Test data that is compared or replayed byte for byte needs no licence line and has no size limit.
DATA_DIRECTORIES = ("tests/golden/", "tests/fuzz/", "tests/raft/scripts/",
                "tests/replication/scripts/")
# An expression that holds the text of an error: `error.message`, `last_error_`, `status.error_message()`, `e.what()`.
MESSAGE = r"(?:\b\w*(?:message|error)_?(?:\(\))?|\bwhat\(\)|\b(?:cause_of|describe|public_text)\((?:[^()]|\(\))*\))"
MESSAGE_MEMBER = r"(?:\.|->)(?:error_)?message\b(?:\(\))?(?!\s*(?:\.|->|\())"
MESSAGE_INSPECTION = re.compile("|".join([
    MESSAGE + r"\s*\.\s*(?:r?find\w*|starts_with|ends_with|contains|compare)\s*\(",
    MESSAGE_MEMBER + r"\s*[=!]=",
    r"[=!]=\s*(?:[\w.]|->|\(\))+" + MESSAGE_MEMBER,
    r"\bstring_view(?:\s+\w+\s*=\s*|(?:\s+\w+)?[({])(?:[\w.]|->|\(\))+" + MESSAGE_MEMBER + r"\s*(?:;|[)}]\s*[.;])",
    r"\b(?:regex_search|regex_match|strstr|strn?cmp|sscanf|from_chars|sto[iu]?l*)\s*\([^;]*?(?:\.|->)message\b",
]))
MAY_INSPECT_MESSAGES = {
    "src/api/rest/http/error_response.cpp",  # recognizes Qdrant's text for a snapshot checksum mismatch
    "src/base/redaction.cpp",  # removes directories from any message
    "src/base/result.cpp",  # implements cause_of()
    "src/p2p/error_wire.cpp",  # handles peers that send no error reason
    "src/p2p/status_map.cpp",  # classifies gRPC's error texts
}


def check_message_inspection(name: str, text: str) -> list[Finding]:
    """Product code decides on Error::code and Error::reason, so that any message can be reworded."""
    test_support = name.endswith("_fixture.hpp") or "/testing/" in name
    if not name.endswith(CPP_SUFFIXES) or is_test(name) or test_support or name in MAY_INSPECT_MESSAGES:
        return []
    code = re.sub(r'("(?:[^"\\\n]|\\.)*")|//.*', lambda found: '""' if found[1] else "", text)
    return [Finding(name, code.count("\n", 0, found.start()) + 1,
                    "code inspects the text of an error: set an ErrorReason at the origin and compare that")
            for found in MESSAGE_INSPECTION.finditer(code)]


def check_lines(name: str, text: str) -> list[Finding]:
    findings = []
    lines = text.splitlines()
    if name.endswith(CPP_SUFFIXES + (".py", ".sh")) or name == "dev":
        limit = MAX_PUBLIC_HEADER_LINES if name.startswith("include/") else MAX_LINES
        if len(lines) > limit:
            findings.append(Finding(name, len(lines), f"{len(lines)} lines, the limit is {limit}"))
    for number, line in enumerate(lines, 1):
        if UNFINISHED.search(line):
            findings.append(Finding(name, number, "marker of unfinished work"))
        if MACHINE_PATHS.search(line):
            findings.append(Finding(name, number, "machine-specific path"))
        if is_test(name) and SLEEPS.search(line):
            findings.append(Finding(name, number, "a test sleeps: wait for a condition with a deadline"))
        if name != PREFETCH_HEADER and PREFETCHES.search(line):
            findings.append(Finding(name, number, f"the compiler may drop this prefetch: use {PREFETCH_HEADER}"))
    return findings


def check_name(name: str) -> list[Finding]:
    path = pathlib.PurePosixPath(name)
    if path.suffix in CODE_SUFFIXES and BANNED_STEMS.match(path.stem):
        return [Finding(name, 0, f"'{path.stem}' is too generic: name the file after its content")]
    return []


def check_licence(name: str, text: str) -> list[Finding]:
    script = name == "dev" or name == ".ci/run"
    if not (name.endswith(NEEDS_LICENCE) or script):
        return []
    if not any(LICENCE in line for line in text.splitlines()[:3]):
        return [Finding(name, 1, f"no '{LICENCE}' in the first lines")]
    return []


def check(tree: Tree) -> list[Finding]:
    findings = []
    for name in tree.files:
        if name == "LICENSE" or name.startswith(DATA_DIRECTORIES):
            continue
        findings += check_name(name)
        raw = (tree.root / name).read_bytes()
        if b"\0" in raw[:8192]:
            continue
        text = raw.decode("utf-8", errors="replace")
        findings += check_lines(name, text) + check_licence(name, text) + check_message_inspection(name, text)
        if raw and not raw.endswith(b"\n"):
            findings.append(Finding(name, 0, "no newline at the end of the file"))
        if name.endswith(".hpp") and "#pragma once" not in text:
            findings.append(Finding(name, 0, "no #pragma once"))
    return findings
