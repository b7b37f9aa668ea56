# SPDX-License-Identifier: Apache-2.0
"""Filters on text, substrings, nulls, datetimes, geo points and large integers."""

from typing import Any

import pytest

Json = Any


def populate(collection: Any, payloads: dict[int, Json]) -> Any:
    collection.upsert([{"id": i, "vector": [i, 0, 0, 0], "payload": {"k": value}} for i, value in payloads.items()]).result
    return collection


def matching(collection: Any, **clause: Json) -> list[int]:
    condition = {"key": "k", **clause}
    found = collection.ids({"must": [condition]})
    assert sorted(found + collection.ids({"must_not": [condition]})) == collection.ids()
    return found


TEXTS = {1: "The Quick brown-fox", 2: ["quick", "brown"], 3: "", 4: 5, 5: ["Brown quick", "x"], 6: {"a": "quick"}, 7: [["quick brown"]]}


@pytest.mark.parametrize("match, expected", [
    ({"text": "brown quick"}, [1, 5]), ({"text": "uic"}, []), ({"text": "QUICK"}, [1, 2, 5]), ({"text": ""}, []), ({"text": "..."}, []),
    ({"text_any": "zz Quick"}, [1, 2, 5]), ({"text_any": "fo"}, []), ({"text_any": ""}, []),
    ({"phrase": "brown fox"}, [1]), ({"phrase": "Brown-FOX"}, [1]), ({"phrase": "quick fox"}, []), ({"phrase": ""}, []),
    ({"prefix": "The"}, [1]), ({"prefix": "the"}, []), ({"prefix": ""}, [1, 2, 3, 5]),
    ({"substring": "ick"}, [1, 2, 5]), ({"substring": "Quick b"}, [1]), ({"substring": ""}, [1, 2, 3, 5]), ({"substring": "5"}, []),
])
@pytest.mark.parametrize("index", [None, "keyword"])
def test_text_conditions(points: Any, match: Json, expected: list[int], index: str | None) -> None:
    if index:
        points.create_index("k", index).result
    assert matching(populate(points, TEXTS), match=match) == expected


@pytest.mark.parametrize("index", [None, "keyword"])
def test_nulls_inside_arrays(points: Any, index: str | None) -> None:
    if index:
        points.create_index("k", index).result
        points.create_index("k[].b", index).result
    populate(points, {1: None, 2: [None], 3: [None, 1], 4: [[None]], 5: [{"b": None}], 6: [{"b": [None]}], 7: [{"b": 1}]})
    assert points.ids({"must": [{"is_null": {"key": "k"}}]}) == [1, 2, 3]
    assert points.ids({"must": [{"is_null": {"key": "k[].b"}}]}) == [5, 6]
    assert points.ids({"must": [{"nested": {"key": "k", "filter": {"must": [{"is_null": {"key": "b"}}]}}}]}) == [5, 6]


def test_datetimes_have_microsecond_precision(points: Any) -> None:
    populate(points, {1: "2024-01-01T00:00:00.0005009Z", 2: "2024-01-01T01:00:00.0005+01:00", 3: "2024-01-01 00:00:00.000501", 4: "soon",
                      5: 1704067200000500})
    assert matching(points, range={"gte": "2024-01-01T00:00:00.000500Z", "lte": "2024-01-01T00:00:00.000500Z"}) == [1, 2]
    assert matching(points, range={"gt": "2024-01-01T00:00:00.0005001Z"}) == [3]
    assert matching(points, range={"lt": "2024-01-02"}) == [1, 2, 3]


def geo_point(lon: float, lat: float) -> dict[str, float]:
    return {"lon": lon, "lat": lat}


GEO_POINTS = {1: geo_point(0, 0), 2: geo_point(10, 10), 3: [geo_point(5, 5), geo_point(50, 50)], 4: geo_point(5, 95),
              5: {"lon": "5", "lat": 5}, 6: geo_point(180, 5),
              7: geo_point(-175, 5), 8: [5, 5], 9: None, 10: {"lon": 2, "lat": 3.5, "name": "x"}}
SQUARE = [geo_point(0, 0), geo_point(10, 0), geo_point(10, 10), geo_point(0, 10), geo_point(0, 0)]
HOLE = [geo_point(4, 4), geo_point(6, 4), geo_point(6, 6), geo_point(4, 6), geo_point(4, 4)]


@pytest.mark.parametrize("area, expected", [
    ({"geo_radius": {"center": geo_point(5, 5), "radius": 1}}, [3]), ({"geo_radius": {"center": geo_point(5, 5), "radius": 0}}, []),
    ({"geo_radius": {"center": geo_point(179.9, 5), "radius": 600_000}}, [6, 7]),
    ({"geo_bounding_box": {"top_left": geo_point(0, 10), "bottom_right": geo_point(10, 0)}}, [3, 10]),
    ({"geo_bounding_box": {"top_left": geo_point(-1, 11), "bottom_right": geo_point(11, -1)}}, [1, 2, 3, 10]),
    ({"geo_bounding_box": {"top_left": geo_point(170, 10), "bottom_right": geo_point(-170, 0)}}, [6, 7]),
    ({"geo_polygon": {"exterior": {"points": SQUARE}}}, [3, 10]),
    ({"geo_polygon": {"exterior": {"points": SQUARE}, "interiors": [{"points": HOLE}]}}, [10]),
    ({"geo_polygon": {"exterior": {"points": SQUARE}, "interiors": None}}, [3, 10]),
])
def test_geo_conditions(points: Any, area: Json, expected: list[int]) -> None:
    assert matching(populate(points, GEO_POINTS), **area) == expected


NANOSECONDS = 1_700_000_000_123_456_789


@pytest.mark.parametrize("index", [None, "integer", "float"])
def test_ranges_do_not_round_integers(points: Any, index: str | None) -> None:
    if index:
        points.create_index("k", index).result
    populate(points, {i: NANOSECONDS + i for i in range(5)} | {5: 2**64 - 1, 6: 2**64 - 2, 7: 2**53 + 1, 8: 2.0**53, 9: -2**63})
    assert matching(points, range={"gt": NANOSECONDS + 1, "lt": 2**63}) == [2, 3, 4]
    assert matching(points, range={"gte": NANOSECONDS + 2, "lte": NANOSECONDS + 2}) == [2]
    assert matching(points, range={"gt": 2**64 - 2}) == [5]
    assert matching(points, range={"gt": 2**53, "lt": 2**53 + 2}) == [7]
    assert matching(points, range={"gte": 2**53, "lt": 2**53 + 1}) == [8]
    assert matching(points, range={"lt": -2**63 + 1}) == [9]
    assert matching(points, range={"gte": 2**64}) == []


def test_match_accepts_only_signed_64_bit_integers(points: Any) -> None:
    populate(points, {1: 2**63, 2: 2**63 - 1})
    assert matching(points, match={"value": 2**63 - 1}) == [2]
    assert matching(points, match={"except": [2**63 - 1]}) == [1]
    for match in ({"value": 2**63}, {"any": [1, 2**63]}, {"except": [2**63]}):
        points.scroll(filter={"must": [{"key": "k", "match": match}]}).expect_error(400, "Format error in JSON body: ")


@pytest.mark.parametrize("clause, status, message", [
    ({"geo_polygon": {"exterior": {"points": SQUARE[:3]}}}, 400, "polygon invalid, the size must be at least 4, got 3"),
    ({"geo_polygon": {"exterior": {"points": SQUARE[:4]}}}, 400,
     "polygon invalid, the first and the last points should be the same to form a closed line"),
    ({"geo_polygon": {"exterior": {"points": SQUARE}, "interiors": [{"points": HOLE[:4]}]}}, 400, "to form a closed line"),
    ({"geo_polygon": {"interiors": []}}, 400, "missing field `exterior`"),
    ({"geo_radius": {"center": geo_point(200, 0), "radius": 1}}, 400,
     "Wrong format of GeoPoint payload: expected `lat` = 0 within [-90;90] and `lon` = 200 within [-180;180]"),
    ({"geo_radius": {"center": geo_point(0, 0)}}, 400, "missing field `radius`"),
    ({"geo_radius": {"center": {"lon": 1}, "radius": 1}}, 400, "missing field `lat`"),
    ({"geo_bounding_box": {"top_left": geo_point(0, -91), "bottom_right": geo_point(1, 0)}}, 400, "Wrong format of GeoPoint payload"),
    ({"geo_bounding_box": {"top_left": geo_point(0, 0)}}, 400, "missing field `bottom_right`"),
    ({"match": {"substring": 5}}, 400, "Format error in JSON body: "), ({"match": {"other": "x"}}, 400, "Expected some form of match"),
    ({"range": {"gte": "2024-13-01"}}, 400, "does not match accepted datetime format (RFC3339). Example: 2014-01-01T00:00:00Z"),
    ({"match": {"value": 1}, "range": {"gte": 1}}, 400, "one clause only"),
    ({"match": None}, 422, "At least one field condition must be specified"),
])
def test_invalid_conditions_are_rejected(points: Any, clause: Json, status: int, message: str) -> None:
    points.scroll(filter={"must": [{"key": "k", **clause}]}).expect_error(status, message)


def test_filters_nest_up_to_64_levels(points: Any) -> None:
    populate(points, {1: 1})

    def nested(levels: int) -> Json:
        # Use one JSON object per filter level, so that the JSON depth limit is not reached first.
        filter: Json = {}
        for _ in range(levels - 1):
            filter = {"must": filter}
        return filter
    assert points.ids(nested(64)) == [1]
    points.scroll(filter=nested(65)).expect_error(400, "filters must not be nested deeper than 64 levels")
