# SPDX-License-Identifier: Apache-2.0
"""A root file system booted with systemd in its own network namespace, so that services can use their default ports.

Requires the package systemd-container.
"""

import subprocess
import tempfile
from pathlib import Path

from support.bare_root import AS_ROOT
from support.waiting import wait_until


class BootedRoot:
    """`with BootedRoot(root) as machine: machine.run("systemctl", "status")`."""

    def __init__(self, root):
        self.root = root
        self.leader = None
        self.console = tempfile.NamedTemporaryFile(prefix="console-", suffix=".log")
        self.process = None

    def __enter__(self):
        self.process = subprocess.Popen(
            [*AS_ROOT, "systemd-nspawn", "--register=no", "--keep-unit", "--private-network", "--quiet", "-D", str(self.root.directory), "--boot"],
            stdin=subprocess.DEVNULL, stdout=self.console, stderr=subprocess.STDOUT)
        try:
            wait_until(self._booted, self.log, 60, poll=0.2)
        except BaseException:
            self.__exit__()
            raise
        return self

    def log(self):
        return Path(self.console.name).read_text(errors="replace")[-4000:]

    def _booted(self):
        assert self.process.poll() is None, f"systemd-nspawn ended with {self.process.returncode}: {self.log()}"
        found = subprocess.run(["pgrep", "-x", "systemd", "--parent", str(self._nspawn())], capture_output=True, text=True, check=False).stdout.split()
        if not found:
            return False
        self.leader = found[0]
        # "degraded" means that an unrelated unit failed to start.
        return self._run("systemctl", "is-system-running").stdout.strip() in ("running", "degraded")

    def _nspawn(self):
        """Returns the PID of systemd-nspawn, which is a child of sudo if sudo is used."""
        if not AS_ROOT:
            return self.process.pid
        return subprocess.run(["pgrep", "--parent", str(self.process.pid)], capture_output=True, text=True, check=False).stdout.split()[0]

    def _run(self, *words):
        return subprocess.run([*AS_ROOT, "nsenter", "--all", "--target", self.leader, "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                               "DEBIAN_FRONTEND=noninteractive", *map(str, words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)

    def run(self, *words, fails=False):
        done = self._run(*words)
        assert (done.returncode != 0) == fails, f"{' '.join(map(str, words))} ended with {done.returncode}:\n{done.stdout[-6000:]}"
        return done.stdout

    def __exit__(self, *_):
        if self.process.poll() is None:
            if self.leader:
                self._run("systemctl", "poweroff")
            else:
                subprocess.run([*AS_ROOT, "kill", str(self._nspawn())], check=False)
            self.process.wait(60)
        self.console.close()
