# SPDX-License-Identifier: Apache-2.0
"""Differential test against Qdrant Edge: random filters with every condition type, without payload indexes.

QDRANTD_DIFFERENTIAL_STEPS sets how many filters are tried for each set of points.
"""

import os
import uuid

import pytest

from support.edge_oracle import EdgeOracle
from support.random_conditions import RandomConditions

FILTERS = int(os.environ.get("QDRANTD_DIFFERENTIAL_STEPS", "250"))


@pytest.mark.parametrize("round", range(3))
def test_filters_match_the_same_points(new_collection, seed, round: int) -> None:
    rng = seed.rng(f"filters {round}")
    ids: list[int | str] = [*range(60), *(str(uuid.UUID(int=rng.getrandbits(128), version=4)) for _ in range(20))]
    source = RandomConditions(rng, ids)
    edge = EdgeOracle({"": (1, "Dot")})
    try:
        collection = new_collection(size=1)
        points = [{"id": i, "vector": [1.0] if rng.random() < 0.9 else {}, "payload": source.payload()} for i in ids]
        collection.upsert(points).result
        edge.apply("upsert", {"points": points})
        payloads = {p["id"]: p["payload"] for p in points}
        selective = 0
        for _ in range(FILTERS):
            filter = source.filter()
            if edge.differs_on(filter):
                continue
            results = collection.scroll(filter=filter, limit=1000, with_payload=False).result["points"]
            found = {p["id"] for p in results}
            expected = {record["id"] for record in edge.scroll(filter, limit=1000)[0]}
            differing = [(i, i in found, payloads[i]) for i in ids if (i in found) != (i in expected)]
            assert not differing, f"{filter}\n(id, matched by the server, payload): {differing[:3]}"
            selective += 0 < len(expected) < len(ids)
        assert selective > FILTERS // 4  # Filters that match all points or none prove little.
    finally:
        edge.close()
