# SPDX-License-Identifier: Apache-2.0
"""Clients that repeatedly write one point through several peers, to measure write stalls and detect failed writes."""

import itertools
import json
import threading
import time

from support.rest_client import NoResponse, RestClient
from support.waiting import wait_until


class SteadyWriter(threading.Thread):
    """Writes to the peers round-robin. A refused connection is not a failure, because no request was sent."""

    def __init__(self, point, size, peers, collection="c"):
        super().__init__(daemon=True)
        self._clients = [RestClient(peer.host, peer.reserved_http_port, timeout=60, retry=False) for peer in peers]
        self._path = f"/collections/{collection}/points?wait=true"
        self._body = json.dumps({"points": [{"id": point, "vector": [1.0] * size}]}).encode()
        self._stop_event = threading.Event()
        self.acknowledged, self.failed = [], []

    def run(self):
        for number in itertools.count():
            if self._stop_event.is_set():
                return
            try:
                response = self._clients[number % len(self._clients)].request("PUT", self._path, raw=self._body)
                if response.status == 200:
                    self.acknowledged.append(time.monotonic())
                else:
                    self.failed.append(str(response))
            except NoResponse as error:
                if "ConnectionRefusedError" in str(error):
                    continue
                self.failed.append(str(error))
            self._stop_event.wait(0.005)

    def end(self):
        self._stop_event.set()
        self.join(90)

    def longest_pause(self, begin, end):
        """Returns the longest gap between two acknowledgements, clipped to the interval from `begin` to `end`."""
        return max((min(later, end) - max(earlier, begin) for earlier, later in itertools.pairwise(self.acknowledged)
                    if later > begin and earlier < end), default=end - begin)


def start_writers(count, size, peers):
    """Starts `count` writers, each with its own point, and waits until all of them make progress."""
    writers = [SteadyWriter(point, size, peers) for point in range(count)]
    for writer in writers:
        writer.start()
    wait_until(lambda: all(len(writer.acknowledged) > 10 for writer in writers),
               lambda: f"all writers make progress: {[writer.failed[:1] for writer in writers]}", 60)
    return writers
