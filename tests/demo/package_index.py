# SPDX-License-Identifier: Apache-2.0
"""Reads the packages in the APT index with their one-line descriptions, as real text that every Debian system has."""

import shutil
import subprocess
from typing import Any

FIELDS = {"Package": "name", "Version": "version", "Description": "summary", "Description-en": "summary", "Section": "section",
          "Priority": "priority", "Homepage": "homepage", "Installed-Size": "installed_kib"}
# Packages with these prefixes are mostly libraries and data. They sort after the programs that people are likely to search for.
LOW_PRIORITY_PREFIXES = ("lib", "python3-", "golang-", "node-", "ruby-", "r-cran-", "haskell-", "texlive-", "fonts-", "linux-")


def package_payloads(limit: int) -> list[dict[str, Any]]:
    """Returns up to `limit` packages, programs first. Returns an empty list if there is no package index."""
    if shutil.which("apt-cache") is None:
        return []
    listed = subprocess.run(["apt-cache", "dumpavail"], check=False, capture_output=True, text=True, errors="replace").stdout
    packages: dict[str, dict[str, Any]] = {}
    for entry in listed.split("\n\n"):
        payload: dict[str, Any] = {}
        for line in entry.splitlines():
            key, colon, value = line.partition(": ")
            if colon and key in FIELDS:
                payload.setdefault(FIELDS[key], int(value) if key == "Installed-Size" and value.isdigit() else value)
        if "name" in payload and "summary" in payload:
            packages.setdefault(payload["name"], payload)
    ranked = sorted(packages.values(), key=lambda one: (one["name"].startswith(LOW_PRIORITY_PREFIXES), "-" in one["name"], one["name"]))
    return ranked[:limit]
