# SPDX-License-Identifier: Apache-2.0
"""Builds the container image of docker/Dockerfile from a prebuilt server binary. Requires a container engine with BuildKit."""

from __future__ import annotations

import gzip
import os
import shutil
import tarfile
from pathlib import Path

from portable_directory import REPOSITORY, PackagingError, run, strip_copy

# This image contains only the server binary. The Dockerfile uses it in place of its build stage.
SERVER_IMAGE = "qdrantd-server"


def make_image(binary: Path, version: str, work: Path, out: Path) -> Path:
    """Returns the path of the saved image. The image `qdrantd` also remains in the container engine."""
    if shutil.which("docker") is None:
        raise PackagingError("building the image requires the docker command and a running container engine")
    strip_copy(binary, work / "image" / "source" / "build" / "release" / "qdrantd")
    with tarfile.open(work / "server.tar", "w") as archive:
        archive.add(work / "image" / "source", "source")
    run("docker", "import", work / "server.tar", SERVER_IMAGE)
    try:
        run("docker", "build", "--build-arg", f"SERVER={SERVER_IMAGE}", "-f", REPOSITORY / "docker" / "Dockerfile", "-t", "qdrantd",
            "-t", f"qdrantd:{version}", REPOSITORY, env={**os.environ, "DOCKER_BUILDKIT": "1"})
    finally:
        run("docker", "image", "rm", "--force", SERVER_IMAGE)
    package = out / f"qdrantd-{version}-image.tar.gz"
    run("docker", "save", "-o", work / "image.tar", "qdrantd", f"qdrantd:{version}")
    with open(work / "image.tar", "rb") as saved, gzip.open(package, "wb", 6) as compressed:
        shutil.copyfileobj(saved, compressed)
    return package
