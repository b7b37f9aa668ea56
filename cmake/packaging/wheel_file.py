# SPDX-License-Identifier: Apache-2.0
"""Builds the Python wheel: the package in cmake/packaging/python/ with the portable directory inside it."""

from __future__ import annotations

import base64
import hashlib
import zipfile
from pathlib import Path

from portable_directory import WHEEL_PLATFORM

SOURCES = Path(__file__).resolve().parent / "python" / "qdrantd"
METADATA = """Metadata-Version: 2.1
Name: qdrantd
Version: {version}
Summary: The qdrantd vector database: command-line server, and a local server for tests and notebooks
License: Apache-2.0
Requires-Python: >=3.9
Provides-Extra: client
Requires-Dist: qdrant-client; extra == "client"
"""
WHEEL = """Wheel-Version: 1.0
Generator: qdrantd
Root-Is-Purelib: false
Tag: py3-none-{platform}
"""
ENTRY_POINTS = "[console_scripts]\nqdrantd = qdrantd.command:main\n"


class WheelWriter:
    """Adds files to a wheel and lists them with their hashes in its RECORD file."""

    def __init__(self, archive: zipfile.ZipFile) -> None:
        self.archive = archive
        self.record: list[str] = []

    def add(self, name: str, content: bytes, mode: int = 0o644) -> None:
        entry = zipfile.ZipInfo(name)
        entry.external_attr = (0o100000 | mode) << 16
        self.archive.writestr(entry, content, zipfile.ZIP_DEFLATED, 6)
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
        self.record.append(f"{name},sha256={digest},{len(content)}")

    def finish(self, name: str) -> None:
        self.archive.writestr(name, "\n".join([*self.record, f"{name},,", ""]))


def make_wheel(directory: Path, version: str, out: Path) -> Path:
    package = out / f"qdrantd-{version}-py3-none-{WHEEL_PLATFORM}.whl"
    with zipfile.ZipFile(package, "w") as archive:
        wheel = WheelWriter(archive)
        for source in sorted([*SOURCES.glob("*.py"), SOURCES / "py.typed"]):
            wheel.add(f"qdrantd/{source.name}", source.read_bytes())
        for file in sorted(path for path in directory.rglob("*") if path.is_file()):
            wheel.add(f"qdrantd/server/{file.relative_to(directory)}", file.read_bytes(), file.stat().st_mode & 0o777)
        dist_info = f"qdrantd-{version}.dist-info"
        wheel.add(f"{dist_info}/METADATA", METADATA.format(version=version).encode())
        wheel.add(f"{dist_info}/WHEEL", WHEEL.format(platform=WHEEL_PLATFORM).encode())
        wheel.add(f"{dist_info}/entry_points.txt", ENTRY_POINTS.encode())
        wheel.finish(f"{dist_info}/RECORD")
    return package
