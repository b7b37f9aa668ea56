# SPDX-License-Identifier: Apache-2.0
"""Qdrant's embedded engine with payload indexes, as the oracle for queries that require an index or are affected by one."""

import shutil
import tempfile
from typing import Any

import qdrant_edge as edge

from support.edge_oracle import edge_filter

Json = dict[str, Any]

_PARAMS = {"keyword": edge.KeywordIndexParams, "integer": edge.IntegerIndexParams, "float": edge.FloatIndexParams,
           "bool": edge.BoolIndexParams, "geo": edge.GeoIndexParams, "datetime": edge.DatetimeIndexParams,
           "uuid": edge.UuidIndexParams, "text": edge.TextIndexParams}


def edge_index(schema: Json) -> Any:
    options = {name: value for name, value in schema.items() if name != "type"}
    if "tokenizer" in options:
        options["tokenizer"] = getattr(edge.TokenizerType, options["tokenizer"].capitalize())
    return _PARAMS[schema["type"]](**options)


class EdgeIndexes:
    """A shard of points that differ only in their payloads, with the given payload indexes."""

    def __init__(self, payloads: dict[int, Json], indexes: dict[str, Json]) -> None:
        self._directory = tempfile.mkdtemp(prefix="edge-indexes-")
        self._shard = edge.EdgeShard.create(
            self._directory, edge.EdgeConfig(vectors=edge.EdgeVectorParams(size=1, distance=edge.Distance.Dot)))
        self._shard.update(edge.UpdateOperation.upsert_points(
            [edge.Point(number, [1.0], payload) for number, payload in payloads.items()]))
        for field, schema in indexes.items():
            self._shard.update(edge.UpdateOperation.create_field_index(field, edge_index(schema)))

    def close(self) -> None:
        self._shard.close()
        shutil.rmtree(self._directory)

    def ids(self, filter: Json) -> list[Any]:
        found, _ = self._shard.scroll(edge.ScrollRequest(limit=10_000, filter=edge_filter(filter)))
        return sorted(record.id for record in found)

    def points(self) -> dict[str, int]:
        return {field: known.points for field, known in self._shard.info().payload_schema.items()}

    def ordered(self, field: str, descending: bool = False, start: Any = None) -> list[tuple[Any, Any]]:
        order = edge.OrderBy(field, edge.Direction.Desc if descending else edge.Direction.Asc, start)
        found, _ = self._shard.scroll(edge.ScrollRequest(limit=10_000, order_by=order))
        return [(record.id, record.order_value) for record in found]

    def facet(self, field: str, filter: Json | None = None) -> list[tuple[Any, int]]:
        hits = self._shard.facet(edge.FacetRequest(field, limit=10_000, exact=True, filter=edge_filter(filter))).hits
        return [(hit.value, hit.count) for hit in hits]

    def scores(self, field: str, text: str, filter: Json | None = None, corpus: Json | None = None,
               **scoring: float) -> dict[Any, float]:
        params = edge.SearchParams(idf=edge.IdfParams(edge_filter(corpus))) if corpus is not None else None
        query = edge.TextQuery(field, text, edge.Bm25Params(**scoring) if scoring else None)
        hits = self._shard.query(edge.QueryRequest(limit=10_000, query=query, filter=edge_filter(filter), params=params))
        return {hit.id: hit.score for hit in hits}
