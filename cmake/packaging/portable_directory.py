# SPDX-License-Identifier: Apache-2.0
"""Builds a relocatable directory with the server and its shared libraries, which runs on current Linux distributions.

The C and C++ runtime libraries are not bundled, because name resolution loads modules that work only with the system's own libc.
These libraries are only backward compatible, so the required symbol versions are checked against the oldest supported distribution.
"""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# Libraries that the target system provides. PEP 600 allows a wheel to depend on them.
SYSTEM_LIBRARIES = {"ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "libresolv.so.2", "librt.so.1",
                    "libgcc_s.so.1", "libstdc++.so.6"}
# The newest symbol versions in Ubuntu 22.04, the oldest supported distribution.
NEWEST_VERSIONS = {"GLIBC": (2, 35), "GLIBCXX": (3, 4, 30), "CXXABI": (1, 3, 13), "GCC": (12, 0, 0)}
WHEEL_PLATFORM = "manylinux_2_35_x86_64"


class PackagingError(Exception):
    """A prerequisite is missing or incompatible. The message says which."""


def run(*command: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False, cwd=cwd, env=env)
    if result.returncode:
        raise PackagingError(f"{' '.join(map(str, command))} exited with status {result.returncode}:\n{result.stdout}{result.stderr}")
    return result.stdout


def strip_copy(binary: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    run("strip", "--strip-unneeded", "-o", target, binary)
    target.chmod(0o755)


def bundled_libraries(binary: Path) -> dict[str, Path]:
    """Returns the paths of the libraries to bundle, keyed by soname."""
    listed = run("ldd", binary)
    if "not found" in listed:
        raise PackagingError(f"some shared libraries of {binary} were not found:\n{listed}")
    found = {name: Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", listed)}
    return {name: path for name, path in found.items() if name not in SYSTEM_LIBRARIES}


def check_symbol_versions(file: Path) -> None:
    """Fails if the file needs a newer symbol version than the oldest supported distribution provides."""
    for name, version in set(re.findall(r"\b(GLIBC|GLIBCXX|CXXABI|GCC)_(\d+(?:\.\d+)*)$", run("objdump", "-p", file), re.MULTILINE)):
        if tuple(map(int, version.split("."))) > NEWEST_VERSIONS[name]:
            raise PackagingError(f"{file.name} requires {name}_{version}, which Ubuntu 22.04 does not provide")


def owning_package(file: Path) -> str:
    """Returns the Debian package that owns a library."""
    path = str(file.resolve())
    # dpkg records the path under /usr/lib or under /lib, depending on the age of the package.
    for candidate in (path, path.removeprefix("/usr")):
        result = subprocess.run(["dpkg", "-S", candidate], capture_output=True, text=True, check=False)
        if result.returncode == 0:
            return result.stdout.split(":")[0]
    raise PackagingError(f"no Debian package owns {path}, so its licence is unknown")


def compiled_in_packages() -> set[str]:
    """Returns the packages whose code may be compiled or statically linked into the server."""
    listed = (REPOSITORY / "cmake" / "packages.txt").read_text().splitlines()
    return {name for name in listed if name.endswith("-dev")} - {"libgmock-dev", "libgtest-dev"} | {"libabsl-dev"}


def copy_licences(packages: set[str], directory: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for package in sorted(packages):
        shutil.copyfile(Path("/usr/share/doc") / package / "copyright", directory / package)
        (directory / package).chmod(0o644)


def make_portable_directory(binary: Path, directory: Path) -> None:
    """Creates bin/qdrantd, lib/ with the bundled libraries, and licenses/."""
    server, libraries = directory / "bin" / "qdrantd", bundled_libraries(binary)
    strip_copy(binary, server)
    run("patchelf", "--set-rpath", "$ORIGIN/../lib", server)
    (directory / "lib").mkdir()
    for name, path in libraries.items():
        copy = directory / "lib" / name
        shutil.copyfile(path, copy)
        copy.chmod(0o644)
        run("patchelf", "--set-rpath", "$ORIGIN", copy)
    for file in (server, *(directory / "lib").iterdir()):
        check_symbol_versions(file)
    copy_licences({owning_package(path) for path in libraries.values()} | compiled_in_packages(), directory / "licenses")
    shutil.copyfile(REPOSITORY / "LICENSE", directory / "licenses" / "qdrantd")
