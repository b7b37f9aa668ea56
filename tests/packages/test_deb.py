# SPDX-License-Identifier: Apache-2.0
"""The Debian package on a minimal Debian system with systemd: installation, upgrade, removal and purge."""

import subprocess

import pytest

from support.booted_root import BootedRoot
from support.curl_client import CurlClient
from support.waiting import wait_until

UPSERT = {"points": [{"id": 1, "vector": [0.1, 0.9], "payload": {"name": "one"}}, {"id": 2, "vector": [0.9, 0.1]}]}


class Service(CurlClient):
    """The qdrantd service as a local user sees it, through systemctl and curl."""

    def __init__(self, machine):
        super().__init__(machine.run)

    def property(self, name):
        return self.run("systemctl", "show", "--value", "-p", name, "qdrantd").strip()

    def wait_ready(self):
        wait_until(self.ready, lambda: self.run("journalctl", "--no-pager", "-u", "qdrantd"), 30, poll=0.1)

    def nearest(self):
        return self.request("POST", "/collections/first/points/query", {"query": [0.2, 0.8], "limit": 1})["points"][0]["id"]


@pytest.mark.deep
def test_install_upgrade_remove_and_purge(new_package, bare_root, print_result, stopwatch):
    root = bare_root("bookworm")
    older, newer = (root.put(new_package("deb", version), f"/packages/{version}.deb") for version in ("0.0.1", "0.0.2"))
    elapsed = stopwatch()
    root.run("apt-get", "update")
    root.run("apt-get", "install", "-y", "--no-install-recommends", "systemd-sysv", "curl")
    # systemd is not running yet, so the installation must not try to start the service.
    root.run("apt-get", "install", "-y", "--no-install-recommends", older)
    print_result(f"the package is installed on minimal Debian after {elapsed()}")
    assert root.run("stat", "-c", "%U %a", "/var/lib/qdrantd").split() == ["qdrantd", "750"]
    assert root.run("stat", "-c", "%U %G %a", "/etc/qdrantd/config.yaml", "/etc/qdrantd/environment").splitlines() == [
        "root qdrantd 640", "root root 600"]

    with BootedRoot(root) as machine:
        service = Service(machine)
        service.wait_ready()
        print_result(f"the system has booted and the service is ready after {elapsed()}")
        assert service.property("User") == "qdrantd"
        assert "mincore" in service.property("SystemCallFilter").split()
        listening = machine.run("cat", "/proc/net/tcp")
        assert f"0100007F:{6333:04X}" in listening and f"00000000:{6333:04X}" not in listening, "the server must listen on localhost only"
        service.request("PUT", "/collections/first", {"vectors": {"size": 2, "distance": "Cosine"}})
        service.request("PUT", "/collections/first/points?wait=true", UPSERT)
        assert service.request("POST", "/collections/first/snapshots")["size"] > 0
        assert service.nearest() == 1

        machine.run("sed", "-i", "s/^log_level: INFO/log_level: WARN/", "/etc/qdrantd/config.yaml")
        before = service.property("MainPID")
        machine.run("dpkg", "-i", newer)
        service.wait_ready()
        assert service.property("MainPID") != before, "the old version still runs"
        assert "log_level: WARN" in machine.run("cat", "/etc/qdrantd/config.yaml")
        assert service.nearest() == 1

        # systemd restarts the service after a crash.
        machine.run("systemctl", "kill", "-s", "KILL", "qdrantd")
        wait_until(lambda: service.property("NRestarts") == "1", "systemd restarts the service", 30, poll=0.1)
        service.wait_ready()
        assert service.nearest() == 1

        machine.run("apt-get", "remove", "-y", "qdrantd")
        assert service.property("ActiveState") == "inactive"
        assert machine.run("ls", "/var/lib/qdrantd/storage") and "WARN" in machine.run("cat", "/etc/qdrantd/config.yaml")
        machine.run("dpkg", "-i", newer)
        service.wait_ready()
        assert service.nearest() == 1

        machine.run("apt-get", "purge", "-y", "qdrantd")
        machine.run("test", "-e", "/var/lib/qdrantd", "-o", "-e", "/etc/qdrantd", fails=True)
        machine.run("getent", "passwd", "qdrantd", fails=True)


@pytest.mark.deep
def test_lintian_reports_no_errors(new_package):
    result = subprocess.run(["lintian", "--allow-root", "--fail-on", "error", new_package("deb", "0.0.2")], capture_output=True, text=True,
                            check=False)
    assert result.returncode == 0, result.stdout + result.stderr
