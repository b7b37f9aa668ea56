# SPDX-License-Identifier: Apache-2.0
"""Compares every recorded read with the reference model."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field

from model import filters
from model.history import ABSENT, EXISTS, Event, HealthProbe, MetadataRead, Read, Write
from model.points import BULK_STAMPS, bulk_fields
from model.reference import Reference

WRITES_SHOWN_MAX = 8
FINDINGS_SHOWN_PER_GROUP = 2


@dataclass
class Finding:
    """A violated guarantee. `origin` is that of the read which exposed it, and `evidence` lists the writes to the point."""

    kind: str
    text: str
    origin: str = "run"
    evidence: list[str] = field(default_factory=list)


def check(events: list[Event], since: float = 0.0) -> list[Finding]:
    """The findings among the observations that ended at `since` or later, or that describe a backup or snapshot."""
    reference = Reference(events)
    findings: list[Finding] = []
    for event in events:
        if isinstance(event, Read) and (event.end >= since or event.origin.startswith("restored")):
            findings += _check_read(reference, event)
        elif isinstance(event, MetadataRead):
            allowed = reference.metadata_values(event.name, event.begin, event.end)
            if event.value not in allowed:
                findings.append(Finding("wrong_metadata", f"peer {event.peer} at {event.begin:.2f} s: {event.name} is {event.value}, "
                                                          f"expected one of {sorted(map(str, allowed))}"))
        elif isinstance(event, HealthProbe) and event.verdict == "ok":
            findings.append(Finding("health_ok_during_outage", f"peer {event.peer} reported ok at {event.begin:.2f} s during {event.outage}"))
    return findings


def precision(events: list[Event]) -> float:
    """The share of points for which the model allows exactly one final state. A low share means that a run proves little."""
    reference = Reference(events)
    writes = [event for event in events if isinstance(event, Write)]
    end = max((event.end for event in events if isinstance(event, Read)), default=0.0)
    names = {name for write in writes for name in write.fields}
    exact = [all(len(reference.values(collection, point, name, end, end)) == 1 for name in names)
             for collection in {write.target for write in writes} for point in reference.ids(collection)]
    return sum(exact) / max(1, len(exact))


def summarize(findings: list[Finding]) -> Iterator[str]:
    """Lines that count the findings by kind and origin, with the first few of each group in full."""
    groups: dict[tuple[str, str], list[Finding]] = {}
    for finding in findings:
        groups.setdefault((finding.kind, finding.origin), []).append(finding)
    for (kind, origin), group in groups.items():
        yield f"{kind} ({origin}): {len(group)}"
        for finding in group[:FINDINGS_SHOWN_PER_GROUP]:
            yield f"  {finding.text}"
            yield from (f"      {line}" for line in finding.evidence)


def _check_read(reference: Reference, read: Read) -> list[Finding]:
    """A read through an alias is right if it is right for one of the collections that the alias may have named."""
    collections = reference.collections(read.target, read.begin, read.end)
    if read.pages > 1 and len(collections) > 1:
        # The pages may come from different collections, so no single collection has to explain them.
        return []
    candidates = [list(_compare(reference, read, name)) for name in collections]
    return min(candidates, key=len, default=[Finding("wrong_metadata", f"{_describe(read)}: the alias does not exist", read.origin)])


def _compare(reference: Reference, read: Read, collection: str) -> Iterator[Finding]:
    def allowed(point: int, name: str) -> set[int]:
        return reference.values(collection, point, name, read.begin, read.end)

    def finding(kind: str, point: int, text: str) -> Finding:
        writes = [write for write in reference.writes(collection, point) if write.begin <= read.end][-WRITES_SHOWN_MAX:]
        return Finding(kind, f"{_describe(read)}: point {point} of `{collection}` {text}", read.origin, [_describe_write(one) for one in writes])

    def outcomes(point: int) -> set[bool]:
        """Whether the read may select the point, and whether it may skip it. The fields are independent, which only widens the set."""
        tests = [{value != ABSENT for value in allowed(point, read.selector)},
                 *({filters.holds(one, value) for value in allowed(point, one[0])} for one in read.conditions)]
        return ({True} if all(True in one for one in tests) else set()) | ({False} if any(False in one for one in tests) else set())

    # The fields of bulk points repeat, so the first point with each stamp decides for the others.
    bulk = reference.bulk_ids(collection)
    selected = {point for first in bulk[:BULK_STAMPS] if True in outcomes(first) for point in bulk[first::BULK_STAMPS]}
    if read.ids is not None:
        selected &= set(read.ids)
    scope = {point for point in (reference.ids(collection) if read.ids is None else read.ids) if point not in bulk}
    if read.count is not None:
        states = [outcomes(point) for point in scope]
        least, most = len(selected) + sum(False not in one for one in states), len(selected) + sum(True in one for one in states)
        if not least <= read.count <= most:
            yield Finding("wrong_count", f"{_describe(read)}: counted {read.count}, expected {least} to {most}", read.origin)
        return
    returned = Counter(point for point, _ in read.points)
    for point, times in returned.items():
        if times > 1:
            yield finding("duplicate_point", point, f"was returned {times} times")
    for point, fields in read.points:
        if point in selected:
            if not fields.items() <= bulk_fields(point).items():
                yield finding("lost_update", point, f"has {fields}, expected {bulk_fields(point)}")
        elif point in bulk:
            yield finding("unexpected_point", point, f"was not requested or should not match, since it has {bulk_fields(point)}")
        elif point not in scope:
            yield finding("unexpected_point", point, "was never written or not requested")
        elif allowed(point, EXISTS) == {ABSENT}:
            yield finding("deleted_point_returned", point, "should not exist")
        elif allowed(point, read.selector) == {ABSENT}:
            yield finding("unexpected_point", point, f"should not match, since it has no `{read.selector}`")
        elif read.conditions and True not in outcomes(point):
            yield finding("unexpected_point", point, "does not satisfy the filter")
        elif wrong := [f"{name}={value}, expected one of {sorted(allowed(point, name))}"
                       for name, value in fields.items() if value not in allowed(point, name)]:
            yield finding("lost_update", point, "has " + "; ".join(wrong))
    if read.complete:
        for point in sorted((scope | selected) - returned.keys()):
            if False not in outcomes(point):
                yield finding("lost_point", point, "is missing")


def _describe(read: Read) -> str:
    condition = f" with the filter {filters.encode(read.conditions)}" if read.conditions else ""
    return f"{read.kind} of `{read.target}`{condition} on peer {read.peer}, {read.begin:.2f} to {read.end:.2f} s"


def _describe_write(write: Write) -> str:
    values = {name: value for name, value in write.fields.items() if write.partial or value != ABSENT}
    outcome = "acknowledged" if write.acknowledged else f"unknown outcome ({write.response[:120]})"
    return f"{write.begin:.2f} to {write.end:.2f} s, peer {write.peer}: {write.kind} to `{write.target}` {values}, {outcome}"
