# SPDX-License-Identifier: Apache-2.0
"""Four chaos runs, two at a time. `./dev chaos` runs more.

The first pair injects every kind of fault once, with replication factors 2 and 3. The second pair (`./dev test --deep`) repeats that while
shards are moved and replicated. QDRANTD_CHAOS_SECONDS sets the duration of client traffic per run (default 60).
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
OVERHEAD_SECONDS = 240  # a run's time for forming the cluster, comparing replicas and the final reads


@pytest.fixture(scope="module")
def chaos_seed():
    """All runs share one seed, so that together they cover every fault."""
    return Seed("tests/chaos/test_chaos.py").value


def start(number, seed, directory):
    """Starts a run in a separate process, because its clients saturate a Python interpreter."""
    return subprocess.Popen([sys.executable, CHAOS, "--minutes", "0", "--seed", str(seed), "--start", str(number), "--seconds",
                             str(SECONDS), "--directory", directory], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


@pytest.mark.parametrize("pair", [0, pytest.param(1, marks=pytest.mark.deep)])
def test_no_acknowledged_write_is_lost(pair, chaos_seed, tmp_path, print_result):
    with no_periodic_write_back():
        runs = [start(number, chaos_seed, tmp_path) for number in (2 * pair, 2 * pair + 1)]
        outputs = []
        try:
            for run in runs:
                outputs.append(run.communicate(timeout=SECONDS + OVERHEAD_SECONDS * SLOWDOWN)[0])
        finally:
            for run in runs:
                if run.poll() is None:
                    # On SIGINT, the run removes its networks and file systems.
                    run.send_signal(signal.SIGINT)
                    run.communicate(timeout=60)
    for text in outputs:
        print_result(text.split("\n\n")[0].strip().replace("\n", "\n    "))
    for run, text in zip(runs, outputs):
        assert run.returncode == 0, text
