# SPDX-License-Identifier: Apache-2.0
"""Clients that concurrently write and read metadata through all peers and record the history of their operations."""

import threading
import time

from support.linearizability import UNKNOWN, Operation
from support.rest_client import NoResponse, RestClient

CALL_SECONDS = 2


class HistoryClient(threading.Thread):
    """Sends requests to one peer until `stop` is set. `histories` has one history per object (a key or a collection).

    A peer coalesces identical concurrent changes into one result, so at most one client per peer may work on collections. Values written to
    keys are unique.
    """

    def __init__(self, number, peer, keys, names, rng, values, stop):
        super().__init__(daemon=True)
        self._label = f"client {number} at {peer.directory.name}"
        self._rest = RestClient(peer.host, peer.reserved_http_port, timeout=CALL_SECONDS + 8)
        self._keys, self._names = keys, names
        self._rng, self._values, self._stop_event = rng, values, stop
        self.histories = {thing: [] for thing in [*keys, *names]}
        self.failure = None

    def run(self):
        try:
            while not self._stop_event.is_set():
                if not self._names or self._rng.random() < 0.6:
                    self._touch_key(self._rng.choice(self._keys))
                else:
                    self._touch_collection(self._rng.choice(self._names))
                # The pause models a real client and avoids a busy loop while the peer is down.
                self._stop_event.wait(self._rng.uniform(0.0, 0.06))
        except Exception as error:  # noqa: BLE001: reported by the test, which joins all threads
            self.failure = f"{self._label}: {error!r}"

    def _touch_key(self, key):
        draw, path = self._rng.random(), f"/cluster/metadata/keys/{key}"
        if draw < 0.5:
            self._do(key, "read", None, lambda: self._rest.get(path, linearizable=True, timeout=CALL_SECONDS), lambda a: a.result)
        elif draw < 0.92:
            value = next(self._values)
            self._do(key, "write", value, lambda: self._rest.put(path, value, wait=True, timeout=CALL_SECONDS), lambda a: "done")
        else:
            self._do(key, "remove", None, lambda: self._rest.delete(path, wait=True, timeout=CALL_SECONDS), lambda a: "done")

    def _touch_collection(self, name):
        draw, path = self._rng.random(), f"/collections/{name}"
        if draw < 0.4:
            self._do(name, "exists", None, lambda: self._rest.get(path + "/exists", linearizable=True, timeout=CALL_SECONDS),
                     lambda a: a.result["exists"])
        elif draw < 0.75:
            body = {"vectors": {"size": 2, "distance": "Dot"}}
            self._do(name, "create", None, lambda: self._rest.put(path, body, timeout=CALL_SECONDS), lambda a: a.status)
        else:
            self._do(name, "drop", None, lambda: self._rest.delete(path, timeout=CALL_SECONDS), lambda a: a.result)

    def _do(self, thing, kind, argument, call, outcome):
        operation = Operation(time.monotonic(), kind, argument, by=self._label)
        try:
            response = call()
        except NoResponse:
            response = None
        ended = time.monotonic()
        if response is not None and (response.status == 200 or (kind == "create" and response.status == 409)):
            operation.outcome, operation.ended = outcome(response), ended
        else:
            assert response is None or response.status in (408, 500, 503), f"{kind}({thing}): {response}"
            if kind in ("read", "exists"):
                return  # a failed read observes and changes nothing
            assert operation.outcome == UNKNOWN
        self.histories[thing].append(operation)


def merged(clients, thing):
    return [operation for client in clients for operation in client.histories.get(thing, [])]
