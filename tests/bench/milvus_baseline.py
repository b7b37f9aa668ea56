# SPDX-License-Identifier: Apache-2.0
"""Milvus as a benchmark baseline. The server from the `milvus` package runs in its own process and is queried over gRPC."""

import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import milvus
from pymilvus import DataType, MilvusClient

from support.process_costs import cpu_seconds

BATCH = 500
COLLECTION = "searches"


class MilvusBaseline:
    def __init__(self, server: milvus.MilvusServer) -> None:
        self.ef = 64
        self._pid = server.server_proc.pid
        self._client = MilvusClient(uri=f"http://127.0.0.1:{server.listen_port}")

    def load(self, vectors: Any, numbers: Any) -> None:
        """Loads the vectors with the filter field `n`, and builds an HNSW index with the same parameters as qdrantd."""
        schema = self._client.create_schema(auto_id=False)
        schema.add_field("id", DataType.INT64, is_primary=True)
        schema.add_field("n", DataType.INT64)
        schema.add_field("vector", DataType.FLOAT_VECTOR, dim=vectors.shape[1])
        self._client.create_collection(COLLECTION, schema=schema)
        for start in range(0, len(vectors), BATCH):
            rows = range(start, min(start + BATCH, len(vectors)))
            self._client.insert(COLLECTION, [{"id": i, "n": int(numbers[i]), "vector": vectors[i].tolist()} for i in rows])
        self._client.flush(COLLECTION)
        index = self._client.prepare_index_params()
        index.add_index("vector", index_type="HNSW", metric_type="IP", params={"M": 16, "efConstruction": 100})
        self._client.create_index(COLLECTION, index)
        self._client.load_collection(COLLECTION)

    def search(self, vector: Any, condition: str) -> list[int]:
        params = {"metric_type": "IP", "params": {"ef": self.ef}}
        found = self._client.search(COLLECTION, [vector.tolist()], filter=condition, limit=10, search_params=params,
                                    consistency_level="Eventually")
        return [hit["id"] for hit in found[0]]

    def cpu_seconds(self) -> float:
        return cpu_seconds(self._pid)


@contextmanager
def milvus_baseline() -> Iterator[MilvusBaseline]:
    directory = tempfile.mkdtemp(prefix="milvus-")
    server = milvus.MilvusServer()
    try:
        server.set_base_dir(directory)
        server.start()
        yield MilvusBaseline(server)
    finally:
        server.stop()
        shutil.rmtree(directory, ignore_errors=True)
