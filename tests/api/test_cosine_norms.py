# SPDX-License-Identifier: Apache-2.0
"""Cosine similarity does not depend on the norms of the vectors."""

from typing import Any

import pytest

NORMS = [1e-42, 1e-30, 1e-6, 1e-3, 1e3, 1e19, 1e20, 8e37]
DIRECTION = [4, 3, 0, 1]
OTHER = [0, 3, 4, 1]
COSINE = 10 / 26


@pytest.mark.parametrize("multivector", [False, True])
@pytest.mark.parametrize("datatype", ["float32", "float16", "uint8", "turbo8"])
def test_scores_depend_only_on_direction(datatype: str, multivector: bool, new_collection: Any) -> None:
    def vector(direction: list[int], norm: float) -> Any:
        scaled = [norm * value for value in direction]
        return [scaled] if multivector else scaled

    params: dict[str, Any] = {"size": 4, "distance": "Cosine", "datatype": datatype}
    if multivector:
        params["multivector_config"] = {"comparator": "max_sim"}
    collection = new_collection({"vectors": params})
    collection.upsert([{"id": i, "vector": vector(DIRECTION, norm)} for i, norm in enumerate(NORMS)]).result
    for norm in NORMS:
        for direction, expected in ((DIRECTION, 1), (OTHER, COSINE)):
            scores = [hit["score"] for hit in collection.query(query=vector(direction, norm)).result["points"]]
            assert scores == pytest.approx([expected] * len(NORMS), abs=1e-3 if datatype == "float32" else 0.02), norm


def test_uint8_and_zero_vectors_are_not_normalized(new_collection: Any) -> None:
    collection = new_collection({"vectors": {"size": 2, "distance": "Cosine", "datatype": "uint8"}})
    collection.upsert([{"id": i, "vector": vector} for i, vector in enumerate([[1, 2], [256.2, 3.9], [0, 0]])]).result
    assert [point["vector"] for point in collection.scroll_all(with_vector=True)] == [[1, 2], [255, 3], [0, 0]]
