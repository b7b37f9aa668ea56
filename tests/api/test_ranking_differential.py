# SPDX-License-Identifier: Apache-2.0
"""Vectors, queries and payload indexes of every kind, beside the original engine, while points and vector names change and the server is restarted.

QDRANTD_DIFFERENTIAL_STEPS sets the length of each run.
"""

import os
from typing import Any

import pytest

from support.ranking_run import run_comparison

STEPS = int(os.environ.get("QDRANTD_DIFFERENTIAL_STEPS", "60"))


@pytest.mark.parametrize("shards", [1, 4])
def test_ranks_as_the_original_engine(new_server: Any, seed: Any, shards: int) -> None:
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


def test_a_new_name_outlives_a_stop_before_any_point_has_it(new_server: Any) -> None:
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
