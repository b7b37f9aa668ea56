# SPDX-License-Identifier: Apache-2.0
"""Reads all data and metadata of a healthy cluster through every peer."""

import random
from collections.abc import Callable

from model import filters, reads
from model.context import COLLECTIONS, IDS_PER_KEY, KEYED_COLLECTION, PLAIN_COLLECTIONS, Context
from model.history import MetadataRead, MetadataWrite, Read, alias_entry
from model.points import LARGE_TENANT, STAMPED_KEYS, Json
from model.testbed import Peer, Response, call, peer_id
from model.workload import HOT_POINTS, observe
from support.waiting import wait_until

READ_SECONDS = 30


def audit_points(context: Context, peers: list[Peer], origin: str) -> None:
    """A scroll visits every shard, while a retrieval queries only the shard that owns the id. A misplaced point fails the second."""
    for peer in peers:
        for collection in COLLECTIONS:
            listed = _until_success(lambda: observe(context, peer, reads.scroll_everything, collection, [], origin))
            _until_success(lambda: observe(context, peer, reads.count, collection, [], origin))
            if peer is peers[0]:
                ids = sorted({point for point, _ in listed.points})
                _until_success(lambda: observe(context, peer, reads.retrieve, collection, ids, origin))


def audit_indexes(context: Context, peers: list[Peer], rng: random.Random, origin: str) -> None:
    """Reads through the payload and vector indexes. Searches aim at the points that clients change most often."""
    def read(peer: Peer, reader: reads.Reader, collection: str) -> None:
        first = context.shard_keys[0] * IDS_PER_KEY if collection == KEYED_COLLECTION else 0
        _until_success(lambda: observe(context, peer, reader, collection, [first + rng.randrange(HOT_POINTS)], origin))

    stamps_end = context.unique_number()
    for peer in peers:
        for collection in (rng.choice(PLAIN_COLLECTIONS), KEYED_COLLECTION):
            read(peer, reads.Filtered(filters.draw(rng, stamps_end)).scroll, collection)
            for key in STAMPED_KEYS:
                read(peer, reads.Filtered([(key, rng.randint(1, stamps_end), None, True)]).count, collection)
        for conditions in ([], [filters.tenant(LARGE_TENANT)], filters.draw(rng, stamps_end)):
            read(peer, reads.Filtered(conditions).approximate_search, KEYED_COLLECTION)


def audit_metadata(context: Context) -> None:
    for peer in context.bed.members:
        begin = context.history.now()
        for entry, value in read_metadata(context, peer).items():
            context.history.add(MetadataRead(entry, value, peer_id(peer), begin, context.history.now()))


def read_metadata(context: Context, peer: Peer) -> dict[str, str | None]:
    """The values of the current alias and of all other metadata entries that the run has changed."""
    found = _all_metadata(peer)
    return {entry: found.get(entry) for entry in sorted(context.metadata_entries)}


def record_initial_metadata(context: Context) -> None:
    """A change that fails leaves the value that the collection was created with, so the reference model has to know that value."""
    begin = context.history.now()
    for entry, value in _all_metadata(context.bed.members[0]).items():
        context.history.add(MetadataWrite(entry, value, begin, context.history.now(), True))


def _all_metadata(peer: Peer) -> dict[str, str]:
    found = {alias_entry(one["alias_name"]): one["collection_name"] for one in _get(peer, "/aliases")["aliases"]}
    for name in COLLECTIONS:
        info = _get(peer, f"/collections/{name}")
        params = info["config"]["params"]
        found[f"{name}/replication_factor"] = str(params["replication_factor"])
        found[f"{name}/hnsw_m"] = str(info["config"]["hnsw_config"]["m"])
        found |= {f"{name}/index/{key}": index["data_type"] for key, index in info["payload_schema"].items()}
        found |= {f"{name}/vector/{vector}": "exists" for vector in [*params["vectors"], *params["sparse_vectors"]]}
    found |= {f"{KEYED_COLLECTION}/shard_key/{one['key']}": "exists" for one in _get(peer, f"/collections/{KEYED_COLLECTION}/shards")["shard_keys"]}
    return found


def read_until_success(peer: Peer, reader: reads.Reader, target: str) -> Read:
    """Reads without recording the result."""
    return _until_success(lambda: reader(peer, target, []))


def _until_success(attempt: Callable[[], Read | Response]) -> Read:
    last: Read | Response | None = None

    def succeeded() -> Read | None:
        nonlocal last
        last = attempt()
        return last if isinstance(last, Read) else None
    read: Read = wait_until(succeeded, lambda: f"a read of the healthy cluster succeeds: {last}", READ_SECONDS, poll=0.3)
    return read


def _get(peer: Peer, path: str) -> Json:
    result: Json = wait_until(lambda: call(peer, "GET", path, linearizable=True).result, f"GET {path} succeeds", READ_SECONDS, poll=0.3)
    return result
