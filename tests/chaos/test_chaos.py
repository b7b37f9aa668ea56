# SPDX-License-Identifier: Apache-2.0
"""Four runs of clusters under faults, two at a time (the second two with `./dev test --deep`): every kind of fault once on shards with 2 and with 3 copies, then once
more while shards are moved and copied. `./dev chaos` runs more.

QDRANTD_CHAOS_SECONDS sets how long clients work in one run (default 60).
"""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from support.file_systems import no_periodic_write_back
from support.seeds import Seed
from support.waiting import SLOWDOWN

SECONDS = float(os.environ.get("QDRANTD_CHAOS_SECONDS", "60"))
CHAOS = Path(__file__).with_name("chaos.py")
OTHER_SECONDS = 240  # of a run: forming, comparing, reading all points at the end


@pytest.fixture(scope="module")
def chaos_seed():
    """One for all runs, so that they rotate through the faults."""
    return Seed("tests/chaos/test_chaos.py").value


def start(number, seed, folder):
    """Processes of their own, for the clients of one run keep a Python process busy."""
    return subprocess.Popen([sys.executable, CHAOS, "--minutes", "0", "--seed", str(seed), "--start", str(number), "--seconds",
                             str(SECONDS), "--folder", folder], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@pytest.mark.parametrize("pair", [0, pytest.param(1, marks=pytest.mark.deep)])
def test_nothing_acknowledged_is_lost(pair, chaos_seed, tmp_path, say):
    with no_periodic_write_back():
        runs = [start(number, chaos_seed, tmp_path) for number in (2 * pair, 2 * pair + 1)]
        told = []
        try:
            for run in runs:
                told.append(run.communicate(timeout=SECONDS + OTHER_SECONDS * SLOWDOWN)[0])
        finally:
            for run in runs:
                if run.poll() is None:
                    # It takes down what it has set up: networks and file systems.
                    run.send_signal(signal.SIGINT)
                    run.communicate(timeout=60)
    for text in told:
        say(text.split("\n\n")[0].strip().replace("\n", "\n    "))
    for run, text in zip(runs, told):
        assert run.returncode == 0, text
