# SPDX-License-Identifier: Apache-2.0
"""Test certificates, generated with openssl as in docs/operations/security.md, and servers that use them."""

import ssl
import subprocess
from pathlib import Path
from typing import Any, Self

from support.rest_client import RestClient
from support.server_process import ServerProcess

_NEW_KEY = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2")


class KeyPair:
    """A certificate and its key."""

    def __init__(self, directory: Path, name: str) -> None:
        self.certificate = directory / f"{name}.pem"
        self.key = directory / f"{name}.key"

    def replace(self, other: "KeyPair") -> None:
        """Replaces the files with those of `other` by renaming, as a certificate renewal tool does."""
        for target, source in ((self.certificate, other.certificate), (self.key, other.key)):
            temporary = target.with_suffix(".new")
            temporary.write_bytes(source.read_bytes())
            temporary.rename(target)


class CertificateAuthority(KeyPair):
    """A certificate authority (CA) that signs certificates for local servers, peers and clients."""

    def __init__(self, directory: Path, name: str = "ca", parent: "CertificateAuthority | None" = None) -> None:
        """With a parent, this is an intermediate CA."""
        super().__init__(directory, name)
        self._directory = directory
        self._make(self, name, *(parent.signing_options() if parent else ()))

    def signing_options(self) -> tuple[str, ...]:
        return "-CA", str(self.certificate), "-CAkey", str(self.key)

    def issue(self, name: str, hosts: str = "DNS:localhost,IP:127.0.0.1", usage: str | None = None) -> KeyPair:
        pair = KeyPair(self._directory, name)
        self._make(pair, name, *self.signing_options(), "-addext", "basicConstraints=critical,CA:FALSE",
                   "-addext", f"subjectAltName={hosts}", *(("-addext", f"extendedKeyUsage={usage}") if usage else ()))
        return pair

    @staticmethod
    def _make(pair: KeyPair, name: str, *more: str) -> None:
        subprocess.run([*_NEW_KEY, "-subj", f"/CN={name}", "-keyout", str(pair.key), "-out", str(pair.certificate), *more],
                       check=True, capture_output=True)

    def settings(self, pair: KeyPair, **more: str) -> dict[str, str]:
        """Returns the environment of a server that presents `pair` and trusts this CA."""
        return {"QDRANT__TLS__CERT": str(pair.certificate), "QDRANT__TLS__KEY": str(pair.key),
                "QDRANT__TLS__CA_CERT": str(self.certificate), **more}

    def trusting(self, presented: KeyPair | None = None) -> ssl.SSLContext:
        """Returns the TLS context of a client that trusts this CA and optionally presents a client certificate."""
        context = ssl.create_default_context(cafile=str(self.certificate))
        if presented is not None:
            context.load_cert_chain(str(presented.certificate), str(presented.key))
        return context


class TlsServer(ServerProcess):
    """A server that serves HTTPS. `tls` is the context with which the test's client connects."""

    def __init__(self, directory: Path, tls: ssl.SSLContext, **options: Any) -> None:
        super().__init__(directory, **options)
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
