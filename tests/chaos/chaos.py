# SPDX-License-Identifier: Apache-2.0
"""Runs clusters of real processes under injected faults and checks their clients' histories. This implements `./dev chaos`."""

import argparse
import secrets
import shutil
import statistics
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.chaos_run import ChaosRun, Plan  # noqa: E402
from support.cluster_faults import ClusterFaults  # noqa: E402
from support.seeds import Seed  # noqa: E402
from support.server_process import REPOSITORY  # noqa: E402

DIRECTORY = REPOSITORY / "build" / "chaos"


def plan_of(options, number):
    chosen = {"seconds": options.seconds, "peers": options.peers, "shards": options.shards, "durability": options.durability}
    if options.factor:
        chosen["factor"] = options.factor
    if options.fault:
        chosen["faults"] = options.fault
    if options.transfers is not None:
        chosen |= {"transfers": options.transfers, "factor": options.factor or 2} if options.transfers else {"transfers": False}
    return Plan.drawn(options.seed, number, **chosen)


def one_run(options, number, reports):
    """Returns whether the run passed. The directory of a failed run is kept."""
    plan = plan_of(options, number)
    directory = options.directory / f"run{number}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    print(f"run {number}, replication factor {plan.factor}{', transfers' if plan.transfers else ''}: {', '.join(plan.faults)}", flush=True)
    try:
        report = ChaosRun(directory, plan, Seed("chaos", number, options.seed)).run()
    except AssertionError as failed:
        print(f"run {number} FAILED: {failed}", flush=True)
        return False
    print("\n".join(report.lines()), flush=True)
    reports.append(report)
    (directory / "wrong.txt").write_text("\n\n".join([*report.wrong, *report.undecided]) + "\n")
    if report.wrong or report.undecided:
        print(f"run {number} FAILED: {(report.wrong + report.undecided)[0].splitlines()[0]}; histories are in {directory}/wrong.txt", flush=True)
        return False
    shutil.rmtree(directory)
    return True


def summary(reports):
    """Prints the totals of all completed runs, and how long each kind of fault blocked writes."""
    writes, reads = (sum(getattr(one, f"acknowledged_{kind}") for one in reports) for kind in ("writes", "reads"))
    print(f"\n{writes} writes and {reads} reads acknowledged; replicas converged within {max(one.convergence_seconds for one in reports):.1f} s")
    print(f"| {'fault':<16} | count |  write stall, median |   max | compared | convergence max |\n"
          f"|{'-' * 18}|------:|---------------------:|------:|---------:|----------------:|")
    kinds = {}
    for fault in (fault for one in reports for fault in one.faults):
        kinds.setdefault(fault.name, []).append(fault)
    for name, faults in sorted(kinds.items()):
        gaps, convergence_seconds = [one.gap for one in faults], [one.convergence_seconds for one in faults if one.convergence_seconds is not None]
        print(f"| {name:<16} | {len(faults):>5} | {statistics.median(gaps):>18.1f} s | {max(gaps):>3.1f} s | {len(convergence_seconds):>8} "
              f"| {max(convergence_seconds, default=0):>13.1f} s |")


def main():
    parser = argparse.ArgumentParser(prog="./dev chaos", description=__doc__)
    parser.add_argument("--minutes", type=float, default=4, help="keep starting new runs for this long (default 4)")
    parser.add_argument("--seed", type=int, help="seed for faults and clients (default: random)")
    parser.add_argument("--start", type=int, default=0, help="number of the first run of the seed")
    parser.add_argument("--seconds", type=float, default=60, help="duration of one run (default 60)")
    parser.add_argument("--peers", type=int, default=3)
    parser.add_argument("--shards", type=int, default=3)
    parser.add_argument("--factor", type=int, help="replication factor (default: 2 or 3, depending on seed and run)")
    parser.add_argument("--durability", choices=["disk", "interval", "os"], help="durability mode of the peers (default: the server's default)")
    parser.add_argument("--fault", action="append", choices=ClusterFaults.NAMES + ClusterFaults.LONGER, help="inject only these faults, in this order")
    parser.add_argument("--directory", "--folder", type=Path, default=DIRECTORY, help="directory for the files of failed runs (default build/chaos)")
    parser.add_argument("--transfers", action=argparse.BooleanOptionalAction,
                        help="move and replicate shards during the run (default: in every second pair of runs)")
    options = parser.parse_args()
    if options.seed is None:
        options.seed = secrets.randbits(32)
    print(f"seed {options.seed}", flush=True)
    began, number, failed, reports = time.monotonic(), options.start, [], []
    while number == options.start or time.monotonic() - began < options.minutes * 60:
        if not one_run(options, number, reports):
            failed.append(number)
        number += 1
    if reports:
        summary(reports)
    runs = number - options.start
    print(f"{runs} runs, {len(failed)} failed" + "".join(
        f"\nreplay: ./dev chaos --minutes 0 --seed {options.seed} --start {one}" for one in failed))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
