#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Counts the instructions of hot paths (hot_paths.cpp) under callgrind and compares them with the baseline in counts.json.

Unlike timings, instruction counts do not depend on machine load. They do not depend on the CPU either: the AVX2 kernels are forced, and
callgrind emulates the same CPU on every host that has AVX2. They do depend on the compiler and its flags. Update the baseline with
`--write` after changing those, or after a change that is worth its cost.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

COUNTS = Path(__file__).with_name("counts.json")
REGRESSION_RATIO = 1.03  # A count above this multiple of the baseline fails.
IMPROVEMENT_RATIO = 0.9  # A count below this multiple should become the new baseline.
SIMD_ENVIRONMENT = {"QDRANTD_SIMD": "avx2", "SIMDJSON_FORCE_IMPLEMENTATION": "haswell"}


def count(program: Path) -> dict[str, int]:
    """Returns the instruction count of each hot path, by name."""
    with tempfile.TemporaryDirectory(prefix="qdrantd-instructions-") as directory:
        out = Path(directory, "counts")
        run = subprocess.run(
            ["valgrind", "--tool=callgrind", f"--callgrind-out-file={out}", "--dump-before=counted_path", "--dump-after=counted_path",
             str(program), f"{directory}/segment"], env=os.environ | SIMD_ENVIRONMENT, capture_output=True, text=True)
        if run.returncode != 0:
            raise SystemExit(f"{program} failed under valgrind ({run.returncode})\n{run.stderr[-3000:]}")
        totals = []
        for dump in sorted(Path(directory).glob("counts.*"), key=lambda path: int(path.suffix[1:])):
            text = dump.read_text()
            if "Trigger: --dump-after" in text:
                found = re.search(r"^summary: (\d+)|^totals: (\d+)", text, re.MULTILINE)
                assert found is not None, dump
                totals.append(int(found[1] or found[2]))
        return dict(zip(run.stdout.splitlines(), totals, strict=True))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--write", action="store_true", help="save the current counts as the new baseline")
    args = parser.parse_args()
    counts = count(args.program)
    baseline = json.loads(COUNTS.read_text()) if COUNTS.exists() else {}
    failed = False
    for name, instructions in counts.items():
        ratio = instructions / baseline.get(name, instructions)
        verdict = "  REGRESSION" if ratio > REGRESSION_RATIO else "  improved: update the baseline with --write" if ratio < IMPROVEMENT_RATIO else ""
        failed = failed or ratio > REGRESSION_RATIO
        print(f"{name:34} {instructions:14,} instructions, {ratio:.3f} times the baseline{verdict}")
    if args.write:
        COUNTS.write_text(json.dumps(counts, indent=1) + "\n")
        return 0
    if counts.keys() != baseline.keys():
        print(f"{COUNTS.name} lists different hot paths ({', '.join(baseline) or 'none'}); update it with --write")
        return 1
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
