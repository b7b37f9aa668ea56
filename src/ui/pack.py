#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Packs the files of a folder for page_files.cpp: their contents in one file, and a header that names their places.

usage: pack.py FOLDER CONTENT HEADER [FILE...]

Each FILE is packed as if it were at the top of FOLDER.
"""

import hashlib
import sys
from pathlib import Path


def quoted(text: str) -> str:
    """As a literal of C++."""
    return '"' + text.replace("\\", "\\\\").replace('"', '\\"') + '"'


def main() -> None:
    folder, content, header = (Path(argument) for argument in sys.argv[1:4])
    files = {path.relative_to(folder).as_posix(): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    if "index.html" not in files:
        sys.exit(f"{folder} has no index.html")
    files.update({Path(extra).name: Path(extra).read_bytes() for extra in sys.argv[4:]})
    whole = bytearray()
    rows = []
    for name in sorted(files, key=lambda name: name.encode()):
        data = files[name]
        tag = hashlib.sha256(data).hexdigest()[:16]
        rows.append(f"Place{{{quoted(name)}, {len(whole)}, {len(data)}, {quoted(tag)}}}")
        whole += data
    content.write_bytes(whole)
    text = f"#define QD_PAGE_CONTENT {quoted(str(content.resolve()))}\n#define QD_PAGE_FILES {', '.join(rows)}\n"
    header.write_text(text, encoding="utf-8")


if __name__ == "__main__":
    main()
