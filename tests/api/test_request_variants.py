# SPDX-License-Identifier: Apache-2.0
"""Sends every request variant of the points API 1.20 to every endpoint that accepts it.

request_variants.json lists the endpoints and the union types in their bodies, by the names in the OpenAPI schema. A variant that has no
example here fails the test, so additions to that file cannot go untested.
"""

import json
from pathlib import Path
from typing import Any, Callable

import pytest

Body = dict[str, Any]

SCHEMA = json.loads(Path(__file__).with_name("request_variants.json").read_text(encoding="utf-8"))
UUID = "550e8400-e29b-41d4-a716-446655440000"

DENSE, SPARSE, MULTIVECTOR = [1.0, 0.5], {"indices": [3, 1], "values": [1.0, 0.5]}, [[1.0, 0.5], [0.5, 1.0]]
DOCUMENT = {"text": "the red shoes", "model": "qdrant/bm25"}
IMAGE, OBJECT = {"image": "https://example.org/x.png", "model": "m"}, {"object": {"a": 1}, "model": "m"}
PAIR = {"positive": 1, "negative": [0.5, 1.0]}
CONDITION = {"key": "k", "match": {"value": "k1"}}
FILTER = {"must": [CONDITION]}
DECAY = {"x": "n", "target": 3, "scale": 2, "midpoint": 0.5}
POINT = {"id": 1, "vector": {"": DENSE}, "payload": {"k": "new"}}

EXAMPLES: dict[str, dict[str, Any]] = {
    "AnyVariants": {"list of string": ["k1", "k2"], "list of integer": [1, 2]},
    "BatchVectorStruct": {
        "list of list of number": [DENSE, DENSE], "list of list of list of number": [MULTIVECTOR, MULTIVECTOR],
        "object": {"": [DENSE, DENSE], "s": [SPARSE, SPARSE]},
        "list of Document": [DOCUMENT, DOCUMENT], "list of Image": [IMAGE, IMAGE], "list of InferenceObject": [OBJECT, OBJECT]},
    "Condition": {
        "FieldCondition": CONDITION, "IsEmptyCondition": {"is_empty": {"key": "k"}}, "IsNullCondition": {"is_null": {"key": "k"}},
        "HasIdCondition": {"has_id": [1, UUID]}, "HasVectorCondition": {"has_vector": "m"}, "SliceCondition": {"slice": {"total": 2, "index": 1}},
        "NestedCondition": {"nested": {"key": "o", "filter": {"must": [{"key": "x", "match": {"value": 1}}]}}}, "Filter": {"should": [CONDITION]}},
    "ContextInput": {"ContextPair": PAIR, "list of ContextPair": [PAIR, PAIR]},
    "Direction": {"asc": "asc", "desc": "desc"},
    "DiscoverInput.context": {"ContextPair": PAIR, "list of ContextPair": [PAIR, PAIR]},
    "DocumentOptions": {"object": {"language": "german"}, "Bm25Config": {
        "k": 1.5, "b": 0.5, "avg_len": 100, "tokenizer": "word", "language": "english", "lowercase": True, "ascii_folding": True,
        "stopwords": {"custom": ["the"]}, "stemmer": {"type": "none"}, "min_token_len": 2, "max_token_len": 20}},
    "Expression": {
        "number": 1.5, "string": "$score", "Condition": CONDITION, "GeoDistance": {"geo_distance": {"origin": {"lat": 52.5, "lon": 13.4}, "to": "g"}},
        "DatetimeExpression": {"datetime": "2024-01-01T00:00:00Z"}, "DatetimeKeyExpression": {"datetime_key": "d"},
        "MultExpression": {"mult": ["n", 2]}, "SumExpression": {"sum": ["n", "$score"]}, "MaxExpression": {"max": ["n", 2]},
        "MinExpression": {"min": ["n", 2]}, "NegExpression": {"neg": "n"}, "AbsExpression": {"abs": "n"},
        "DivExpression": {"div": {"left": "n", "right": 2, "by_zero_default": 1}}, "SqrtExpression": {"sqrt": "n"},
        "PowExpression": {"pow": {"base": "n", "exponent": 2}}, "ExpExpression": {"exp": "n"}, "Log10Expression": {"log10": "n"},
        "LnExpression": {"ln": "n"}, "AcoshExpression": {"acosh": "n"}, "LinDecayExpression": {"lin_decay": DECAY},
        "ExpDecayExpression": {"exp_decay": DECAY}, "GaussDecayExpression": {"gauss_decay": DECAY}},
    "ExtendedPointId": {"integer": 1, "string": UUID},
    "Filter.must": {"Condition": CONDITION, "list of Condition": [CONDITION]},
    "Filter.must_not": {"Condition": CONDITION, "list of Condition": [CONDITION]},
    "Filter.should": {"Condition": CONDITION, "list of Condition": [CONDITION]},
    "Fusion": {"rrf": "rrf", "dbsf": "dbsf"},
    "IdfParams": {"IdfScope": "global", "IdfCorpusParams": {"corpus": FILTER}},
    "Match": {
        "MatchValue": {"value": "k1"}, "MatchText": {"text": "k1"}, "MatchTextAny": {"text_any": "k1 k2"}, "MatchPhrase": {"phrase": "k1"},
        "MatchPrefix": {"prefix": "k"}, "MatchSubstring": {"substring": "1"}, "MatchAny": {"any": ["k1"]}, "MatchExcept": {"except": ["k1"]}},
    "OrderByInterface": {"string": "n", "OrderBy": {"key": "n", "direction": "desc", "start_from": 5}},
    "PayloadSelector": {"PayloadSelectorInclude": {"include": ["k"]}, "PayloadSelectorExclude": {"exclude": ["k"]}},
    "PointInsertOperations": {"PointsBatch": {"batch": {"ids": [1], "vectors": [DENSE], "payloads": [None]}}, "PointsList": {"points": [POINT]}},
    "PointsSelector": {"PointIdsList": {"points": [1]}, "FilterSelector": {"filter": FILTER}},
    "Prefetch.prefetch": {"Prefetch": {"query": DENSE}, "list of Prefetch": [{"query": DENSE}, {"query": 1}]},
    "Query": {
        "NearestQuery": {"nearest": DENSE, "mmr": {"diversity": 0.5, "candidates_limit": 5}},
        "RecommendQuery": {"recommend": {"positive": [1, DENSE], "negative": [2]}}, "DiscoverQuery": {"discover": {"target": DENSE, "context": [PAIR]}},
        "ContextQuery": {"context": [PAIR]}, "OrderByQuery": {"order_by": "n"}, "FusionQuery": {"fusion": "rrf"}, "RrfQuery": {"rrf": {"k": 60, "weights": [1]}},
        "FormulaQuery": {"formula": {"sum": ["$score", "absent"]}, "defaults": {"absent": 1}}, "SampleQuery": {"sample": "random"},
        "RelevanceFeedbackQuery": {"relevance_feedback": {"target": DENSE, "feedback": [{"example": 1, "score": 0.5}, {"example": DENSE, "score": 1}],
                                                          "strategy": {"naive": {"a": 1, "b": 1, "c": 1}}}},
        "TextQuery": {"text": "red"}},
    "QueryInterface": {"VectorInput": DENSE, "Query": {"nearest": DENSE}},
    "QueryRequest.prefetch": {"Prefetch": {"query": DENSE}, "list of Prefetch": [{"query": DENSE}, {"query": 1}]},
    "QueryGroupsRequest.prefetch": {"Prefetch": {"query": DENSE}, "list of Prefetch": [{"query": DENSE}, {"query": 1}]},
    "RangeInterface": {"Range": {"gte": 2, "lt": 5.5}, "DatetimeRange": {"gte": "2024-01-02T00:00:00Z"}},
    "RecommendStrategy": {name: name for name in ("average_vector", "best_score", "sum_scores")},
    "ShardKey": {"string": "a", "integer": 1},
    "ShardKeySelector": {"ShardKey": "a", "list of ShardKey": ["a", 1], "ShardKeyWithFallback": {"target": "a", "fallback": 1}},
    "StartFrom": {"integer": 2, "number": 1.5, "string": "2024-01-02T00:00:00Z"},
    "StemmingAlgorithm": {"SnowballParams": {"type": "snowball", "language": "english"}, "DisabledStemmerParams": {"type": "none"}},
    "StopwordsInterface": {"Language": "english", "StopwordsSet": {"languages": ["german"], "custom": ["the"]}},
    "TextInterface": {"string": "red", "TextQueryInput": {"query": "red", "scoring": {"bm25": {"k": 1.5, "b": 0.5}}}},
    "UpdateMode": {name: name for name in ("upsert", "insert_only", "update_only")},
    "UpdateOperation": {
        "UpsertOperation": {"upsert": {"points": [POINT]}}, "DeleteOperation": {"delete": {"points": [1]}},
        "SetPayloadOperation": {"set_payload": {"payload": {"a": 1}, "points": [1]}},
        "OverwritePayloadOperation": {"overwrite_payload": {"payload": {"a": 1}, "points": [1]}},
        "DeletePayloadOperation": {"delete_payload": {"keys": ["a"], "points": [1]}}, "ClearPayloadOperation": {"clear_payload": {"points": [1]}},
        "UpdateVectorsOperation": {"update_vectors": {"points": [{"id": 1, "vector": DENSE}]}},
        "DeleteVectorsOperation": {"delete_vectors": {"vector": ["m"], "points": [1]}}},
    "ValueVariants": {"string": "k1", "integer": 1, "boolean": True},
    "Vector": {"list of number": DENSE, "SparseVector": SPARSE, "list of list of number": MULTIVECTOR, "Document": DOCUMENT,
               "Image": IMAGE, "InferenceObject": OBJECT},
    "VectorInput": {"list of number": DENSE, "SparseVector": SPARSE, "list of list of number": MULTIVECTOR, "ExtendedPointId": 1,
                    "Document": DOCUMENT,
                    "Image": IMAGE, "InferenceObject": OBJECT},
    "VectorStruct": {"list of number": DENSE, "list of list of number": MULTIVECTOR, "object": {"": DENSE, "m": MULTIVECTOR, "s": SPARSE},
                     "Document": DOCUMENT,
                     "Image": IMAGE, "InferenceObject": OBJECT},
    "WithLookupInterface": {"string": "SELF", "WithLookup": {"collection": "SELF", "with_payload": True, "with_vectors": True}},
    "WithPayloadInterface": {"boolean": True, "list of string": ["k"], "PayloadSelector": {"exclude": ["k"]}},
    "WithVector": {"boolean": True, "list of string": ["m", "s"]},
}
for enum_name in ("Language", "SnowballLanguage", "TokenizerType"):
    EXAMPLES[enum_name] = {variant_name: variant_name for variant_name in SCHEMA["unions"][enum_name]}


def using(value: Any) -> str:
    """Returns the name of the collection's vector that matches the type of the value."""
    return "s" if value in (SPARSE, DOCUMENT) or isinstance(value, dict) and "text" in value else "m" if value == MULTIVECTOR else ""


def stage(query: Any, **extra: Any) -> Body:
    return {"query": query, **extra}


def query_of(value: Body) -> Body:
    """Wraps a query object in a query stage, and adds the `prefetch` or `using` that the query requires."""
    merges = bool({"fusion", "rrf", "formula"} & set(value))
    return stage(value, **({"prefetch": [{"query": DENSE}]} if merges else {}), **({"using": "t"} if "text" in value else {}))


def document(**options: Any) -> Body:
    return {**DOCUMENT, "options": options}


# For each union type: the kind of request fragment that it belongs to, and a function that builds this fragment from a variant.
FRAGMENTS: dict[str, tuple[str, Callable[[Any], Any]]] = {
    "AnyVariants": ("filter", lambda v: {"must": [{"key": "k", "match": {"any": v}}]}),
    "ValueVariants": ("filter", lambda v: {"must": [{"key": "k", "match": {"value": v}}]}),
    "Match": ("filter", lambda v: {"must": [{"key": "k", "match": v}]}),
    "RangeInterface": ("filter", lambda v: {"must": [{"key": "n", "range": v}]}),
    "Condition": ("filter", lambda v: {"must": [v]}),
    "Filter.must": ("filter", lambda v: {"must": v}),
    "Filter.must_not": ("filter", lambda v: {"must_not": v}),
    "Filter.should": ("filter", lambda v: {"should": v}),
    "ExtendedPointId": ("id", lambda v: v),
    "ShardKey": ("shard_key", lambda v: v),
    "ShardKeySelector": ("shard_key", lambda v: v),
    "WithPayloadInterface": ("with_payload", lambda v: v),
    "PayloadSelector": ("with_payload", lambda v: v),
    "WithVector": ("with_vector", lambda v: v),
    "OrderByInterface": ("order_by", lambda v: v),
    "Direction": ("order_by", lambda v: {"key": "n", "direction": v}),
    "StartFrom": ("order_by", lambda v: {"key": "d" if isinstance(v, str) else "n", "start_from": v}),
    "VectorStruct": ("vector", lambda v: {using(v): v} if using(v) else v),
    "Vector": ("vector", lambda v: {using(v): v}),
    "DocumentOptions": ("document", lambda v: document(**v)),
    "Language": ("document", lambda v: document(stopwords=v)),
    "TokenizerType": ("document", lambda v: document(tokenizer=v)),
    "StopwordsInterface": ("document", lambda v: document(stopwords=v)),
    "StemmingAlgorithm": ("document", lambda v: document(stemmer=v)),
    "SnowballLanguage": ("document", lambda v: document(stemmer={"type": "snowball", "language": v})),
    "VectorInput": ("stage", lambda v: stage(v, using=using(v))),
    "QueryInterface": ("stage", stage),
    "Query": ("stage", query_of),
    "ContextInput": ("stage", lambda v: stage({"context": v})),
    "DiscoverInput.context": ("stage", lambda v: stage({"discover": {"target": DENSE, "context": v}})),
    "Expression": ("stage", lambda v: query_of({"formula": v})),
    "Fusion": ("stage", lambda v: query_of({"fusion": v})),
    "IdfParams": ("stage", lambda v: stage(SPARSE, using="s", params={"idf": v})),
    "RecommendStrategy": ("stage", lambda v: stage({"recommend": {"positive": [1], "strategy": v}})),
    "TextInterface": ("stage", lambda v: query_of({"text": v})),
    "QueryRequest.prefetch": ("stage", lambda v: stage(DENSE, prefetch=v)),
    "QueryGroupsRequest.prefetch": ("stage", lambda v: stage(DENSE, prefetch=v)),
    "Prefetch.prefetch": ("stage", lambda v: stage(DENSE, prefetch=stage(DENSE, prefetch=v))),
    "BatchVectorStruct": ("columns", lambda v: v),
    "PointInsertOperations": ("upsert", lambda v: v),
    "UpdateMode": ("update_mode", lambda v: v),
    "UpdateOperation": ("operation", lambda v: v),
    "PointsSelector": ("selector", lambda v: v),
    "WithLookupInterface": ("with_lookup", lambda v: v),
}


def field(name: str, **extra: Any) -> Callable[[Any], Body]:
    return lambda v: {**extra, name: v}


def reads(**base: Any) -> dict[str, Callable[[Any], Body]]:
    return {name: field(name, **base) for name in ("filter", "shard_key", "with_payload", "with_vector")}


def queries(**base: Any) -> dict[str, Callable[[Any], Body]]:
    return {**reads(**base), "id": field("query", **base), "order_by": lambda v: {**base, "query": {"order_by": v}},
            "document": lambda v: {**base, "query": v, "using": "s"}, "stage": lambda v: {**base, **v}}


def updates(**base: Any) -> dict[str, Callable[[Any], Body]]:
    """Returns the body builders for endpoints that update points selected by ID or by filter."""
    return {"filter": field("filter", **base), "id": lambda v: {**base, "points": [v]}, "shard_key": field("shard_key", points=[1], **base),
            "selector": lambda v: {**base, **v}}


def column_body(vectors: Any) -> Body:
    if vectors and isinstance(vectors, list) and using(vectors[0]):
        vectors = {using(vectors[0]): vectors}
    return {"batch": {"ids": [1, 2], "vectors": vectors}}


def with_vectors(vector: Any) -> Body:
    return {"points": [{"id": 1, "vector": vector}]}


UPSERT: dict[str, Callable[[Any], Body]] = {
    "filter": field("update_filter", points=[POINT]), "id": lambda v: {"points": [{**POINT, "id": v}]}, "shard_key": field("shard_key", points=[POINT]),
    "vector": with_vectors, "document": lambda v: with_vectors({"s": v}), "columns": column_body, "upsert": lambda v: v,
    "update_mode": field("update_mode", points=[POINT])}
GROUPED = {"group_by": "k", "limit": 2}

# For each endpoint: the functions that build a request body from each kind of fragment.
ENDPOINTS: dict[str, dict[str, Callable[[Any], Body]]] = {
    "POST /points": {**reads(ids=[1]), "id": lambda v: {"ids": [v]}},
    "PUT /points": UPSERT,
    "POST /points/delete": updates(),
    "PUT /points/vectors": {**UPSERT, "filter": field("update_filter", **with_vectors(DENSE)), "id": lambda v: {"points": [{"id": v, "vector": DENSE}]}},
    "POST /points/vectors/delete": updates(vector=["m"]),
    "POST /points/payload": updates(payload={"a": 1}),
    "PUT /points/payload": updates(payload={"a": 1}),
    "POST /points/payload/delete": updates(keys=["a"]),
    "POST /points/payload/clear": updates(),
    "POST /points/batch": {
        "operation": lambda v: {"operations": [v]},
        **{name: (lambda v, build_body=build_body: {"operations": [{"upsert": build_body(v)}]}) for name, build_body in UPSERT.items()},
        "selector": lambda v: {"operations": [{"delete": v}]}},
    "POST /points/scroll": {**reads(), "id": field("offset"), "order_by": field("order_by")},
    "POST /points/count": {**reads(), "id": lambda v: {"filter": {"must": [{"has_id": [v]}]}}},
    "POST /facet": {**reads(key="k"), "id": lambda v: {"key": "k", "filter": {"must": [{"has_id": [v]}]}}},
    "POST /points/query": queries(limit=3),
    "POST /points/query/batch": {name: (lambda v, build_body=build_body: {"searches": [build_body(v)]})
                                 for name, build_body in queries(limit=3).items()},
    "POST /points/query/groups": {**queries(**GROUPED), "with_lookup": field("with_lookup", **GROUPED)},
    "POST /points/search/matrix/pairs": {**reads(), "id": lambda v: {"filter": {"must": [{"has_id": [v]}]}}},
    "POST /points/search/matrix/offsets": {**reads(), "id": lambda v: {"filter": {"must": [{"has_id": [v]}]}}},
}

# These errors are expected, because no inference service is configured and shard keys require a cluster.
EXPECTED_ERRORS = {
    "Image": "InferenceService URL not configured", "InferenceObject": "InferenceService URL not configured",
    "list of Image": "InferenceService URL not configured", "list of InferenceObject": "InferenceService URL not configured",
    "ShardKey": "hard key", "ShardKeySelector": "hard key",
}


def with_name(value: Any, name: str) -> Any:
    """Replaces the placeholder `SELF` with the collection name."""
    return json.loads(json.dumps(value).replace('"SELF"', json.dumps(name)))


@pytest.fixture
def collection(new_collection):
    collection = new_collection({"vectors": {"": {"size": 2, "distance": "Dot"}, "m": {"size": 2, "distance": "Dot", "multivector_config": {
        "comparator": "max_sim"}}}, "sparse_vectors": {"s": {"modifier": "idf"}}})
    for name, schema in (("k", "keyword"), ("n", "integer"), ("d", "datetime"), ("g", "geo"), ("t", {"type": "text", "scoring": True})):
        collection.create_index(name, schema).result
    return collection


def fill(collection) -> None:
    ids = [1, 2, 3, 4, 5, UUID]
    collection.upsert([{"id": point, "vector": {"": [i, 1], "m": [[i, 1], [1, i]], "s": {"indices": [1, i + 1], "values": [1, 2]}}, "payload": {
        "k": f"k{i}", "n": i, "d": f"2024-01-0{i}T00:00:00Z", "g": {"lon": i, "lat": i}, "t": f"red shoes {i}", "o": [{"x": i}]}}
        for i, point in enumerate(ids, start=1)]).result


def test_every_variant_of_every_request(collection, print_result):
    served, failures = 0, []
    for operation in SCHEMA["operations"]:
        method, path = operation["method"], operation["path"]
        body_builders = ENDPOINTS[f"{method} {path}"]
        is_update = method == "PUT" or path.split("/")[-1] in ("delete", "clear", "payload", "batch") and "query" not in path
        fill(collection)
        for union in operation["unions"]:
            fragment, wrap = FRAGMENTS[union]
            for variant in SCHEMA["unions"][union]:
                value = EXAMPLES[union][variant]
                body = with_name(body_builders[fragment](wrap(value)), collection.name)
                response = collection.client.request(method, f"{collection.path}{path}", body, **({"wait": True} if is_update else {}))
                expected = EXPECTED_ERRORS.get(variant) or EXPECTED_ERRORS.get(union)
                if response.status == 200 or expected is not None and response.status >= 400 and expected in response.error:
                    served += 1
                else:
                    failures.append(f"{method} {path} {union}: {variant}: {str(response)[:400]}")
                if is_update:
                    fill(collection)
    print_result(f"{served} of {served + len(failures)} request variants served")
    assert not failures, f"{len(failures)} variants are not served:\n" + "\n".join(failures[:60])
