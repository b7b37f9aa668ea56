# SPDX-License-Identifier: Apache-2.0
"""A seeded generator of API requests that are well-formed but extreme.

An ordinary request is drawn first: a query that combines two features, another read, an update or a change of the configuration.
Up to three parts of its JSON body, or one of its gRPC message, are then exaggerated. A list becomes empty or thousands long, a number
moves to the end of its range, a string becomes empty or huge, or a filter, prefetch, formula or payload is nested deeply.
"""

import copy
import itertools
import json
import random
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from google.protobuf.descriptor import FieldDescriptor
from qdrant_client import grpc as api
from qdrant_client import models
from qdrant_client.conversions.conversion import RestToGrpc

Json = Any

POINT_COUNT = 120
TIMEOUT_SECONDS = 2
READ_ONLY, WRITABLE, WITHOUT_SHARDS, KEYED, SHORT_LIVED = "read_only", "writable", "without_shards", "keyed", "short_lived"
SHARD_KEYS = ["first", 2]

DENSE = [0.5, -1.0, 0.25, 2.0]
SPARSE = {"indices": [1, 7], "values": [0.5, 1.5]}
MULTI = [[1.0, 0.5], [-0.5, 2.0]]
PLACE = {"lat": 48.1, "lon": 11.5}
CONFIG = {
    "vectors": {"dense": {"size": 4, "distance": "Cosine", "quantization_config": {"scalar": {"type": "int8"}}},
                "multi": {"size": 2, "distance": "Euclid", "multivector_config": {"comparator": "max_sim"}}},
    "sparse_vectors": {"sparse": {"modifier": "idf"}},
    "shard_number": 2, "optimizers_config": {"indexing_threshold": 1}, "hnsw_config": {"full_scan_threshold": 10},
}
INDEXES = {"tag": "keyword", "rank": "integer", "text": "text", "place": "geo", "time": "datetime"}


def point(number: int) -> Json:
    return {"id": number,
            "vector": {"dense": [1.0 + number % 7, number % 5 - 2.0, 0.5, number / 50], "multi": [[number / 9, 1.0], [0.5, -1.0]],
                       "sparse": {"indices": [number % 7, 7], "values": [1.0, 0.25]}},
            "payload": {"tag": f"tag{number % 9}", "rank": number, "text": f"red fox number {number % 4}", "place": PLACE,
                        "time": "2024-05-01T10:00:00Z", "items": [{"size": number % 3, "note": "plain"}]}}


CONDITIONS: dict[str, Json] = {
    "match": {"key": "tag", "match": {"value": "tag1"}},
    "match any": {"key": "rank", "match": {"any": [1, 2, 3]}},
    "match except": {"key": "tag", "match": {"except": ["tag1"]}},
    "match text": {"key": "text", "match": {"text": "red fox"}},
    "match phrase": {"key": "items[].note", "match": {"phrase": "plain"}},
    "range": {"key": "rank", "range": {"gte": 1.0, "lt": 90.0}},
    "datetime range": {"key": "time", "range": {"gt": "2020-01-01T00:00:00Z"}},
    "values count": {"key": "items", "values_count": {"gte": 1}},
    "geo radius": {"key": "place", "geo_radius": {"center": PLACE, "radius": 1000.0}},
    "geo polygon": {"key": "place", "geo_polygon": {"exterior": {"points": [
        {"lat": 0.0, "lon": 0.0}, {"lat": 80.0, "lon": 0.0}, {"lat": 0.0, "lon": 80.0}, {"lat": 0.0, "lon": 0.0}]}}},
    "has id": {"has_id": [1, 2, 3]},
    "has vector": {"has_vector": "sparse"},
    "is empty": {"is_empty": {"key": "absent"}},
    "nested": {"nested": {"key": "items", "filter": {"must": [{"key": "size", "match": {"value": 1}}]}}},
}
PAIR = {"positive": 1, "negative": DENSE}
PREFETCH = [{"query": DENSE, "using": "dense", "limit": 20}, {"query": SPARSE, "using": "sparse", "limit": 20}]
FORMULA = {"sum": ["$score", {"mult": [0.5, "rank", CONDITIONS["match"]]}, {"pow": {"base": 2.0, "exponent": 3.0}},
                   {"gauss_decay": {"x": {"geo_distance": {"origin": PLACE, "to": "place"}}, "scale": 100.0, "midpoint": 0.5}}]}
RANKINGS: dict[str, Json] = {
    "dense": {"query": DENSE, "using": "dense"},
    "sparse": {"query": SPARSE, "using": "sparse"},
    "multivector": {"query": MULTI, "using": "multi"},
    "by id": {"query": 3, "using": "dense"},
    "bm25": {"query": {"text": "red fox", "model": "qdrant/bm25"}, "using": "sparse"},
    "mmr": {"query": {"nearest": DENSE, "mmr": {"diversity": 0.5, "candidates_limit": 30}}, "using": "dense"},
    "average": {"query": {"recommend": {"positive": [1, DENSE], "negative": [2]}}, "using": "dense"},
    "best score": {"query": {"recommend": {"positive": [1], "negative": [MULTI], "strategy": "best_score"}}, "using": "multi"},
    "sum scores": {"query": {"recommend": {"positive": [SPARSE], "negative": [2], "strategy": "sum_scores"}}, "using": "sparse"},
    "discover": {"query": {"discover": {"target": DENSE, "context": [PAIR]}}, "using": "dense"},
    "context": {"query": {"context": [PAIR]}, "using": "dense"},
    "feedback": {"query": {"relevance_feedback": {"target": DENSE, "feedback": [{"example": 1, "score": 0.9}, {"example": 2, "score": 0.1}],
                                                  "strategy": {"naive": {"a": 1.0, "b": 1.0, "c": 1.0}}}}, "using": "dense"},
    "order by": {"query": {"order_by": {"key": "rank", "direction": "desc", "start_from": 100}}},
    "sample": {"query": {"sample": "random"}},
    "rrf": {"query": {"rrf": {"k": 60, "weights": [1.0, 2.0]}}, "prefetch": PREFETCH},
    "dbsf": {"query": {"fusion": "dbsf"}, "prefetch": PREFETCH},
    "formula": {"query": {"formula": FORMULA, "defaults": {"rank": 0}}, "prefetch": PREFETCH},
}
OPTIONS: dict[str, Json] = {
    **{name: {"filter": {"must": [condition]}} for name, condition in CONDITIONS.items()},
    "should": {"filter": {"should": [CONDITIONS["match"], CONDITIONS["range"]], "must_not": [CONDITIONS["has id"]]}},
    "min should": {"filter": {"min_should": {"conditions": [CONDITIONS["match"], CONDITIONS["range"]], "min_count": 1}}},
    "paging": {"limit": 5, "offset": 3},
    "threshold": {"score_threshold": 0.1},
    "exact": {"params": {"exact": True}},
    "ef": {"params": {"hnsw_ef": 16, "indexed_only": True}},
    "oversampling": {"params": {"quantization": {"oversampling": 2.0, "rescore": True}}},
    "payload": {"with_payload": {"include": ["tag", "items[].size"]}},
    "vectors": {"with_vector": ["dense", "multi", "sparse"]},
    "lookup from": {"lookup_from": {"collection": READ_ONLY}},
    "groups": {"group_by": "tag", "group_size": 2, "limit": 3},
    "group lookup": {"group_by": "rank", "with_lookup": {"collection": READ_ONLY, "with_vectors": True}},
}
FEATURE_PAIRS = [*itertools.product(RANKINGS, RANKINGS), *itertools.product(RANKINGS, OPTIONS), *itertools.combinations(OPTIONS, 2)]


@dataclass
class Request:
    """A request in its REST form."""

    kind: str  # a key of ENDPOINTS
    collection: str
    body: Json


@dataclass
class Encoded:
    """What is sent: `method` is an HTTP method or "gRPC"."""

    method: str
    path: str
    data: bytes
    description: str


def merged(first: Json, second: Json) -> Json:
    """Joins objects key by key and lists end to end; otherwise the second value wins."""
    if isinstance(first, dict) and isinstance(second, dict):
        return {**first, **{key: merged(first.get(key), value) for key, value in second.items()}}
    return first + second if isinstance(first, list) and isinstance(second, list) else second


def query_with(first: str, second: str) -> Json:
    """Two rankings become two stages, and options are added to a ranking."""
    if second in RANKINGS:
        stages = [{**RANKINGS[second], "limit": 20}, *RANKINGS[first].get("prefetch", [])[1:]]
        return {**RANKINGS[first], "prefetch": stages}
    base = RANKINGS[first] if first in RANKINGS else merged(RANKINGS["dense"], OPTIONS[first])
    return merged(base, OPTIONS[second])


def pair_request(first: str, second: str) -> Request:
    body = query_with(first, second)
    return Request("groups" if "group_by" in body else "query", READ_ONLY, body)


def ordinary_update(rng: random.Random, selected: Json) -> Json:
    selector = rng.choice([{"points": [1, 2]}, {"filter": selected}])
    return rng.choice([
        {"upsert": {"points": [point(rng.randrange(200)), point(1)]}},
        {"upsert": {"points": [point(2)], "update_filter": selected}},
        {"upsert": {"batch": {"ids": [7], "vectors": {"dense": [DENSE], "multi": [MULTI]}, "payloads": [{"tag": "batch"}]}}},
        {"update_vectors": {"points": [{"id": 1, "vector": point(5)["vector"]}]}},
        {"delete": rng.choice([{"points": [100, 101]}, {"filter": {"must": [CONDITIONS["has id"], CONDITIONS["match"]]}}])},
        {"delete_vectors": {"vector": ["multi"], **selector}},
        {"set_payload": {"payload": {"extra": [1, "two", 0.5]}, "key": "items[0]", **selector}},
        {"overwrite_payload": {"payload": point(3)["payload"], **selector}},
        {"delete_payload": {"keys": ["items[].note"], **selector}},
        {"clear_payload": {"points": [110]}},
    ])


def ordinary_request(rng: random.Random) -> Request:
    body: Json
    selected = {rng.choice(["must", "should", "must_not"]): [rng.choice(list(CONDITIONS.values()))]}
    query = pair_request(*rng.choice(FEATURE_PAIRS))
    read_from = rng.choice([READ_ONLY, READ_ONLY, READ_ONLY, WRITABLE, WITHOUT_SHARDS])
    draw = rng.random()
    if draw < 0.35:
        return Request(query.kind, read_from, query.body)
    if draw < 0.40:
        return Request(query.kind, KEYED, {**query.body, "shard_key": SHARD_KEYS})
    if draw < 0.47:
        older = {"limit": 5, "offset": 1, "filter": selected, "params": {"hnsw_ef": 16}}
        kind, body = rng.choice([
            ("search", {**older, "vector": {"name": "dense", "vector": DENSE}}),
            ("recommend", {**older, "positive": [1, DENSE], "negative": [2], "using": "dense", "strategy": "best_score"}),
            ("discover", {**older, "target": 3, "context": [PAIR], "using": "dense"}),
        ])
        return Request(kind, read_from, body)
    if draw < 0.65:
        kind, body = rng.choice([
            ("query batch", {"searches": [query_with(rng.choice(list(RANKINGS)), "paging")]}),
            ("scroll", {"filter": selected, "limit": 5, "offset": 2, "with_vector": True}),
            ("scroll", {"order_by": {"key": "rank", "start_from": 3}, "limit": 5, "with_payload": {"exclude": ["items[].note"]}}),
            ("count", {"filter": selected, "exact": rng.random() < 0.5}),
            ("retrieve", {"ids": [1, 2], "with_vector": ["dense"], "with_payload": ["tag"]}),
            ("facet", {"key": "tag", "limit": 3, "filter": selected, "exact": rng.random() < 0.5}),
            ("matrix", {"sample": 5, "limit": 2, "using": "dense", "filter": selected}),
        ])
        return Request(kind, read_from, body)
    if draw < 0.70:
        (name, operation), = ordinary_update(rng, selected).items()
        return Request("update", KEYED, {"operations": [{name: {**operation, "shard_key": SHARD_KEYS}}]})
    if draw < 0.92:
        return Request("update", rng.choice([WRITABLE, WRITABLE, WITHOUT_SHARDS]), {"operations": [ordinary_update(rng, selected)]})
    kind, body = rng.choice([
        ("configure", {"hnsw_config": {"m": 8, "ef_construct": 20, "full_scan_threshold": 10, "max_indexing_threads": 1}}),
        ("configure", {"optimizers_config": {"deleted_threshold": 0.1, "vacuum_min_vector_number": 100, "flush_interval_sec": 1,
                                             "indexing_threshold": 1, "max_optimization_threads": 1}}),
        ("configure", {"params": {"read_fan_out_factor": 1, "read_fan_out_delay_ms": 5}, "metadata": {"owner": ["someone"]}}),
        ("index", {"field_name": "items[].note", "field_schema": {"type": "text", "tokenizer": "prefix", "min_token_len": 1, "max_token_len": 9,
                                                                  "phrase_matching": True, "stopwords": {"custom": ["the"]}}}),
        ("index", {"field_name": "items[].size", "field_schema": "float"}),
    ])
    return Request(kind, WRITABLE, body)


# -- encoding -------------------------------------------------------------------------------------

def batch_message(body: Json, name: str) -> Any:
    searches = [RestToGrpc.convert_query_request(models.QueryRequest(**search), name) for search in body["searches"]]
    return api.QueryBatchPoints(query_points=searches)


def fields_of(message: Any, target: Any) -> Any:
    """Copies the fields that `target` has too."""
    shared = {field.name: value for field, value in message.ListFields() if field.name in target.DESCRIPTOR.fields_by_name}
    return target(**shared)


def query_message(body: Json, name: str, target: Any = api.QueryPoints) -> Any:
    """Also converts the filter, limit and selectors of other reads, which have the same names as in a query."""
    known = {key: value for key, value in body.items() if key in models.QueryRequest.model_fields}
    return fields_of(RestToGrpc.convert_query_request(models.QueryRequest(**known), name), target)


def with_fields(message: Any, **fields: Any) -> Any:
    message.MergeFrom(type(message)(**fields))
    return message


def groups_message(body: Json, name: str) -> Any:
    lookup = RestToGrpc.convert_with_lookup(models.WithLookup(**body["with_lookup"])) if "with_lookup" in body else None
    return with_fields(query_message(body, name, api.QueryPointGroups), group_by=body["group_by"], group_size=body.get("group_size"),
                       with_lookup=lookup)


def scroll_message(body: Json, name: str) -> Any:
    order = RestToGrpc.convert_order_by(models.OrderBy(**body["order_by"])) if "order_by" in body else None
    offset = api.PointId(num=body["offset"]) if "offset" in body else None
    return with_fields(query_message({**body, "offset": None}, name, api.ScrollPoints), order_by=order, offset=offset)


def update_message(body: Json, _: str) -> Any:
    operations = models.UpdateOperations(**body).operations
    return api.UpdateBatchPoints(wait=True, operations=[RestToGrpc.convert_update_operation(operation) for operation in operations])


# The HTTP method and path below a collection, then the gRPC method and the conversion of the body, where gRPC is covered.
ENDPOINTS: dict[str, tuple[str, str, str, Callable[[Json, str], Any] | None]] = {
    "query": ("POST", "/points/query", "Query", query_message),
    "groups": ("POST", "/points/query/groups", "QueryGroups", groups_message),
    "query batch": ("POST", "/points/query/batch", "QueryBatch", batch_message),
    "scroll": ("POST", "/points/scroll", "Scroll", scroll_message),
    "count": ("POST", "/points/count", "Count", lambda body, name: with_fields(query_message(body, name, api.CountPoints), exact=body["exact"])),
    "retrieve": ("POST", "/points", "Get",
                 lambda body, name: with_fields(query_message(body, name, api.GetPoints), ids=[api.PointId(num=i) for i in body["ids"]])),
    "facet": ("POST", "/facet", "Facet",
              lambda body, name: with_fields(query_message(body, name, api.FacetCounts), key=body["key"], exact=body["exact"])),
    "matrix": ("POST", "/points/search/matrix/pairs", "SearchMatrixPairs",
               lambda body, name: with_fields(query_message(body, name, api.SearchMatrixPoints), sample=body["sample"])),
    "update": ("POST", "/points/batch", "UpdateBatch", update_message),
    "search": ("POST", "/points/search", "", None),
    "recommend": ("POST", "/points/recommend", "", None),
    "discover": ("POST", "/points/discover", "", None),
    "create": ("PUT", "", "", None),
    "drop": ("DELETE", "", "", None),
    "index": ("PUT", "/index", "", None),
    "configure": ("PATCH", "", "", None),
}


def for_rest(request: Request, rng: random.Random | None = None) -> Encoded:
    """With `rng`, the request is exaggerated."""
    method, tail, _, _ = ENDPOINTS[request.kind]
    text, change = exaggerated_json(request.body, rng) if rng else (json.dumps(request.body), "unchanged")
    # A metadata change that times out is a server error, so it gets the default timeout.
    timeout = f"&timeout={TIMEOUT_SECONDS}" if tail else ""
    path = f"/collections/{request.collection}{tail}?wait=true{timeout}"
    return Encoded(method, path, text.encode(), f"REST {request}, {change}")


def for_grpc(request: Request, rng: random.Random | None = None) -> Encoded:
    _, _, method, convert = ENDPOINTS[request.kind]
    assert convert is not None, request.kind
    message = convert(copy.deepcopy(request.body), request.collection)
    change = exaggerate_message(message, rng) if rng else "unchanged"
    message.collection_name, message.timeout = request.collection, TIMEOUT_SECONDS
    return Encoded("gRPC", f"/qdrant.Points/{method}", message.SerializeToString(), f"gRPC {request}, {change}")


def collection_life_cycle(rng: random.Random) -> Iterator[Encoded]:
    """An exaggerated configuration, then ordinary use of the collection."""
    config = merged(CONFIG, {"hnsw_config": {"m": 8, "ef_construct": 20}, "metadata": {"owner": "someone"},
                             "strict_mode_config": {"enabled": True, "max_query_limit": 100, "search_max_oversampling": 4.0},
                             "vectors": {"dense": {"quantization_config": {"scalar": {"quantile": 0.9}}}},
                             "sparse_vectors": {"sparse": {"index": {"full_scan_threshold": 5}}}})
    yield for_rest(Request("create", SHORT_LIVED, config), rng)
    yield for_rest(Request("update", SHORT_LIVED, {"operations": [{"upsert": {"points": [point(number) for number in range(POINT_COUNT)]}}]}))
    for ranking in rng.sample(list(RANKINGS), 3):
        yield for_rest(Request("query", SHORT_LIVED, RANKINGS[ranking]))
    yield for_rest(Request("drop", SHORT_LIVED, {}))


def extreme_requests(rng: random.Random) -> Iterator[Encoded]:
    while True:
        if rng.random() < 0.01:
            yield from collection_life_cycle(rng)
        request = ordinary_request(rng)
        over_grpc = ENDPOINTS[request.kind][3] is not None and rng.random() < 0.5
        yield for_grpc(request, rng) if over_grpc else for_rest(request, rng)


# -- exaggeration ---------------------------------------------------------------------------------

PARTS_EXAGGERATED = [1, 1, 2, 3]
REPEATS = [0, 0, 300, 3000]
DEPTHS = [8, 20, 30, 40, 60, 120, 3000]
INTEGERS = [0, 1, 65536, 2**31 - 1, 2**32 - 1, 2**32, 2**53 + 1, 2**63 - 1, 2**64 - 1, -1, -2**63]
FLOATS = [0.0, -0.0, 1e-45, 1e-320, 1e20, -1e20, 3.4e38, -3.4e38, 1.7e308]
STRINGS = ["", "x" * 200_000, "red fox " * 5000, " ".join(f"w{i}" for i in range(5000)), "a" + ".a" * 30, "a" + ".a" * 20_000,
           "items" + "[]" * 20_000, "items[4294967295]", "$score[4294967296]", "\u0301" * 5000, "漢字" * 5000, "\0", "9999-12-31T23:59:59Z"]
# The text before and after a value that nests it one level deeper, by the key of that value.
JSON_NESTINGS = {
    "filter": [('{"must":[', "]}"), ('{"must_not":[', "]}"), ('{"min_should":{"min_count":1,"conditions":[', "]}}"),
               ('{"should":[{"nested":{"key":"items","filter":', "}}]}")],
    "prefetch": [('{"prefetch":', "}"), ('{"query":{"fusion":"rrf"},"prefetch":', "}")],
    "formula": [('{"neg":', "}"), ('{"sum":[1,', "]}"), ('{"exp":', "}")],
    "payload": [('{"items":', "}"), ('{"items":[', "]}")],
    "metadata": [('{"a":', "}")],
}
# One step down from a message to a new message of the same type.
MESSAGE_NESTINGS: dict[str, list[Callable[[Any], Any]]] = {
    "Filter": [lambda outer: outer.must.add().filter, lambda outer: outer.must_not.add().filter,
               lambda outer: with_fields(outer.should.add().nested, key="items").filter],
    "PrefetchQuery": [lambda outer: outer.prefetch.add()],
    "Expression": [lambda outer: outer.neg, lambda outer: outer.sum.sum.add()],
    "Value": [lambda outer: outer.list_value.values.add(), lambda outer: outer.struct_value.fields["items"]],
}
# Any other model needs an inference service, and its absence is a server error.
UNTOUCHED = {"model", "collection_name"}
PLACEHOLDER = "<exaggerated>"


def json_slots(value: Json) -> Iterator[tuple[Json, Any]]:
    """Every container and key below `value`."""
    for key in value if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ():
        if key not in UNTOUCHED and not isinstance(value[key], bool):
            yield value, key
            yield from json_slots(value[key])


def exaggerated_json(body: Json, rng: random.Random) -> tuple[str, str]:
    """Returns the text and a description. The text is spliced, because Python cannot serialize such deep values."""
    body = json.loads(json.dumps(body))
    splices, changes = [], []
    for number in range(rng.choice(PARTS_EXAGGERATED)):
        by_kind: dict[str, list[tuple[Json, Any]]] = {}
        for parent, key in json_slots(body):
            # Exaggerating a part inside another would multiply the size of the request.
            if PLACEHOLDER not in json.dumps(parent[key]):
                for kind in [type(parent[key]).__name__, *(["nestable"] if key in JSON_NESTINGS else [])]:
                    by_kind.setdefault(kind, []).append((parent, key))
        if not by_kind:
            break
        kind = rng.choice(sorted(by_kind))
        parent, key = rng.choice(by_kind[kind])
        text, change = exaggerated_value(kind, key, parent[key], rng)
        changes.append(f"{key!r} = {json.dumps(parent[key])[:60]} {change}")
        parent[key] = f"{PLACEHOLDER}{number}"
        splices.append((json.dumps(parent[key]), text))
    whole = json.dumps(body)
    for placeholder, text in splices:
        whole = whole.replace(placeholder, text)
    return whole, " and ".join(changes)


def exaggerated_value(kind: str, key: Any, value: Json, rng: random.Random) -> tuple[str, str]:
    if kind == "nestable":
        (before, after), depth = rng.choice(JSON_NESTINGS[key]), rng.choice(DEPTHS)
        return before * depth + json.dumps(value) + after * depth, f"nested {depth} times in {before}"
    if kind == "list":
        times = rng.choice(REPEATS)
        return json.dumps(value * times), f"repeated {times} times"
    choices: dict[str, list[Any]] = {"dict": [{}], "int": INTEGERS, "float": FLOATS, "str": STRINGS}
    text = json.dumps(rng.choice(choices[kind]))
    return text, f"set to {text[:40]} ({len(text)} bytes)"


def message_slots(message: Any) -> Iterator[tuple[str, Any, Any]]:
    """The kind, the message and the field of everything below `message` that can be exaggerated."""
    if message.DESCRIPTOR.name in MESSAGE_NESTINGS:
        yield "nestable", message, None
    for field, value in message.ListFields():
        if field.message_type is not None and field.message_type.GetOptions().map_entry:
            children = [value[key] for key in sorted(value)]
        elif field.is_repeated:
            yield "list", message, field
            children = list(value) if field.message_type is not None else []
        elif field.message_type is not None:
            yield "message", message, field
            children = [value]
        else:
            if field.name not in UNTOUCHED and field.type not in (FieldDescriptor.TYPE_BOOL, FieldDescriptor.TYPE_ENUM):
                yield type(value).__name__, message, field
            children = []
        for child in children:
            yield from message_slots(child)


INTEGER_RANGES = {FieldDescriptor.CPPTYPE_INT32: range(-2**31, 2**31), FieldDescriptor.CPPTYPE_UINT32: range(2**32),
                  FieldDescriptor.CPPTYPE_INT64: range(-2**63, 2**63), FieldDescriptor.CPPTYPE_UINT64: range(2**64)}
NON_FINITE = [float("inf"), float("-inf"), float("nan")]


def exaggerate_message(root: Any, rng: random.Random) -> str:
    """Changes `root` and returns a description."""
    slots = list(message_slots(root))
    kind = rng.choice(sorted({slot[0] for slot in slots}))
    _, message, field = rng.choice([slot for slot in slots if slot[0] == kind])
    if kind == "nestable":
        descend, depth = rng.choice(MESSAGE_NESTINGS[message.DESCRIPTOR.name]), rng.choice(DEPTHS)
        original = message.SerializeToString()
        message.Clear()
        for _ in range(depth):
            message = descend(message)
        message.MergeFromString(original)
        return f"{message.DESCRIPTOR.name} nested {depth} times"
    if kind == "list":
        values, times = getattr(message, field.name), rng.choice(REPEATS)
        if field.cpp_type == FieldDescriptor.CPPTYPE_FLOAT and rng.random() < 0.5:
            values[0] = rng.choice(FLOATS + NON_FINITE)
            return f"{field.full_name}[0] set to {values[0]}"
        repeated = [copy.deepcopy(value) for value in values] * times
        del values[:]
        values.extend(repeated)
        return f"{field.full_name} repeated {times} times"
    if kind == "message":
        getattr(message, field.name).Clear()
        return f"{field.full_name} emptied"
    integers = [number for number in INTEGERS if number in INTEGER_RANGES.get(field.cpp_type, ())]
    choices: dict[str, list[Any]] = {"int": integers, "float": FLOATS + NON_FINITE, "str": STRINGS}
    value = rng.choice(choices[kind])
    setattr(message, field.name, value)
    return f"{field.full_name} set to {ascii(value)[:40]} ({len(str(value))} characters)"
