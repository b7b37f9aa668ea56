# SPDX-License-Identifier: Apache-2.0
"""Read requests. Each returns what it observed, or the response if the request failed."""

from collections.abc import Callable

from model import points
from model.history import Read
from model.points import DENSE, GROUP, Json
from model.testbed import Peer, Response, call

POINTS_MAX = 100_000
PAGE_SIZE = 150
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
        response = _post(peer, target, "/scroll", {"limit": PAGE_SIZE, "offset": offset, **IDS_ONLY})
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


def _post(peer: Peer, target: str, path: str, body: Json) -> Response:
    return call(peer, "POST", f"/collections/{target}/points{path}", body, timeout=TIMEOUT_SECONDS)
