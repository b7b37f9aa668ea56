# SPDX-License-Identifier: Apache-2.0
"""proto/qdrant matches the official client's descriptors: names, field numbers, types, labels, enums and methods."""

import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from google.protobuf import descriptor_pb2
from google.protobuf.descriptor import FileDescriptor
from qdrant_client.grpc import qdrant_pb2

pytestmark = pytest.mark.smoke

PROTO = Path(__file__).resolve().parents[2] / "proto"
# Maps the full name of each deliberately omitted definition to the reason.
OMITTED: dict[str, str] = {}


def messages_of(prefix: str, messages: Any) -> Iterator[tuple[str, Any]]:
    for message in messages:
        name = f"{prefix}.{message.name}"
        yield name, message
        yield from messages_of(name, message.nested_type)


def describe(files: list[Any]) -> dict[str, str]:
    """Maps each message, field, enum value and method of the `qdrant` package to a one-line description."""
    found: dict[str, str] = {}

    def add_enum(name: str, enum: Any) -> None:
        found.update({f"{name}.{value.name}": f"value {value.number}" for value in enum.value})

    for file in files:
        if file.package != "qdrant":
            continue
        for enum in file.enum_type:
            add_enum(f"qdrant.{enum.name}", enum)
        for name, message in messages_of("qdrant", file.message_type):
            found[name] = f"message, reserved {sorted((r.start, r.end) for r in message.reserved_range)}"
            for enum in message.enum_type:
                add_enum(f"{name}.{enum.name}", enum)
            for field in message.field:
                group = message.oneof_decl[field.oneof_index].name if field.HasField("oneof_index") else ""
                found[f"{name}.{field.name}"] = (f"number {field.number}, type {field.type} {field.type_name}, label {field.label}, "
                                                 f"optional {field.proto3_optional}, one of '{group}'")
        for service in file.service:
            for method in service.method:
                found[f"qdrant.{service.name}/{method.name}"] = (f"{method.input_type} to {method.output_type}, "
                                                                 f"streams {method.client_streaming} {method.server_streaming}")
    return found


def client_files() -> list[Any]:
    seen: dict[str, Any] = {}

    def add(file: FileDescriptor) -> None:
        if file.name in seen:
            return
        seen[file.name] = descriptor = descriptor_pb2.FileDescriptorProto()
        file.CopyToProto(descriptor)
        for imported in file.dependencies:
            add(imported)

    add(qdrant_pb2.DESCRIPTOR)
    return list(seen.values())


def own_files(tmp_path: Path) -> list[Any]:
    out = tmp_path / "all.bin"
    subprocess.run(["protoc", f"--proto_path={PROTO}", f"--descriptor_set_out={out}", "--include_imports",
                    *(f"qdrant/{path.name}" for path in sorted((PROTO / "qdrant").glob("*.proto")))], check=True)
    return list(descriptor_pb2.FileDescriptorSet.FromString(out.read_bytes()).file)


def test_proto_files_match_the_official_client(tmp_path: Path) -> None:
    theirs, ours = describe(client_files()), describe(own_files(tmp_path))
    assert len(theirs) > 1000
    differing = {name: (description, ours.get(name)) for name, description in theirs.items() if ours.get(name) != description and name not in OMITTED}
    assert differing == {}
    assert set(ours) - set(theirs) == set()
    assert all(name not in ours for name in OMITTED)
