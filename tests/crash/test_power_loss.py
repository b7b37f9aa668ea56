# SPDX-License-Identifier: Apache-2.0
"""Simulates power loss: the server runs on an ext4 image, which is copied right after SIGKILL, before anything more is flushed.

The copy contains only fsynced data. With `durability: disk`, no acknowledged write may be missing. QDRANTD_POWER_CUTS sets the number of
power losses.
"""

import collections
import os

import pytest

from support import phases
from support.file_systems import copy_image, ext4, make_ext4_image, no_periodic_write_back
from support.phases import Phases
from support.waiting import let_run, wait_until
from support.writers import Writers, two_targets, verify

CUTS = int(os.environ.get("QDRANTD_POWER_CUTS", "10"))
IMAGE_MIB = 384


@pytest.fixture(autouse=True)
def quiet_kernel():
    with no_periodic_write_back():
        yield


def test_no_acknowledged_write_is_lost(new_server, seed, tmp_path, print_result):
    rng = seed.rng("schedule")
    targets = two_targets()
    writers = Writers(targets, seed)
    disk, after = tmp_path / "disk.img", tmp_path / "after.img"
    make_ext4_image(disk, IMAGE_MIB)
    control_lost = 0
    hits = collections.Counter()
    for cut in range(CUTS):
        with ext4(tmp_path / "disk", disk) as directory:
            server = new_server(storage=directory / "storage", durability="disk", settings=phases.SETTINGS).start()
            tracker = Phases(server)
            if cut == 0:
                for target in targets:
                    target.create(server.client)
            else:
                violations = verify(server.client, targets, rng)
                assert not violations, f"power loss {cut}: " + "\n".join(violations[:10]) + f"\n{seed.replay()}"
            before = writers.acknowledged()
            writers.start(server)
            wait_until(lambda: writers.acknowledged() > before + 20, "writes are acknowledged", 30)
            let_run(rng.uniform(0.0, 1.0))
            # This control file is not fsynced, so its loss proves that the simulation works.
            (directory / f"control-{cut}").write_bytes(b"x" * 100_000)
            if rng.random() < 0.5:
                # Lose power during the shards' final checkpoint.
                writers.stop()
                server.request_stop()
                tracker.wait_for("checkpoint", seconds=5)
                let_run(rng.uniform(0.0, 0.04))
            server.kill()
            tracker.count_kill()
            hits.update(tracker.hits)
            copy_image(disk, after)
            writers.stop()
        disk, after = after, disk
        with ext4(tmp_path / "disk", disk) as directory:
            control = directory / f"control-{cut}"
            control_lost += not control.exists() or control.read_bytes() != b"x" * 100_000
            server = new_server(storage=directory / "storage", durability="disk").start()
            violations = verify(server.client, targets, rng)
            assert not violations, f"power loss {cut}: " + "\n".join(violations[:10]) + f"\n{server.log_tail()}\n{seed.replay()}"
            assert server.stop() == 0
    assert control_lost == CUTS, f"only {control_lost} of {CUTS} unsynced control files were lost: the simulation does not work"
    acknowledged = sum(t.record.acknowledged_requests for t in targets)
    print_result(f"{CUTS} power cuts: {acknowledged} writes acknowledged, 0 lost; cuts during {dict(hits)}; replay: {seed.replay()}")
