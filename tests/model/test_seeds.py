# SPDX-License-Identifier: Apache-2.0
"""Runs the model test against real clusters: a few seeds by default, many with `--deep`."""

import subprocess
import sys
from pathlib import Path

import pytest

RUN = Path(__file__).with_name("run.py")


def run_seeds(first, seeds, steps, directory, print_result):
    command = [sys.executable, RUN, "--seed", str(first), "--seeds", str(seeds), "--steps", str(steps), "--jobs", "4", "--directory", directory]
    run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    assert run.returncode == 0, run.stdout
    print_result("\n    ".join(run.stdout.splitlines()[-2:]))


def test_a_few_seeds_yield_no_finding(tmp_path, print_result):
    """The seeds are fixed, so that a change is judged by the same schedules as the one before it."""
    run_seeds(27, seeds=4, steps=1, directory=tmp_path, print_result=print_result)


@pytest.mark.deep
def test_fresh_seeds_yield_no_finding(seed, tmp_path, print_result):
    run_seeds(seed.value, seeds=16, steps=3, directory=tmp_path, print_result=print_result)
