# SPDX-License-Identifier: Apache-2.0
"""The clients: a steady stream of random reads and writes through every peer."""

import contextlib
import itertools
import random
import threading
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from model import reads, writes
from model.context import COLLECTIONS, IDS_PER_KEY, KEYED_COLLECTION, PLAIN_COLLECTIONS, Context, acknowledged, shard_key_name
from model.history import Read
from model.testbed import PEERS_MAX, Peer, Response, call, peer_id
from support.waiting import wait_until

# Each plain collection and each shard key starts with this many points. Conflicts concentrate on the first few.
INITIAL_POINTS = 160
HOT_POINTS = 12
REQUEST_INTERVAL_SECONDS = 0.08
# A failed write stays possible forever and weakens the model, so clients back off.
BACKOFF_SECONDS = 0.3
CLIENTS_PER_PEER = 2
BURST_REQUESTS = 12
WRITE_TIMEOUT_SECONDS = 5
THREADS_MAX = 64


class Workload:
    def __init__(self, context: Context) -> None:
        self._context = context
        self._new_ids = itertools.count(INITIAL_POINTS)
        self._pool = ThreadPoolExecutor(THREADS_MAX)
        self._tasks: list[Future[object]] = []

    def load(self, rng: random.Random) -> None:
        """Writes the initial points."""
        peer = self._context.bed.members[0]
        for target, key in [*((name, 0) for name in PLAIN_COLLECTIONS), *((KEYED_COLLECTION, key) for key in self._context.shard_keys)]:
            ids = [key * IDS_PER_KEY + one for one in range(INITIAL_POINTS)]
            wait_until(lambda: self._write(peer, target, writes.upsert(self._draft(rng, target, key, ids))), f"`{target}` is loaded", poll=0.3)

    def write_everywhere(self, peer: Peer, rng: random.Random) -> bool:
        """Whether `peer` accepts an upsert to each collection."""
        for target in COLLECTIONS:
            key = self._choose_key(rng, target)
            if not self._write(peer, target, writes.upsert(self._draft(rng, target, key, self._fresh_ids(key)))):
                return False
        return True

    @contextlib.contextmanager
    def running(self, rng: random.Random) -> Iterator[None]:
        """Clients work inside the block. No request is in flight after it."""
        stop = threading.Event()
        for place in list(range(PEERS_MAX)) * CLIENTS_PER_PEER:
            self._tasks.append(self._pool.submit(self._client, place, random.Random(rng.random()), stop))
        try:
            yield
        finally:
            stop.set()
            while self._tasks:
                self._tasks.pop().result()

    def burst(self, peer: Peer, rng: random.Random) -> None:
        """Sends requests without awaiting them, so that they are pending at the moment when a fault ends."""
        if peer in self._context.bed.serving:
            self._tasks += [self._pool.submit(self._request, peer, random.Random(rng.random())) for _ in range(BURST_REQUESTS)]

    def _client(self, place: int, rng: random.Random, stop: threading.Event) -> None:
        bed = self._context.bed
        while not stop.wait(rng.uniform(0, 2 * CLIENTS_PER_PEER * REQUEST_INTERVAL_SECONDS)):
            if place < len(bed.all_peers) and bed.all_peers[place] in bed.serving and not self._request(bed.all_peers[place], rng):
                stop.wait(BACKOFF_SECONDS)

    def _request(self, peer: Peer, rng: random.Random) -> bool:
        target = rng.choice([*COLLECTIONS, self._context.alias])
        key = self._choose_key(rng, target)
        pool = HOT_POINTS if rng.random() < 0.25 else INITIAL_POINTS
        if rng.random() < 0.35:
            reader = rng.choices(list(reads.READS), list(reads.READS.values()))[0]
            if rng.random() < 0.4:
                reader = reads.draw_filtered(rng, self._context.unique_number())
            ids = [key * IDS_PER_KEY + one for one in rng.sample(range(pool), HOT_POINTS)]
            return isinstance(observe(self._context, peer, reader, target, ids), Read)
        if rng.random() < 0.25:
            return self._write(peer, target, writes.upsert(self._draft(rng, target, key, self._fresh_ids(key))))
        generator = rng.choices(list(writes.WRITES), list(writes.WRITES.values()))[0]
        ids = [key * IDS_PER_KEY + one for one in rng.sample(range(pool), rng.randint(1, 3))]
        return self._write(peer, target, generator(self._draft(rng, target, key, ids)))

    def _choose_key(self, rng: random.Random, target: str) -> int:
        return rng.choice(list(self._context.shard_keys)) if target == KEYED_COLLECTION else 0

    def _fresh_ids(self, key: int) -> list[int]:
        """Points that are written once cannot conflict, so the model is exact about them even in a split brain."""
        return [key * IDS_PER_KEY + next(self._new_ids) for _ in range(2)]

    def _draft(self, rng: random.Random, target: str, key: int, ids: list[int]) -> writes.Draft:
        return writes.Draft(rng, target, ids, self._context.unique_number(), {"shard_key": shard_key_name(key)} if key else {})

    def _write(self, peer: Peer, target: str, request: writes.WriteRequest) -> bool:
        history = self._context.history
        begin = history.now()
        response = call(peer, request.method, f"/collections/{target}{request.path}", request.body, wait=request.wait, timeout=WRITE_TIMEOUT_SECONDS)
        end, success = history.now(), acknowledged(response)
        if response.sent:
            self._context.statistics["acknowledged writes" if success else "unknown writes"] += 1
            for effect in request.effects:
                effect.peer, effect.begin, effect.end, effect.acknowledged, effect.response = peer_id(peer), begin, end, success, str(response)
                history.add(effect)
        return success


def observe(context: Context, peer: Peer, reader: reads.Reader, target: str, ids: list[int], origin: str = "client") -> Read | Response:
    """Sends a read and records it if it succeeds."""
    begin = context.history.now()
    read = reader(peer, target, ids)
    if isinstance(read, Read):
        read.peer, read.begin, read.end, read.origin = peer_id(peer), begin, context.history.now(), origin
        context.history.add(read)
        context.statistics.update(read.paths)
    context.statistics["reads" if isinstance(read, Read) else "failed reads"] += 1
    return read
