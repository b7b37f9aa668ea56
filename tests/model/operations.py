# SPDX-License-Identifier: Apache-2.0
"""Administrative operations that run while clients work and faults strike. Each returns whether the cluster accepted it."""

import random
from collections.abc import Callable
from dataclasses import dataclass

from model.context import (COLLECTIONS, IDS_PER_KEY, KEYED_COLLECTION, METADATA_TIMEOUT_SECONDS, PLAIN_COLLECTIONS, Context, acknowledged,
                           layout, shard_key_name)
from model.history import Write, alias_entry
from model.points import DELETED, GROUP, STAMPED_KEYS, Json
from model.testbed import Peer, peer_id

SHARD_KEYS_MAX = 3

Action = Callable[[Context, random.Random], bool]


@dataclass(frozen=True)
class Operation:
    run: Action
    weight: float


OPERATIONS: dict[str, Operation] = {}


def operation(weight: float) -> Callable[[Action], Action]:
    def register(action: Action) -> Action:
        OPERATIONS[action.__name__] = Operation(action, weight)
        return action
    return register


@operation(weight=3)
def switch_alias(context: Context, rng: random.Random) -> bool:
    collection = rng.choice([name for name in PLAIN_COLLECTIONS if name != context.alias_target])
    context.alias_target = collection
    body = {"actions": [{"create_alias": {"alias_name": context.alias, "collection_name": collection}}]}
    return context.change_metadata(context.coordinator(rng), alias_entry(context.alias), collection, "POST", "/collections/aliases", body)


@operation(weight=2)
def reshard_up(context: Context, rng: random.Random) -> bool:
    return _reshard(context, rng, "up")


@operation(weight=2)
def reshard_down(context: Context, rng: random.Random) -> bool:
    return _reshard(context, rng, "down")


@operation(weight=0.5)
def abort_resharding(context: Context, rng: random.Random) -> bool:
    peer = context.coordinator(rng)
    return any([_update_cluster(context, peer, name, {"abort_resharding": {}}) for name in COLLECTIONS])


@operation(weight=2)
def transfer_shard(context: Context, rng: random.Random) -> bool:
    """Moves or replicates a shard, and sometimes aborts the transfer at once."""
    peer, collection = context.coordinator(rng), rng.choice(COLLECTIONS)
    replicas, _ = layout(peer, collection) or ([], False)
    taken = {(one.shard, one.peer) for one in replicas}
    choices = [{"shard_id": one.shard, "from_peer_id": one.peer, "to_peer_id": peer_id(target)}
               for one in replicas for target in list(context.bed.members) if one.state == "Active" and (one.shard, peer_id(target)) not in taken]
    if not choices:
        return False
    transfer = rng.choice(choices)
    started = _update_cluster(context, peer, collection, {rng.choice(["move_shard", "move_shard", "replicate_shard"]): transfer})
    if started and rng.random() < 0.2:
        _update_cluster(context, peer, collection, {"abort_transfer": transfer})
    return started


@operation(weight=2)
def drop_replica(context: Context, rng: random.Random) -> bool:
    peer, collection, subject = context.coordinator(rng), rng.choice(COLLECTIONS), peer_id(context.subject(rng))
    replicas, _ = layout(peer, collection) or ([], False)
    shards = [one.shard for one in replicas if one.peer == subject]
    if not shards or context.corrupted:
        return False
    return _update_cluster(context, peer, collection, {"drop_replica": {"shard_id": rng.choice(shards), "peer_id": subject}})


@operation(weight=1)
def drain_peer(context: Context, rng: random.Random) -> bool:
    subject = context.subject(rng)
    context.draining.add(subject)
    return context.administer(context.coordinator(rng), "POST", f"/cluster/peer/{peer_id(subject)}/drain").ok


@operation(weight=1)
def add_peer(context: Context, _rng: random.Random) -> bool:
    context.history.note("a new peer starts")
    return context.bed.add_peer() is not None


@operation(weight=1)
def change_replication_factor(context: Context, rng: random.Random) -> bool:
    collection, factor = rng.choice(COLLECTIONS), rng.randint(2, context.bed.config.peers)
    return context.change_metadata(context.coordinator(rng), f"{collection}/replication_factor", str(factor), "PATCH",
                                   f"/collections/{collection}", {"params": {"replication_factor": factor}})


@operation(weight=1)
def create_shard_key(context: Context, rng: random.Random) -> bool:
    if len(context.shard_keys) >= SHARD_KEYS_MAX:
        return False
    key = context.unused_shard_key()
    created = context.change_metadata(context.coordinator(rng), f"{KEYED_COLLECTION}/shard_key/{shard_key_name(key)}", "exists", "PUT",
                                      f"/collections/{KEYED_COLLECTION}/shards", {"shard_key": shard_key_name(key), "shards_number": 1})
    if created:
        context.shard_keys.append(key)
    return created


@operation(weight=0.7)
def drop_shard_key(context: Context, rng: random.Random) -> bool:
    """Drops the newest shard key. The first key stays, so clients always have one."""
    with context.lock:
        if len(context.shard_keys) < 2:
            return False
        key = context.shard_keys.pop()
    peer, begin = context.coordinator(rng), context.history.now()
    dropped = context.change_metadata(peer, f"{KEYED_COLLECTION}/shard_key/{shard_key_name(key)}", None, "POST",
                                      f"/collections/{KEYED_COLLECTION}/shards/delete", {"shard_key": shard_key_name(key)})
    # The unacknowledged deletion covers writes that a peer without a quorum accepts for the key afterwards.
    for certain in {False, dropped}:
        context.history.add(Write("drop_shard_key", KEYED_COLLECTION, [], DELETED, id_range=[key * IDS_PER_KEY, (key + 1) * IDS_PER_KEY],
                                  peer=peer_id(peer), begin=begin, end=context.history.now(), acknowledged=certain))
    return dropped


@operation(weight=1)
def change_payload_index(context: Context, rng: random.Random) -> bool:
    peer, collection, key = context.coordinator(rng), rng.choice(COLLECTIONS), rng.choice([GROUP, GROUP, *STAMPED_KEYS])
    entry, path = f"{collection}/index/{key}", f"/collections/{collection}/index"
    if entry in context.metadata_entries and rng.random() < 0.7:
        return context.change_metadata(peer, entry, None, "DELETE", f"{path}/{key}", wait=True)
    return context.change_metadata(peer, entry, "integer", "PUT", path, {"field_name": key, "field_schema": "integer"}, wait=True)


@operation(weight=0.7)
def change_named_vector(context: Context, rng: random.Random) -> bool:
    """Adds or removes a named vector that no point uses. The other vectors must not change."""
    peer, collection = context.coordinator(rng), rng.choice(COLLECTIONS)
    entry, path = f"{collection}/vector/added", f"/collections/{collection}/vectors/added"
    if entry in context.metadata_entries and rng.random() < 0.7:
        return context.change_metadata(peer, entry, None, "DELETE", path, wait=True)
    return context.change_metadata(peer, entry, "exists", "PUT", path, rng.choice([{"sparse": {}}, {"dense": {"size": 3, "distance": "Dot"}}]), wait=True)


@operation(weight=0.7)
def rebuild_vector_index(context: Context, rng: random.Random) -> bool:
    collection, edges = rng.choice(COLLECTIONS), rng.randint(4, 12)
    body = {"hnsw_config": {"m": edges}, "optimizers_config": {"indexing_threshold": 1},
            "quantization_config": rng.choice(["Disabled", {"scalar": {"type": "int8"}}])}
    return context.change_metadata(context.coordinator(rng), f"{collection}/hnsw_m", str(edges), "PATCH", f"/collections/{collection}", body)


def _reshard(context: Context, rng: random.Random, direction: str) -> bool:
    """Tries the collections in random order, since one may have a single shard or be in the middle of another resharding."""
    peer, key = context.coordinator(rng), {"shard_key": shard_key_name(rng.choice(list(context.shard_keys)))}
    return any(_update_cluster(context, peer, name, {"start_resharding": {"direction": direction, **(key if name == KEYED_COLLECTION else {})}})
               for name in rng.sample(COLLECTIONS, len(COLLECTIONS)))


def _update_cluster(context: Context, peer: Peer, collection: str, body: Json) -> bool:
    return acknowledged(context.administer(peer, "POST", f"/collections/{collection}/cluster", body, timeout=METADATA_TIMEOUT_SECONDS))
