# SPDX-License-Identifier: Apache-2.0
"""The Linux archive runs from any directory with its bundled libraries, on every supported distribution."""

import re
import subprocess

import pytest

POINTS = {"points": [{"id": 1, "vector": [0.1, 0.9], "payload": {"name": "one"}}, {"id": 2, "vector": [0.9, 0.1]}]}


def assert_stores_and_searches(server):
    assert server.client.put("/collections/first", {"vectors": {"size": 2, "distance": "Cosine"}}).result is True
    assert server.client.put("/collections/first/points?wait=true", POINTS).result["status"] == "completed"
    hits = server.client.post("/collections/first/points/query", {"query": [0.2, 0.8], "limit": 1}).result["points"]
    assert [hit["id"] for hit in hits] == [1]


def test_runs_from_any_directory(new_package, new_server, tmp_path):
    destination = tmp_path / "a directory"
    destination.mkdir()
    subprocess.run(["tar", "-C", destination, "-xf", new_package("archive")], check=True)
    unpacked, = destination.iterdir()
    loaded = subprocess.run(["ldd", unpacked / "bin" / "qdrantd"], capture_output=True, text=True, check=True).stdout
    outside = {name for name, path in re.findall(r"(\S+) => (/.+) \(", loaded) if not path.startswith(str(destination))}
    assert outside == {"libc.so.6", "libm.so.6", "libresolv.so.2", "libstdc++.so.6", "libgcc_s.so.1"}, loaded
    link = tmp_path / "qdrantd"
    link.symlink_to(unpacked / "bin" / "qdrantd")
    server = new_server()
    server.binary = link
    assert_stores_and_searches(server.start())
    assert server.stop() == 0


@pytest.mark.deep
@pytest.mark.parametrize("suite", ["bookworm", "trixie", "jammy", "noble"])
def test_runs_on_distribution(suite, new_package, bare_root, new_server, print_result, stopwatch):
    root, archive = bare_root(suite), new_package("archive")
    root.put(archive, "/packages/qdrantd.tar.gz")
    elapsed = stopwatch()
    root.run("tar", "-C", "/opt", "-xf", "/packages/qdrantd.tar.gz")
    server = new_server()
    server.prefix, server.binary = root.prefix(), f"/opt/{archive.name.removesuffix('.tar.gz')}/bin/qdrantd"
    assert_stores_and_searches(server.start())
    system = root.run("sh", "-c", '. /etc/os-release; echo "$PRETTY_NAME, $(ldd --version | head -n 1)"').strip()
    print_result(f"unpacked and searched after {elapsed()} on {system}")
    server.kill()
