# SPDX-License-Identifier: Apache-2.0
"""The write record detects every kind of violation that crash tests rely on it to find."""

import pytest

from support.write_record import ABSENT, WriteRecord

OLD = {"vector": [1.0], "payload": {"stamp": 1}}
NEW = {"vector": [2.0], "payload": {"stamp": 2}}


@pytest.fixture
def record():
    record = WriteRecord("c")
    record.begin({1: OLD, 2: OLD})
    record.acknowledge({1: OLD, 2: OLD})
    return record


def kinds(violations):
    return sorted(violation.split(":")[0] for violation in violations)


def test_valid_states_are_accepted(record):
    assert record.compare({1: OLD, 2: OLD}) == []
    record.begin({1: NEW, 3: NEW})
    assert record.compare({1: NEW, 2: OLD}) == [], "a pending request may be applied partially, but each point atomically"
    assert record.state(1) == NEW and record.state(3) is ABSENT


def test_lost_and_phantom_points_are_distinguished(record):
    assert kinds(record.compare({1: OLD})) == ["lost"]
    assert kinds(record.compare({1: OLD, 9: OLD})) == ["phantom"]


def test_torn_and_wrong_points_are_distinguished(record):
    record.begin({1: NEW, 2: ABSENT})
    record.unacknowledged()
    found = {1: {"vector": NEW["vector"], "payload": OLD["payload"]}, 2: {"vector": [7.0], "payload": {}}}
    assert kinds(record.compare(found)) == ["torn", "wrong"]


def test_resurrected_point_is_a_phantom(record):
    record.begin({1: ABSENT})
    record.acknowledge({1: ABSENT})
    assert kinds(record.compare({1: OLD, 2: OLD})) == ["phantom"]


def test_acknowledged_state_replaces_the_previous_one(record):
    record.begin({1: NEW})
    record.acknowledge({1: NEW})
    assert kinds(record.compare({1: OLD, 2: OLD})) == ["wrong"]
