# SPDX-License-Identifier: Apache-2.0
"""Runs each fuzz target of the `fuzz` preset for a fixed time, starting from its corpus and the inputs of earlier runs.

Failing inputs are saved in build/fuzz/found and fail the run. To make one a regression test, add it to the corpus: `--line FILE` prints it
as a corpus line.
"""

from __future__ import annotations

import argparse
import hashlib
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build" / "fuzz"
ESCAPE = re.compile(rb"\\(?:x([0-9a-f]{2})|z(\d+);|(.))", re.DOTALL)
NAMED = {b"n": b"\n", b"r": b"\r", b"t": b"\t"}


def bytes_of(line: bytes) -> bytes:
    """Decodes a corpus line, like unescaped() in fuzzing.hpp."""
    def plain(match: re.Match[bytes]) -> bytes:
        digits, zeros, sign = match.groups()
        if digits:
            return bytes([int(digits, 16)])
        return b"\0" * int(zeros) if zeros else NAMED.get(sign, sign)
    return ESCAPE.sub(plain, line)


def line_of(data: bytes) -> str:
    signs = {10: "\\n", 13: "\\r", 9: "\\t", 92: "\\\\"}
    text = "".join(signs.get(byte) or (chr(byte) if 32 <= byte < 127 else f"\\x{byte:02x}") for byte in data)
    return re.sub(r"(?:\\x00){8,}", lambda zeros: f"\\z{len(zeros[0]) // 4};", text)


def run(target: pathlib.Path, corpus: pathlib.Path, seconds: int) -> tuple[int, int]:
    """Runs one target and returns the numbers of executions and findings."""
    inputs = BUILD / "inputs" / target.name
    found = BUILD / "found" / target.name
    for directory in (inputs, found):
        directory.mkdir(parents=True, exist_ok=True)
    for line in corpus.read_bytes().splitlines():
        data = bytes_of(line)
        (inputs / hashlib.sha1(data).hexdigest()).write_bytes(data)
    before = set(found.iterdir())
    log = BUILD / f"{target.name}.log"
    with log.open("wb") as output:
        # An input that takes more than 10 seconds or 1 GiB of memory also counts as a finding.
        status = subprocess.run(
            [target, f"-max_total_time={seconds}", "-max_len=4096", "-timeout=10", "-rss_limit_mb=1024",
             "-print_final_stats=1", f"-artifact_prefix={found}/", inputs],
            stdout=output, stderr=subprocess.STDOUT, check=False).returncode
    text = log.read_text(errors="replace")
    runs = re.search(r"stat::number_of_executed_units:\s*(\d+)", text)
    findings = len(set(found.iterdir()) - before)
    if status != 0:
        print(text[-4000:], file=sys.stderr)
    return int(runs[1]) if runs else 0, max(findings, int(status != 0))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="duration per target")
    parser.add_argument("--line", type=pathlib.Path, help="print this file as a corpus line and exit")
    parser.add_argument("targets", nargs="*", help="targets to run (default: all)")
    arguments = parser.parse_args()
    if arguments.line:
        print(line_of(arguments.line.read_bytes()))
        return 0
    corpora = {path.stem: path for path in sorted((ROOT / "src").rglob("*_fuzz.corpus"))}
    # Keep the files that the targets write off the disk.
    if os.access("/dev/shm", os.W_OK):
        os.environ["TMPDIR"] = "/dev/shm"
    failed = 0
    for name in arguments.targets or corpora:
        runs, findings = run(BUILD / "targets" / name, corpora[name], arguments.seconds)
        print(f"{name:24} {runs:>12,} runs {findings:>3} found", flush=True)
        failed += findings
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
