# SPDX-License-Identifier: Apache-2.0
"""Checks the Dockerfile without a Docker daemon.

The files that it copies must exist, its packages must provide every library that the server needs, and its health check must
distinguish a running server from a dead one.
"""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from support.server_process import REPOSITORY, binary_path

DOCKERFILE = REPOSITORY / "docker" / "Dockerfile"
KNOWN_INSTRUCTIONS = {"ARG", "CMD", "COPY", "ENTRYPOINT", "ENV", "EXPOSE", "FROM", "HEALTHCHECK", "RUN", "USER", "VOLUME", "WORKDIR"}
# These provide the CA certificates and the init process of the container.
NON_LIBRARY_PACKAGES = {"ca-certificates", "tini"}
# debian:bookworm-slim already contains these.
BASE_IMAGE_PACKAGES = {"libc6", "libgcc-s1"}


def instructions():
    """Returns (instruction, arguments) pairs, with continuation lines joined."""
    lines = [line for line in DOCKERFILE.read_text().splitlines() if line.strip() and not line.lstrip().startswith("#")]
    joined = re.sub(r"\\\n\s*", "", "\n".join(lines))
    return [tuple(line.split(maxsplit=1)) for line in joined.splitlines()]


def stages():
    """Groups the instructions by build stage. The first group holds those before the first FROM."""
    found = [[]]
    for instruction, arguments in instructions():
        if instruction == "FROM":
            found.append([])
        found[-1].append((instruction, arguments))
    return found


def arguments_of(stage, instruction):
    return [arguments for found, arguments in stage if found == instruction]


def runtime_packages():
    install = next(arguments for arguments in arguments_of(stages()[-1], "RUN") if "apt-get install" in arguments)
    names = install.split("--no-install-recommends", 1)[1].split("&&", 1)[0].split()
    assert names == sorted(names), "the packages must be sorted"
    return set(names)


def test_instructions_are_known():
    assert {instruction for instruction, _ in instructions()} <= KNOWN_INSTRUCTIONS
    first, build, server, run = stages()
    assert (first, server) == ([("ARG", "SERVER=build")], [("FROM", "${SERVER} AS server")]), "the server must come from the build stage by default"
    assert all(arguments.split()[0] == "debian:bookworm-slim" for arguments in arguments_of(build, "FROM") + arguments_of(run, "FROM"))
    assert arguments_of(run, "USER") == ["1000:1000"], "the server must not run as root"
    for arguments in arguments_of(build, "RUN") + arguments_of(run, "RUN"):
        assert "apt-get install" not in arguments or arguments.endswith("rm -rf /var/lib/apt/lists/*") or "&& rm -rf /var/lib/apt/lists/*" in arguments


def test_hadolint_passes():
    """DL3008 (pin package versions) is ignored, because the image should get the latest bookworm fixes."""
    linter = Path(sys.executable).with_name("hadolint")
    result = subprocess.run([linter, "--no-color", "--ignore", "DL3008", str(DOCKERFILE)], capture_output=True, text=True, check=False)
    assert result.returncode == 0 and not result.stdout, result.stdout + result.stderr


def test_copied_files_exist():
    ignored = (REPOSITORY / ".dockerignore").read_text().split()
    for stage in stages():
        for arguments in arguments_of(stage, "COPY"):
            words = arguments.split()
            if words[0].startswith("--from="):
                assert words[0] == "--from=server" and words[1] == "/source/build/release/qdrantd"
                continue
            for source in words[:-1]:
                assert (REPOSITORY / source).exists(), f"COPY {source}: the file does not exist"
                assert source.split("/")[0] not in ignored, f"COPY {source}: excluded by .dockerignore"


def test_build_stage_copies_all_build_inputs():
    copied = {source for arguments in arguments_of(stages()[1], "COPY") for source in arguments.split()[:-1]}
    read = set(re.findall(r"\$\{CMAKE_SOURCE_DIR\}/([a-z]+)", "\n".join(
        path.read_text() for path in [REPOSITORY / "CMakeLists.txt", *sorted((REPOSITORY / "cmake").glob("*.cmake"))])))
    # The tests are built only if their directory exists.
    assert read - {"tests"} <= copied, f"not copied: {sorted(read - copied)}"


def test_build_stage_configures(tmp_path):
    for arguments in arguments_of(stages()[1], "COPY"):
        *sources, _ = arguments.split()
        for source in sources:
            path = REPOSITORY / source
            if path.is_dir():
                shutil.copytree(path, tmp_path / source, dirs_exist_ok=True)
            else:
                (tmp_path / source).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(path, tmp_path / source)
    result = subprocess.run(["cmake", "--preset", "release"], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


def needed_packages():
    """Returns the Debian packages of the libraries that the binary links directly."""
    names = re.findall(r"\(NEEDED\).*\[(.+)\]", subprocess.run(["readelf", "-d", str(binary_path())], capture_output=True, text=True, check=True).stdout)
    assert len(names) > 10, names
    paths = dict(re.findall(r"(\S+) => (/\S+)", subprocess.run(["ldd", str(binary_path())], capture_output=True, text=True, check=True).stdout))
    packages = set()
    for name in names:
        if name.startswith("ld-linux"):
            continue
        path = subprocess.run(["realpath", paths[name]], capture_output=True, text=True, check=True).stdout.strip()
        # dpkg records the path under /usr/lib or under /lib, depending on the age of the package.
        for candidate in (path, path.removeprefix("/usr")):
            owner = subprocess.run(["dpkg", "-S", candidate], capture_output=True, text=True, check=False)
            if owner.returncode == 0:
                packages.add(owner.stdout.split(":")[0])
                break
        else:
            raise AssertionError(f"no package owns {path}")
    return packages


def test_packages_provide_exactly_the_needed_libraries():
    listed, needed = runtime_packages(), needed_packages()
    assert needed - BASE_IMAGE_PACKAGES <= listed, f"missing in the image: {sorted(needed - BASE_IMAGE_PACKAGES - listed)}"
    assert listed - needed == NON_LIBRARY_PACKAGES, f"not needed in the image: {sorted(listed - needed - NON_LIBRARY_PACKAGES)}"


def health_check():
    arguments = arguments_of(stages()[-1], "HEALTHCHECK")[0]
    return json.loads(arguments[arguments.index("CMD") + 3:])


def test_health_check_distinguishes_a_live_server_from_a_dead_one(new_server):
    server = new_server().start()

    def healthy():
        environment = {"PATH": "/usr/bin:/bin", "QDRANT__SERVICE__HTTP_PORT": str(server.http_port)}
        return subprocess.run(health_check(), env=environment, capture_output=True, timeout=20, check=False).returncode == 0
    assert healthy()
    server.kill()
    assert not healthy()


@pytest.mark.parametrize("name", ["docker/Dockerfile", "docker/compose.yaml", ".dockerignore"])
def test_files_are_not_ignored_by_git(name):
    assert shutil.which("git")
    known = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard", name], cwd=REPOSITORY,
                           capture_output=True, text=True, check=True).stdout.split()
    assert known == [name]
