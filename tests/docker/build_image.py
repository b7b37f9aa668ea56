#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds docker/Dockerfile without a daemon or a registry, and smoke-tests the server in the image as the image's user.

debootstrap creates the base image and buildah does the rest. Requires root and the Debian packages debootstrap and buildah.
Takes about 5 minutes with a warm compiler cache, and 15 minutes otherwise.
"""

import argparse
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from support.rest_client import NoResponse, RestClient  # noqa: E402
from support.server_process import REPOSITORY, free_port  # noqa: E402
from support.waiting import wait_until  # noqa: E402


def base_image(buildah, directory):
    """Builds the equivalent of debian:bookworm-slim from Debian's packages."""
    root = directory / "bookworm"
    subprocess.run(["debootstrap", "--variant=minbase", "bookworm", str(root)], check=True, stdout=subprocess.DEVNULL)
    container = buildah("from", "scratch")
    buildah("add", "--quiet", container, str(root), "/")
    buildah("commit", "--quiet", "--rm", container, "localhost/debian:bookworm-slim")


def smoke_test(buildah):
    """Checks that the server starts as the image's user, responds, creates a collection and shuts down."""
    port, p2p_port = free_port(), free_port()
    container = buildah("from", "--pull-never", "localhost/qdrantd")
    version = buildah("run", "--isolation", "chroot", container, "--", "./qdrant", "--version")
    print(f"the image contains {version} and runs as uid {buildah('run', '--isolation', 'chroot', container, '--', 'id', '-u')}", flush=True)
    server = subprocess.Popen([*buildah.command, "run", "--isolation", "chroot", "--env", f"QDRANT__SERVICE__HTTP_PORT={port}",
                               "--env", f"QDRANT__CLUSTER__P2P__PORT={p2p_port}", "--env", "QDRANT__CLUSTER__ENABLED=true", container, "--",
                               "tini", "--", "./qdrant", "--uri", f"http://127.0.0.1:{p2p_port}"])
    client = RestClient("127.0.0.1", port)

    def ready():
        assert server.poll() is None, f"the server exited with status {server.returncode}"
        try:
            return client.get("/readyz").status == 200
        except NoResponse:
            return False
    try:
        wait_until(ready, "the server in the image is ready", 30)
        assert client.put("/collections/first", {"vectors": {"size": 4, "distance": "Cosine"}}).result is True
        assert client.get("/cluster").result["status"] == "enabled"
    finally:
        server.terminate()
        server.wait(60)
    buildah("rm", container)


class Buildah:
    """Runs buildah with private image storage and returns its output."""

    def __init__(self, directory):
        self.command = ["buildah", "--root", str(directory / "images"), "--runroot", str(directory / "run"), "--storage-driver", "vfs"]

    def __call__(self, *arguments, **options):
        return subprocess.run([*self.command, *arguments], check=True, stdout=subprocess.PIPE, text=True, **options).stdout.strip()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--compiler-cache", type=Path, default=Path.home() / ".cache" / "ccache",
                        help="ccache directory to share with the build, if it exists")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="qdrantd-image-") as name:
        directory = Path(name)
        buildah = Buildah(directory)
        print("creating the base image", flush=True)
        base_image(buildah, directory)
        cache = []
        if options.compiler_cache.is_dir():
            cache = ["--volume", f"{options.compiler_cache}:/var/cache/ccache:rw", "--env", "CCACHE_DIR=/var/cache/ccache"]
        print("building docker/Dockerfile", flush=True)
        with open(directory / "build.log", "w+", encoding="utf-8") as log:
            result = subprocess.run([*buildah.command, "bud", "--isolation", "chroot", "--pull-never", "--format", "docker", *cache,
                                     "-f", "docker/Dockerfile", "-t", "localhost/qdrantd", "."], cwd=REPOSITORY, stdout=log,
                                    stderr=subprocess.STDOUT, check=False)
            if result.returncode:
                log.seek(0)
                sys.exit("\n".join(log.read().splitlines()[-40:]))
        smoke_test(buildah)
        print(buildah("images", "localhost/qdrantd"))


if __name__ == "__main__":
    main()
