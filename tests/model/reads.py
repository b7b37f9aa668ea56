# SPDX-License-Identifier: Apache-2.0
"""Read requests. Each returns what it observed, or the response if the request failed."""

import random
from collections.abc import Callable
from dataclasses import dataclass

from model import filters, indexes, points
from model.history import Condition, Read
from model.points import DENSE, EXTRA, GROUP, STAMPED_KEYS, Json
from model.testbed import Peer, Response, call

POINTS_MAX = 100_000
PAGE_SIZE = 150
# A search scans a small shard unless its candidate list is this short.
SEARCH_LIMIT = 10
SMALL_HNSW_EF = 4
TIMEOUT_SECONDS = 5
EVERYTHING: Json = {"with_payload": True, "with_vector": True}
IDS_ONLY: Json = {"with_payload": False, "with_vector": False}

Reader = Callable[[Peer, str, list[int]], Read | Response]


def retrieve(peer: Peer, target: str, ids: list[int]) -> Read | Response:
    response = _post(peer, target, "", {"ids": ids, **EVERYTHING})
    return Read("retrieve", target, [(one["id"], points.decode(one)) for one in response.result], ids=ids) if response.ok else response


def scroll_everything(peer: Peer, target: str, _ids: list[int]) -> Read | Response:
    response = _post(peer, target, "/scroll", {"limit": POINTS_MAX, **EVERYTHING})
    return Read("scroll", target, [(one["id"], points.decode(one)) for one in response.result["points"]]) if response.ok else response


def scroll_pages(peer: Peer, target: str, _ids: list[int]) -> Read | Response:
    read, offset = Read("paged scroll", target), None
    while len(read.points) < POINTS_MAX:
        response = _post(peer, target, "/scroll", {"limit": max(PAGE_SIZE, len(read.points) // 2), "offset": offset, **IDS_ONLY})
        if not response.ok:
            return response
        read.points += [(one["id"], {}) for one in response.result["points"]]
        offset = response.result["next_page_offset"]
        if offset is None:
            break
        read.pages += 1
    return read


def scroll_group(peer: Peer, target: str, ids: list[int]) -> Read | Response:
    response = _post(peer, target, "/scroll", {"limit": POINTS_MAX, "filter": points.group_filter(ids[0]), **IDS_ONLY})
    if not response.ok:
        return response
    return Read("filtered scroll", target, [(one["id"], {}) for one in response.result["points"]], ids=points.group_members(ids[0]), selector=GROUP)


def count(peer: Peer, target: str, _ids: list[int]) -> Read | Response:
    response = _post(peer, target, "/count", {"exact": True})
    return Read("count", target, count=response.result["count"]) if response.ok else response


def search(peer: Peer, target: str, _ids: list[int]) -> Read | Response:
    response = _post(peer, target, "/query", {"query": [1, 1], "using": DENSE, "limit": POINTS_MAX, "params": {"exact": True}, **IDS_ONLY})
    return Read("exact search", target, [(one["id"], {}) for one in response.result["points"]], selector=DENSE) if response.ok else response


READS: dict[Reader, float] = {retrieve: 5, scroll_group: 1.5, count: 2, scroll_pages: 0.7, search: 0.7}


@dataclass
class Filtered:
    """Readers that share one filter. Approximate searches look for the point with `ids[0]` and `stamp`.

    They fetch no payloads, because the server reads those after the search, when the point may no longer satisfy the filter.
    """

    conditions: list[Condition]
    stamp: int = 1
    hnsw_ef: int | None = SMALL_HNSW_EF
    explain: bool = True

    def count(self, peer: Peer, target: str, _ids: list[int]) -> Read | Response:
        return self._send(peer, "/count", {"exact": True}, Read("count", target))

    def scroll(self, peer: Peer, target: str, _ids: list[int]) -> Read | Response:
        return self._send(peer, "/scroll", {"limit": POINTS_MAX, **IDS_ONLY}, Read("scroll", target))

    def exact_search(self, peer: Peer, target: str, _ids: list[int]) -> Read | Response:
        body = {"query": [1, 1], "using": DENSE, "limit": POINTS_MAX, "params": {"exact": True}, **IDS_ONLY}
        return self._send(peer, "/query", body, Read("exact search", target, selector=DENSE))

    def approximate_search(self, peer: Peer, target: str, ids: list[int]) -> Read | Response:
        query = points.vectors(ids[0], {EXTRA: self.stamp})[EXTRA]
        body = {"query": query, "using": EXTRA, "limit": SEARCH_LIMIT, "params": {"hnsw_ef": self.hnsw_ef}, **IDS_ONLY}
        return self._send(peer, "/query", body, Read("approximate search", target, selector=EXTRA, complete=False))

    def _send(self, peer: Peer, path: str, body: Json, read: Read) -> Read | Response:
        response = _post(peer, read.target, path, {**body, "filter": filters.encode(self.conditions), "explain": self.explain})
        if not response.ok:
            return response
        read.conditions, read.count = self.conditions, response.result.get("count")
        read.points = [(one["id"], {}) for one in response.result.get("points", [])]
        shards = [shard for stage in (response.explain or {}).get("stages", []) for shard in stage.get("shards", [])]
        if not read.complete:
            read.paths = sorted({indexes.searches_by(shard["strategy"]) for shard in shards})
        negated = {key for key, _, _, is_negated in self.conditions if is_negated and key in STAMPED_KEYS}
        if any(index["field"] in negated for shard in shards for index in shard.get("indexes", [])):
            read.paths.append(indexes.NEGATED_RANGES)
        return read


def draw_filtered(rng: random.Random, stamps_end: int) -> Reader:
    """Returns a reader with a random filter. Some approximate searches have no filter."""
    stamp = rng.randint(1, rng.choice([filters.INITIAL_STAMPS_END, stamps_end]))
    readers = Filtered(filters.draw(rng, stamps_end), stamp, rng.choice([SMALL_HNSW_EF, SMALL_HNSW_EF, None]), explain=rng.random() < 0.7)
    if rng.random() < 0.4:
        return rng.choice([readers.count, readers.count, readers.scroll, readers.exact_search])
    if rng.random() < 0.3:
        readers.conditions = []
    return readers.approximate_search


def _post(peer: Peer, target: str, path: str, body: Json) -> Response:
    return call(peer, "POST", f"/collections/{target}/points{path}", body, timeout=TIMEOUT_SECONDS)
