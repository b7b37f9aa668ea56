# SPDX-License-Identifier: Apache-2.0
"""A real S3 server (SeaweedFS) on loopback, with one bucket. It verifies signatures, checksums and session tokens."""

import hashlib
import hmac
import http.client
import json
import os
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, quote, urlencode

from support.peer_process import reserve_port
from support.server_process import REPOSITORY
from support.waiting import wait_until

ACCESS_KEY, SECRET_KEY = "an-access-key", "a-secret-key"
INSTALLED = REPOSITORY / "build" / "seaweedfs"


def weed_path() -> str:
    found = shutil.which("weed", path=f"{INSTALLED / 'bin'}{os.pathsep}{os.environ['PATH']}")
    assert found, (f"the S3 tests need SeaweedFS: run `micromamba create -y -p {INSTALLED} -c conda-forge seaweedfs=4.18`, "
                   "or put its `weed` program on PATH")
    return found


def s3_settings(**values: str) -> dict[str, str]:
    """The environment variables for settings below `backups.s3`."""
    return {f"QDRANT__BACKUPS__S3__{name.upper()}": value for name, value in values.items()}


def signed_headers(method: str, host: str, target: str, body: bytes) -> dict[str, str]:
    """AWS Signature Version 4. `target` is an encoded path with an optional query."""
    path, _, query = target.partition("?")
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    scope = f"{now[:8]}/us-east-1/s3/aws4_request"
    headers = {"host": host, "x-amz-content-sha256": hashlib.sha256(body).hexdigest(), "x-amz-date": now}
    canonical = "\n".join([method, path, urlencode(sorted(parse_qsl(query, keep_blank_values=True)), quote_via=quote),
                           *(f"{name}:{value}" for name, value in headers.items()), "", ";".join(headers), headers["x-amz-content-sha256"]])
    signature = f"AWS4{SECRET_KEY}".encode()
    for part in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
        signature = hmac.digest(signature, part.encode(), "sha256")
    return {**headers, "authorization": f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope}, SignedHeaders={';'.join(headers)}, "
                                        f"Signature={signature.hex()}"}


class ObjectStore:
    """`settings` configures a server to store its backups here. `iam` is a SeaweedFS IAM configuration, which enables the STS endpoint."""

    host = "127.0.0.1"
    bucket = "backups"

    def __init__(self, directory: Path, iam: dict[str, Any] | None = None) -> None:
        self.port = reserve_port()
        self.url = f"http://{self.host}:{self.port}"
        data = directory / "object_store"
        data.mkdir()
        admin = {"name": "admin", "credentials": [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}], "actions": ["Admin"]}
        (data / "s3.json").write_text(json.dumps({"identities": [admin]}))
        options: dict[str, object] = {
            "dir": ".", "ip": self.host, "master.telemetry": "false", "master.volumeSizeLimitMB": 256, "volume.max": 32, "volume.minFreeSpace": 0,
            "filer.localSocket": "filer.sock", "s3": "true", "s3.config": "s3.json", "s3.domainName": "localhost", "s3.localSocket": "s3.sock",
            "s3.port": self.port, "s3.port.iceberg": 0}
        for name in ("master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"):
            options[name] = reserve_port()
        self._grpc_ports = [port for name, port in options.items() if name.endswith(".grpc")]
        if iam is not None:
            (data / "iam.json").write_text(json.dumps(iam))
            options["s3.iam.config"] = "iam.json"
        self._log_path = directory / "object_store.log"
        with self._log_path.open("wb") as log:
            self._process = subprocess.Popen([weed_path(), "-logtostderr", "server", *(f"-{name}={value}" for name, value in options.items())],
                                             cwd=data, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)
        try:
            wait_until(lambda: self.request("PUT", f"/{self.bucket}") in (200, 409), "the object store has a bucket", seconds=60, poll=0.1)
        except BaseException:
            self.stop()
            raise

    def request(self, method: str, path: str, body: bytes = b"") -> int:
        """Returns the HTTP status, or 0 if the store does not respond."""
        assert self._process.poll() is None, f"the object store exited\n{self._log_path.read_text()[-2000:]}"
        connection = http.client.HTTPConnection(self.host, self.port, timeout=30)
        try:
            connection.request(method, path, body=body, headers=signed_headers(method, f"{self.host}:{self.port}", path, body))
            return connection.getresponse().status
        except OSError:
            return 0
        finally:
            connection.close()

    def settings(self, prefix: str = "") -> dict[str, str]:
        return s3_settings(bucket=self.bucket, endpoint=self.url, prefix=prefix, access_key=ACCESS_KEY, secret_key=SECRET_KEY)

    def stop(self) -> None:
        self._process.kill()
        self._process.wait()
        # SeaweedFS has no option for the location of these sockets.
        for port in self._grpc_ports:
            for socket in Path("/tmp").glob(f"seaweedfs-*-grpc-{port}.sock"):
                socket.unlink()
