#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes packages of a server that is built. `./dev package` builds it and calls this."""

from __future__ import annotations

import argparse
import re
import sys
import tarfile
import tempfile
from pathlib import Path

from container_image import make_image
from deb_package import make_deb
from portable_directory import REPOSITORY, CannotPackage, make_portable_folder
from wheel_file import make_wheel

KINDS = ("deb", "archive", "wheel", "image")
# Of src/ui/missing/index.html.
NO_PAGE = b"Its web page was not built."


def project_version() -> str:
    found = re.search(r"project\(qdrantd VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text())
    if not found:
        raise CannotPackage("CMakeLists.txt names no version")
    return found.group(1)


def make_archive(folder: Path, version: str, out: Path) -> Path:
    name = f"qdrantd-{version}-linux-x86_64"
    made = out / f"{name}.tar.gz"

    def of_nobody(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        return entry
    with tarfile.open(made, "w:gz", compresslevel=6) as archive:
        archive.add(folder, name, filter=of_nobody)
    return made


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help=f"of {', '.join(KINDS)}; default: all but image")
    parser.add_argument("--binary", type=Path, required=True, help="the server")
    parser.add_argument("--out", type=Path, required=True, help="folder for the packages")
    parser.add_argument("--version", help="default: that of CMakeLists.txt")
    options = parser.parse_args()
    for kind in options.kinds:
        if kind not in KINDS:
            parser.error(f"unknown kind '{kind}': expected {', '.join(KINDS)}")
    kinds = options.kinds or KINDS[:-1]
    options.out.mkdir(parents=True, exist_ok=True)
    try:
        version = options.version or project_version()
        if not options.binary.is_file():
            raise CannotPackage(f"no server at {options.binary}")
        if NO_PAGE in options.binary.read_bytes():
            print("warning: the server has no web page, since it was built without Node.js or its packages", file=sys.stderr)
        with tempfile.TemporaryDirectory(prefix="qdrantd-package-") as name:
            work = Path(name)
            if {"archive", "wheel"} & set(kinds):
                make_portable_folder(options.binary, work / "portable")
            for kind in kinds:
                if kind == "deb":
                    made = make_deb(options.binary, version, work, options.out)
                elif kind == "archive":
                    made = make_archive(work / "portable", version, options.out)
                elif kind == "wheel":
                    made = make_wheel(work / "portable", version, options.out)
                else:
                    made = make_image(options.binary, version, work, options.out)
                print(f"{made} ({made.stat().st_size / 1e6:.1f} MB)", flush=True)
    except CannotPackage as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
