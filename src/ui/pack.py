#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Packs a directory for web_assets.cpp: the concatenated files go to CONTENT, and their index goes to HEADER.

usage: pack.py DIRECTORY CONTENT HEADER [FILE...]

Each FILE is packed as if it were at the top of DIRECTORY.
"""

import hashlib
import sys
from pathlib import Path


def quoted(text: str) -> str:
    """Returns the text as a C++ string literal."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def main() -> None:
    directory, content, header = (Path(argument) for argument in sys.argv[1:4])
    files = {path.relative_to(directory).as_posix(): path.read_bytes() for path in directory.rglob("*") if path.is_file()}
    if "index.html" not in files:
        sys.exit(f"{directory} has no index.html")
    files.update({Path(extra).name: Path(extra).read_bytes() for extra in sys.argv[4:]})
    packed = bytearray()
    rows = []
    for name in sorted(files, key=lambda name: name.encode()):
        data = files[name]
        tag = hashlib.sha256(data).hexdigest()[:16]
        rows.append(f"AssetEntry{{{quoted(name)}, {len(packed)}, {len(data)}, {quoted(tag)}}}")
        packed += data
    content.write_bytes(packed)
    text = f"#define QD_WEB_ASSETS_FILE {quoted(str(content.resolve()))}\n#define QD_WEB_ASSETS {', '.join(rows)}\n"
    header.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
