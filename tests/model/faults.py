# SPDX-License-Identifier: Apache-2.0
"""The faults. Each is a context manager that affects one peer inside its block and heals it at the end."""

import contextlib
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from model.context import COLLECTIONS, Context, layout
from model.testbed import Peer, fill_disk, free_disk, peer_id
from support.corruption import FileCorruption, files_by_kind, shard_directories
from support.waiting import let_run, wait_until

Injector = Callable[[Context, Peer, random.Random], Iterator[None]]


@dataclass(frozen=True)
class Fault:
    """`seconds` bounds the duration. A `network` fault can deprive a running peer of its quorum. Health must report an `outage`.

    An `exclusive` fault destroys data on its peer, so it needs a majority of intact peers and is the only fault of its step.
    """

    inject: Callable[[Context, Peer, random.Random], contextlib.AbstractContextManager[None]]
    weight: float
    seconds: tuple[float, float]
    network: bool
    outage: bool
    exclusive: bool


FAULTS: dict[str, Fault] = {}


def fault(weight: float, seconds: tuple[float, float], network: bool = False, outage: bool = True,
          exclusive: bool = False) -> Callable[[Injector], Injector]:
    def register(injector: Injector) -> Injector:
        FAULTS[injector.__name__] = Fault(contextlib.contextmanager(injector), weight, seconds, network, outage, exclusive)
        return injector
    return register


@fault(weight=2, seconds=(0.2, 6))
def kill(context: Context, victim: Peer, _rng: random.Random) -> Iterator[None]:
    _kill(context, victim)
    yield
    context.bed.start(victim)


@fault(weight=1, seconds=(0.2, 4))
def graceful_restart(context: Context, victim: Peer, _rng: random.Random) -> Iterator[None]:
    context.bed.serving.discard(victim)
    status = victim.stop()
    assert status == 0, f"peer {peer_id(victim)} exited with status {status} on SIGTERM"
    yield
    context.bed.start(victim)


@fault(weight=3, seconds=(2, 8))
def freeze(_context: Context, victim: Peer, _rng: random.Random) -> Iterator[None]:
    victim.pause()
    yield
    victim.resume()


@fault(weight=1, seconds=(1, 15), network=True)
def silent_partition(context: Context, victim: Peer, rng: random.Random) -> Iterator[None]:
    """Packets are dropped, in one direction or both. The isolated peer starts to write without a quorum after 10 s."""
    outgoing, incoming = rng.choice([(True, True), (True, True), (True, False), (False, True)])
    for other in _other_hosts(context, victim):
        if outgoing:
            context.bed.net.drop(victim.place, other)
        if incoming:
            context.bed.net.drop(other, victim.place)
    yield
    context.bed.net.heal()


@fault(weight=3, seconds=(5, 9), network=True)
def rejecting_partition(context: Context, victim: Peer, _rng: random.Random) -> Iterator[None]:
    """A firewall resets connections, so each side believes that the other has crashed. Writes without a quorum start after 3 s."""
    for other in _other_hosts(context, victim):
        context.bed.net.reject(victim.place, other)
        context.bed.net.reject(other, victim.place)
    yield
    context.bed.net.heal()


@fault(weight=1, seconds=(2, 7), outage=False)
def full_disk(_context: Context, victim: Peer, rng: random.Random) -> Iterator[None]:
    """A peer releases its spare files when the disk is full. Half of the faults take that space away too."""
    for _ in range(rng.choice([1, 3])):
        fill_disk(victim)
        let_run(0.4)
    yield
    free_disk(victim)


@fault(weight=1, seconds=(0.2, 2), exclusive=True)
def corrupt_file(context: Context, victim: Peer, rng: random.Random) -> Iterator[None]:
    """Corrupts one file of a replica once it has left the in-sync set.

    A log that loses its tail looks like one that was never written, so no server could protect a replica that stays in the set.
    A run corrupts one file at most, since a second one could hit the only intact replica of a shard.
    """
    intact, context.corrupted = not context.corrupted, True
    _kill(context, victim)
    witness = next(peer for peer in context.bed.members if peer is not victim)
    wait_until(lambda: _is_out_of_sync(witness, victim), f"the replicas of killed peer {peer_id(victim)} leave their in-sync sets", 60, poll=0.2)
    directories = [victim.storage / one for one in shard_directories(victim.storage) if files_by_kind(victim.storage / one)]
    if directories and intact:
        directory = rng.choice(directories)
        kinds = files_by_kind(directory)
        corruption = FileCorruption(rng, directory, rng.choice(sorted(kinds)), kinds)
        corruption.apply()
        context.history.note(f"corrupted {directory.relative_to(victim.storage)} of peer {peer_id(victim)}: {corruption}")
    yield
    context.bed.start(victim)


def _kill(context: Context, victim: Peer) -> None:
    context.bed.serving.discard(victim)
    victim.assert_running()
    victim.kill()


def _other_hosts(context: Context, victim: Peer) -> list[int]:
    """Includes unused hosts, so that a peer which joins during a partition is on the other side."""
    return [host for host in context.bed.net.hosts if host != victim.place]


def _is_out_of_sync(witness: Peer, victim: Peer) -> bool:
    views = [layout(witness, name) for name in COLLECTIONS]
    return all(view and all(one.state == "Dead" for one in view[0] if one.peer == peer_id(victim)) for view in views)
