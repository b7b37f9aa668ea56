# SPDX-License-Identifier: Apache-2.0
"""The state that clients, faults and operations of one run share."""

import itertools
import json
import random
import threading
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from model.history import History, MetadataWrite, Note
from model.testbed import Peer, Response, Testbed, call, peer_id

# Aliases switch between the plain collections. The third collection has shard keys.
PLAIN_COLLECTIONS = ("blue", "green")
KEYED_COLLECTION = "tenants"
COLLECTIONS = (*PLAIN_COLLECTIONS, KEYED_COLLECTION)
# Shard key N owns the ids from N * IDS_PER_KEY on, so an id names one point of a collection.
IDS_PER_KEY = 100_000
METADATA_TIMEOUT_SECONDS = 5


@dataclass
class Archive:
    """A backup or snapshot that holds the state of some moment between `begin` and `end`."""

    name: str
    begin: float
    end: float


@dataclass
class Replica:
    shard: int
    peer: int
    state: str


@dataclass
class Context:
    bed: Testbed
    history: History
    step_begin: float = 0.0
    # Each step has its own alias, so a switch with an unknown outcome weakens the model for one step only.
    alias: str = ""
    alias_target: str = ""
    shard_keys: list[int] = field(default_factory=list)
    backups: list[Archive] = field(default_factory=list)
    # The names of all metadata entries that the run has changed.
    metadata_entries: set[str] = field(default_factory=set)
    # Peers whose drain is cancelled when the faults end.
    draining: set[Peer] = field(default_factory=set)
    # Work that an operation leaves for the end of its step, when the cluster is healthy and clients are paused.
    deferred: list[Callable[[], None]] = field(default_factory=list)
    # Corruption can stay undetected for a while. An operator who then drops the intact replica loses data by their own doing.
    corrupted: bool = False
    statistics: Counter[str] = field(default_factory=Counter)
    lock: threading.Lock = field(default_factory=threading.Lock)
    _shard_key_numbers: "itertools.count[int]" = field(default_factory=lambda: itertools.count(1))
    _numbers: "itertools.count[int]" = field(default_factory=lambda: itertools.count(2))

    def unique_number(self) -> int:
        return next(self._numbers)

    def unused_shard_key(self) -> int:
        return next(self._shard_key_numbers)

    def coordinator(self, rng: random.Random) -> Peer:
        """The peer for an administrative request: usually one that no fault affects."""
        members = list(self.bed.members)
        healthy = [peer for peer in members if peer not in self.bed.impaired]
        return rng.choice(healthy if rng.random() < 0.9 and healthy else members)

    def subject(self, rng: random.Random) -> Peer:
        """The peer that an operation acts on: usually one that a fault affects, since that is where features meet."""
        members = list(self.bed.members)
        impaired = [peer for peer in members if peer in self.bed.impaired]
        return rng.choice(impaired if rng.random() < 0.7 and impaired else members)

    def administer(self, peer: Peer, method: str, path: str, body: Any = None, **query: Any) -> Response:
        """Sends an administrative request and notes it in the history. Under faults any such request may fail."""
        begin = self.history.now()
        response = call(peer, method, path, body, **query)
        self.history.add(Note(f"peer {peer_id(peer)}: {method} {path} {json.dumps(body) if body else ''} -> {response} "
                              f"after {self.history.now() - begin:.2f} s", begin))
        return response

    def change_metadata(self, peer: Peer, entry: str, value: str | None, method: str, path: str, body: Any = None, **query: Any) -> bool:
        """Sends a request that sets the metadata `entry` to `value`, and records it for the reference model."""
        begin = self.history.now()
        response = self.administer(peer, method, path, body, timeout=METADATA_TIMEOUT_SECONDS, **query)
        self.metadata_entries.add(entry)
        if response.sent:
            self.history.add(MetadataWrite(entry, value, begin, self.history.now(), acknowledged(response)))
        return response.ok


def acknowledged(response: Response) -> bool:
    """A response with status 200 may still say that the server stopped waiting for the update."""
    results = response.result if isinstance(response.result, list) else [response.result]
    return response.ok and all(one is True or (isinstance(one, dict) and one["status"] in ("completed", "acknowledged")) for one in results)


def shard_key_name(number: int) -> str:
    return f"key{number}"


def layout(peer: Peer, collection: str) -> tuple[list[Replica], bool] | None:
    """The replicas of a collection as `peer` knows them, and whether a transfer or resharding runs."""
    response = call(peer, "GET", f"/collections/{collection}/cluster", seconds=5)
    if not response.ok:
        return None
    view = response.result
    replicas = [Replica(one["shard_id"], one.get("peer_id", view["peer_id"]), one["state"]) for one in view["local_shards"] + view["remote_shards"]]
    return sorted(replicas, key=lambda one: (one.shard, one.peer)), bool(view["shard_transfers"] or view.get("resharding_operations"))
