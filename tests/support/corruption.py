# SPDX-License-Identifier: Apache-2.0
"""Corrupts files in the storage directory of a stopped server."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from support.server_process import binary_path

PAGE = 4096


def alter_payloads(shard_directory):
    """Alters some payloads in a shard of a stopped server, keeping all checksums valid."""
    tool = Path(os.environ.get("QDRANTD_ALTER_PAYLOADS", binary_path().parent / "src" / "shard" / "alter_payloads"))
    done = subprocess.run([tool, shard_directory], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0 and int(done.stdout) > 0, f"{done.stdout} {done.stderr}"


def kind_of(relative):
    """Returns the kind of a file, which is its path with numbers and UUIDs replaced by placeholders."""
    text = re.sub(r"[0-9a-f]{8}-[0-9a-f-]{27}", "<id>", str(relative))
    return re.sub(r"\d+", "#", text)


def files_by_kind(storage):
    """Returns {kind: [relative path]} for all files, including empty ones. The paths are sorted, so that a seed is reproducible."""
    found = {}
    for path in sorted(storage.rglob("*")):
        if path.is_file():
            relative = path.relative_to(storage)
            found.setdefault(kind_of(relative), []).append(relative)
    return found


def shard_directories(storage):
    """Returns the sorted relative paths of all shard directories."""
    return sorted(path.relative_to(storage) for path in storage.glob("collections/[0-9]*/[0-9]*") if path.is_dir())


class DirectoryCorruption:
    """Removes, empties, swaps or overwrites the directory of a shard or a collection."""

    METHODS = ["remove", "empty", "swap", "copy"]

    def __init__(self, rng, storage, number):
        self._storage = storage
        shards = shard_directories(storage)
        collections = sorted({directory.parent for directory in shards})
        self.method = self.METHODS[number % len(self.METHODS)]
        # Pick a shard in two out of three cases, and otherwise a whole collection.
        candidates = collections if rng.random() < 0.33 else shards
        self.kind = f"directory of a {'collection' if candidates is collections else 'shard'}: {self.method}"
        self.directory = rng.choice(candidates)
        self._other = rng.choice([directory for directory in candidates if directory != self.directory])
        self.touched = [self.directory / "any"]
        if self.method == "swap":
            self.touched.append(self._other / "any")

    def __str__(self):
        return f"{self.method} {self.directory} {self._other if self.method in ('swap', 'copy') else ''}"

    def apply(self):
        path, other = self._storage / self.directory, self._storage / self._other
        if self.method == "swap":
            temporary = path.with_name("swapping")
            path.rename(temporary)
            other.rename(path)
            temporary.rename(other)
            return
        shutil.rmtree(path)
        if self.method == "empty":
            path.mkdir()
        if self.method == "copy":
            shutil.copytree(other, path)

    def changes_nothing(self, _original):
        return False


class FileCorruption:
    """One file corruption. `apply` performs it, and `touched` lists the affected files."""

    def __init__(self, rng, storage, kind, kinds):
        self._rng = rng
        self._storage = storage
        self.kind = kind
        self.file = rng.choice(kinds[kind])
        others = [f for candidates in ([kinds[kind]] * 3 + list(kinds.values())) for f in candidates if f != self.file]
        self._other = rng.choice(others) if others else None
        self.method = rng.choice(["flip", "flip", "flip", "truncate", "truncate", "zero", "swap", "delete", "append", "replace"])
        if self._other is None and self.method in ("swap", "replace"):
            self.method = "flip"
        if (storage / self.file).stat().st_size == 0 and self.method in ("flip", "truncate", "zero"):
            self.method = "append"
        self.touched = [self.file]
        self.detail = ""

    def __str__(self):
        return f"{self.method} {self.file} {self.detail}"

    def apply(self):
        path = self._storage / self.file
        getattr(self, f"_{self.method}")(path)

    def changes_nothing(self, original):
        """Returns whether every touched file still has its original content, for example after swapping two identical files."""
        for relative in self.touched:
            now, before = self._storage / relative, original / relative
            if now.exists() != before.exists() or (now.exists() and now.read_bytes() != before.read_bytes()):
                return False
        return True

    def _flip(self, path):
        data = bytearray(path.read_bytes())
        position = self._rng.randrange(len(data))
        bit = self._rng.randrange(8)
        data[position] ^= 1 << bit
        path.write_bytes(data)
        self.detail = f"bit {bit} of byte {position} of {len(data)}"

    def _truncate(self, path):
        size = path.stat().st_size
        left = self._rng.choice([0, size // 2, max(0, size - 1), self._rng.randrange(size)])
        with open(path, "r+b") as file:
            file.truncate(left)
        self.detail = f"to {left} of {size}"

    def _zero(self, path):
        data = bytearray(path.read_bytes())
        start = self._rng.randrange(len(data)) // PAGE * PAGE
        end = min(len(data), start + PAGE)
        data[start:end] = b"\0" * (end - start)
        path.write_bytes(data)
        self.detail = f"bytes {start} to {end} of {len(data)}"

    def _swap(self, path):
        other = self._storage / self._other
        temporary = path.with_name(path.name + ".swapping")
        path.rename(temporary)
        other.rename(path)
        temporary.rename(other)
        self.touched.append(self._other)
        self.detail = f"with {self._other}"

    def _replace(self, path):
        shutil.copyfile(self._storage / self._other, path)
        self.detail = f"by a copy of {self._other}"

    def _delete(self, path):
        path.unlink()

    def _append(self, path):
        with open(path, "ab") as file:
            file.write(self._rng.randbytes(self._rng.choice([1, 7, 100, PAGE])))
