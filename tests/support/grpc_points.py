# SPDX-License-Identifier: Apache-2.0
"""Point operations over gRPC, with the same interface as the REST adapter in `support.differential`.

The official client converts the REST bodies to gRPC requests, and responses are converted back to the REST form.
"""

import struct
from typing import Any

from qdrant_client import QdrantClient, models

Json = Any


def client_of(server: Any) -> QdrantClient:
    return QdrantClient(host=server.host, port=server.http_port, grpc_port=server.grpc_port, prefer_grpc=True, timeout=60)


def as_f32(value: Json) -> Json:
    """Rounds every float in a value to 32-bit precision."""
    if isinstance(value, dict):
        return {key: as_f32(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_f32(item) for item in value]
    return struct.unpack("f", struct.pack("f", value))[0] if isinstance(value, float) else value


def plain(record: models.Record | dict[str, Json]) -> dict[str, Json]:
    """Returns a point in its REST form, with vectors rounded to 32 bits so that they can be compared."""
    point = record if isinstance(record, dict) else record.model_dump(exclude_none=False)
    return {"id": point["id"], "payload": point.get("payload"), "vector": as_f32(point.get("vector"))}


class GrpcPoints:
    def __init__(self, client: QdrantClient, collection: str) -> None:
        self.client = client
        self.collection = collection

    def apply(self, kind: str, body: dict[str, Json]) -> models.UpdateResult:
        """Applies one update, given as the body of its REST request."""
        client, name = self.client, self.collection
        selector = models.Filter.model_validate(body["filter"]) if "filter" in body else body.get("points")
        update_filter = models.Filter.model_validate(body["update_filter"]) if "update_filter" in body else None
        if kind == "upsert":
            mode = models.UpdateMode(body["update_mode"]) if "update_mode" in body else None
            return client.upsert(name, [models.PointStruct(**point) for point in body["points"]],
                                 update_filter=update_filter, update_mode=mode)
        if kind == "update_vectors":
            return client.update_vectors(name, [models.PointVectors(**point) for point in body["points"]],
                                         update_filter=update_filter)
        if kind == "delete":
            return client.delete(name, selector)
        if kind == "set_payload":
            return client.set_payload(name, body["payload"], selector, key=body.get("key"))
        if kind == "overwrite_payload":
            return client.overwrite_payload(name, body["payload"], selector)
        if kind == "delete_payload":
            return client.delete_payload(name, body["keys"], selector)
        if kind == "clear_payload":
            return client.clear_payload(name, selector)
        assert kind == "delete_vectors", kind
        return client.delete_vectors(name, body["vector"], selector)

    def scroll(self, filter: Json = None, limit: int = 1000, **more: Any) -> list[dict[str, Json]]:
        wanted = models.Filter.model_validate(filter) if filter is not None else None
        more.setdefault("with_vectors", True)
        return [plain(record) for record in self.client.scroll(self.collection, wanted, limit, **more)[0]]

    def count(self, filter: Json) -> int:
        return self.client.count(self.collection, models.Filter.model_validate(filter)).count
