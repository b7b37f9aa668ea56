# SPDX-License-Identifier: Apache-2.0
"""The container image of docker/Dockerfile with a server that is built already, for engines that have BuildKit."""

from __future__ import annotations

import gzip
import os
import shutil
import tarfile
from pathlib import Path

from portable_directory import REPOSITORY, CannotPackage, run, strip_copy

# Holds the server alone; the Dockerfile takes it in place of its first stage.
SERVER_IMAGE = "qdrantd-server"


def make_image(binary: Path, version: str, work: Path, out: Path) -> Path:
    """Leaves the image `qdrantd` in the engine, too."""
    if shutil.which("docker") is None:
        raise CannotPackage("the image needs the command docker, and a running engine")
    strip_copy(binary, work / "image" / "source" / "build" / "release" / "qdrantd")
    with tarfile.open(work / "server.tar", "w") as archive:
        archive.add(work / "image" / "source", "source")
    run("docker", "import", work / "server.tar", SERVER_IMAGE)
    try:
        run("docker", "build", "--build-arg", f"SERVER={SERVER_IMAGE}", "-f", REPOSITORY / "docker" / "Dockerfile", "-t", "qdrantd",
            "-t", f"qdrantd:{version}", REPOSITORY, env={**os.environ, "DOCKER_BUILDKIT": "1"})
    finally:
        run("docker", "image", "rm", "--force", SERVER_IMAGE)
    made = out / f"qdrantd-{version}-image.tar.gz"
    run("docker", "save", "-o", work / "image.tar", "qdrantd", f"qdrantd:{version}")
    with open(work / "image.tar", "rb") as saved, gzip.open(made, "wb", 6) as packed:
        shutil.copyfileobj(saved, packed)
    return made
