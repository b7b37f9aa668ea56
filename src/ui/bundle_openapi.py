#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Combines the sources in docs/reference/openapi into one OpenAPI 3.1 document. The README there defines their notation.

usage: bundle_openapi.py DIRECTORY OUTPUT

The interpreter is the system's, because the package python3-yaml installs PyYAML only there.
"""

import json
import re
import sys
from pathlib import Path
from typing import Any

import yaml

Json = dict[str, Any]

BUILT_IN_TYPES: dict[str, Json] = {
    **{name: {"type": name} for name in ("string", "integer", "number", "boolean", "object", "array", "null")},
    "uint": {"type": "integer", "format": "uint64", "minimum": 0},
    "datetime": {"type": "string", "format": "date-time"},
    "uuid": {"type": "string", "format": "uuid"},
    "file": {"type": "string", "contentMediaType": "application/octet-stream"},
    "any": {},
}
OPERATION_KEYS = {"id", "summary", "description", "deprecated", "query", "headers", "body", "body_type", "body_required", "result",
                  "envelope", "responses", "head", "public", "extension"}


def expand_type(text: str) -> Json:
    if "=" in text:
        text, default = text.split("=")
        return {**expand_type(text), "default": yaml.safe_load(default)}
    if "|" in text:
        return {"anyOf": [expand_type(choice) for choice in text.split("|")]}
    if text.endswith("[]"):
        return {"type": "array", "items": expand_type(text[:-2])}
    if text.endswith("{}"):
        return {"type": "object", "additionalProperties": expand_type(text[:-2])}
    if words := re.fullmatch(r"\(([\w,]+)\)", text):
        return {"type": "string", "enum": words[1].split(",")}
    if bounded := re.fullmatch(r"(\w+)\((.*)\.\.(.*)\)", text):
        bounds = {"minimum": bounded[2], "maximum": bounded[3]}
        return {**expand_type(bounded[1]), **{name: json.loads(bound) for name, bound in bounds.items() if bound}}
    if re.fullmatch(r"[A-Z]\w*", text):
        return {"$ref": f"#/components/schemas/{text}"}
    if text not in BUILT_IN_TYPES:
        raise ValueError(f"unknown type `{text}`")
    return dict(BUILT_IN_TYPES[text])


def expand_schema(source: str | Json) -> Json:
    if isinstance(source, str):
        type_text, _, description = source.partition(" ")
        return {**expand_type(type_text), **({"description": description} if description else {})}
    schema = expand_type(source["type"]) if "type" in source else {}
    for keyword, value in source.items():
        if keyword == "properties":
            schema["type"] = "object"
            schema["properties"] = {name.removesuffix("!"): expand_schema(field) for name, field in value.items()}
            if required := [name.removesuffix("!") for name in value if name.endswith("!")]:
                schema["required"] = required
        elif keyword == "anyOf":
            schema[keyword] = [expand_schema(choice) for choice in value]
        elif keyword in ("items", "additionalProperties") and value is not False:
            schema[keyword] = expand_schema(value)
        elif keyword != "type":
            schema[keyword] = value
    return schema


def expand_parameter(name: str, location: str, source: str | Json) -> Json:
    schema = expand_schema(source)
    parameter = {"name": name, "in": location, "required": location == "path"}
    if "description" in schema:
        parameter["description"] = schema.pop("description")
    return {**parameter, "schema": schema}


def expand_response(source: Json, shared: Json) -> Json:
    content = {media_type: schema for media_type, schema in source.items() if "/" in media_type}
    if "result" in source:
        beside = {name: field for name, field in shared["envelope"].items() if name.endswith("!") or name in source.get("envelope", ())}
        content["application/json"] = {"properties": {"result!": source["result"], **beside}}
    response = {"description": source["description"]}
    if content:
        response["content"] = {media_type: {"schema": expand_schema(schema)} for media_type, schema in content.items()}
    return response


def expand_operation(path: str, source: Json, tag: str, shared: Json) -> Json:
    if unknown := source.keys() - OPERATION_KEYS:
        raise ValueError(f"unknown keys {sorted(unknown)} in an operation of {path}")
    operation = {"operationId": source["id"], "tags": [tag]}
    operation.update({key: source[key] for key in ("summary", "description", "deprecated") if key in source})
    if source.get("extension"):
        operation["x-qdrantd-extension"] = True
    if source.get("public"):
        operation["security"] = []

    parameters = [expand_parameter(name, "path", shared["path_parameters"][name]) for name in re.findall(r"\{(\w+)\}", path)]
    for key, location in (("query", "query"), ("headers", "header")):
        for group in source.get(key, ()):
            members = shared["parameter_groups"][group] if isinstance(group, str) else group
            parameters += [expand_parameter(name, location, schema) for name, schema in members.items()]
    if parameters:
        operation["parameters"] = parameters

    if "body" in source:
        content = {source.get("body_type", "application/json"): {"schema": expand_schema(source["body"])}}
        operation["requestBody"] = {"required": source.get("body_required", True), "content": content}

    responses = dict(source.get("responses", {}))
    if "result" in source:
        responses[200] = {"description": "The request succeeded.", "result": source["result"], "envelope": source.get("envelope", ())}
    operation["responses"] = {str(status): expand_response(responses[status], shared) for status in sorted(responses)}
    operation["responses"]["default"] = {"$ref": "#/components/responses/Error"}
    return operation


def head_of(operation: Json) -> Json:
    """The HEAD operation that belongs to a GET operation."""
    responses = {status: {"description": response.get("description", "The request failed.")}
                 for status, response in operation["responses"].items()}
    return {**operation, "operationId": operation["operationId"] + "_head", "summary": operation["summary"] + " (headers only)",
            "responses": responses}


def add_unique(target: Json, key: str, value: Json) -> None:
    if key in target:
        raise ValueError(f"`{key}` is defined twice")
    target[key] = value


def bundle(directory: Path) -> Json:
    def load(name: str) -> Json:
        with open(directory / f"{name}.yaml", encoding="utf-8") as file:
            return yaml.safe_load(file)

    shared = load("document")
    parts = [load(name) for name in shared["files"]]
    paths: Json = {}
    schemas: Json = {}
    for part in parts:
        for route, source in part["operations"].items():
            method, path = route.split(" ")
            operation = expand_operation(path, source, part["tag"]["name"], shared)
            add_unique(paths.setdefault(path, {}), method.lower(), operation)
            if source.get("head"):
                add_unique(paths[path], "head", head_of(operation))
    for part in [*parts, shared]:
        for name, source in part["schemas"].items():
            add_unique(schemas, name, expand_schema(source))
    return {
        "openapi": "3.1.0",
        "info": shared["info"],
        # The empty requirement stands for a server without an API key.
        "security": [*({name: []} for name in shared["security_schemes"]), {}],
        "tags": [part["tag"] for part in parts],
        "paths": paths,
        "components": {"securitySchemes": shared["security_schemes"],
                       "responses": {"Error": expand_response(shared["error_response"], shared)}, "schemas": schemas},
    }


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    directory, output = (Path(argument) for argument in sys.argv[1:])
    output.write_text(json.dumps(bundle(directory), separators=(",", ":")) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
