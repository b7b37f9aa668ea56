# SPDX-License-Identifier: Apache-2.0
"""Runs the server binary in its own directory, on free ports.

QDRANTD_BINARY names the binary (default: build/release/qdrantd in this repository).
"""

import os
import re
import signal
import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

from support.rest_client import NoResponse, RestClient
from support.waiting import SLOWDOWN, wait_until

REPOSITORY = Path(__file__).resolve().parents[2]
# Limits on the server's memory are multiplied by this, because sanitizers keep shadow memory and do not reuse what was freed.
MEMORY_FACTOR = int(os.environ.get("QDRANTD_TEST_MEMORY_FACTOR", "1"))
SANITIZER_REPORT = re.compile(
    r"ERROR: AddressSanitizer|ERROR: LeakSanitizer|WARNING: ThreadSanitizer|runtime error:")


class StartFailed(AssertionError):
    """The process exited or did not become ready in time. `exit_code` is None if it was still running."""

    def __init__(self, text, exit_code):
        super().__init__(text)
        self.exit_code = exit_code


def binary_path():
    path = Path(os.environ.get("QDRANTD_BINARY", REPOSITORY / "build" / "release" / "qdrantd"))
    if not path.is_file():
        raise AssertionError(f"no server binary at {path}: build it, or set QDRANTD_BINARY")
    return path.resolve()


_allocated_ports: set[int] = set()


def free_port():
    """Returns a free port. No port is returned twice, because its server may not have bound it yet."""
    while True:
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        if port not in _allocated_ports:
            _allocated_ports.add(port)
            return port


class ServerProcess:
    """A server that can be started, stopped, killed and restarted on the same data.

    `storage` is its data directory, `settings` are additional environment variables and `arguments` are command-line arguments. `prefix` is
    a wrapper command, such as one that enters a network namespace.
    """

    host = "127.0.0.1"
    prefix: Sequence[str] = ()
    binary: str | None = None  # overrides QDRANTD_BINARY

    def __init__(self, directory, storage=None, durability=None, settings=None, arguments=()):
        self.directory = Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.storage = Path(storage) if storage else self.directory / "storage"
        self.durability = durability
        self.settings = dict(settings or {})
        self.arguments = list(arguments)
        self.log_path = self.directory / "server.log"
        self.http_port = None
        self.grpc_port = None
        self.process = None
        self.client = None

    # -- life cycle ---------------------------------------------------------------------------

    def launch(self):
        """Starts the process without waiting for it to become ready."""
        assert self.process is None, "already running"
        self.http_port = self.choose_http_port()
        self.grpc_port = free_port()
        environment = {k: v for k, v in os.environ.items() if not k.upper().startswith("QDRANT__")}
        environment.update({
            "QDRANT__SERVICE__HOST": self.host,
            "QDRANT__SERVICE__HTTP_PORT": str(self.http_port),
            "QDRANT__SERVICE__GRPC_PORT": str(self.grpc_port),
            "QDRANT__STORAGE__STORAGE_PATH": str(self.storage),
            "QDRANT__STORAGE__SNAPSHOTS_PATH": str(self.directory / "snapshots"),
            "QDRANT__TELEMETRY_DISABLED": "true",
        })
        if self.durability:
            environment["QDRANT__STORAGE__DURABILITY"] = self.durability
        environment.update(self.settings)
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [*self.prefix, str(self.binary or binary_path()), *self.arguments], cwd=self.directory, env=environment, stdin=subprocess.DEVNULL,
                stdout=log, stderr=subprocess.STDOUT)
        self.client = RestClient(self.host, self.http_port)
        return self

    def choose_http_port(self):
        return free_port()

    def wait_ready(self, seconds=60.0):
        def ready():
            if self.process.poll() is not None:
                code = self.process.returncode
                self._forget()
                raise StartFailed(f"the server exited with {code} while starting\n{self.log_tail()}", code)
            try:
                return self.client.get("/readyz").status == 200
            except NoResponse:
                return False
        try:
            wait_until(ready, f"/readyz of {self.directory}", seconds, poll=0.005)
        except StartFailed:
            raise
        except AssertionError as timeout:
            raise StartFailed(f"{timeout}\n{self.log_tail()}", None) from timeout
        return self

    def start(self, seconds=60.0):
        return self.launch().wait_ready(seconds)

    def kill(self):
        """Sends SIGKILL and reaps the process."""
        if self.process is not None:
            self.process.send_signal(signal.SIGKILL)
            self.process.wait()
            self._forget()

    def request_stop(self):
        """Sends SIGTERM without waiting."""
        self.process.send_signal(signal.SIGTERM)

    def stop(self, seconds=30.0):
        """Sends SIGTERM and returns the exit code. Fails if the server does not exit in time."""
        if self.process is None:
            return None
        self.client.close()
        self.process.send_signal(signal.SIGTERM)
        try:
            code = self.process.wait(seconds * SLOWDOWN)
        except subprocess.TimeoutExpired as timeout:
            self.kill()
            raise AssertionError(f"the server did not exit on SIGTERM\n{self.log_tail()}") from timeout
        self._forget()
        return code

    def wait_exit(self, seconds=60.0):
        """Waits for the process to exit on its own and returns its exit code."""
        try:
            code = self.process.wait(seconds * SLOWDOWN)
        except subprocess.TimeoutExpired as timeout:
            raise AssertionError(f"the server did not exit on its own\n{self.log_tail()}") from timeout
        self._forget()
        return code

    def _forget(self):
        if self.client is not None:
            self.client.close()
        self.process = None

    # -- inspection ---------------------------------------------------------------------------

    @property
    def url(self):
        return f"http://{self.host}:{self.http_port}"

    def running(self):
        return self.process is not None and self.process.poll() is None

    def assert_running(self):
        assert self.process is not None, "the server was not started"
        code = self.process.poll()
        assert code is None, f"the server exited with {code}\n{self.log_tail()}"

    def resident_bytes(self):
        return self._memory("VmRSS:")

    def begin_peak(self):
        """Resets the peak that peak_bytes() reports."""
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def peak_bytes(self):
        """Returns the peak resident memory."""
        return self._memory("VmHWM:")

    def _memory(self, name):
        for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith(name):
                return int(line.split()[1]) * 1024
        raise AssertionError(f"the server's /proc status has no {name}")

    def cpu_seconds(self):
        """Returns the CPU time so far with nanosecond resolution, including that of exited threads."""
        return time.clock_gettime((~self.process.pid << 3) | 2)  # the clock id from clock_getcpuclockid(3)

    def open_descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def log_text(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def log_tail(self, lines=60):
        return "\n".join(["--- server log (end) ---"] + self.log_text().splitlines()[-lines:])

    def assert_no_sanitizer_report(self):
        found = SANITIZER_REPORT.search(self.log_text())
        assert not found, f"sanitizer report\n{self.log_tail(200)}"
