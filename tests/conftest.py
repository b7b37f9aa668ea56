# SPDX-License-Identifier: Apache-2.0
"""Fixtures and report hooks shared by all Python test suites."""

import itertools
import signal

import pytest

from support.file_systems import directory_in_memory
from support.seeds import Seed
from support.server_process import ServerProcess

# A shell's background jobs ignore SIGINT, and child processes would inherit that.
signal.signal(signal.SIGINT, signal.default_int_handler)

_running: list[ServerProcess] = []


@pytest.fixture
def seed(request):
    return Seed(request.node.nodeid)


@pytest.fixture
def new_server(tmp_path):
    """A factory for servers. They are killed when the test ends, and their logs are shown if it fails."""
    servers = []
    numbers = itertools.count()

    def make(directory=None, kind=ServerProcess, **options):
        server = kind(directory or tmp_path / f"server{next(numbers)}", **options)
        servers.append(server)
        _running.append(server)
        return server

    yield make
    for server in servers:
        server.kill()
        _running.remove(server)


@pytest.fixture(scope="session")
def shared_server(tmp_path_factory):
    """A server shared by all tests that leave its state unchanged."""
    with directory_in_memory(tmp_path_factory.mktemp("shared")) as directory:
        server = ServerProcess(directory)
        _running.append(server)
        try:
            yield server.start()
            server.assert_running()
            code = server.stop()
            assert code == 0, f"the server exited with {code} on SIGTERM\n{server.log_tail()}"
            server.assert_no_sanitizer_report()
        finally:
            server.kill()
            _running.remove(server)


@pytest.fixture
def print_result(capsys):
    """Prints a measurement, bypassing output capture so that it appears in every run."""
    def show(text):
        with capsys.disabled():
            print(f"\n    {text}", flush=True)
    return show


def fail_if_skipped(report):
    """Turns a skipped test into a failure with the same reason, because a skipped test verifies nothing."""
    if report.skipped:
        report.outcome = "failed"
        report.longrepr = f"this test cannot run here: {report.longrepr}"


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report():
    fail_if_skipped((yield).get_result())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    report = outcome.get_result()
    fail_if_skipped(report)
    if not report.failed:
        return
    used = item.funcargs.get("seed") if hasattr(item, "funcargs") else None
    if used is not None:
        report.sections.append(("replay", used.replay()))
    for server in _running:
        report.sections.append((f"server in {server.directory}", server.log_tail(25)))
