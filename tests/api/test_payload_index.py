# SPDX-License-Identifier: Apache-2.0
"""Creating, inspecting and deleting payload indexes."""

import pytest

pytestmark = pytest.mark.smoke

VALUES = {1: {"k": "a", "n": 1, "f": 1.5, "b": True}, 2: {"k": ["a", "b"], "n": [2, 3], "f": 2, "b": [True, False]},
          3: {"k": 7, "n": "x", "f": "x", "b": 1}, 4: {"k": None, "n": None, "f": None, "b": None}, 5: {"n": 4.0}, 6: {"n": 4.5}}


@pytest.fixture
def populated(points):
    points.upsert([{"id": i, "vector": [i, 0, 0, 0], "payload": p} for i, p in VALUES.items()]).result
    return points


def schema(collection):
    return collection.info().result["payload_schema"]


@pytest.mark.parametrize("field, kind, indexed", [("k", "keyword", 2), ("n", "integer", 3), ("f", "float", 2), ("b", "bool", 2)])
def test_index_is_reported_with_its_point_count(populated, field, kind, indexed):
    assert populated.create_index(field, kind).result["status"] == "completed"
    assert schema(populated) == {field: {"data_type": kind, "points": indexed}}
    populated.delete(points=[1]).result
    assert schema(populated)[field]["points"] == indexed - 1
    populated.upsert([{"id": 1, "vector": [1, 0, 0, 0], "payload": VALUES[1]}]).result
    assert schema(populated)[field]["points"] == indexed
    assert populated.drop_index(field).result["status"] == "completed"
    assert schema(populated) == {}


def test_index_operations_get_increasing_operation_ids(points):
    responses = [points.create_index("a", "keyword", wait=False), points.create_index("b", "keyword"), points.create_index("b", "keyword"),
                 points.drop_index("a", wait=False), points.drop_index("b")]
    operation_ids = [response.result["operation_id"] for response in responses]
    assert operation_ids == sorted(operation_ids) and operation_ids[0] > 0


def test_index_parameters_are_reported_as_given(populated):
    populated.create_index("n", {"type": "integer", "lookup": True, "range": False}).result
    populated.create_index("k", {"type": "keyword", "is_tenant": True}).result
    reported = schema(populated)
    assert reported["n"] == {"data_type": "integer", "params": {"type": "integer", "lookup": True, "range": False}, "points": 3}
    assert reported["k"]["params"] == {"type": "keyword", "is_tenant": True}


def test_create_is_idempotent_and_another_type_replaces_the_index(populated):
    for _ in range(2):
        assert populated.create_index("n", "integer").result["status"] == "completed"
    assert populated.create_index("n", "float").result["status"] == "completed"
    assert schema(populated)["n"]["data_type"] == "float"
    assert populated.ids({"must": [{"key": "n", "range": {"gte": 4}}]}) == [5, 6]


def test_paths_with_arrays_and_quotes(points):
    points.upsert([{"id": 1, "vector": [1, 0, 0, 0], "payload": {"a": [{"x": 1}, {"x": 2}], "d.d": 5}}]).result
    for path in ("a[].x", '"d.d"'):
        assert points.create_index(path, "integer").result["status"] == "completed"
    assert {path: one["points"] for path, one in schema(points).items()} == {"a[].x": 1, '"d.d"': 1}
    assert points.drop_index("a[].x").result["status"] == "completed"
    assert list(schema(points)) == ['"d.d"']


def test_field_type_is_an_alias_of_field_schema(points):
    response = points.client.put(f"{points.path}/index?wait=true", {"field_name": "k", "field_type": "keyword"})
    assert response.result["status"] == "completed"
    assert schema(points)["k"]["data_type"] == "keyword"


def test_deleting_a_missing_index_succeeds(points):
    assert points.drop_index("absent").result["status"] == "completed"


@pytest.mark.parametrize("body, status, message", [
    ({"field_name": "k"}, 400, "Bad request: Can't auto-detect field type, please specify `field_schema` in the request"),
    ({"field_schema": "keyword"}, 400, "Format error in JSON body: "),
    ({"field_name": "k", "field_schema": "Keyword"}, 400, "Format error in JSON body: "),
    ({"field_name": "k", "field_schema": {"type": "other"}}, 400, "Format error in JSON body: "),
    ({"field_name": "k", "field_schema": {}}, 400, "Format error in JSON body: "),
    ({"field_name": "k", "field_schema": 1}, 400, "Format error in JSON body: "),
    ({"field_name": "n", "field_schema": {"type": "integer", "lookup": False, "range": False}}, 422,
     "the 'lookup' and 'range' capabilities can't be both disabled"),
])
def test_invalid_index_definitions_are_rejected(points, body, status, message):
    points.client.put(f"{points.path}/index?wait=true", body).expect_error(status, message)
    assert schema(points) == {}


def test_results_do_not_change_when_indexes_are_created_or_deleted(populated):
    filters = [{"must": [{"key": "k", "match": {"any": ["a", "c"]}}]}, {"must": [{"key": "n", "range": {"gt": 1, "lt": 4.2}}]},
               {"must_not": [{"key": "b", "match": {"value": True}}]}, {"must": [{"key": "f", "range": {"gte": 2}}]},
               {"must": [{"key": "k", "is_empty": False}]}, {"must": [{"key": "n", "values_count": {"gte": 2}}]}]
    before = [populated.ids(f) for f in filters]
    for field, kind in (("k", "keyword"), ("n", "integer"), ("f", "float"), ("b", "bool")):
        populated.create_index(field, kind).result
        assert [populated.ids(f) for f in filters] == before
    for field in "knfb":
        populated.drop_index(field).result
        assert [populated.ids(f) for f in filters] == before
