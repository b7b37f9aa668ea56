# SPDX-License-Identifier: Apache-2.0
"""Differential test against Qdrant Edge for every type of vector, query and payload index.

Points and named vectors change during the run, and the server is restarted.

QDRANTD_DIFFERENTIAL_STEPS sets the length of each run.
"""

import os
from typing import Any

import pytest

from support.ranking_run import run_comparison

STEPS = int(os.environ.get("QDRANTD_DIFFERENTIAL_STEPS", "60"))


@pytest.mark.parametrize("shards", [1, 4])
def test_rankings_match_qdrant_edge(new_server: Any, seed: Any, shards: int) -> None:
    server = new_server().start()
    rng = seed.rng(f"{shards} shards")
    collection = server.client.collection("every-kind")

    def restart() -> None:
        if rng.random() < 0.5:
            server.kill()
        else:
            assert server.stop() == 0
        server.start()
        collection.client = server.client

    run_comparison(collection, rng, shards, STEPS, restart)


def test_unused_named_vector_survives_restart(new_server: Any) -> None:
    server = new_server().start()
    collection = server.client.collection("names")
    assert collection.create({"vectors": {"size": 1, "distance": "Dot"}}).result
    assert collection.upsert([{"id": 1, "vector": [1.0]}]).result
    assert server.client.put(f"{collection.path}/vectors/words?wait=true", {"sparse": {}}).result
    assert server.stop() == 0
    server.start()
    collection.client = server.client
    assert collection.update_vectors([{"id": 1, "vector": {"words": {"indices": [3], "values": [2.0]}}}]).result
    assert collection.point(1).result["vector"] == {"": [1.0], "words": {"indices": [3], "values": [2.0]}}
