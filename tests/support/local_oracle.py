# SPDX-License-Identifier: Apache-2.0
"""The official client's local (in-memory) mode as an oracle, with the same interface as the server adapter.

`differs_on` identifies the filters that local mode interprets differently from the server, and callers skip this oracle for them.
"""

from qdrant_client import QdrantClient, models

COLLECTION = "oracle"


def _filter(body):
    return None if body is None else models.Filter.model_validate(body)


def _conditions(body):
    """Yields every condition of a filter, at any depth."""
    for clause in ("must", "should", "must_not"):
        listed = body.get(clause) or []
        for one in listed if isinstance(listed, list) else [listed]:
            yield one
            if "nested" in one:
                yield from _conditions(one["nested"]["filter"])
            elif not {"key", "is_empty", "is_null", "has_id", "has_vector"} & one.keys():
                yield from _conditions(one)
    if body.get("min_should"):
        yield from _conditions({"must": body["min_should"]["conditions"]})


class LocalOracle:
    """`vectors` maps names ("" = unnamed) to (size, distance)."""

    name = "local"

    def __init__(self, vectors):
        self._client = QdrantClient(":memory:")
        params = {name: models.VectorParams(size=size, distance=models.Distance(distance))
                  for name, (size, distance) in vectors.items()}
        self._unnamed = set(vectors) == {""}
        self._client.create_collection(COLLECTION, vectors_config=params[""] if self._unnamed else params)

    def close(self):
        self._client.close()

    @staticmethod
    def differs_on(filter):
        """Returns whether local mode interprets this filter differently from the server."""
        if filter is None:
            return False
        for condition in _conditions(filter):
            # If a path ends in an index and resolves to an array, the server tests the array's elements but local mode does not.
            if condition.get("key", "").endswith("]") and {"match", "range"} & condition.keys():
                return True
        return False

    def apply(self, kind, body):
        client = self._client
        selector = models.Filter.model_validate(body["filter"]) if "filter" in body else body.get("points")
        if kind == "upsert":
            # With an update mode, local mode treats deleted points as existing, so the mode is applied here instead.
            points, mode = body["points"], body.get("update_mode", "upsert")
            if mode != "upsert":
                existing = {p.id for p in client.retrieve(COLLECTION, [p["id"] for p in points], with_payload=False)}
                points = [p for p in points if (p["id"] in existing) == (mode == "update_only")]
            if points:
                client.upsert(COLLECTION, points=[models.PointStruct(**p) for p in points],
                              update_filter=_filter(body.get("update_filter")))
        elif kind == "delete":
            client.delete(COLLECTION, points_selector=selector)
        elif kind == "set_payload":
            ids = body.get("points") or [r["id"] for r in self.scroll(body["filter"], limit=2**31)[0]]
            if not ids:
                return
            client.set_payload(COLLECTION, payload=body["payload"], points=ids, key=body.get("key"))
            # Local mode keeps nulls. On the server, a null removes its key.
            nulls = [f'"{key}"' for key, value in body["payload"].items() if value is None]
            if nulls and "key" not in body:
                client.delete_payload(COLLECTION, keys=nulls, points=ids)
        elif kind == "overwrite_payload":
            client.overwrite_payload(COLLECTION, payload=body["payload"], points=selector)
        elif kind == "delete_payload":
            client.delete_payload(COLLECTION, keys=body["keys"], points=selector)
        elif kind == "clear_payload":
            client.clear_payload(COLLECTION, points_selector=selector)
        elif kind == "update_vectors":
            client.update_vectors(COLLECTION, points=[models.PointVectors(**p) for p in body["points"]],
                                  update_filter=_filter(body.get("update_filter")))
        elif kind == "delete_vectors":
            client.delete_vectors(COLLECTION, vectors=body["vector"], points=selector)
        else:
            assert kind in ("create_index", "delete_index"), kind

    def scroll(self, filter=None, limit=10, offset=None, with_payload=True, with_vector=True):
        points, next_offset = self._client.scroll(
            COLLECTION, scroll_filter=_filter(filter), limit=limit, offset=offset, with_payload=with_payload,
            with_vectors=with_vector)
        return [{"id": p.id, "payload": p.payload, "vector": p.vector} for p in points], next_offset

    def count(self, filter=None):
        return self._client.count(COLLECTION, count_filter=_filter(filter), exact=True).count

    def nearest(self, vector, using="", filter=None, limit=10, offset=0, threshold=None):
        hits = self._client.query_points(
            COLLECTION, query=vector, using=using or None, query_filter=_filter(filter), limit=limit, offset=offset,
            score_threshold=threshold, search_params=models.SearchParams(exact=True)).points
        return [(hit.id, hit.score) for hit in hits]
