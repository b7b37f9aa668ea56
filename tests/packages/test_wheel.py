# SPDX-License-Identifier: Apache-2.0
"""The Python wheel: the `qdrantd` command and the `qdrantd.Server` class."""

import os
import signal
import subprocess
from pathlib import Path

import pytest

from support.rest_client import NoResponse, RestClient
from support.server_process import REPOSITORY, binary_path
from support.waiting import wait_until

SESSION = Path(__file__).with_name("session.py")


def new_environment(directory, *requirements, **options):
    subprocess.run(["/usr/bin/python3", "-m", "venv", directory], check=True)
    result = subprocess.run([directory / "bin" / "pip", "install", "--disable-pip-version-check", *requirements], capture_output=True,
                            text=True, check=False,
                            **options)
    assert result.returncode == 0, result.stdout + result.stderr
    return directory / "bin"


@pytest.mark.deep
def test_notebook_session(new_package, tmp_path):
    bin_directory = new_environment(tmp_path / "venv", new_package("wheel"), "qdrant-client==1.20.1")
    session = subprocess.Popen([bin_directory / "python", SESSION, tmp_path / "kept"], stdout=subprocess.PIPE, text=True, cwd=tmp_path)
    line = session.stdout.readline()
    assert line.startswith("port "), f"the session exited with status {session.wait()}"
    client = RestClient("127.0.0.1", int(line.split()[1]))
    assert client.get("/readyz").status == 200
    client.close()
    session.send_signal(signal.SIGKILL)
    session.wait()

    def stopped():
        try:
            client.get("/readyz")
        except NoResponse:
            return True
        return False
    wait_until(stopped, "the server exits after its interpreter is killed")


@pytest.mark.deep
def test_installed_from_the_repository(tmp_path):
    """Installs from a git URL. QDRANTD_BINARY makes the build backend package the server under test instead of compiling one."""
    bin_directory = new_environment(tmp_path / "venv", f"git+file://{REPOSITORY}", env={**os.environ, "QDRANTD_BINARY": str(binary_path())})
    for command in ([bin_directory / "qdrantd"], [bin_directory / "python", "-m", "qdrantd"]):
        output = subprocess.run([*command, "--version"], capture_output=True, text=True, check=True, cwd=tmp_path).stdout
        assert output == subprocess.run([binary_path(), "--version"], capture_output=True, text=True, check=True).stdout


@pytest.mark.deep
@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_installs_on_minimal_debian(suite, new_package, bare_root, print_result, stopwatch):
    root = bare_root(suite)
    wheel = root.put(new_package("wheel"), f"/{new_package('wheel').name}")
    elapsed = stopwatch()
    root.run("apt-get", "update")
    root.run("apt-get", "install", "-y", "--no-install-recommends", "python3-venv")
    root.run("python3", "-m", "venv", "/venv")
    root.trust()
    root.run("/venv/bin/pip", "install", wheel, "qdrant-client")
    # The client checks the server version in the background, and warns if the server has already stopped.
    printed = root.run("/venv/bin/python", "-W", "ignore", "-c",
                       "import qdrantd\nwith qdrantd.Server() as server: print(server.client().get_collections())")
    assert printed == "collections=[]\n"
    print_result(f"the first response in Python on minimal Debian arrived after {elapsed()}")
