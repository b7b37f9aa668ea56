# SPDX-License-Identifier: Apache-2.0
"""Small file systems for power-loss and full-disk tests. They require root or passwordless sudo."""

import contextlib
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

_AS_ROOT = [] if os.geteuid() == 0 else ["sudo", "-n"]


def _run(*command):
    done = subprocess.run(_AS_ROOT + list(command), capture_output=True, text=True)
    assert done.returncode == 0, f"{' '.join(command)} failed, so this machine cannot run the test: {done.stderr}"


@contextlib.contextmanager
def mounted(directory, *arguments):
    """Mounts at `directory` with arguments of mount(8), and unmounts at the end."""
    directory = Path(directory)
    directory.mkdir(parents=True, exist_ok=True)
    _run("mount", *arguments, str(directory))
    try:
        if _AS_ROOT:
            _run("chown", f"{os.getuid()}:{os.getgid()}", str(directory))
        yield directory
    except BaseException:
        # A server of the failed test may still be using the mount, which then disappears when that server exits.
        _run("umount", "--lazy", str(directory))
        raise
    _run("umount", str(directory))


def tmpfs(directory, mib):
    return mounted(directory, "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs")


def make_ext4_image(path, mib):
    with open(path, "wb") as image:
        image.truncate(mib << 20)
    _run("mkfs.ext4", "-q", "-F", str(path))


def ext4(directory, image):
    """Mounts the image without periodic journal commits, so that only fsynced data reaches it."""
    return mounted(directory, "-o", "loop,commit=600", str(image))


def make_btrfs_image(path, mib):
    with open(path, "wb") as image:
        image.truncate(mib << 20)
    _run("mkfs.btrfs", "-q", "-f", "-d", "single", "-m", "single", str(path))


def btrfs(directory, image):
    return mounted(directory, "-o", "loop", str(image))


def make_quota(volume, mib):
    """Creates a subvolume with a quota, which the file system's free space does not reflect."""
    _run("btrfs", "quota", "enable", str(volume.parent))
    _run("btrfs", "subvolume", "create", str(volume))
    _run("btrfs", "qgroup", "limit", f"{mib}M", str(volume))


def copy_image(image, copy):
    """Copies the image in its current on-disk state, without the data that the mounted file system has not flushed."""
    # Another process's mount namespace may keep an earlier image of this name mounted. mount(8) would reuse that file system, with its old
    # content, unless the copy is a new file.
    Path(copy).unlink(missing_ok=True)
    subprocess.run(["cp", "--sparse=always", "--reflink=never", str(image), str(copy)], check=True)


@contextlib.contextmanager
def no_periodic_write_back():
    """Temporarily disables the kernel's periodic write-back of dirty pages, if permitted."""
    knob = Path("/proc/sys/vm/dirty_writeback_centisecs")
    before = knob.read_text()
    # If another test has disabled write-back, that test restores it. Restoring its zero here would leave write-back disabled.
    changed = os.access(knob, os.W_OK) and before.strip() != "0"
    if changed:
        knob.write_text("0")
    try:
        yield
    finally:
        if changed:
            knob.write_text(before)


def free_bytes(directory):
    return shutil.disk_usage(directory).free


class Filler:
    """A file that consumes free disk space until it is released."""

    def __init__(self, directory):
        self._path = Path(directory) / "filler"

    def leave(self, free):
        """Grows until at most `free` bytes are left."""
        with open(self._path, "ab") as file:
            while (excess := free_bytes(self._path.parent) - free) > 0:
                try:
                    file.write(b"\0" * min(excess, 1 << 20))
                    file.flush()
                except OSError:
                    with contextlib.suppress(OSError):
                        file.close()
                    return

    def release(self):
        self._path.unlink(missing_ok=True)


@contextlib.contextmanager
def directory_in_memory(fallback):
    """Yields a directory in RAM, for tests that do not depend on durability, or `fallback` if there is none."""
    shared = Path("/dev/shm")
    if not (shared.is_dir() and os.access(shared, os.W_OK) and free_bytes(shared) > 2 << 30):
        yield Path(fallback)
        return
    with tempfile.TemporaryDirectory(prefix="qdrantd-test-", dir=shared) as directory:
        yield Path(directory)
