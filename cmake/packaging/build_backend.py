# SPDX-License-Identifier: Apache-2.0
"""PEP 517 build backend. pip calls it to build a wheel from this repository, and it runs `./dev package wheel`."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path
from typing import Any, Optional

REPOSITORY = Path(__file__).resolve().parents[2]
PACKAGES = REPOSITORY / "build" / "packages"


def build_wheel(wheel_directory: str, config_settings: Optional[dict[str, Any]] = None, metadata_directory: Optional[str] = None) -> str:
    for stale in PACKAGES.glob("*.whl"):
        stale.unlink()
    subprocess.run([REPOSITORY / "dev", "package", "wheel"], check=True)
    wheel, = PACKAGES.glob("*.whl")
    return shutil.copy2(wheel, wheel_directory).rsplit("/", 1)[-1]
