# SPDX-License-Identifier: Apache-2.0
"""Data written by released versions (tests/golden/upgrade), and the contents that a server must read from it."""

import json
import lzma
import tarfile
from pathlib import Path
from typing import Any

from support.rest_client import RestClient

GOLDEN = Path(__file__).resolve().parents[1] / "golden" / "upgrade"
# One search for each kind of index and vector.
SEARCHES: dict[str, dict[str, Any]] = {
    "quantized": {"query": [3, 1, 4, 1], "using": "dense"},
    "bytes": {"query": [7, 3], "using": "bytes"},
    "multivector": {"query": [[1, 0], [0, 1]], "using": "multi"},
    "bm25": {"query": {"text": "Wörterbuch topic3", "model": "qdrant/bm25"}, "using": "words"},
    "text": {"filter": {"must": [{"key": "text", "match": {"text": "wörterbuch topic3"}}]}},
    "phrase": {"filter": {"must": [{"key": "text", "match": {"phrase": "about topic2"}}]}},
    "geo": {"filter": {"must": [{"key": "place", "geo_radius": {"center": {"lon": 5, "lat": 5}, "radius": 30000}}]}},
    "datetime": {"filter": {"must": [{"key": "day", "range": {"gte": "2024-01-27T00:00:00Z"}}]}},
}


def described(client: RestClient, names: list[str]) -> dict[str, Any]:
    """Returns the points, configuration and indexes of the collections, and all aliases."""
    found: dict[str, Any] = {"aliases": client.get("/aliases").result["aliases"]}
    for name in names:
        collection = client.collection(name)
        info = collection.info().result
        points = collection.scroll_all(page=500, with_payload=True, with_vector=True)
        found[name] = {"config": info["config"], "payload_schema": info["payload_schema"],
                       "points": sorted(points, key=lambda point: str(point["id"]))}
    return found


def search_results(client: RestClient) -> dict[str, list[int]]:
    """The ids that each of SEARCHES finds in the collection `rich`."""
    rich = client.collection("rich")
    return {name: [point["id"] for point in rich.query(limit=5, **search).result["points"]] for name, search in SEARCHES.items()}


def expected(release: str, name: str) -> dict[str, Any]:
    return json.loads((GOLDEN / release / "expected.json").read_text())[name]


def pack(release: str, directory: Path, name: str) -> None:
    target = GOLDEN / release / f"{name}.tar.xz"
    with tarfile.open(target, "w:xz", preset=9) as archive:
        archive.add(directory, ".")
    print(f"{target.name}: {target.stat().st_size} bytes")


def unpack(release: str, name: str, directory: Path) -> Path:
    directory.mkdir(parents=True)
    with tarfile.open(GOLDEN / release / f"{name}.tar.xz") as archive:
        archive.extractall(directory)
    return directory


def unpack_snapshot(release: str, to: Path) -> Path:
    to.parent.mkdir(parents=True, exist_ok=True)
    to.write_bytes(lzma.decompress((GOLDEN / release / "plain.snapshot.xz").read_bytes()))
    return to
