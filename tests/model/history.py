# SPDX-License-Identifier: Apache-2.0
"""The events that a run records. The checker reads nothing else, so a saved history can be checked again."""

import dataclasses
import json
import threading
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# A point is a map from field names to integers. A write stores its unique stamp, so a value names the write that stored it.
Fields = dict[str, int]
ABSENT = 0
PRESENT = 1
MALFORMED = -1
EXISTS = "exists"
# A field, the inclusive bounds of its value (None is unbounded), and whether the condition is negated.
Condition = tuple[str, int | None, int | None, bool]


@dataclass
class Write:
    """A request that sets `fields` of the points `ids`, or of all points in the half-open `id_range`.

    A write that is not `acknowledged` may take effect at any later time, or never. A `partial` write changes only some fields.
    It applies only to points that have the field `requires` and lack the field `forbids`, where those are given.
    """

    kind: str
    target: str
    ids: list[int]
    fields: Fields
    partial: bool = False
    requires: str | None = None
    forbids: str | None = None
    id_range: list[int] | None = None
    peer: int = 0
    begin: float = 0.0
    end: float = 0.0
    acknowledged: bool = False
    response: str = ""


@dataclass
class Read:
    """A successful read of those points among `ids` (default: all) that have the field `selector` and satisfy all `conditions`.

    The result is `points` or `count`. If the read is not `complete`, it may omit points. `origin` identifies the reader and the purpose of the read.
    A read of several `pages` resolves an alias again for each page. `paths` names the indexes that served the read, for the statistics.
    """

    kind: str
    target: str
    points: list[tuple[int, Fields]] = field(default_factory=list)
    count: int | None = None
    ids: list[int] | None = None
    selector: str = EXISTS
    conditions: list[Condition] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)
    complete: bool = True
    pages: int = 1
    origin: str = "client"
    peer: int = 0
    begin: float = 0.0
    end: float = 0.0


@dataclass
class Bulk:
    """The points with the ids below `size` were written to `collection` before any read, and never change. Their ids determine their fields."""

    collection: str
    size: int
    begin: float


@dataclass
class MetadataWrite:
    """A change of one metadata value, such as the collection behind an alias. None means that the entry does not exist."""

    name: str
    value: str | None
    begin: float
    end: float
    acknowledged: bool


@dataclass
class MetadataRead:
    name: str
    value: str | None
    peer: int
    begin: float
    end: float


@dataclass
class QuorumLoss:
    """A period in which some peer may have lacked a quorum. It begins with equal replicas and ends when all peers report `ok`.

    Reads may be stale in this period. If `split_brain` is set, several replicas of a shard may also have accepted writes.
    """

    begin: float
    end: float
    split_brain: bool


@dataclass
class HealthProbe:
    """The verdict of a peer while `outage` made another peer unreachable."""

    verdict: str
    outage: str
    peer: int
    begin: float


@dataclass
class Note:
    """A fault or an administrative request. Only people read notes."""

    text: str
    begin: float


Event = Write | Read | Bulk | MetadataWrite | MetadataRead | QuorumLoss | HealthProbe | Note
_EVENT_CLASSES: dict[str, Any] = {kind.__name__: kind for kind in Event.__args__}


def alias_entry(alias: str) -> str:
    """The name under which the history records the collection behind an alias."""
    return f"alias/{alias}"


class History:
    """A thread-safe list of events. Times are seconds since the history was created."""

    def __init__(self) -> None:
        self._start = time.monotonic()
        self._lock = threading.Lock()
        self._events: list[Event] = []

    def now(self) -> float:
        return time.monotonic() - self._start

    def add(self, event: Event) -> None:
        with self._lock:
            self._events.append(event)

    def note(self, text: str) -> None:
        self.add(Note(text, self.now()))

    def events(self) -> list[Event]:
        with self._lock:
            return sorted(self._events, key=lambda event: event.begin)


def save(events: list[Event], path: Path) -> None:
    with path.open("w") as file:
        for event in events:
            values = {one.name: getattr(event, one.name) for one in dataclasses.fields(event)}
            file.write(json.dumps({"event": type(event).__name__, **values}) + "\n")


def load(path: Path) -> list[Event]:
    records = [json.loads(line) for line in path.read_text().splitlines()]
    return [_EVENT_CLASSES[record.pop("event")](**record) for record in records]
