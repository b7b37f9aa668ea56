# SPDX-License-Identifier: Apache-2.0
"""A folder with the server and its libraries, which runs from any place on current distributions.

The C and C++ libraries of the system are used, since name resolution loads modules that fit only them. They are compatible
with older programs alone: what the folder asks of them is compared with what the oldest distribution has.
"""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# Of the system, by PEP 600 as well.
SYSTEM_LIBRARIES = {"ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6", "libdl.so.2", "libpthread.so.0", "libresolv.so.2", "librt.so.1",
                    "libgcc_s.so.1", "libstdc++.so.6"}
# Of Ubuntu 22.04.
NEWEST_VERSIONS = {"GLIBC": (2, 35), "GLIBCXX": (3, 4, 30), "CXXABI": (1, 3, 13), "GCC": (12, 0, 0)}
WHEEL_PLATFORM = "manylinux_2_35_x86_64"


class CannotPackage(Exception):
    """Says what is missing or does not fit."""


def run(*command: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=cwd, env=env)
    if done.returncode:
        raise CannotPackage(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def strip_copy(binary: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    run("strip", "--strip-unneeded", "-o", target, binary)
    target.chmod(0o755)


def carried_libraries(binary: Path) -> dict[str, Path]:
    """By the names under which they are asked for."""
    listed = run("ldd", binary)
    if "not found" in listed:
        raise CannotPackage(f"{binary} lacks libraries here:\n{listed}")
    found = {name: Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", listed)}
    return {name: path for name, path in found.items() if name not in SYSTEM_LIBRARIES}


def check_versions(file: Path) -> None:
    """No symbol of the system's libraries may be newer than the oldest distribution."""
    for name, version in set(re.findall(r"\b(GLIBC|GLIBCXX|CXXABI|GCC)_(\d+(?:\.\d+)*)$", run("objdump", "-p", file), re.MULTILINE)):
        if tuple(map(int, version.split("."))) > NEWEST_VERSIONS[name]:
            raise CannotPackage(f"{file.name} needs {name}_{version}, which Ubuntu 22.04 does not have")


def owner(file: Path) -> str:
    """The Debian package that a library is of."""
    path = str(file.resolve())
    # Packages name paths in /usr/lib or in /lib, by their age.
    for spelled in (path, path.removeprefix("/usr")):
        done = subprocess.run(["dpkg", "-S", spelled], capture_output=True, text=True, check=False)
        if done.returncode == 0:
            return done.stdout.split(":")[0]
    raise CannotPackage(f"no Debian package has {path}, so its licence is not known")


def built_in_packages() -> set[str]:
    """Those whose code the compiler and the linker may have put into the server itself."""
    listed = (REPOSITORY / "cmake" / "packages.txt").read_text().splitlines()
    return {name for name in listed if name.endswith("-dev")} - {"libgmock-dev", "libgtest-dev"} | {"libabsl-dev"}


def copy_licences(packages: set[str], folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for package in sorted(packages):
        shutil.copyfile(Path("/usr/share/doc") / package / "copyright", folder / package)
        (folder / package).chmod(0o644)


def make_portable_folder(binary: Path, folder: Path) -> None:
    """bin/qdrantd, lib/ with what it needs, and licenses/."""
    server, libraries = folder / "bin" / "qdrantd", carried_libraries(binary)
    strip_copy(binary, server)
    run("patchelf", "--set-rpath", "$ORIGIN/../lib", server)
    (folder / "lib").mkdir()
    for name, path in libraries.items():
        copy = folder / "lib" / name
        shutil.copyfile(path, copy)
        copy.chmod(0o644)
        run("patchelf", "--set-rpath", "$ORIGIN", copy)
    for file in (server, *(folder / "lib").iterdir()):
        check_versions(file)
    copy_licences({owner(path) for path in libraries.values()} | built_in_packages(), folder / "licenses")
    shutil.copyfile(REPOSITORY / "LICENSE", folder / "licenses" / "qdrantd")
