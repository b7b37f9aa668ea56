# SPDX-License-Identifier: Apache-2.0
"""The schema of the test's points, and the translation between their JSON and the fields of the reference model."""

import functools
from typing import Any

from model.history import ABSENT, EXISTS, MALFORMED, PRESENT, Fields

Json = dict[str, Any]

# Filters select by the payload key `group`, which depends only on the id.
GROUP = "group"
GROUP_SIZE = 4
STAMPED_KEYS = ("a", "b")
TENANT = "tenant"
LARGE_TENANT, SMALL_TENANT = 1, 2
TENANT_NAMES = {LARGE_TENANT: "large", SMALL_TENANT: "small"}
PAYLOAD_KEYS = (GROUP, TENANT, *STAMPED_KEYS)
# Every point that clients write has the vector `dense`. The other two come and go.
DENSE, EXTRA, SPARSE = "dense", "extra", "sparse"
VECTORS = (DENSE, EXTRA, SPARSE)
DELETED: Fields = dict.fromkeys((EXISTS, *PAYLOAD_KEYS, *VECTORS), ABSENT)
# Approximate searches use `extra`. At this size, even a shard with a few dozen points exceeds the lowest `indexing_threshold`.
EXTRA_SIZE = 8
BULK_STAMPS = 200
SCHEMA: Json = {"vectors": {DENSE: {"size": 2, "distance": "Dot"}, EXTRA: {"size": EXTRA_SIZE, "distance": "Euclid"}}, "sparse_vectors": {SPARSE: {}}}


def group_members(point: int) -> list[int]:
    first = point - point % GROUP_SIZE
    return list(range(first, first + GROUP_SIZE))


def group_filter(point: int) -> Json:
    return {"must": [{"key": GROUP, "match": {"value": point // GROUP_SIZE}}]}


def bulk_fields(point: int) -> Fields:
    """Bulk points have no `group`, so no write by filter selects them."""
    return _bulk_fields(1 + point % BULK_STAMPS)


def record(point: int, fields: Fields) -> Json:
    return {"id": point, "vector": vectors(point, fields), "payload": payload(point, fields)}


def payload(point: int, fields: Fields) -> Json:
    return {key: _payload_value(key, point, fields[key]) for key in PAYLOAD_KEYS if fields.get(key)}


def vectors(point: int, fields: Fields) -> Json:
    """Each vector holds both the id and the stamp, so a vector that ends up in another point is noticed."""
    return {name: _vector(name, point, fields[name]) for name in VECTORS if fields.get(name)}


def decode(record: Json) -> Fields:
    """The fields of a record that was read with its payload and vectors."""
    point, fields = record["id"], {**DELETED, EXISTS: PRESENT}
    for key, value in (record.get("payload") or {}).items():
        if key == GROUP:
            fields[key] = PRESENT if value == point // GROUP_SIZE else MALFORMED
        elif key == TENANT:
            fields[key] = next((number for number, name in TENANT_NAMES.items() if name == value), MALFORMED)
        else:
            fields[key] = value if isinstance(value, int) and value > 0 else MALFORMED
    for name, vector in (record.get("vector") or {}).items():
        values = vector["values"] if isinstance(vector, dict) else vector
        stamp = int(values[0]) if values else ABSENT
        fields[name] = stamp if stamp > 0 and vector == _vector(name, point, stamp) else MALFORMED
    return fields


@functools.cache
def _bulk_fields(stamp: int) -> Fields:
    return {**DELETED, EXISTS: PRESENT, TENANT: LARGE_TENANT if stamp % 10 else SMALL_TENANT, STAMPED_KEYS[0]: stamp, EXTRA: stamp}


def _payload_value(key: str, point: int, value: int) -> int | str:
    if key == TENANT:
        return TENANT_NAMES[value]
    return point // GROUP_SIZE if key == GROUP else value


def _vector(name: str, point: int, stamp: int) -> Any:
    if name == SPARSE:
        return {"indices": [point], "values": [float(stamp)]}
    return [float(stamp), float(point)] * (EXTRA_SIZE // 2 if name == EXTRA else 1)
