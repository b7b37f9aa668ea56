# SPDX-License-Identifier: Apache-2.0
"""A local server for tests and notebooks. It stops when the interpreter exits."""

from __future__ import annotations

import atexit
import os
import re
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from pathlib import Path
from types import TracebackType
from typing import TYPE_CHECKING, Any, Mapping, Optional, Union

from qdrantd import bound_process
from qdrantd.command import BINARY

if TYPE_CHECKING:
    from qdrant_client import QdrantClient

LISTENING = re.compile(r"Qdrant (HTTP|gRPC) listening on (\d+)")
LOG_LINES_IN_ERROR = 20


class StartFailed(RuntimeError):
    """The server exited or did not become ready in time. The message includes the last lines of its log."""


class Server:
    """A qdrantd server that listens on free local ports.

    with Server() as server:
        server.client().get_collections()

    The server starts in the constructor. It runs until `stop()` is called, the `with` block ends, or the interpreter exits or is killed.

    folder    Directory for data, snapshots and the log. The default is a temporary directory that is deleted when the server stops.
    api_key   API key that clients must send. `client()` sends it automatically.
    settings  Settings, named as in the configuration file: {"storage.durability": "os"}. The server does not inherit the QDRANT_*
              environment variables of this process or the configuration files in its working directory.
    """

    def __init__(self, folder: Optional[Union[str, "os.PathLike[str]"]] = None, *, api_key: Optional[str] = None,
                 settings: Optional[Mapping[str, object]] = None, start_timeout: float = 60.0) -> None:
        self._temporary: Optional[tempfile.TemporaryDirectory[str]] = None
        if folder is None:
            self._temporary = tempfile.TemporaryDirectory(prefix="qdrantd-")
            folder = self._temporary.name
        self.folder = Path(folder).resolve()
        self.folder.mkdir(parents=True, exist_ok=True)
        self.log_path = self.folder / "qdrantd.log"
        self.api_key = api_key
        self.http_port = 0
        self.grpc_port = 0
        self._process: Optional[subprocess.Popen[bytes]] = None
        self._owner_pid = os.getpid()
        atexit.register(self.stop)
        try:
            self._start({**(settings or {}), **({"service.api_key": api_key} if api_key else {})})
            self._wait_until_ready(time.monotonic() + start_timeout)
        except BaseException:
            self.stop()
            raise

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.http_port}"

    def client(self, **options: Any) -> "QdrantClient":
        """Returns a new `qdrant_client.QdrantClient` for this server. `options` are passed to its constructor."""
        try:
            from qdrant_client import QdrantClient
        except ImportError as missing:
            raise ImportError("Server.client() requires the qdrant-client package: pip install qdrant-client") from missing
        return QdrantClient(**{"url": self.url, "grpc_port": self.grpc_port, "api_key": self.api_key, **options})

    def stop(self, timeout: float = 60.0) -> None:
        """Stops the server with SIGTERM, and kills it after `timeout` seconds. Does nothing if the server has already stopped."""
        if os.getpid() != self._owner_pid:
            return  # A forked child must not stop its parent's server.
        atexit.unregister(self.stop)
        if self._process is not None:
            self._process.terminate()
            try:
                self._process.wait(timeout)
            except subprocess.TimeoutExpired:
                self._process.kill()
                self._process.wait()
        if self._temporary is not None:
            self._temporary.cleanup()

    def __enter__(self) -> "Server":
        return self

    def __exit__(self, kind: Optional[type[BaseException]], error: Optional[BaseException], trace: Optional[TracebackType]) -> None:
        self.stop()

    def _start(self, settings: Mapping[str, object]) -> None:
        environment = {name: value for name, value in os.environ.items() if not name.upper().startswith("QDRANT_")}
        # With port 0, the server picks a free port and logs it.
        for name, value in {"service.host": "127.0.0.1", "service.http_port": 0, "service.grpc_port": 0,
                            "storage.storage_path": self.folder / "storage", "storage.snapshots_path": self.folder / "snapshots",
                            **settings}.items():
            text = str(value).lower() if isinstance(value, bool) else str(value)
            environment["QDRANT__" + name.upper().replace(".", "__")] = text
        self._log_start = self.log_path.stat().st_size if self.log_path.exists() else 0
        started = threading.Event()
        failure: list[OSError] = []

        # The kernel terminates the server when the thread that started it exits, so that thread must live as long as the server.
        def run_server() -> None:
            try:
                with open(self.log_path, "ab") as log:
                    self._process = subprocess.Popen(
                        [sys.executable, "-I", "-S", bound_process.__file__, str(os.getpid()), str(BINARY)], cwd=self.folder, env=environment,
                        stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)
            except OSError as error:
                failure.append(error)
            finally:
                started.set()
            if self._process is not None:
                self._process.wait()
        threading.Thread(target=run_server, name="qdrantd", daemon=True).start()
        started.wait()
        if failure:
            raise StartFailed(f"cannot start {BINARY}: {failure[0]}") from failure[0]

    def _read_log(self) -> str:
        with open(self.log_path, "rb") as file:
            file.seek(self._log_start)
            return file.read().decode(errors="replace")

    def _wait_until_ready(self, deadline: float) -> None:
        """Waits until the server has logged its ports and /readyz succeeds."""
        assert self._process is not None
        while not self._ready():
            code = self._process.poll()
            if code is not None or time.monotonic() > deadline:
                reason = "did not become ready in time" if code is None else f"exited with status {code}"
                lines = self._read_log().splitlines()[-LOG_LINES_IN_ERROR:]
                raise StartFailed("\n".join([f"the server {reason}; the end of its log:", *lines]))
            time.sleep(0.01)

    def _ready(self) -> bool:
        ports = {kind: int(port) for kind, port in LISTENING.findall(self._read_log())}
        if len(ports) < 2:
            return False
        self.http_port, self.grpc_port = ports["HTTP"], ports["gRPC"]
        try:
            # Bypass any proxy that is configured in the environment.
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{self.url}/readyz", timeout=5) as response:
                return bool(response.status == 200)
        except OSError:
            return False
