# SPDX-License-Identifier: Apache-2.0
"""After a vacuum, deleted payloads are in none of the files."""

import contextlib
import os
from pathlib import Path
from typing import Any

import pytest

from support.waiting import wait_until

POINTS = 400
CONFIG = {"vectors": {"size": 4, "distance": "Dot"}, "optimizers_config": {"flush_interval_sec": 1, "vacuum_min_vector_number": 100}}
SECONDS = 60


def fill(collection: Any) -> str:
    """Returns a text that only the points with even ids contain. Payloads are compressed, so it is random."""
    secret = os.urandom(32).hex()
    collection.upsert([{"id": i, "vector": [i, 1, 0, 0], "payload": {"text": "kept" if i % 2 else secret}} for i in range(POINTS)]).result
    return secret


def files_with(secret: str, *servers: Any) -> list[Path]:
    found = []
    for path in (path for server in servers for path in walk(server.storage)):
        with contextlib.suppress(FileNotFoundError):
            content = path.read_bytes()
            if any(secret[at:at + 16].encode() in content for at in range(0, len(secret), 16)):
                found.append(path)
    return found


def walk(directory: Path) -> list[Path]:
    return [Path(parent, name) for parent, _, names in os.walk(directory) for name in names]


def wait_purged(secret: str, *servers: Any) -> None:
    wait_until(lambda: all(" purged " in server.log_text() for server in servers), "a purge on every server", SECONDS, poll=0.1)
    assert files_with(secret, *servers) == []


def test_a_small_collection_is_purged_once_it_is_empty(new_server: Any) -> None:
    server = new_server().start()
    collection = server.client.collection("c")
    collection.create({**CONFIG, "optimizers_config": {"flush_interval_sec": 1}}).result
    secret = fill(collection)
    # A restart moves the payloads from the write-ahead log into tables.
    server.stop()
    collection = server.start().client.collection("c")
    assert files_with(secret, server)
    collection.delete(filter={}).result
    wait_purged(secret, server)


def test_lowering_the_threshold_purges_at_once(new_server: Any) -> None:
    server = new_server().start()
    collection = server.client.collection("c")
    collection.create({**CONFIG, "optimizers_config": {"deleted_threshold": 0.9, "vacuum_min_vector_number": 100, "flush_interval_sec": 3600}}).result
    secret = fill(collection)
    collection.delete(points=list(range(0, POINTS, 2))).result
    assert files_with(secret, server)
    collection.patch({"optimizers_config": {"deleted_threshold": 0}}).result
    wait_purged(secret, server)
    server.kill()
    assert server.start().client.collection("c").ids() == list(range(1, POINTS, 2))


def test_replicas_purge_the_log_that_they_keep_for_each_other(new_cluster: Any) -> None:
    cluster = new_cluster(2)
    collection = cluster[0].client.collection("c")
    collection.create({**CONFIG, "shard_number": 1, "replication_factor": 2}).result
    secret = fill(collection)
    collection.delete(points=list(range(0, POINTS, 2))).result
    wait_purged(secret, *cluster)
    assert collection.count(exact=True).result["count"] == POINTS // 2


@pytest.mark.deep
def test_a_trickle_of_writes_does_not_postpone_the_purge(new_server: Any) -> None:
    server = new_server().start()
    collection = server.client.collection("c")
    collection.create({**CONFIG, "optimizers_config": {"vacuum_min_vector_number": 100}}).result

    def purges_after_a_write() -> int:
        collection.set_payload({"seen": True}, points=[1]).result
        return server.log_text().count(" purged ")

    # A shard looks for deleted points shortly after it opens, so only the second round depends on the trickle.
    for purges in (1, 2):
        secret = fill(collection)
        collection.delete(points=list(range(0, POINTS, 2))).result
        wait_until(lambda: purges_after_a_write() == purges, "a purge", SECONDS, poll=0.5)
        assert files_with(secret, server) == []
