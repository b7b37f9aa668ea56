# SPDX-License-Identifier: Apache-2.0
"""The index settings that a seed selects, the bulk points that make the indexes worth using, and evidence that they were used."""

import os
import random
from collections import Counter
from dataclasses import dataclass

from model import points
from model.context import COLLECTIONS, KEYED_COLLECTION, Context, acknowledged, shard_key_name
from model.history import Bulk
from model.points import SCHEMA, STAMPED_KEYS, TENANT, Json
from model.testbed import Peer, call
from support.waiting import wait_until

DEFAULT, GRAPH, TENANT_GRAPH, DISK_INDEX = "default", "graph", "tenant_graph", "disk_index"
# The planner scans a shard unless its index is cheaper. These sizes are a little above the point where that changes.
BULK_POINTS = {DEFAULT: 0, GRAPH: 3600, TENANT_GRAPH: 2400, DISK_INDEX: 600}
# A shard saves the values of its payload indexes only if it has more than 4,096 points.
SAVED_VALUES_BULK_POINTS = 4100
EF_CONSTRUCT = 7
INDEX_VALUES_PREFIX = "graph-payload-"

VACUUMS = "vacuums"
RESTARTS = "restarts with saved index values"
NEGATED_RANGES = "negated ranges served by an index"


@dataclass(frozen=True)
class IndexConfig:
    """`vector_index` is named after the strategy that `explain` reports for it. With `restart`, each step ends with the restart of a peer."""

    vector_index: str
    vacuum: bool
    indexed_keys: tuple[str, ...]
    payload_index_on_disk: bool
    restart: bool

    def collection_body(self) -> Json:
        body: Json = {**SCHEMA, "optimizers_config": {"flush_interval_sec": 1}}
        if self.vacuum:
            body["optimizers_config"] |= {"deleted_threshold": 0.002, "vacuum_min_vector_number": 100}
        if self.vector_index != DEFAULT:
            body["optimizers_config"]["indexing_threshold"] = 1
            body["hnsw_config"] = {"m": 6, "ef_construct": EF_CONSTRUCT, "full_scan_threshold": 10}
        if self.vector_index == TENANT_GRAPH:
            body["hnsw_config"] |= {"m": 0, "payload_m": 6}
        if self.vector_index == DISK_INDEX:
            body["hnsw_config"]["memory"] = "cold"
            body["vectors"] = {name: {**params, "memory": "cold"} for name, params in SCHEMA["vectors"].items()}
        return body

    def expected_paths(self) -> list[str]:
        """The names of the statistics that show whether a run reached what this configuration is meant to test."""
        wanted = {searches_by(self.vector_index): self.vector_index != DEFAULT, VACUUMS: self.vacuum,
                  NEGATED_RANGES: any(key in STAMPED_KEYS for key in self.indexed_keys), RESTARTS: self.restart}
        return [name for name, is_wanted in wanted.items() if is_wanted]


def draw_config(seed: int) -> IndexConfig:
    """The vector index, vacuums and restarts rotate with coprime periods, so a few consecutive seeds cover each of them, and 140 cover all combinations."""
    rng = random.Random(f"{seed}/indexes")
    vector_index = (DISK_INDEX, DEFAULT, TENANT_GRAPH, GRAPH)[seed % 4]
    vacuum, restart = seed % 5 != 4, seed % 7 >= 5
    # Bulk points have only the first stamped key.
    keys = list(STAMPED_KEYS[:rng.randint(0 if vector_index == DEFAULT and not restart else 1, len(STAMPED_KEYS))])
    if vector_index == TENANT_GRAPH or rng.random() < 0.3:
        keys.append(TENANT)
    return IndexConfig(vector_index, vacuum, tuple(keys), payload_index_on_disk=rng.random() < 0.3, restart=restart)


def searches_by(strategy: str) -> str:
    return f"searches by {strategy}"


def describe_paths(expected: list[str], statistics: Counter[str]) -> str:
    """Whether a path is reached depends on timing and on the faults, so a miss is reported but is not a finding."""
    reached = ", ".join(f"{name} {statistics[name]}" for name in expected if statistics[name])
    missed = ", ".join(name for name in expected if not statistics[name])
    return "; ".join(f"{label}: {names}" for label, names in (("reached", reached), ("NOT REACHED", missed)) if names) or "no index paths to reach"


def create_payload_indexes(context: Context, config: IndexConfig) -> None:
    for collection in COLLECTIONS:
        for key in config.indexed_keys:
            schema: Json = {"type": "keyword", "is_tenant": True} if key == TENANT else {"type": "integer"}
            body = {"field_name": key, "field_schema": {**schema, "on_disk": config.payload_index_on_disk}}
            _put(context, f"/collections/{collection}/index", body)


def load_bulk(context: Context, config: IndexConfig) -> None:
    """The bulk shares the first shard key, which has one shard and is never dropped, with points that clients change."""
    size = SAVED_VALUES_BULK_POINTS if config.restart else BULK_POINTS[config.vector_index]
    if size:
        records = [points.record(one, points.bulk_fields(one)) for one in range(size)]
        _put(context, f"/collections/{KEYED_COLLECTION}/points", {"points": records, "shard_key": shard_key_name(context.shard_keys[0])})
        context.history.add(Bulk(KEYED_COLLECTION, size, context.history.now()))


def completed_vacuums(peer: Peer) -> set[str]:
    """The ids of the vacuums that the replicas on `peer` remember."""
    responses = [call(peer, "GET", f"/collections/{name}/optimizations?with=completed&completed_limit=1000") for name in COLLECTIONS]
    return {one["uuid"] for response in responses if response.ok for one in response.result["completed"]
            if one["optimizer"] == "vacuum" and one["status"] == "done"}


def has_saved_values(peer: Peer) -> bool:
    """Uses `os.walk`, which tolerates that a running peer removes directories."""
    return any(name.startswith(INDEX_VALUES_PREFIX) for _, _, names in os.walk(peer.storage) for name in names)


def restart_peer(context: Context, peer: Peer, graceful: bool) -> None:
    """Restarts a peer of a healthy cluster, so that it loads its indexes from its files."""
    context.bed.serving.discard(peer)
    peer.assert_running()
    if graceful:
        status = peer.stop()
        assert status == 0, f"a peer exited with status {status} on SIGTERM: see {peer.log_path}"
    else:
        peer.kill()
    context.statistics[RESTARTS] += has_saved_values(peer)
    context.bed.start(peer)


def _put(context: Context, path: str, body: Json) -> None:
    wait_until(lambda: acknowledged(call(context.bed.members[0], "PUT", path, body, wait=True)), f"PUT {path} succeeds", poll=0.3)
