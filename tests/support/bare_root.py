# SPDX-License-Identifier: Apache-2.0
"""A minimal Linux distribution in a directory. Commands run in it as in a container that shares the host's network.

Requires debootstrap, and root or passwordless sudo.
"""

import os
import subprocess
from pathlib import Path

AS_ROOT = [] if os.geteuid() == 0 else ["sudo", "-n", "--preserve-env"]
# Pass on the host's package index and proxy settings, so that pip works inside too.
INHERITED_VARIABLES = ("PIP_", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY")
DEBIAN = "http://deb.debian.org/debian"
UBUNTU = "http://archive.ubuntu.com/ubuntu"
UBUNTU_SUITES = {"jammy", "noble"}
CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")


class BareRoot:
    def __init__(self, directory):
        self.directory = Path(directory)

    @classmethod
    def make(cls, directory, suite):
        # All Ubuntu releases use the same script, and Debian's debootstrap does not know the newest ones by name.
        where = [UBUNTU, "/usr/share/debootstrap/scripts/gutsy"] if suite in UBUNTU_SUITES else [DEBIAN]
        done = subprocess.run([*AS_ROOT, "debootstrap", "--variant=minbase", suite, str(directory), *where], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"debootstrap {suite} failed: {done.stdout[-2000:]}{done.stderr}"
        return cls(directory)

    def copy(self, directory):
        subprocess.run([*AS_ROOT, "cp", "-a", "--reflink=auto", str(self.directory), str(directory)], check=True)
        return type(self)(directory)

    def remove(self):
        subprocess.run([*AS_ROOT, "rm", "-rf", "--one-file-system", str(self.directory)], check=True)

    def path(self, inside):
        return self.directory / str(inside).lstrip("/")

    def put(self, file, inside):
        """Copies a file from the host and returns its path inside the root."""
        destination = self.path(inside)
        subprocess.run([*AS_ROOT, "mkdir", "-p", str(destination.parent)], check=True)
        subprocess.run([*AS_ROOT, "cp", str(file), str(destination)], check=True)
        return str(inside)

    def trust(self):
        """Installs the host's CA certificates."""
        self.put(CERTIFICATES, CERTIFICATES)

    def prefix(self):
        """Returns the prefix that runs a command inside the root. All child processes exit with the command."""
        return [*AS_ROOT, "unshare", "--mount", "--pid", "--fork", "--kill-child", f"--mount-proc={self.directory}/proc", "chroot", str(self.directory)]

    def _environment(self, variables):
        inherited = {name: value for name, value in os.environ.items() if name.upper().startswith(INHERITED_VARIABLES) and name != "PIP_FIND_LINKS"}
        return {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive",
                **inherited, **(variables or {})}

    def run(self, *words, fails=False, environment=None):
        """Runs a command and returns its output. The command must succeed, or fail if `fails` is set."""
        done = subprocess.run([*self.prefix(), *map(str, words)], env=self._environment(environment), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        assert (done.returncode != 0) == fails, f"{' '.join(map(str, words))} ended with {done.returncode}:\n{done.stdout[-6000:]}"
        return done.stdout
