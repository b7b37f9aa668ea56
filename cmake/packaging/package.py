#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Packages a prebuilt server binary. `./dev package` builds the server and runs this script."""

from __future__ import annotations

import argparse
import re
import sys
import tarfile
import tempfile
from pathlib import Path

from container_image import make_image
from deb_package import make_deb
from portable_directory import REPOSITORY, PackagingError, make_portable_directory
from wheel_file import make_wheel

KINDS = ("deb", "archive", "wheel", "image")
# This text from src/ui/missing/index.html is in the binary only if the web UI was not built.
NO_WEB_UI_MARKER = b"Its web page was not built."


def project_version() -> str:
    match = re.search(r"project\(qdrantd VERSION (\S+)", (REPOSITORY / "CMakeLists.txt").read_text())
    if not match:
        raise PackagingError("CMakeLists.txt does not declare a project version")
    return match.group(1)


def make_archive(directory: Path, version: str, out: Path) -> Path:
    name = f"qdrantd-{version}-linux-x86_64"
    package = out / f"{name}.tar.gz"

    def reset_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        return entry
    with tarfile.open(package, "w:gz", compresslevel=6) as archive:
        archive.add(directory, name, filter=reset_owner)
    return package


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kinds", nargs="*", metavar="KIND", help=f"any of {', '.join(KINDS)} (default: all except image)")
    parser.add_argument("--binary", type=Path, required=True, help="path of the server binary")
    parser.add_argument("--out", type=Path, required=True, help="output directory for the packages")
    parser.add_argument("--version", help="package version (default: the version in CMakeLists.txt)")
    options = parser.parse_args()
    for kind in options.kinds:
        if kind not in KINDS:
            parser.error(f"unknown kind '{kind}': expected {', '.join(KINDS)}")
    kinds = options.kinds or KINDS[:-1]
    options.out.mkdir(parents=True, exist_ok=True)
    try:
        version = options.version or project_version()
        if not options.binary.is_file():
            raise PackagingError(f"the server binary {options.binary} does not exist")
        if NO_WEB_UI_MARKER in options.binary.read_bytes():
            print("warning: the server has no web UI, because it was built without Node.js or the npm packages", file=sys.stderr)
        with tempfile.TemporaryDirectory(prefix="qdrantd-package-") as name:
            work = Path(name)
            if {"archive", "wheel"} & set(kinds):
                make_portable_directory(options.binary, work / "portable")
            for kind in kinds:
                if kind == "deb":
                    package = make_deb(options.binary, version, work, options.out)
                elif kind == "archive":
                    package = make_archive(work / "portable", version, options.out)
                elif kind == "wheel":
                    package = make_wheel(work / "portable", version, options.out)
                else:
                    package = make_image(options.binary, version, work, options.out)
                print(f"{package} ({package.stat().st_size / 1e6:.1f} MB)", flush=True)
    except PackagingError as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
