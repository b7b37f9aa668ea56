# SPDX-License-Identifier: Apache-2.0
"""Checks layering: a module includes only what cmake/Layers.cmake allows, and third-party libraries stay confined to their modules."""

from __future__ import annotations

import re

from sources import Finding, Layer, Tree, is_test

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')

# Maps each library to the modules or files that may include it.
CONFINED = {
    "rocksdb/": ("storage",),
    "boost/beast": ("net", "api/rest"),
    "spdlog/": ("base/log.cpp",),
    "yaml-cpp/": ("server",),
    "CLI/": ("cli", "server"),
    "curl/": ("net",),
    "grpcpp/": ("net/grpc", "p2p", "api/grpc"),
    "google/protobuf/": ("p2p", "api/grpc"),
    "unicode/": ("text",),
    "libstemmer.h": ("text/stemmer.cpp",),
    "hnswlib/": ("index/testing/hnswlib_baseline.cpp",),
}
# Within a module, only one source file may include each of these libraries.
SINGLE_SOURCE = ("spdlog/", "yaml-cpp/", "CLI/")
ASIO_LAYER_MIN = 7
NOT_IN_PUBLIC_HEADERS = ("nlohmann/json.hpp", "simdjson", "rocksdb/", "boost/beast")


def module_of(name: str, layers: list[Layer]) -> Layer | None:
    """Returns the module that a file belongs to, or None for files outside src/ and include/qdrantd/."""
    for prefix in ("src/", "include/qdrantd/"):
        if name.startswith(prefix):
            relative = name[len(prefix):]
            owners = [layer for layer in layers if relative.startswith(layer.module + "/")]
            return max(owners, key=lambda layer: len(layer.module), default=None)
    return None


def included_module(form: str, path: str, layers: list[Layer]) -> Layer | None:
    if form == "<" and not path.startswith("qdrantd/"):
        return None
    relative = path.removeprefix("qdrantd/")
    owners = [layer for layer in layers if relative.startswith(layer.module + "/")]
    return max(owners, key=lambda layer: len(layer.module), default=None)


def check_declaration(layers: list[Layer]) -> list[Finding]:
    layer_numbers = {layer.module: layer.number for layer in layers}
    findings = []
    for layer in layers:
        for used in layer.uses:
            if used not in layer_numbers:
                findings.append(Finding("cmake/Layers.cmake", 0, f"{layer.module} uses unknown {used}"))
            elif layer_numbers[used] >= layer.number:
                findings.append(Finding("cmake/Layers.cmake", 0,
                                        f"{layer.module} (layer {layer.number}) may not use {used} "
                                        f"(layer {layer_numbers[used]}): only lower layers are allowed"))
    return findings


def check_include(name: str, number: int, form: str, path: str, owner: Layer,
                  layers: list[Layer]) -> list[Finding]:
    findings = []
    is_public_header = name.startswith("include/")
    target = included_module(form, path, layers)
    if target is not None and target.module != owner.module:
        if target.module not in owner.uses:
            findings.append(Finding(name, number, f"{owner.module} may not include {target.module}"))
        if form == '"':
            findings.append(Finding(name, number, f"private header of {target.module}: {path}"))
    if form == '"' and path.startswith("tests/") and not is_test(name):
        findings.append(Finding(name, number, "only tests may include tests/"))
    relative = name.removeprefix("src/").removeprefix("include/qdrantd/")
    for library, allowed in CONFINED.items():
        if path.startswith(library) and owner.module not in allowed and relative not in allowed:
            findings.append(Finding(name, number, f"{library} may be included only by {', '.join(allowed)}"))
    if path.startswith("boost/asio") and owner.number < ASIO_LAYER_MIN:
        findings.append(Finding(name, number, f"Asio is allowed only in layer {ASIO_LAYER_MIN} and above"))
    if is_public_header and path.startswith(NOT_IN_PUBLIC_HEADERS):
        findings.append(Finding(name, number, f"{path} in a public header"))
    return findings


def check(tree: Tree) -> list[Finding]:
    layers = tree.layers()
    findings = check_declaration(layers)
    users: dict[tuple[str, str], set[str]] = {}
    for name in tree.cpp():
        owner = module_of(name, layers)
        if owner is None:
            if name.startswith(("src/", "include/")):
                findings.append(Finding(name, 0, "belongs to no module of cmake/Layers.cmake"))
            continue
        for number, line in enumerate(tree.text(name).splitlines(), 1):
            match = INCLUDE.match(line)
            if not match:
                continue
            form, path = match.groups()
            findings += check_include(name, number, form, path, owner, layers)
            for library in SINGLE_SOURCE:
                if path.startswith(library):
                    users.setdefault((library, owner.module), set()).add(name)
    for (library, _), names in users.items():
        if len(names) > 1:
            findings.append(Finding(sorted(names)[1], 0, f"{library} may be included by only one source: {sorted(names)[0]}"))
    return findings
