# SPDX-License-Identifier: Apache-2.0
"""Clients that concurrently write and read points through all peers and record the history of each point."""

import bisect
import threading
import time

from support.linearizability import UNKNOWN
from support.point_checker import MISSING, PointOperation
from support.rest_client import NoResponse, RestClient

CALL_SECONDS = 4
# A peer without quorum serves default reads from its local state, during a partition and until it hears from the others again.
PARTITION_MARGIN_SECONDS = 6.0
REJECTION_STATUSES = (408, 500, 503)


def state_of(records):
    """Returns the state of the single requested point. Its vector and payload identify the writes that produced it."""
    if not records:
        return None
    record, = records
    vector = record["vector"]
    # The whole vector must come from one write. A mixed vector is reported as a value that was never written.
    number = int(vector[0]) if vector[1] == -vector[0] and vector[2:] == [1.0, 0.5] else f"mixed {vector}"
    return number, record["payload"].get("n")


def vector_of(number):
    return [float(number), -float(number), 1.0, 0.5]


class Clock:
    """The timestamps of all clients' acknowledged operations."""

    def __init__(self):
        self._lock = threading.Lock()
        self._writes, self._reads = [], []

    def add(self, kind, at):
        with self._lock:
            bisect.insort(self._reads if kind == "read" else self._writes, at)

    def count(self, begin, end):
        with self._lock:
            return sum(bisect.bisect(times, end) - bisect.bisect(times, begin) for times in (self._writes, self._reads))

    def total(self):
        with self._lock:
            return len(self._writes), len(self._reads)

    def longest_gap(self, begin, end):
        """Returns the longest interval without an acknowledged write between `begin` and `end`."""
        with self._lock:
            inside = [begin, *self._writes[bisect.bisect(self._writes, begin):bisect.bisect(self._writes, end)], end]
        return max(later - earlier for earlier, later in zip(inside, inside[1:]))


class PointClient(threading.Thread):
    """Sends requests to one peer while `working` is set, until `stop` is set.

    `numbers` yields a unique number for each write. The numbers must be below 2^24, so that a 32-bit float holds them exactly.
    """

    def __init__(self, name, peer, collection, points, rng, numbers, clock, stop, working=None, changes=True):
        super().__init__(daemon=True, name=name)
        self._rest = RestClient(peer.host, peer.reserved_http_port, timeout=CALL_SECONDS + 2, retry=False)
        self._path = f"/collections/{collection}/points"
        self.peer = peer
        self._points, self._rng, self._numbers, self._clock, self._stop_event = points, rng, numbers, clock, stop
        self._working, self._changes = working, changes
        self.histories = {point: [] for point in points}
        self.failure = None

    def run(self):
        try:
            while not self._stop_event.is_set():
                if self._working and not self._working.wait(0.1):
                    continue
                if not self.once(self._rng.choice(self._points)):
                    # Avoid a busy loop while the peer is down.
                    self._stop_event.wait(self._rng.uniform(0.02, 0.1))
        except Exception as error:  # noqa: BLE001: reported by the run, which joins all threads
            self.failure = f"{self.name}: {error!r}"
        finally:
            self._rest.close()

    def once(self, point):
        """Performs one random operation and returns whether it was acknowledged."""
        draw = self._rng.random()
        if draw < 0.35:
            return self.write(point)
        if draw < 0.42 and self._changes:
            number = next(self._numbers)
            return self._do(point, "change", number, lambda: self._rest.post(
                f"{self._path}/payload", {"payload": {"n": number}, "points": [point]}, wait=True, timeout=CALL_SECONDS))
        if draw < 0.48:
            return self._do(point, "remove", None, lambda: self._rest.post(
                f"{self._path}/delete", {"points": [point]}, wait=True, timeout=CALL_SECONDS))
        return self.read(point, strong=draw < 0.74)

    def write(self, point):
        number = next(self._numbers)
        body = {"points": [{"id": point, "vector": vector_of(number), "payload": {"n": number}}]}
        return self._do(point, "write", number, lambda: self._rest.put(self._path, body, wait=True, timeout=CALL_SECONDS))

    def read(self, point, strong):
        body = {"ids": [point], "with_payload": True, "with_vector": True}
        more = {"consistency": "majority"} if strong else {}
        return self._do(point, "read", None, lambda: self._rest.post(self._path, body, timeout=CALL_SECONDS, **more), weak=not strong)

    def _do(self, point, kind, argument, call, weak=False):
        by = self.name if kind != "read" else f"{self.name} {'by default' if weak else 'by majority'}"
        operation = PointOperation(time.monotonic(), kind, argument, by=by, weak=weak)
        try:
            response = call()
        except NoResponse:
            response = None
        ended = time.monotonic()
        acknowledged = response is not None and response.status == 200
        if acknowledged and kind == "read":
            operation.outcome, operation.ended = state_of(response.result), ended
        elif acknowledged:
            status = response.result["status"]
            acknowledged = status == "completed"
            assert acknowledged or status in ("acknowledged", "wait_timeout"), f"{kind} of point {point}: {response}"
            if acknowledged:
                operation.outcome, operation.ended = "done", ended
        elif response is not None and kind == "change" and response.status == 404:
            operation.outcome, operation.ended, acknowledged = MISSING, ended, True
        else:
            assert response is None or response.status in REJECTION_STATUSES, f"{kind} of point {point}: {response}"
            if kind == "read":
                return False  # a failed read observes and changes nothing
        assert acknowledged or operation.outcome == UNKNOWN
        self.histories[point].append(operation)
        if acknowledged:
            self._clock.add(kind, ended)
        return acknowledged


def merged(clients, point, without_quorum, split=()):
    """Returns the combined history of a point.

    Default reads count as strong, unless their peer had no quorum: `without_quorum` lists those intervals as (peer, begin, end). `split` lists
    (begin, end) of each split brain, during which all reads are weak because they miss the other side's writes.
    """
    history = []
    for client in clients:
        for operation in client.histories[point]:
            if operation.weak:
                operation.weak = any(client.peer is peer and operation.began <= end + PARTITION_MARGIN_SECONDS and operation.ended >= begin
                                     for peer, begin, end in without_quorum)
            if operation.kind == "read" and any(operation.began <= end and operation.ended >= begin for begin, end in split):
                operation.weak = True
            history.append(operation)
    return history
