# SPDX-License-Identifier: Apache-2.0
"""Builds the Debian 12 package: stages the files, then runs CPack, which detects the shared library dependencies."""

from __future__ import annotations

import gzip
import os
import shutil
import time
from email.utils import formatdate
from pathlib import Path

from portable_directory import REPOSITORY, compiled_in_packages, copy_licences, run, strip_copy

SOURCES = Path(__file__).resolve().parent / "deb"
COPYRIGHT = """Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: qdrantd
Comment: The program includes third-party code. The licences are in /usr/share/doc/qdrantd/licenses.

Files: *
Copyright: 2026 the authors of qdrantd
License: Apache-2.0
 On Debian systems the text of the Apache License 2.0 is in /usr/share/common-licenses/Apache-2.0.
"""


def install(source: Path, target: Path, mode: int = 0o644) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    target.chmod(mode)


def make_deb(binary: Path, version: str, work: Path, out: Path) -> Path:
    tree, doc_directory = work / "tree", work / "tree" / "usr" / "share" / "doc" / "qdrantd"
    contact = os.environ.get("QDRANTD_PACKAGE_CONTACT", "qdrantd packages <packages@qdrantd.invalid>")
    strip_copy(binary, tree / "usr" / "bin" / "qdrantd")
    install(SOURCES / "qdrantd.service", tree / "lib" / "systemd" / "system" / "qdrantd.service")
    install(SOURCES / "config.yaml", tree / "etc" / "qdrantd" / "config.yaml", 0o640)
    install(SOURCES / "environment", tree / "etc" / "qdrantd" / "environment", 0o600)
    install(REPOSITORY / "config" / "config.yaml", doc_directory / "examples" / "config.yaml")
    install(REPOSITORY / "docs" / "install.md", doc_directory / "install.md")
    copy_licences(compiled_in_packages(), doc_directory / "licenses")
    (doc_directory / "copyright").write_text(COPYRIGHT)
    entry = (f"qdrantd ({version}) unstable; urgency=medium\n\n  * Version {version}.\n\n"
             f" -- {contact}  {formatdate(float(os.environ.get('SOURCE_DATE_EPOCH', time.time())))}\n")
    (doc_directory / "changelog.gz").write_bytes(gzip.compress(entry.encode(), mtime=0))
    for directory in [tree, *(path for path in tree.rglob("*") if path.is_dir())]:
        directory.chmod(0o755)
    variables = {"PACKAGE_VERSION": version, "PACKAGE_CONTACT": contact, "PACKAGE_DIRECTORY": work / "out", "INSTALLED_DIRECTORIES": f"{tree};/"}
    run("cpack", "--config", SOURCES / "CPackConfig.cmake",
        *(word for name, value in variables.items() for word in ("-D", f"CPACK_{name}={value}")), cwd=work)
    package, = (work / "out").glob("*.deb")
    return Path(shutil.move(package, out / package.name))
