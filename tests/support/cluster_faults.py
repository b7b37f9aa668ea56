# SPDX-License-Identifier: Apache-2.0
"""Fault injection for a cluster whose peers each have a network namespace and a small disk. Each fault is healed before the next."""

import contextlib
import math
import time
from dataclasses import dataclass, field

from support.file_systems import Filler, copy_image, ext4, make_ext4_image
from support.rest_client import NoResponse
from support.server_process import StartFailed
from support.waiting import let_run, wait_until

DISK_MIB = 384
START_SECONDS = 60


class PeerDisk:
    """An ext4 image that holds the storage of one peer. Only fsynced data survives a power loss."""

    def __init__(self, directory):
        self._directory = directory
        directory.mkdir(parents=True)
        self._images = [directory / "one.img", directory / "other.img"]
        self.mounted_at = directory / "disk"
        make_ext4_image(self._images[0], DISK_MIB)
        self._mount = None

    def open(self):
        self._mount = contextlib.ExitStack()
        self._mount.enter_context(ext4(self.mounted_at, self._images[0]))

    def close(self):
        if self._mount is not None:
            self._mount.close()
            self._mount = None

    def lose_power(self):
        """Simulates a power loss. Call this right after killing the peer."""
        copy_image(*self._images)
        self.close()
        self._images.reverse()
        self.open()


@dataclass
class InjectedFault:
    """The record of an injected fault. `begin` and `end` are monotonic clock times."""

    name: str
    victim: str
    begin: float
    end: float = 0.0
    gap: float = field(default=0.0)  # longest time without an acknowledged write, during the fault and 10 s after
    seen_until: float = math.inf  # when the clients were paused
    convergence_seconds: float | None = None  # seconds from then until the replicas converged, if they were compared

    def __str__(self):
        compared = "" if self.convergence_seconds is None else f", replicas converged in {self.convergence_seconds:.1f} s"
        return f"{self.name} of {self.victim}: {self.end - self.begin:.1f} s, no write for {self.gap:.1f} s{compared}"


class ClusterFaults:
    """`inject(name)` injects a fault, waits, heals it and returns its record. `without_quorum` lists when peers had no quorum."""

    NAMES = ("kill", "pause", "partition", "one_way", "primary_isolated", "disk_full", "restart_all", "power_cut")
    # These faults run only on request. They last long enough for degraded primaries to accept writes without quorum, which are merged
    # afterwards.
    LONGER = ("most_killed", "both_write")

    def __init__(self, net, cluster, disks, collection, rng):
        self._net, self._cluster, self._disks, self._collection, self._rng = net, cluster, disks, collection, rng
        self.without_quorum = []
        self.split = []  # (begin, end) of each split brain
        self.healed_at = 0.0

    def inject(self, name):
        victim = self._primary() if name == "primary_isolated" else self._rng.choice(self._cluster.peers)
        fault = InjectedFault(name, victim.directory.name, time.monotonic())
        getattr(self, f"_{name}")(victim)
        fault.end = time.monotonic()
        return fault

    def heal(self):
        """Undoes whatever a failed injection left behind. Every peer is running afterwards."""
        self._net.heal()
        for peer, disk in zip(self._cluster, self._disks):
            Filler(disk.mounted_at).release()
            if not peer.running():
                peer.kill()
                self._start(peer)
            peer.resume()
        self.healed_at = time.monotonic()

    # -- faults -------------------------------------------------------------------------------

    def _kill(self, victim):
        victim.kill()
        let_run(self._rng.uniform(0.5, 4))
        self._start(victim)

    def _pause(self, victim):
        victim.pause()
        let_run(self._rng.choice([1.5, 4, 8]))
        victim.resume()

    def _partition(self, victim):
        others = self._others(victim)
        self._net.split([victim.place], [other.place for other in others])
        with self._without_majority([victim]):
            let_run(self._rng.uniform(2, 7))
            self._net.heal()

    _primary_isolated = _partition

    def _one_way(self, victim):
        outwards = self._rng.random() < 0.5
        for other in self._others(victim):
            self._net.drop(*((victim.place, other.place) if outwards else (other.place, victim.place)))
        with self._without_majority([victim]):
            let_run(self._rng.uniform(2, 7))
            self._net.heal()

    def _disk_full(self, victim):
        filler = Filler(self._disks[victim.place].mounted_at)
        filler.leave(0)
        let_run(self._rng.uniform(2, 6))
        filler.release()
        if not victim.running():
            victim.kill()
            self._start(victim)

    def _restart_all(self, _victim):
        clean = self._rng.random() < 0.5
        with self._without_majority(self._cluster.peers):
            for peer in self._cluster:
                peer.request_stop() if clean else peer.kill()
            for peer in self._cluster:
                if clean:
                    assert peer.wait_exit() == 0, f"{peer.directory.name} did not shut down cleanly\n{peer.log_tail()}"
            for peer in self._cluster:
                peer.launch()
            for peer in self._cluster:
                peer.wait_live(START_SECONDS)
            self._cluster.wait_formed()

    def _most_killed(self, victim):
        """Kills all peers but one, which has every acknowledged write."""
        others = self._others(victim)
        for other in others:
            other.kill()
        let_run(self._rng.uniform(5, 9))
        for other in others:
            self._start(other)

    def _both_write(self, victim):
        """Causes a split brain: each side sees only its own writes until they are merged."""
        begin = time.monotonic()
        self._net.split([victim.place], [other.place for other in self._others(victim)])
        let_run(self._rng.uniform(15, 20))
        self._net.heal()
        wait_until(self._all_replicas_in_sync, "the writes of both sides are merged", START_SECONDS, poll=0.1)
        self.split.append((begin, time.monotonic()))

    def _power_cut(self, victim):
        victim.kill()
        self._disks[victim.place].lose_power()
        let_run(self._rng.uniform(0.5, 3))
        self._start(victim)

    # -- helpers ------------------------------------------------------------------------------

    def _others(self, victim):
        return [other for other in self._cluster if other is not victim]

    @staticmethod
    def _start(peer):
        """Waits for liveness, not readiness, because a peer cannot become ready while the others are down."""
        try:
            peer.launch().wait_live(START_SECONDS)
        except AssertionError as failed:
            raise StartFailed(f"{peer.directory.name} failed to restart: {failed}", None) from failed

    @contextlib.contextmanager
    def _without_majority(self, peers):
        begin = time.monotonic()
        try:
            yield
        finally:
            self.without_quorum += [(peer, begin, time.monotonic()) for peer in peers]

    def _all_replicas_in_sync(self):
        """Returns whether every peer reports every replica as Active and none as a degraded primary."""
        for peer in self._cluster:
            try:
                view = peer.client.get(f"/collections/{self._collection}/cluster")
            except NoResponse:
                return False
            if view.status != 200:
                return False
            replicas = [*view.result["local_shards"], *view.result["remote_shards"]]
            if any(replica["state"] != "Active" or "stand_in" in replica for replica in replicas):
                return False
        return True

    def _primary(self):
        """Returns a random peer among those that hold a replica of a random shard."""
        views = {}
        for peer in self._cluster:
            with contextlib.suppress(NoResponse, AssertionError):
                for shard in peer.client.get(f"/collections/{self._collection}/cluster").result["local_shards"]:
                    views.setdefault(shard["shard_id"], []).append(peer)
        holders = views[self._rng.choice(sorted(views))] if views else self._cluster.peers
        return self._rng.choice(holders)
