# SPDX-License-Identifier: Apache-2.0
"""The `qdrantd` command, which executes the server binary bundled with this package."""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import NoReturn

BINARY = Path(__file__).resolve().parent / "server" / "bin" / "qdrantd"


def main() -> NoReturn:
    os.execv(BINARY, [sys.argv[0], *sys.argv[1:]])
