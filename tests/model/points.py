# SPDX-License-Identifier: Apache-2.0
"""The schema of the test's points, and the translation between their JSON and the fields of the reference model."""

from typing import Any

from model.history import ABSENT, EXISTS, MALFORMED, PRESENT, Fields

Json = dict[str, Any]

# Filters select by the payload key `group`, which depends only on the id.
GROUP = "group"
GROUP_SIZE = 4
STAMPED_KEYS = ("a", "b")
PAYLOAD_KEYS = (GROUP, *STAMPED_KEYS)
# Every point has the vector `dense`. The other two come and go.
DENSE, EXTRA, SPARSE = "dense", "extra", "sparse"
VECTORS = (DENSE, EXTRA, SPARSE)
DELETED: Fields = dict.fromkeys((EXISTS, *PAYLOAD_KEYS, *VECTORS), ABSENT)
SCHEMA: Json = {"vectors": {DENSE: {"size": 2, "distance": "Dot"}, EXTRA: {"size": 2, "distance": "Euclid"}}, "sparse_vectors": {SPARSE: {}}}


def group_members(point: int) -> list[int]:
    first = point - point % GROUP_SIZE
    return list(range(first, first + GROUP_SIZE))


def group_filter(point: int) -> Json:
    return {"must": [{"key": GROUP, "match": {"value": point // GROUP_SIZE}}]}


def payload(point: int, fields: Fields) -> Json:
    return {key: point // GROUP_SIZE if key == GROUP else fields[key] for key in PAYLOAD_KEYS if fields.get(key)}


def vectors(point: int, fields: Fields) -> Json:
    """Each vector holds both the id and the stamp, so a vector that ends up in another point is noticed."""
    return {name: _vector(name, point, fields[name]) for name in VECTORS if fields.get(name)}


def decode(record: Json) -> Fields:
    """The fields of a record that was read with its payload and vectors."""
    point, fields = record["id"], {**DELETED, EXISTS: PRESENT}
    for key, value in (record.get("payload") or {}).items():
        if key == GROUP:
            fields[key] = PRESENT if value == point // GROUP_SIZE else MALFORMED
        else:
            fields[key] = value if isinstance(value, int) and value > 0 else MALFORMED
    for name, vector in (record.get("vector") or {}).items():
        values = vector["values"] if isinstance(vector, dict) else vector
        stamp = int(values[0]) if values else ABSENT
        fields[name] = stamp if stamp > 0 and vector == _vector(name, point, stamp) else MALFORMED
    return fields


def _vector(name: str, point: int, stamp: int) -> Any:
    return {"indices": [point], "values": [float(stamp)]} if name == SPARSE else [float(stamp), float(point)]
