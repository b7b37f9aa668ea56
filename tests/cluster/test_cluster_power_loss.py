# SPDX-License-Identifier: Apache-2.0
"""Power loss of a whole cluster, also during elections. No committed change may be lost, and no term may repeat or have two leaders.

All peers keep their Raft storage on one ext4 image, which is copied after SIGKILL so that only fsynced data survives. QDRANTD_POWER_CUTS
sets the number of power losses.
"""

import os
import re
import threading

from support.file_systems import copy_image, ext4, make_ext4_image, no_periodic_write_back
from support.peer_process import PeerProcess
from support.rest_client import NoResponse, RestClient
from support.waiting import let_run, wait_until

CUTS = int(os.environ.get("QDRANTD_POWER_CUTS", "10"))
IMAGE_MIB = 256
LEADER = re.compile(r"raft (\d+) became leader term=(\d+)")


class Counter:
    """Increments its own metadata key through one peer, and records the last acknowledged and attempted values."""

    def __init__(self, number):
        self.key = f"counter{number}"
        self.acknowledged = self.tried = 0
        self.changes = 0

    def start(self, peer):
        self._rest = RestClient(peer.host, peer.reserved_http_port)
        self._stop_event = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self):
        self._stop_event.set()
        self._thread.join(30)
        assert not self._thread.is_alive()

    def _run(self):
        while not self._stop_event.is_set():
            self.tried += 1
            value = self.tried
            try:
                response = self._rest.put(f"/cluster/metadata/keys/{self.key}", value, wait=True, timeout=1)
            except NoResponse:
                self._stop_event.wait(0.01)
                continue
            if response.status == 200:
                self.acknowledged = value
                self.changes += 1
            else:
                assert response.status == 500, str(response)


def leaders_by_term(cluster):
    """Returns the leaders of each term according to the server logs, which are not on the image."""
    found = {}
    for peer in cluster:
        for leader, term in LEADER.findall(peer.log_text()):
            found.setdefault(int(term), set()).add(leader)
    return found


def test_no_vote_and_no_committed_change_is_lost(new_cluster, seed, tmp_path, print_result):
    rng = seed.rng("schedule")
    disk, after, mounted = tmp_path / "disk.img", tmp_path / "after.img", tmp_path / "disk"
    make_ext4_image(disk, IMAGE_MIB)
    cluster = new_cluster()
    for number in range(3):
        cluster.add(kind=PeerProcess, storage=mounted / f"peer{number}")
    counters = [Counter(number) for number in range(3)]
    cut_while_electing = control_lost = 0
    with no_periodic_write_back():
        for cut in range(CUTS):
            with ext4(mounted, disk) as directory:
                if cut == 0:
                    cluster[0].start()
                for peer in cluster.peers[1 if cut == 0 else 0:]:
                    peer.launch()
                if cut == 0:
                    cluster.wait_formed()
                for counter, peer in zip(counters, cluster):
                    counter.start(peer)
                if rng.random() < 0.5:
                    before = sum(one.changes for one in counters)
                    wait_until(lambda: sum(one.changes for one in counters) > before + 10, "changes are acknowledged", 30)
                    let_run(rng.uniform(0.0, 0.5))
                else:
                    cut_while_electing += 1
                    let_run(rng.uniform(0.3, 2.0))
                (directory / f"control-{cut}").write_bytes(b"x" * 100_000)
                for peer in cluster:
                    peer.kill()
                copy_image(disk, after)
                for counter in counters:
                    counter.stop()
            disk, after = after, disk
            with ext4(mounted, disk) as directory:
                control = directory / f"control-{cut}"
                control_lost += not control.exists() or control.read_bytes() != b"x" * 100_000
                terms_before = leaders_by_term(cluster)
                for peer in cluster:
                    peer.launch()
                for peer in cluster:
                    peer.wait_ready()
                cluster.wait_formed()
                for counter in counters:
                    value = cluster[cut % 3].key(counter.key, linearizable=True) or 0
                    assert counter.acknowledged <= value <= counter.tried, \
                        f"power loss {cut}: {counter.key} is {value}, acknowledged {counter.acknowledged}\n{seed.replay()}"
                assert cluster[0].raft()["term"] > max(terms_before), f"power loss {cut}: a term was reused\n{seed.replay()}"
                cluster.wait_equal()
                for peer in cluster:
                    peer.kill()
    contested = {term: leaders for term, leaders in leaders_by_term(cluster).items() if len(leaders) > 1}
    assert not contested, f"terms with two leaders: {contested}\n{seed.replay()}"
    assert control_lost == CUTS, f"only {control_lost} of {CUTS} unsynced control files were lost: the simulation does not work"
    changes = sum(one.changes for one in counters)
    assert changes > 10 * CUTS // 2, f"only {changes} changes: the test is inconclusive"
    print_result(f"{CUTS} power cuts of all peers ({cut_while_electing} soon after their start): {changes} changes acknowledged, 0 lost, "
                 f"{len(leaders_by_term(cluster))} terms with one leader each; replay: {seed.replay()}")
