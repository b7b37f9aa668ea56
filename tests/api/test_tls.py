# SPDX-License-Identifier: Apache-2.0
"""TLS for the REST and gRPC APIs, and for outgoing requests to other servers."""

import socket
import ssl
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from qdrant_client import QdrantClient, models

from support.certificates import CertificateAuthority, KeyPair, TlsServer
from support.file_systems import directory_in_memory
from support.rest_client import NoResponse
from support.server_process import ServerProcess, StartFailed
from support.waiting import wait_until

ENABLE = {"QDRANT__SERVICE__ENABLE_TLS": "true"}


@pytest.fixture(scope="module")
def ca(tmp_path_factory: Any) -> CertificateAuthority:
    return CertificateAuthority(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def server_certificate(ca: CertificateAuthority) -> KeyPair:
    return ca.issue("server")


@pytest.fixture(scope="module")
def server(tmp_path_factory: Any, ca: CertificateAuthority, server_certificate: KeyPair) -> Iterator[TlsServer]:
    settings = ca.settings(server_certificate, QDRANT__TLS__CERT_TTL="1", QDRANT__SERVICE__HTTP_CLIENT_REQUEST_TIMEOUT_SEC="1", **ENABLE)
    with directory_in_memory(tmp_path_factory.mktemp("tls")) as directory:
        process = TlsServer(directory, ca.trusting(), settings=settings)
        try:
            yield process.start()
            # Shutdown must not wait for a client that never starts its handshake.
            with socket.create_connection((process.host, process.http_port)):
                assert process.stop(10) == 0
        finally:
            process.kill()


def handshake(server: ServerProcess, port: int, **options: Any) -> dict[str, Any]:
    """Connects to a port and returns the certificate's serial number, the negotiated ALPN protocol and the TLS version."""
    context = ssl.create_default_context(cafile=options["trusted"])
    context.set_alpn_protocols(options["protocols"])
    with socket.create_connection((server.host, port), 10) as plain, context.wrap_socket(plain, server_hostname="localhost") as connection:
        found = connection.getpeercert()
        assert found is not None
        return {"serial": found["serialNumber"], "protocol": connection.selected_alpn_protocol(), "version": connection.version()}


def test_official_client_works_over_rest_and_grpc(server: TlsServer, ca: CertificateAuthority) -> None:
    roots = ca.certificate.read_bytes()
    for grpc in (False, True):
        client = QdrantClient(host="localhost", port=server.http_port, grpc_port=server.grpc_port, https=True, prefer_grpc=grpc,
                              verify=str(ca.certificate), grpc_options={"root_certificates": roots}, check_compatibility=False)
        name = f"over_{'grpc' if grpc else 'rest'}"
        client.create_collection(name, vectors_config=models.VectorParams(size=300, distance=models.Distance.DOT))
        # Both the request and the response span several TLS records.
        points = [models.PointStruct(id=i, vector=[float(i)] * 300, payload={"text": "x" * 500}) for i in range(1, 200)]
        client.upsert(name, points, wait=True)
        found = client.query_points(name, query=[1.0] * 300, limit=150, with_vectors=True).points
        assert [point.id for point in found] == list(range(199, 49, -1)) and found[0].vector == [199.0] * 300
        client.close()


def test_negotiated_protocol_version_and_cipher(server: TlsServer, ca: CertificateAuthority) -> None:
    trusted = str(ca.certificate)
    rest = handshake(server, server.http_port, trusted=trusted, protocols=["h2", "http/1.1"])
    assert (rest["protocol"], rest["version"]) == ("http/1.1", "TLSv1.3")
    assert handshake(server, server.grpc_port, trusted=trusted, protocols=["h2"])["protocol"] == "h2"
    with pytest.raises(ssl.SSLError):
        handshake(server, server.http_port, trusted=trusted, protocols=["h2"])
    old = ca.trusting()
    old.maximum_version = ssl.TLSVersion.TLSv1_2
    with socket.create_connection((server.host, server.http_port), 10) as plain, old.wrap_socket(plain, server_hostname="localhost") as connection:
        cipher = connection.cipher()
        assert cipher is not None and cipher[0].startswith("ECDHE-ECDSA-")


def test_plaintext_gets_an_error_and_a_stalled_handshake_times_out(server: TlsServer) -> None:
    with socket.create_connection((server.host, server.http_port), 10) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        assert connection.recv(4096).startswith(b"HTTP/1.1 400 Bad Request\r\n")
    start = time.monotonic()
    with socket.create_connection((server.host, server.http_port), 10) as connection:
        connection.sendall(b"\x16\x03\x01\x02\x00\x01")
        assert connection.recv(4096) == b""
    assert 0.9 < time.monotonic() - start < 8
    assert server.client.get("/readyz").status == 200


def test_renewed_certificates_are_reloaded_without_a_restart(server: TlsServer, ca: CertificateAuthority, server_certificate: KeyPair) -> None:
    def serials() -> set[str]:
        trusted = str(ca.certificate)
        return {handshake(server, server.http_port, trusted=trusted, protocols=["http/1.1"])["serial"],
                handshake(server, server.grpc_port, trusted=trusted, protocols=["h2"])["serial"]}
    before = serials()
    assert len(before) == 1
    key = server_certificate.key.read_bytes()
    server_certificate.key.write_bytes(b"broken")
    wait_until(lambda: "certificate_reload_failed" in server.log_text(), "the invalid key is logged")
    assert serials() == before
    server_certificate.key.write_bytes(key)
    server_certificate.replace(ca.issue("renewed"))
    wait_until(lambda: len(found := serials()) == 1 and found != before, "REST and gRPC present the new certificate")
    assert server.client.get("/readyz").status == 200


def test_snapshot_download_verifies_the_server_certificate(server: TlsServer, new_server: Any) -> None:
    assert server.client.put("/collections/kept", {"vectors": {"size": 2, "distance": "Dot"}}).result
    name = server.client.post("/collections/kept/snapshots").result["name"]
    location = {"location": f"HTTPS://localhost:{server.http_port}/collections/kept/snapshots/{name}"}
    assert server.client.put("/collections/again/snapshots/recover", location).result is True
    untrusting = new_server().start()
    rejected = untrusting.client.put("/collections/again/snapshots/recover", location)
    assert "no CA of the system or of tls.ca_cert signed it" in rejected.error


def test_mutual_tls_requires_a_trusted_client_certificate(new_server: Any, ca: CertificateAuthority, server_certificate: KeyPair, tmp_path: Path) -> None:
    settings = ca.settings(server_certificate, QDRANT__SERVICE__VERIFY_HTTPS_CLIENT_CERTIFICATE="true", **ENABLE)
    strict = new_server(kind=TlsServer, tls=ca.trusting(ca.issue("client")), settings=settings).start()
    for client_certificate in (None, CertificateAuthority(tmp_path, "another").issue("stranger")):
        with pytest.raises(NoResponse):
            strict.client_with(ca.trusting(client_certificate)).get("/readyz")
    # For downloads, the server presents its own certificate as the client certificate.
    assert strict.client.put("/collections/kept", {"vectors": {"size": 2, "distance": "Dot"}}).result
    name = strict.client.post("/collections/kept/snapshots").result["name"]
    location = {"location": f"{strict.url}/collections/kept/snapshots/{name}"}
    assert strict.client.put("/collections/again/snapshots/recover", location).result is True


def test_an_intermediate_ca_is_a_trust_anchor(new_server: Any, ca: CertificateAuthority, server_certificate: KeyPair, tmp_path: Path) -> None:
    intermediate = CertificateAuthority(tmp_path, "intermediate", parent=ca)
    settings = intermediate.settings(server_certificate, QDRANT__SERVICE__VERIFY_HTTPS_CLIENT_CERTIFICATE="true", **ENABLE)
    strict = new_server(kind=TlsServer, tls=ca.trusting(intermediate.issue("client")), settings=settings).start()
    assert strict.client.get("/collections").status == 200
    # The root above the anchor is not trusted by implication.
    with pytest.raises(NoResponse):
        strict.client_with(ca.trusting(ca.issue("sibling"))).get("/readyz")


def test_startup_error_names_the_missing_certificate_or_key(new_server: Any, ca: CertificateAuthority, server_certificate: KeyPair) -> None:
    for variable, setting in (("QDRANT__TLS__CERT", "tls.cert"), ("QDRANT__TLS__KEY", "tls.key")):
        broken = new_server(settings={**ca.settings(server_certificate), **ENABLE, variable: "absent.pem"})
        with pytest.raises(StartFailed) as failed:
            broken.start()
        assert failed.value.exit_code == 1 and f"Error: {setting}: no file absent.pem" in str(failed.value)
