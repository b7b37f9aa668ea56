#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures memory per vector and recall@10, with and without rescoring, for every quantization method.

One live collection is switched from method to method. Memory is the server's anonymous memory (RssAnon) minus that of the empty server.
It includes the quantized vectors, the graph, the IDs and the payload index.
"""

import argparse
import shutil
import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any, Optional

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support import shared_data  # noqa: E402
from support.process_costs import anonymous_bytes  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import let_run, wait_until  # noqa: E402

BATCH = 500
INDEX_SECONDS = 900
METHODS: dict[str, Optional[dict[str, Any]]] = {
    "none": None,
    "scalar int8": {"scalar": {"type": "int8", "quantile": 0.99}},
    **{f"turbo {bits}": {"turbo": {"bits": bits}} for bits in ("bits8", "bits4", "bits2", "bits1_5", "bits1")},
    **{f"binary {encoding}": {"binary": {"encoding": encoding}}
       for encoding in ("two_bits", "one_and_half_bits", "one_bit")},
    **{f"product {ratio}": {"product": {"compression": ratio}} for ratio in ("x4", "x8", "x16", "x32", "x64")},
}


def recall(collection: Any, data: shared_data.DataSet, queries: int, rescore: bool) -> float:
    recalls = []
    for number in range(queries):
        hits = collection.query(query=data.queries[number].tolist(), limit=10,
                                params={"quantization": {"rescore": rescore}}).result["points"]
        recalls.append(data.recall(number, [hit["id"] for hit in hits]))
    return statistics.fmean(recalls)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    parser.add_argument("--queries", type=int, default=300)
    args = parser.parse_args()
    data = shared_data.load(args.limit)
    queries = min(args.queries, len(data.queries))
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-quantization-"))
    server = ServerProcess(directory / "server")
    try:
        server.start()
        empty = anonymous_bytes(server.process.pid)
        collection = server.client.collection("quantized")
        collection.create({"vectors": {"size": data.vectors.shape[1], "distance": "Cosine"},
                           "optimizers_config": {"indexing_threshold": 100}}).result
        for start in range(0, len(data), BATCH):
            rows = range(start, min(start + BATCH, len(data)))
            collection.upsert([{"id": i, "vector": data.vectors[i].tolist()} for i in rows]).result

        def is_green() -> bool:
            info = server.client.get("/collections/quantized").result
            return bool(info["status"] == "green" and info["indexed_vectors_count"] >= len(data))

        print(f"{data.name}: {len(data)} x {data.vectors.shape[1]}\n"
              f"{'method':26} {'bytes/vector':>12} {'quantized':>9} {'rescored':>9}", flush=True)
        for name, method in METHODS.items():
            if method is not None:
                collection.patch({"quantization_config": method}).result
                let_run(2)  # Give the optimizer time to notice the change.
            wait_until(is_green, f"the vectors are quantized with {name}", INDEX_SECONDS, poll=0.2)
            bytes_per_vector = (anonymous_bytes(server.process.pid) - empty) / len(data)
            print(f"{name:26} {bytes_per_vector:12.0f} {recall(collection, data, queries, False):9.3f} "
                  f"{recall(collection, data, queries, True):9.3f}", flush=True)
        server.stop()
    finally:
        server.kill()
        shutil.rmtree(directory, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
