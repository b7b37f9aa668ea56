# SPDX-License-Identifier: Apache-2.0
"""Certificates for tests, made by the program openssl as docs/security.md shows it, and servers that use them."""

import ssl
import subprocess
from pathlib import Path
from typing import Any, Self

from support.rest_client import RestClient
from support.server_process import ServerProcess

_NEW_KEY = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2")


class Pair:
    """A certificate and its key."""

    def __init__(self, folder: Path, name: str) -> None:
        self.certificate = folder / f"{name}.pem"
        self.key = folder / f"{name}.key"

    def replace(self, other: "Pair") -> None:
        """Puts another one in its place, as a program does that renews certificates."""
        for mine, its in ((self.certificate, other.certificate), (self.key, other.key)):
            fresh = mine.with_suffix(".new")
            fresh.write_bytes(its.read_bytes())
            fresh.rename(mine)


class Authority(Pair):
    """Signs certificates for servers, peers and clients on this machine."""

    def __init__(self, folder: Path, name: str = "authority", parent: "Authority | None" = None) -> None:
        """With a parent, this is an intermediate CA."""
        super().__init__(folder, name)
        self._folder = folder
        self._make(self, name, *(parent.signing_options() if parent else ()))

    def signing_options(self) -> tuple[str, ...]:
        return "-CA", str(self.certificate), "-CAkey", str(self.key)

    def issue(self, name: str, hosts: str = "DNS:localhost,IP:127.0.0.1", usage: str | None = None) -> Pair:
        made = Pair(self._folder, name)
        self._make(made, name, *self.signing_options(), "-addext", "basicConstraints=critical,CA:FALSE",
                   "-addext", f"subjectAltName={hosts}", *(("-addext", f"extendedKeyUsage={usage}") if usage else ()))
        return made

    @staticmethod
    def _make(pair: Pair, name: str, *more: str) -> None:
        subprocess.run([*_NEW_KEY, "-subj", f"/CN={name}", "-keyout", str(pair.key), "-out", str(pair.certificate), *more],
                       check=True, capture_output=True)

    def settings(self, pair: Pair, **more: str) -> dict[str, str]:
        """Environment of a server that has the pair and believes this authority."""
        return {"QDRANT__TLS__CERT": str(pair.certificate), "QDRANT__TLS__KEY": str(pair.key),
                "QDRANT__TLS__CA_CERT": str(self.certificate), **more}

    def trusting(self, shown: Pair | None = None) -> ssl.SSLContext:
        """Of a client that believes this authority, and shows a certificate."""
        context = ssl.create_default_context(cafile=str(self.certificate))
        if shown is not None:
            context.load_cert_chain(str(shown.certificate), str(shown.key))
        return context


class TlsServer(ServerProcess):
    """Speaks HTTPS; `tls` is how the tests' own client reaches it."""

    def __init__(self, folder: Path, tls: ssl.SSLContext, **options: Any) -> None:
        super().__init__(folder, **options)
        self._tls = tls

    def launch(self) -> Self:
        super().launch()
        self.client = self.client_with(self._tls)
        return self

    def client_with(self, tls: ssl.SSLContext) -> RestClient:
        return RestClient(self.host, self.http_port, tls=tls)

    @property
    def url(self) -> str:
        return f"https://{self.host}:{self.http_port}"
