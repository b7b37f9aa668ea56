# SPDX-License-Identifier: Apache-2.0
"""Generators of write requests. Each returns the request together with its meaning for the reference model."""

import random
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from model import points
from model.history import ABSENT, EXISTS, PRESENT, Fields, Write
from model.points import DELETED, DENSE, EXTRA, GROUP, LARGE_TENANT, PAYLOAD_KEYS, SMALL_TENANT, SPARSE, STAMPED_KEYS, TENANT, Json


@dataclass
class Draft:
    """What a generator works with: a few `ids` in `target`, a unique `stamp`, and the `shard_key` part of the body."""

    rng: random.Random
    target: str
    ids: list[int]
    stamp: int
    shard_key: Json = field(default_factory=dict)


@dataclass
class WriteRequest:
    method: str
    path: str
    body: Json
    effects: list[Write]
    wait: bool = True


def upsert(draft: Draft) -> WriteRequest:
    fields = _whole_point(draft)
    records = [points.record(one, fields) for one in draft.ids]
    return WriteRequest("PUT", "/points", {"points": records, **draft.shard_key}, [Write("upsert", draft.target, draft.ids, fields)])


def upsert_without_waiting(draft: Draft) -> WriteRequest:
    request = upsert(draft)
    request.wait, request.effects[0].kind = False, "upsert with wait=false"
    return request


def conditional_upsert(draft: Draft) -> WriteRequest:
    request = upsert(draft)
    write = request.effects[0]
    write.kind = request.body["update_mode"] = draft.rng.choice(["insert_only", "update_only"])
    if write.kind == "insert_only":
        write.forbids = EXISTS
    else:
        write.requires = EXISTS
    return request


def delete(draft: Draft) -> WriteRequest:
    return WriteRequest("POST", "/points/delete", {"points": draft.ids, **draft.shard_key}, [Write("delete", draft.target, draft.ids, DELETED)])


def delete_by_filter(draft: Draft) -> WriteRequest:
    write = Write("delete by filter", draft.target, points.group_members(draft.ids[0]), DELETED, requires=GROUP)
    return WriteRequest("POST", "/points/delete", {"filter": points.group_filter(draft.ids[0]), **draft.shard_key}, [write])


def set_payload(draft: Draft) -> WriteRequest:
    fields = {draft.rng.choice(STAMPED_KEYS): draft.stamp}
    return _update(draft, "set_payload", "POST", "/points/payload", {"payload": fields}, fields)


def change_tenant(draft: Draft) -> WriteRequest:
    fields = {TENANT: draft.rng.choice([LARGE_TENANT, SMALL_TENANT])}
    return _update(draft, "change of tenant", "POST", "/points/payload", {"payload": points.payload(draft.ids[0], fields)}, fields)


def overwrite_payload(draft: Draft) -> WriteRequest:
    new = {draft.rng.choice(STAMPED_KEYS): draft.stamp}
    return _update(draft, "overwrite_payload", "PUT", "/points/payload", {"payload": new}, {**dict.fromkeys(PAYLOAD_KEYS, ABSENT), **new})


def delete_payload(draft: Draft) -> WriteRequest:
    key = draft.rng.choice(STAMPED_KEYS)
    return _update(draft, "delete_payload", "POST", "/points/payload/delete", {"keys": [key]}, {key: ABSENT})


def clear_payload(draft: Draft) -> WriteRequest:
    return _update(draft, "clear_payload", "POST", "/points/payload/clear", {}, dict.fromkeys(PAYLOAD_KEYS, ABSENT))


def update_vectors(draft: Draft) -> WriteRequest:
    fields, point = {draft.rng.choice(points.VECTORS): draft.stamp}, draft.ids[0]
    body = {"points": [{"id": point, "vector": points.vectors(point, fields)}], **draft.shard_key}
    return WriteRequest("PUT", "/points/vectors", body, [Write("update_vectors", draft.target, [point], fields, partial=True, requires=EXISTS)])


def delete_vectors(draft: Draft) -> WriteRequest:
    name = draft.rng.choice([EXTRA, SPARSE])
    return _update(draft, "delete_vectors", "POST", "/points/vectors/delete", {"vector": [name]}, {name: ABSENT})


def batch(draft: Draft) -> WriteRequest:
    """An upsert of the first point and a deletion of the others, in one request."""
    parts = {"upsert": upsert(replace(draft, ids=draft.ids[:1]))}
    if draft.ids[1:]:
        parts["delete"] = delete(replace(draft, ids=draft.ids[1:]))
    body = {"operations": [{name: part.body} for name, part in parts.items()]}
    return WriteRequest("POST", "/points/batch", body, [write for part in parts.values() for write in part.effects])


WRITES: dict[Callable[[Draft], WriteRequest], float] = {
    upsert: 5, upsert_without_waiting: 1, conditional_upsert: 1, delete: 3, delete_by_filter: 0.5, set_payload: 1.5, overwrite_payload: 0.4,
    delete_payload: 0.4, clear_payload: 0.2, update_vectors: 0.7, delete_vectors: 0.4, batch: 1, change_tenant: 0.7,
}


def _whole_point(draft: Draft) -> Fields:
    optional = {name: draft.stamp for name in (*STAMPED_KEYS, EXTRA, SPARSE) if draft.rng.random() < 0.7}
    tenant = LARGE_TENANT if draft.rng.random() < 0.75 else SMALL_TENANT
    return {**DELETED, EXISTS: PRESENT, GROUP: PRESENT, TENANT: tenant, DENSE: draft.stamp, **optional}


def _update(draft: Draft, kind: str, method: str, path: str, body: Json, fields: Fields) -> WriteRequest:
    """A partial update that selects its points by id, by an id filter, or by a payload filter."""
    choices: list[tuple[Json, list[int], str]] = [
        ({"points": draft.ids[:1]}, draft.ids[:1], EXISTS),
        ({"filter": {"must": [{"has_id": draft.ids}]}}, draft.ids, EXISTS),
        ({"filter": points.group_filter(draft.ids[0])}, points.group_members(draft.ids[0]), GROUP),
    ]
    selector, ids, required = draft.rng.choice(choices)
    write = Write(f"{kind} by {next(iter(selector))}", draft.target, ids, fields, partial=True, requires=required)
    return WriteRequest(method, path, {**body, **selector, **draft.shard_key}, [write])
