# SPDX-License-Identifier: Apache-2.0
"""The peer-to-peer port: its listen address, TLS and authentication."""

from pathlib import Path
from typing import Any

import grpc
import pytest

from support.certificates import CertificateAuthority
from support.peer_process import PeerProcess
from support.server_process import StartFailed
from support.waiting import wait_until

SHORT_BOOTSTRAP_TIMEOUT = {"QDRANT__CLUSTER__CONSENSUS__BOOTSTRAP_TIMEOUT_SEC": "2"}
TLS = "QDRANT__CLUSTER__P2P__ENABLE_TLS"


def listening(table: str, port: int) -> list[str]:
    """Returns the addresses that listen on the port, in the format of /proc/net."""
    lines = [line.split() for line in Path(f"/proc/net/{table}").read_text().splitlines()[1:]]
    endpoints = [line[1].split(":") for line in lines if line[3] == "0A"]
    return [address for address, found in endpoints if int(found, 16) == port]


def test_each_port_listens_on_its_configured_address(new_peer: Any) -> None:
    settings = {"QDRANT__SERVICE__HOST": "0.0.0.0", "QDRANT__CLUSTER__P2P__HOST": "127.0.0.1"}
    for peer, p2p in ((new_peer(settings={"QDRANT__SERVICE__HOST": "0.0.0.0"}), "00000000"), (new_peer(settings=settings), "0100007F")):
        peer.start()
        for port, address in ((peer.http_port, "00000000"), (peer.grpc_port, "00000000"), (peer.p2p_port, p2p)):
            assert listening("tcp", port) == [address]
            assert listening("tcp6", port) == [], "0.0.0.0 must mean IPv4 only"
        peer.stop()


def test_peers_authenticate_each_other_with_mutual_tls(new_cluster: Any, new_peer: Any, tmp_path: Path) -> None:
    ca = CertificateAuthority(tmp_path)
    cluster = new_cluster(2, settings=ca.settings(ca.issue("peer"), **{TLS: "true"}))
    body = {"vectors": {"size": 2, "distance": "Dot"}, "replication_factor": 2}
    assert cluster[0].client.put("/collections/c", body).result is True
    for i, peer in enumerate(cluster):
        assert peer.client.put("/collections/c/points", {"points": [{"id": i, "vector": [1, 1]}]}, wait=True).status == 200
    for peer in cluster:
        assert peer.client.post("/collections/c/points/count", {"exact": True}).result == {"count": 2}
    # A peer's URI may use either the http or the https scheme.
    third = cluster.add()
    third.uri = third.uri.replace("http:", "https:")
    third.start()
    cluster.wait_formed()
    assert third.uri in {peer["uri"] for peer in cluster[0].cluster()["peers"].values()}
    another = CertificateAuthority(tmp_path, "another")
    for settings in ({}, another.settings(another.issue("untrusted"), **{TLS: "true"})):
        untrusted = new_peer(PeerProcess, bootstrap=[cluster[0].uri], settings={**settings, **SHORT_BOOTSTRAP_TIMEOUT})
        with pytest.raises(StartFailed) as rejected:
            untrusted.start(30)
        assert rejected.value.exit_code == 101


def test_a_peer_checks_its_own_certificate(new_peer: Any, tmp_path: Path) -> None:
    ca = CertificateAuthority(tmp_path)
    misnamed = ca.settings(ca.issue("misnamed", hosts="DNS:other.invalid"), **{TLS: "true"})
    server_only = ca.settings(ca.issue("server_only", usage="serverAuth"), **{TLS: "true"})
    first = new_peer(settings=ca.settings(ca.issue("peer"), **{TLS: "true"})).start()
    assert "peer_certificate_unsuitable" not in first.log_text()
    for settings, problem in ((misnamed, "but other peers connect to 127.0.0.1"), (server_only, "does not permit clientAuth")):
        with pytest.raises(StartFailed, match=problem) as rejected:
            new_peer(bootstrap=[first.uri], settings=settings).start()
        assert rejected.value.exit_code == 101
    assert len(first.cluster()["peers"]) == 1

    # An existing member still starts.
    assert first.stop() == 0
    first.settings.update(misnamed)
    first.start()
    wait_until(lambda: "but other peers connect to 127.0.0.1" in first.log_text(), "the log names the problem")


def test_connections_between_followers_use_a_renewed_certificate(new_cluster: Any, tmp_path: Path) -> None:
    old, new = CertificateAuthority(tmp_path, "old"), CertificateAuthority(tmp_path, "new")
    both = tmp_path / "both.pem"
    both.write_text(old.certificate.read_text() + new.certificate.read_text())
    pair = old.issue("peer")
    cluster = new_cluster(3, settings=old.settings(pair, QDRANT__TLS__CA_CERT=str(both), QDRANT__TLS__CERT_TTL="1", **{TLS: "true"}))
    observer, restarted = cluster.followers()

    def unreachable() -> bool:
        return any(finding["kind"] == "peer_unreachable" for finding in observer.client.get("/cluster/health").result["findings"])

    restarted.kill()
    wait_until(unreachable, "the follower notices the outage", poll=0.1)
    pair.replace(new.issue("renewed"))
    wait_until(lambda: all("certificate_renewed" in peer.log_text() for peer in cluster.running()), "the peers load the new certificate")
    # The restarted peer rejects the old certificate, as it would after its expiry.
    restarted.settings["QDRANT__TLS__CA_CERT"] = str(new.certificate)
    restarted.start()
    wait_until(lambda: not unreachable(), "the follower reaches the restarted peer", poll=0.1)


def peak_bytes(peer: PeerProcess) -> int:
    """Returns the peak resident memory of the process."""
    status = Path(f"/proc/{peer.process.pid}/status").read_text()
    return int(next(line.split()[1] for line in status.splitlines() if line.startswith("VmHWM"))) * 1024


def test_unauthenticated_calls_are_rejected_before_their_message_is_read(new_peer: Any) -> None:
    peer = new_peer(settings={"QDRANT__SERVICE__API_KEY": "a-key"})
    peer.start()
    message = b"\x1a" + b"\x80\x80\x80\x0f" + bytes(15 * 2097152)  # the field `uri`, with 30 MiB
    raw_bytes = {"request_serializer": bytes, "response_deserializer": bytes}
    with grpc.insecure_channel(f"{peer.host}:{peer.p2p_port}", options=[("grpc.max_send_message_length", -1)]) as channel:
        grpc.channel_ready_future(channel).result(30)
        before = peak_bytes(peer)
        for name in ("Join", "Announce", "Report", "WaitApplied", "Unknown"):
            call = channel.unary_unary(f"/qdrantd.internal.Peers/{name}", **raw_bytes)
            rejections = [call.future(message, timeout=60).exception() for _ in range(3)]
            expected = grpc.StatusCode.UNIMPLEMENTED if name == "Unknown" else grpc.StatusCode.UNAUTHENTICATED
            assert {rejection.code() for rejection in rejections} == {expected}, rejections
        for path in ("Peers/Messages", "Calls/Exchange"):
            rejection = channel.stream_stream(f"/qdrantd.internal.{path}", **raw_bytes)(iter([message]), timeout=60).exception()
            assert rejection.code() == grpc.StatusCode.UNAUTHENTICATED, rejection
        assert peak_bytes(peer) - before < len(message), "the server must not buffer any of the messages"
