# SPDX-License-Identifier: Apache-2.0
"""A private Docker daemon with its own data directory and network namespace, so that the host's firewall and ports are untouched.

Requires root and the Debian packages docker.io, docker-compose and slirp4netns.
"""

import os
import subprocess
from pathlib import Path

from support.bare_root import AS_ROOT
from support.waiting import wait_until


class ContainerEngine:
    """`with ContainerEngine(directory) as engine: engine.run("docker", "images")`."""

    def __init__(self, directory):
        self.directory = Path(directory)
        # The path of a Unix socket must be short.
        self.socket = Path("/run") / f"qdrantd-test-{os.getpid()}.sock"
        # Use the packaged client. Another one earlier on PATH may need plugins to build images.
        self.environment = {**os.environ, "PATH": f"/usr/bin:{os.environ['PATH']}", "DOCKER_HOST": f"unix://{self.socket}"}
        self.processes = []

    def _start(self, *words):
        with open(self.directory / "engine.log", "ab") as log:
            self.processes.append(subprocess.Popen([*AS_ROOT, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT))

    def _pid(self):
        return (self.directory / "pid").read_text().strip()

    def _responds(self):
        assert self.processes[0].poll() is None, (self.directory / "engine.log").read_text()[-4000:]
        return subprocess.run([*AS_ROOT, "docker", "info"], env=self.environment, capture_output=True, check=False).returncode == 0

    def __enter__(self):
        self._start("unshare", "--net", "sh", "-c", 'ip link set lo up && exec dockerd "$@"', "sh", "--data-root", str(self.directory / "data"),
                    "--exec-root", str(self.directory / "run"), "--pidfile", str(self.directory / "pid"), "-H", f"unix://{self.socket}")
        try:
            wait_until(self._responds, "the container engine responds", 60, poll=0.2)
            # slirp4netns forwards the namespace's outbound traffic.
            self._start("slirp4netns", "--configure", "--mtu=65520", "--disable-host-loopback", self._pid(), "tap0")
            wait_until(lambda: "tap0" in self.inside("ip", "route", "show", "default"), "the engine has a default route", 30, poll=0.1)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.processes[0].poll() is None:
            subprocess.run([*AS_ROOT, "kill", self._pid()], check=True)
            self.processes[0].wait(60)
        for process in self.processes[1:]:
            subprocess.run([*AS_ROOT, "kill", str(process.pid)], check=True)
            process.wait(60)
        subprocess.run([*AS_ROOT, "rm", "-rf", "--one-file-system", str(self.directory / "data"), str(self.socket)], check=True)

    def run(self, *words):
        """Runs a command against this daemon and returns its output."""
        done = subprocess.run([*AS_ROOT, *map(str, words)], env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == 0, f"{' '.join(map(str, words))} ended with {done.returncode}:\n{done.stdout[-6000:]}"
        return done.stdout

    def inside(self, *words):
        """Runs a command in the daemon's network namespace, where published ports are reachable."""
        return self.run("nsenter", f"--net=/proc/{self._pid()}/ns/net", *words)
