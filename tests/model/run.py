#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the randomized model test of the cluster for one or more seeds. It needs root. README.md describes the test."""

import argparse
import json
import os
import resource
import shlex
import shutil
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from model import checker, history, indexes, plan  # noqa: E402
from model.faults import FAULTS  # noqa: E402
from model.operations import OPERATIONS  # noqa: E402
from model.seed_run import run_seed  # noqa: E402
from support.file_systems import tmpfs  # noqa: E402
from support.server_process import REPOSITORY, binary_path  # noqa: E402
from support.waiting import SLOWDOWN  # noqa: E402

STEP_SECONDS_MAX = 400
# Each seed has its own network, mounts and process ids. Seeds cannot collide, and the kernel removes whatever a killed run leaves.
ISOLATION = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="the number of consecutive seeds")
    parser.add_argument("--jobs", type=int, default=4, help="the number of seeds that run at the same time")
    parser.add_argument("--steps", type=int, default=1, help="rounds of faults, recovery and audit per seed")
    parser.add_argument("--without", action="append", default=[], choices=sorted([*FAULTS, *OPERATIONS]), metavar="NAME",
                        help="leave out a fault or an operation; may be repeated")
    parser.add_argument("--directory", type=Path, default=REPOSITORY / "build" / "model", help="where logs and histories are kept")
    parser.add_argument("--keep", action="store_true", help="also keep the files of seeds without a finding")
    parser.add_argument("--plan", action="store_true", help="print the schedules and run nothing")
    parser.add_argument("--check", type=Path, metavar="HISTORY", help="check a saved history.jsonl and run nothing")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if min(options.seeds, options.jobs, options.steps) < 1:
        parser.error("--seeds, --jobs and --steps must be at least 1")
    if not any(name not in options.without and not fault.exclusive for name, fault in FAULTS.items()):
        parser.error("--without must leave a fault that suits every cluster")
    options.directory = options.directory.resolve()
    return options


def seed_arguments(options: argparse.Namespace, seed: int) -> list[str]:
    return ["--seed", str(seed), "--steps", str(options.steps), *(f"--without={name}" for name in options.without)]


def run_isolated(options: argparse.Namespace) -> int:
    """Runs one seed in this process, which already has its own namespaces."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    began = time.monotonic()
    with tmpfs("/run/netns", 1):
        outcome = run_seed(options.seed, options.steps, options.directory, frozenset(options.without))
    (options.directory / "statistics.json").write_text(json.dumps(outcome.statistics))
    cpu_seconds = sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    counts = Counter(outcome.statistics)
    print(f"seed {options.seed}: {'FINDINGS' if outcome.findings else 'ok'}; {counts['acknowledged writes']} writes acknowledged, "
          f"{counts['unknown writes']} unknown, {counts['reads']} reads, {outcome.precision:.0%} of points exactly known; "
          f"{time.monotonic() - began:.0f} s, {cpu_seconds:.1f} s CPU")
    config = indexes.draw_config(options.seed)
    print(f"  vector index: {config.vector_index}; {indexes.describe_paths(config.expected_paths(), counts)}")
    for line in checker.summarize(outcome.findings):
        print(f"  {line}")
    return 1 if outcome.findings else 0


def supervise(options: argparse.Namespace, seed: int) -> tuple[bool, Counter[str]]:
    """Runs one seed in a child process and prints its report. Returns whether it passed, and its statistics."""
    directory = options.directory / f"seed{seed}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    command = [*ISOLATION, sys.executable, __file__, "--isolated", "--directory", str(directory), *seed_arguments(options, seed)]
    try:
        child = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                               timeout=STEP_SECONDS_MAX * options.steps * SLOWDOWN)
        passed, report = child.returncode == 0, child.stdout
    except subprocess.TimeoutExpired as timeout:
        passed, report = False, f"seed {seed}: did not finish within {timeout.timeout:.0f} s\n"
    counts = directory / "statistics.json"
    statistics = Counter[str](json.loads(counts.read_text()) if counts.exists() else {})
    if not passed:
        replay = shlex.join([f"QDRANTD_BINARY={binary_path()}", "tests/model/run.py", *seed_arguments(options, seed)])
        report += f"  replay: {replay}\n  logs and history: {directory}\n"
    (directory / "report.txt").write_text(report)
    if passed and not options.keep:
        shutil.rmtree(directory)
    print(report, end="", flush=True)
    return passed, statistics


def main() -> int:
    options = parse_arguments()
    seeds = range(options.seed, options.seed + options.seeds)
    if options.check:
        findings = checker.check(history.load(options.check))
        print("\n".join(checker.summarize(findings)) or "no findings")
        return 1 if findings else 0
    if options.plan:
        for seed in seeds:
            print(f"seed {seed}: {plan.draw_config(seed)}, {indexes.draw_config(seed)}")
            for number in range(options.steps):
                print(f"  step {number}: {plan.draw_step(seed, number, frozenset(options.without))}")
        return 0
    if os.geteuid() != 0:
        sys.exit("the model test creates network namespaces and file systems: run it as root")
    if options.isolated:
        return run_isolated(options)
    print(f"testing {binary_path()}", flush=True)
    with ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda seed: supervise(options, seed), seeds))
    totals = sum((statistics for _, statistics in results), Counter[str]())
    print("totals: " + ", ".join(f"{name} {count}" for name, count in sorted(totals.items())))
    failed = [seed for seed, (passed, _) in zip(seeds, results) if not passed]
    print(f"{len(failed)} of {len(seeds)} seeds failed" + (f": {failed}" if failed else ""))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
