# SPDX-License-Identifier: Apache-2.0
"""Each check of the reference model fails on a history that violates it, and passes on the closest legal history."""

import itertools
import random
from collections import Counter

import pytest

from model import checker, filters, history, indexes, plan, points, writes
from model.history import ABSENT, EXISTS, MALFORMED, PRESENT, Bulk, HealthProbe, MetadataRead, MetadataWrite, QuorumLoss, Read, Write, alias_entry
from model.points import DELETED, GROUP

SPLIT_BRAIN = QuorumLoss(10, 50, split_brain=True)


def upsert(at, stamp, point=1, target="c", acknowledged=True, **more):
    fields = {**DELETED, EXISTS: PRESENT, GROUP: PRESENT, "a": stamp, "b": stamp}
    return Write("upsert", target, [point], fields, begin=at, end=at + 0.5, acknowledged=acknowledged, **more)


def delete(at, acknowledged=True, **more):
    return Write("delete", "c", [1], DELETED, begin=at, end=at + 0.5, acknowledged=acknowledged, **more)


def set_a(at, stamp, requires=EXISTS):
    return Write("set_payload", "c", [1], {"a": stamp}, partial=True, requires=requires, begin=at, end=at + 0.5, acknowledged=True)


def found(at, target="c", **fields):
    return Read("scroll", target, [(1, fields)], begin=at, end=at + 0.5)


def nothing(at, target="c", **more):
    return Read("scroll", target, begin=at, end=at + 0.5, **more)


def alias(at, collection, acknowledged=True):
    return MetadataWrite(alias_entry("live"), collection, at, at + 0.5, acknowledged)


def kinds(*events):
    return [finding.kind for finding in checker.check(list(events))]


def test_an_acknowledged_point_must_be_found():
    assert kinds(upsert(1, 7), found(2, a=7)) == []
    assert kinds(upsert(1, 7), nothing(2)) == ["lost_point"]
    assert kinds(upsert(1, 7), nothing(2, ids=[2])) == []
    assert kinds(upsert(1, 7), nothing(2, complete=False)) == []


def test_an_acknowledged_update_must_be_seen():
    assert kinds(upsert(1, 7), upsert(2, 8), found(3, a=7)) == ["lost_update"]
    assert kinds(upsert(1, 7), set_a(2, 8), found(3, a=8, b=7)) == []
    assert kinds(upsert(1, 7), set_a(2, 8), found(3, a=7, b=7)) == ["lost_update"]


def test_a_deleted_point_must_not_return():
    assert kinds(upsert(1, 7), delete(2), found(3, a=7)) == ["deleted_point_returned"]
    assert kinds(upsert(1, 7), delete(2), set_a(3, 8), found(4, a=8)) == ["deleted_point_returned"]


def test_a_point_must_come_from_an_earlier_write():
    assert kinds(found(1)) == ["unexpected_point"]
    assert kinds(upsert(1, 7), found(2, a=8), upsert(3, 8)) == ["lost_update"]


def test_a_point_must_be_returned_once():
    assert kinds(upsert(1, 7), Read("scroll", "c", [(1, {}), (1, {})], begin=2, end=3)) == ["duplicate_point"]


@pytest.mark.parametrize("count, expected", [(0, ["wrong_count"]), (1, []), (2, []), (3, ["wrong_count"])])
def test_a_count_lies_between_the_certain_and_the_possible_points(count, expected):
    assert kinds(upsert(1, 7), upsert(1, 8, point=2, acknowledged=False), Read("count", "c", count=count, begin=2, end=3)) == expected


def test_a_filter_returns_exactly_the_matching_points():
    cleared = Write("clear_payload", "c", [1], {GROUP: ABSENT}, partial=True, requires=EXISTS, begin=2, end=2.5, acknowledged=True)
    assert kinds(upsert(1, 7), nothing(3, selector=GROUP)) == ["lost_point"]
    assert kinds(upsert(1, 7), cleared, nothing(3, selector=GROUP)) == []
    assert kinds(upsert(1, 7), cleared, Read("scroll", "c", [(1, {})], selector=GROUP, begin=3, end=4)) == ["unexpected_point"]


@pytest.mark.parametrize("stamp", [7, 8])
def test_concurrent_requests_may_take_either_order(stamp):
    assert kinds(upsert(1, 7), upsert(1.2, 8), found(3, a=stamp)) == []
    assert kinds(upsert(1, 7), upsert(2, 8), found(2.2, a=stamp)) == []


@pytest.mark.parametrize("stamp, expected", [(7, ["lost_update"]), (8, []), (9, [])])
def test_a_write_with_unknown_outcome_may_take_effect_at_any_later_time(stamp, expected):
    assert kinds(upsert(1, 7), upsert(2, 8, acknowledged=False), upsert(3, 9), found(99, a=stamp)) == expected


def test_a_write_with_unknown_outcome_need_not_take_effect():
    assert kinds(upsert(1, 7), delete(2, acknowledged=False), found(3, a=7)) == []


def test_a_conditional_write_applies_only_if_its_condition_holds():
    assert kinds(upsert(1, 7), upsert(2, 8, forbids=EXISTS), found(3, a=8)) == ["lost_update"]
    assert kinds(upsert(2, 8, forbids=EXISTS), nothing(3)) == ["lost_point"]
    assert kinds(upsert(2, 8, requires=EXISTS), found(3, a=8)) == ["deleted_point_returned"]
    for stamp in (7, 8):
        assert kinds(upsert(1, 7, acknowledged=False), upsert(2, 8, forbids=EXISTS), found(3, a=stamp)) == []


def test_a_range_deletion_covers_only_its_range():
    def dropped(id_range):
        return Write("drop_shard_key", "c", [], DELETED, id_range=id_range, begin=2, end=3, acknowledged=True)
    assert kinds(upsert(1, 7), dropped([0, 2]), found(4)) == ["deleted_point_returned"]
    assert kinds(upsert(1, 7), dropped([0, 1]), found(4)) == []


def test_reads_may_be_stale_only_during_a_quorum_loss_and_only_back_to_its_beginning():
    assert kinds(SPLIT_BRAIN, upsert(20, 7), nothing(30)) == []
    assert kinds(SPLIT_BRAIN, upsert(20, 7), nothing(51)) == ["lost_point"]
    assert kinds(SPLIT_BRAIN, upsert(1, 7), nothing(30)) == ["lost_point"]


def test_the_last_write_wins_unless_clock_skew_explains_the_result():
    assert kinds(SPLIT_BRAIN, upsert(20, 7), upsert(30, 8), found(60, a=7)) == ["lost_update"]
    assert kinds(SPLIT_BRAIN, upsert(20, 7), delete(30), found(60, a=7)) == ["deleted_point_returned"]
    assert kinds(SPLIT_BRAIN, upsert(20, 7), upsert(21, 8), found(60, a=7)) == []
    assert kinds(QuorumLoss(10, 50, split_brain=False), upsert(20, 7), upsert(21, 8), found(60, a=7)) == ["lost_update"]


def test_a_later_partial_write_may_win_the_whole_point_in_a_split_brain():
    assert kinds(SPLIT_BRAIN, upsert(1, 7), upsert(20, 8), set_a(30, 9), found(60, a=9, b=7)) == []
    assert kinds(SPLIT_BRAIN, upsert(1, 7), delete(20), set_a(30, 9), found(60, a=9, b=7)) == []
    assert kinds(SPLIT_BRAIN, upsert(1, 7), delete(20), set_a(30, 9), nothing(60)) == []
    assert kinds(SPLIT_BRAIN, upsert(1, 7), set_a(20, 8), upsert(30, 9), found(60, a=8, b=7)) == ["lost_update"]
    assert kinds(SPLIT_BRAIN, upsert(1, 7), set_a(30, 9), found(60, a=7)) == ["lost_update"]


def test_a_write_follows_an_acknowledged_alias_switch():
    before = [alias(1, "blue"), alias(20, "green"), upsert(30, 7, target="live")]
    assert kinds(*before, found(60, "green", a=7), nothing(60, "blue"), found(60, "live", a=7)) == []
    assert kinds(*before, nothing(60, "green"), found(60, "blue", a=7)) == ["lost_point", "unexpected_point"]
    assert kinds(*before, nothing(60, "live")) == ["lost_point"]
    assert kinds(SPLIT_BRAIN, *before, nothing(60, "green"), found(60, "blue", a=7)) == []


def test_a_write_may_reach_either_collection_after_an_alias_switch_with_unknown_outcome():
    before = [alias(1, "blue"), alias(2, "green", acknowledged=False), upsert(3, 7, target="live")]
    assert kinds(*before, nothing(4, "green"), found(4, "blue", a=7)) == []
    assert kinds(*before, found(4, "green", a=7), nothing(4, "blue")) == []


def test_the_pages_of_a_scroll_may_come_from_both_collections_only_during_an_alias_switch():
    def mixed(at, pages):
        return Read("scroll", "live", [(1, {}), (2, {})], pages=pages, begin=at, end=at + 1)
    before = [alias(1, "blue"), upsert(2, 7, point=1, target="blue"), upsert(2, 8, point=2, target="green"), alias(5, "green")]
    assert kinds(*before, mixed(5, pages=2)) == []
    assert kinds(*before, mixed(5, pages=1)) == kinds(*before, mixed(6, pages=2)) == ["unexpected_point"]


def test_acknowledged_metadata_must_be_seen():
    assert kinds(alias(1, "blue"), MetadataRead(alias_entry("live"), "blue", 100, 2, 3)) == []
    assert kinds(alias(1, "blue"), MetadataRead(alias_entry("live"), None, 100, 2, 3)) == ["wrong_metadata"]


def test_health_must_not_be_ok_during_an_outage():
    assert kinds(HealthProbe("degraded", "kill", 100, 1)) == []
    assert kinds(HealthProbe("ok", "kill", 100, 1)) == ["health_ok_during_outage"]


def test_an_old_backup_is_checked_when_a_later_step_restores_it():
    assert [one.kind for one in checker.check([upsert(1, 7), nothing(2, origin="restored backup")], since=50)] == ["lost_point"]


def test_decoding_notices_data_of_another_point():
    fields = {**DELETED, EXISTS: PRESENT, GROUP: PRESENT, "a": 7, "dense": 7, "sparse": 8}
    record = {"payload": points.payload(1, fields), "vector": points.vectors(1, fields)}
    assert points.decode({"id": 1, **record}) == fields
    assert points.decode({"id": 9, **record}) == {**fields, GROUP: MALFORMED, "dense": MALFORMED, "sparse": MALFORMED}


def test_a_saved_history_yields_the_same_findings(tmp_path):
    history.save([SPLIT_BRAIN, alias(1, "c"), upsert(1, 7, target="live"), delete(2), found(3, a=7)], tmp_path / "history.jsonl")
    assert kinds(*history.load(tmp_path / "history.jsonl")) == ["deleted_point_returned"]


def test_a_seed_determines_its_schedule():
    assert plan.draw_step(1, 0) == plan.draw_step(1, 0) != plan.draw_step(2, 0)


def test_a_filter_selects_exactly_the_points_that_satisfy_it():
    inside, outside = [("a", 7, 9, False)], [("a", 7, 9, True)]
    assert kinds(upsert(1, 7), nothing(2, conditions=inside)) == ["lost_point"]
    assert kinds(upsert(1, 7), nothing(2, conditions=outside)) == []
    assert kinds(upsert(1, 7), nothing(2, conditions=inside + [("b", None, 6, False)])) == []
    assert kinds(upsert(1, 7), nothing(2, conditions=outside, count=1)) == ["wrong_count"]
    assert kinds(upsert(1, 7), nothing(2, conditions=[filters.tenant(points.LARGE_TENANT, negated=True)], count=1)) == []
    assert kinds(upsert(1, 7), delete(2), nothing(3, conditions=outside, count=1)) == ["wrong_count"]
    for count in (0, 1):
        assert kinds(upsert(1, 7), upsert(2, 10, acknowledged=False), nothing(3, conditions=outside, count=count)) == []


def test_an_approximate_search_may_only_miss_points():
    def hits(*ids, low=7):
        return nothing(3, points=[(one, {}) for one in ids], conditions=[("a", low, None, False)], complete=False)
    assert kinds(upsert(1, 7), hits()) == kinds(upsert(1, 7), hits(1)) == []
    assert kinds(upsert(1, 7), hits(1, 1)) == ["duplicate_point"]
    assert kinds(upsert(1, 7), hits(1, low=8)) == ["unexpected_point"]
    assert kinds(upsert(1, 7), delete(2), hits(1)) == ["deleted_point_returned"]


def test_bulk_points_are_checked_like_written_ones():
    bulk, first = Bulk("c", points.BULK_STAMPS + 1, 0), [("a", 1, 1, False)]
    both = [(one, points.decode(points.record(one, points.bulk_fields(one)))) for one in (0, points.BULK_STAMPS)]
    assert kinds(bulk, nothing(1, count=bulk.size), nothing(1, conditions=first, points=both), nothing(1, ids=[0], points=both[:1])) == []
    assert kinds(bulk, nothing(1, conditions=first, count=1)) == ["wrong_count"]
    assert kinds(bulk, nothing(1, conditions=first, points=both[:1])) == ["lost_point"]
    assert kinds(bulk, nothing(1, conditions=first, points=[*both, (1, {})])) == ["unexpected_point"]
    assert kinds(bulk, nothing(1, ids=[0], points=[(0, {"a": 2})])) == ["lost_update"]


def test_a_path_that_was_not_reached_is_reported():
    assert indexes.describe_paths(["vacuums", "searches by graph"], Counter(vacuums=2)) == "reached: vacuums 2; NOT REACHED: searches by graph"


def apply(state, write):
    """An independent, sequential implementation of a write. Returns the points that it changed."""
    changed = [point for point in write.ids
               if (write.requires is None or state[point][write.requires]) and (write.forbids is None or not state[point][write.forbids])]
    for point in changed:
        state[point] = {**state[point], **write.fields}
    return changed


@pytest.mark.parametrize("seed", range(40))
def test_a_correct_store_yields_no_finding(seed):
    """Two sides take random writes during a split brain, some with unknown outcome. The later write then wins each whole point."""
    rng, stamps, ids = random.Random(seed), itertools.count(2), range(16)
    events = [QuorumLoss(30, 60, split_brain=True)]
    sides = [dict.fromkeys(ids, DELETED)]
    last_writer = {}
    for now in range(90):
        if now == 30:
            sides, last_writer = [sides[0], dict(sides[0])], {}
        if now == 60:
            sides = [{point: sides[last_writer.get(point, 0)][point] for point in ids}]
        side = rng.randrange(len(sides))
        for write in rng.choice(list(writes.WRITES))(writes.Draft(rng, "c", rng.sample(ids, 2), next(stamps))).effects:
            write.begin, write.end, write.acknowledged = now + 0.1, now + 0.2, rng.random() < 0.95
            if write.acknowledged or rng.random() < 0.5:
                last_writer |= dict.fromkeys(apply(sides[side], write), side)
            events.append(write)
        events.append(Read("scroll", "c", [one for one in rng.choice(sides).items() if one[1][EXISTS]], begin=now + 0.3, end=now + 0.4))
        conditions = filters.draw(rng, now + 2)
        matches = [(point, {}) for point, fields in rng.choice(sides).items()
                   if fields[EXISTS] and all(filters.holds(one, fields[one[0]]) for one in conditions)]
        events.append(Read("scroll", "c", matches, conditions=conditions, begin=now + 0.5, end=now + 0.6))
    assert checker.check(events) == []
