# SPDX-License-Identifier: Apache-2.0
"""The reference model: which values may a read return, given the recorded writes?

Each field of each point, and each metadata entry, is a regular register (Lamport, "On interprocess communication"). A read may
return the value of any write that began before the read ended, unless a decisive write lies entirely between the two. A write is
decisive if it certainly took effect and cannot lose a conflict. Every uncertainty widens the set of allowed values, so a value
outside the set is a fault of the server.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Generic, TypeVar

from model.history import ABSENT, Bulk, Event, MetadataWrite, QuorumLoss, Write, alias_entry
from model.points import bulk_fields

# Last write wins compares the clocks of peers. Writes that are closer together than this may resolve either way.
CLOCK_SKEW_SECONDS = 2.0

Value = TypeVar("Value")


@dataclass
class Version(Generic[Value]):
    """One write to a register. A decisive write that begins after `latest` replaces it."""

    value: Value
    begin: float
    end: float
    latest: float
    decisive: bool


def visible(versions: list[Version[Value]], begin: float, end: float) -> list[Version[Value]]:
    """The versions that a read between `begin` and `end` may return."""
    cutoff = max((one.begin for one in versions if one.decisive and one.end < begin), default=-math.inf)
    return [one for one in versions if one.begin <= end and one.latest >= cutoff]


def _initial(value: Value) -> Version[Value]:
    return Version(value, -math.inf, -math.inf, -math.inf, True)


def _end(write: Write | MetadataWrite) -> float:
    return write.end if write.acknowledged else math.inf


class Reference:
    """The model of all collections and metadata entries in a history."""

    def __init__(self, events: Iterable[Event]) -> None:
        ordered = sorted(events, key=lambda event: event.begin)
        self._losses = [event for event in ordered if isinstance(event, QuorumLoss)]
        self._bulk_sizes = {event.collection: event.size for event in ordered if isinstance(event, Bulk)}
        self._metadata: dict[str, list[Version[str | None]]] = {}
        for event in ordered:
            if isinstance(event, MetadataWrite):
                versions = self._metadata.setdefault(event.name, [_initial(None)])
                versions.append(Version(event.value, event.begin, _end(event), _end(event), event.acknowledged))
        # The flag says whether the write was certainly addressed to this collection.
        self._writes: dict[str, dict[int, list[tuple[Write, bool]]]] = defaultdict(dict)
        self._distribute([event for event in ordered if isinstance(event, Write)])
        self._registers: dict[tuple[str, int], dict[str, list[Version[int]]]] = {}

    def metadata_values(self, name: str, begin: float, end: float) -> set[str | None]:
        return {one.value for one in visible(self._metadata.get(name, [_initial(None)]), self._oldest_view(begin, end), end)}

    def collections(self, target: str, begin: float, end: float) -> list[str]:
        """The collections that a request to `target`, a collection or an alias, may reach."""
        if alias_entry(target) not in self._metadata:
            return [target]
        return sorted(name for name in self.metadata_values(alias_entry(target), begin, end) if name)

    def ids(self, collection: str) -> Iterable[int]:
        """Every point that a write may have touched."""
        return self._writes[collection].keys()

    def bulk_ids(self, collection: str) -> range:
        """The points that never change. They need no registers, and `ids` omits them."""
        return range(self._bulk_sizes.get(collection, 0))

    def writes(self, collection: str, point: int) -> list[Write]:
        """The writes to a point, and those to its id through an alias, which the server may have misrouted."""
        related = {id(write): write for name, points in self._writes.items() for write, _ in points.get(point, [])
                   if name == collection or write.target != name}
        return sorted(related.values(), key=lambda write: write.begin)

    def values(self, collection: str, point: int, field: str, begin: float, end: float) -> set[int]:
        if point < self._bulk_sizes.get(collection, 0):
            return {bulk_fields(point).get(field, ABSENT)}
        if (collection, point) not in self._registers:
            self._registers[collection, point] = self._build_registers(self._writes[collection].get(point, []))
        versions = self._registers[collection, point].get(field)
        return {one.value for one in visible(versions, self._oldest_view(begin, end), end)} if versions else {ABSENT}

    def _oldest_view(self, begin: float, end: float) -> float:
        """A peer without a quorum may serve the state from the beginning of the quorum loss."""
        for loss in self._losses:
            if loss.begin <= end and begin <= loss.end:
                return min(begin, loss.begin)
        return begin

    def _distribute(self, writes: list[Write]) -> None:
        # Ranges come last, because they cover the points that the other writes name.
        for write in sorted(writes, key=lambda write: write.id_range is not None):
            collections = self.collections(write.target, write.begin, _end(write))
            for collection in collections:
                points = self._writes[collection]
                ids = [one for one in points if write.id_range[0] <= one < write.id_range[1]] if write.id_range else write.ids
                for point in ids:
                    points.setdefault(point, []).append((write, len(collections) == 1))
        for points in self._writes.values():
            for entries in points.values():
                entries.sort(key=lambda entry: entry[0].begin)

    def _build_registers(self, entries: list[tuple[Write, bool]]) -> dict[str, list[Version[int]]]:
        registers: dict[str, list[Version[int]]] = defaultdict(lambda: [_initial(ABSENT)])
        versions_of_writes = []
        for write, _ in entries:
            latest = _end(write) + (CLOCK_SKEW_SECONDS if any(self._split_brains(write)) else 0)
            versions = {name: Version(value, write.begin, _end(write), latest, False) for name, value in write.fields.items()}
            versions_of_writes.append(versions)
            for name, version in versions.items():
                registers[name].append(version)
        # Every version starts as a mere possibility. In the order of time, each is then confirmed, ruled out, or left so.
        writes = [write for write, _ in entries]
        for (write, addressed), versions in zip(entries, versions_of_writes):
            outcomes = self._condition_outcomes(write, registers, versions)
            decisive = write.acknowledged and addressed and outcomes == {True} and not self._may_lose_conflict(write, writes)
            for name, version in versions.items():
                version.decisive = decisive
                if outcomes == {False}:
                    registers[name] = [other for other in registers[name] if other is not version]
        return dict(registers)

    def _condition_outcomes(self, write: Write, registers: dict[str, list[Version[int]]], own: dict[str, Version[int]]) -> set[bool]:
        name = write.requires or write.forbids
        if name is None:
            return {True}
        others = [one for one in registers[name] if one is not own.get(name)]
        seen = visible(others, self._oldest_view(write.begin, _end(write)), _end(write))
        return {(one.value != ABSENT) == (write.requires is not None) for one in seen}

    def _split_brains(self, write: Write) -> Iterator[QuorumLoss]:
        return (loss for loss in self._losses if loss.split_brain and loss.begin <= _end(write) and write.begin <= loss.end)

    def _may_lose_conflict(self, write: Write, writes: list[Write]) -> bool:
        """Whether a merge may bring back values that are older than `write`.

        The last write wins the whole point as its own replica saw it. A partial write therefore restores whatever that replica had,
        and it is dropped if the other side deleted the point. A client cannot tell which replica took a write, so any two writes
        in one split brain count as a possible conflict.
        """
        for loss in self._split_brains(write):
            for other in writes:
                if other is write or loss not in self._split_brains(other):
                    continue
                if write.partial or (other.partial and _end(other) + CLOCK_SKEW_SECONDS >= write.begin):
                    return True
        return False
