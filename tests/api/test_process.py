# SPDX-License-Identifier: Apache-2.0
"""The server process from an operator's view: flags, configuration, logs, signals and exit codes."""

import json
import os
import re
import signal
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.peer_process import reserve_port
from support.rest_client import NoResponse, RestClient
from support.server_process import StartFailed, binary_path
from support.waiting import SLOWDOWN, wait_until


def run(directory, *arguments, **variables):
    environment = {k: v for k, v in os.environ.items() if not k.upper().startswith("QDRANT__")}
    return subprocess.run([str(binary_path()), *arguments], cwd=directory, env={**environment, **variables}, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=20 * SLOWDOWN)


def test_version_and_help(tmp_path):
    version = run(tmp_path, "--version")
    assert version.returncode == 0 and version.stdout.splitlines()[0] == "qdrant 1.20.3"
    assert run(tmp_path, "-V").stdout == version.stdout
    text = run(tmp_path, "--help")
    assert text.returncode == 0
    for flag in ("--config-path", "--uri", "--bootstrap", "--version"):
        assert flag in text.stdout
    assert not list(tmp_path.iterdir()), "--version and --help must not create files"


def test_invalid_flags_are_rejected(tmp_path):
    for arguments in (["--unknown"], ["--config-path"], ["stray"]):
        result = run(tmp_path, *arguments)
        assert result.returncode == 2 and result.stderr.strip(), arguments


def test_all_configuration_errors_are_listed(tmp_path):
    result = run(tmp_path, QDRANT__SERVICE__HTTP_PORT="many", QDRANT__STORAGE__DURABILITY="sometimes", QDRANT__SERVICE__ENABLE_CORS="")
    assert result.returncode == 1
    text = result.stderr + result.stdout
    for key in ("http_port", "durability", "enable_cors"):
        assert key in text, text


def test_malformed_configuration_file_is_rejected(tmp_path):
    (tmp_path / "bad.yaml").write_text("service: [unclosed\n")
    result = run(tmp_path, "--config-path", "bad.yaml")
    assert result.returncode == 1 and "bad.yaml" in result.stderr + result.stdout


def test_local_config_and_environment_override_the_base_config(new_server, tmp_path):
    directory = tmp_path / "server0"
    (directory / "config").mkdir(parents=True)
    (directory / "config" / "config.yaml").write_text("service:\n  max_request_size_mb: 1\n  unknown_key: 5\nlog_level: ERROR\n")
    (directory / "config" / "local.yaml").write_text("service:\n  max_request_size_mb: 2\n")
    server = new_server(directory).start()
    response = server.client.put("/collections/c", raw=b" " * (2 * 1024 * 1024 + 1))
    response.expect_error(400, "JSON payload (2097153 bytes) is larger than allowed (limit: 2097152 bytes).")
    server.stop()
    server.settings["QDRANT__SERVICE__MAX_REQUEST_SIZE_MB"] = "3"
    server.start()
    server.client.put("/collections/c", raw=b" " * (2 * 1024 * 1024 + 1)).expect_error(400, "Format error in JSON body: ")


def test_startup_log_has_version_port_and_timestamps(new_server):
    server = new_server().start()
    wait_until(lambda: f"Qdrant HTTP listening on {server.http_port}" in server.log_text(), "the HTTP port in the log")
    text = server.log_text()
    assert "Version: 1.20.3" in text
    assert re.search(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+Z +(INFO|WARN) ", text, re.MULTILINE), text


def test_log_levels_per_target(new_server):
    server = new_server(settings={"QDRANT__LOG_LEVEL": "warn,qdrantd::rest=info,h2=trace"}).start()
    assert server.client.get("/collections").result
    assert server.stop() == 0
    targets = set(re.findall(r"^\S+Z +INFO (\S+): ", server.log_text(), re.MULTILINE))
    assert targets == {"qdrantd::rest"}, server.log_text()


def test_json_log(new_server):
    server = new_server(settings={"QDRANT__LOGGER__FORMAT": "json"}).start()
    server.client.collection("c").create({}).result
    server.stop()
    records = [json.loads(line) for line in server.log_text().splitlines() if line.startswith("{")]
    assert len(records) >= 2
    for record in records:
        assert record["timestamp"] and record["level"] in ("TRACE", "DEBUG", "INFO", "WARN", "ERROR")
        assert record["fields"]["message"] and "target" in record


@pytest.mark.parametrize("signal_number", [signal.SIGTERM, signal.SIGINT])
def test_signals_shut_down_gracefully_without_data_loss(new_server, signal_number):
    server = new_server(durability="os").start()
    collection = server.client.collection("c")
    collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result
    collection.upsert([{"id": i, "vector": [i, 1], "payload": {"n": i}} for i in range(100)]).result
    collection.upsert([{"id": 100, "vector": [1, 1]}], wait=False).result
    server.client.post("/collections/aliases", {"actions": [{"create_alias": {"collection_name": "c", "alias_name": "a"}}]}).result
    collection.create_index("n", "integer").result
    before = collection.info().result
    server.process.send_signal(signal_number)
    wait_until(lambda: server.process.poll() is not None, "the server exits", 20)
    assert server.process.returncode == 0, server.log_tail()
    server._forget()
    server.start()
    restarted = server.client.collection("c")
    assert restarted.ids() == list(range(101))
    assert server.client.collection("a").count().result == {"count": 101}
    assert restarted.info().result["config"] == before["config"]
    assert restarted.info().result["payload_schema"] == before["payload_schema"]
    assert restarted.ids({"must": [{"key": "n", "range": {"gte": 98}}]}) == [98, 99]


def test_restarts_never_drop_an_accepted_connection(new_server):
    """A client that connects during shutdown or startup gets a response or a refused connection, never a dropped one."""
    server = new_server()
    port = reserve_port()
    server.choose_http_port = lambda: port
    served, dropped, done = [0] * 12, [], threading.Event()

    def send_requests(worker):
        client = RestClient(server.host, port, retry=False)
        while not done.is_set():
            try:
                client.get("/collections").result
                served[worker] += 1
            except NoResponse as failed:
                if isinstance(failed.__cause__, ConnectionRefusedError):
                    done.wait(0.001)
                else:
                    dropped.append(str(failed))
        client.close()
    with ThreadPoolExecutor(len(served)) as clients:
        running = [clients.submit(send_requests, worker) for worker in range(len(served))]
        try:
            for _ in range(20):
                before = sum(served)
                server.start()
                wait_until(lambda before=before: sum(served) > before + 100, "clients are served")
                assert server.stop() == 0
        finally:
            done.set()
        for one in running:
            one.result()
    assert not dropped, dropped


@pytest.mark.parametrize("port", ["http", "grpc"])
def test_port_in_use_fails_startup(new_server, port):
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        server = new_server(settings={f"QDRANT__SERVICE__{port.upper()}_PORT": str(taken.getsockname()[1])})
        with pytest.raises(StartFailed) as failed:
            server.start()
    assert failed.value.exit_code == 1
    assert f"Address already in use (service.{port}_port," in server.log_text()


def test_host_can_be_a_hostname(new_server):
    server = new_server(settings={"QDRANT__SERVICE__HOST": "localhost"}).start()
    assert server.client.get("/collections").result == {"collections": []}


def test_non_local_address_fails_startup(new_server):
    server = new_server(settings={"QDRANT__SERVICE__HOST": "192.0.2.1"})
    with pytest.raises(StartFailed) as failed:
        server.start()
    assert failed.value.exit_code == 1
    assert "(service.host," in server.log_text() and "service.http_port" not in server.log_text()


def test_unusable_storage_path_fails_startup(new_server, tmp_path):
    (tmp_path / "file").write_text("not a directory")
    server = new_server(storage=tmp_path / "file" / "storage")
    with pytest.raises(StartFailed) as failed:
        server.start()
    assert failed.value.exit_code == 1
    assert str(tmp_path / "file") in server.log_text()


def test_starts_in_any_directory_without_a_configuration_file(tmp_path, new_server):
    """Without a configuration file, the server uses ./storage and default settings. The test sets only the ports."""
    server = new_server(tmp_path / "elsewhere")
    server.settings = {"QDRANT__STORAGE__STORAGE_PATH": "./storage"}
    server.start()
    assert (tmp_path / "elsewhere" / "storage").is_dir()
    assert "Config file not found" in server.log_text()
