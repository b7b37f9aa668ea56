# SPDX-License-Identifier: Apache-2.0
"""Keeps moving and replicating the shards of a collection during a test, so that faults hit transfers."""

import threading

from support.rest_client import NoResponse, RestClient
from support.waiting import WaitTimeout, wait_until

TRANSFER_SECONDS = 30


class ShardTransfers(threading.Thread):
    """Runs while `working` is set and counts started and finished transfers. It tolerates the rejections that faults cause."""

    def __init__(self, cluster, collection, factor, rng, stop, working):
        super().__init__(daemon=True, name="transfers")
        self._clients = [RestClient(peer.host, peer.reserved_http_port, timeout=15, retry=False) for peer in cluster]
        self._peers = [peer.id for peer in cluster]
        self._path = f"/collections/{collection}/cluster"
        self._factor, self._rng, self._stop_event, self._working = factor, rng, stop, working
        self.started = self.ended = self.rejected = 0
        self.last_rejection = None
        self.failure = None

    def run(self):
        try:
            while not self._stop_event.is_set():
                if self._working.wait(0.1):
                    self._step()
                self._stop_event.wait(self._rng.uniform(0.5, 3))
        except Exception as error:  # noqa: BLE001: reported by the run, which joins all threads
            self.failure = f"transfers: {error!r}"

    def view(self):
        """Returns ({shard: {peer id: state}}, transfers), or None if the chosen peer does not respond with them."""
        try:
            found = self._rng.choice(self._clients).get(self._path)
        except NoResponse:
            return None
        if found.status != 200:
            return None
        shards = {}
        for replica in found.result["local_shards"]:
            shards.setdefault(replica["shard_id"], {})[found.result["peer_id"]] = replica["state"]
        for replica in found.result["remote_shards"]:
            shards.setdefault(replica["shard_id"], {})[replica["peer_id"]] = replica["state"]
        return shards, found.result["shard_transfers"]

    def _step(self):
        view = self.view()
        if not view or not view[0]:
            return
        shards, _ = view
        shard = self._rng.choice(sorted(shards))
        replicas = shards[shard]
        active = sorted(peer for peer, state in replicas.items() if state == "Active")
        missing = [peer for peer in self._peers if peer not in replicas]
        if not active:
            return
        if len(active) > self._factor:
            if self._request({"drop_replica": {"shard_id": shard, "peer_id": self._rng.choice(active)}}):
                self.ended += 1
        elif missing:
            kind = self._rng.choice(["move_shard", "replicate_shard"])
            if self._request({kind: {"shard_id": shard, "from_peer_id": self._rng.choice(active), "to_peer_id": self._rng.choice(missing)}}):
                self.started += 1
                self._wait_ended(shard)

    def _wait_ended(self, shard):
        def ended():
            view = self.view()
            return self._stop_event.is_set() or (view and not [one for one in view[1] if one["shard_id"] == shard])
        try:
            wait_until(ended, "the transfer ends", TRANSFER_SECONDS, poll=0.1)
        except WaitTimeout:
            return
        self.ended += 1

    def _request(self, body):
        try:
            response = self._rng.choice(self._clients).post(self._path, body, timeout=10)
        except NoResponse:
            return False
        if response.status == 200:
            return True
        self.rejected += 1
        self.last_rejection = str(response)
        assert response.status in (400, 404, 408, 500, 503), str(response)
        return False
