# SPDX-License-Identifier: Apache-2.0
"""Inspection, query and collection commands, global flags and exit statuses."""

import json
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from support.certificates import CertificateAuthority, TlsServer
from support.command_line import CommandLine
from support.rest_client import RestClient
from support.server_process import ServerProcess


@pytest.fixture
def cities(rest: RestClient) -> str:
    collection = rest.collection("cities")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    collection.upsert([{"id": 1, "vector": [1, 0], "payload": {"city": "Berlin", "year": 2020}},
                       {"id": 2, "vector": [2, 0], "payload": {"city": "Berlin", "year": 2010}},
                       {"id": 3, "vector": [3, 0], "payload": {"city": "New York\x1b[31m", "year": 2021}}]).result
    return "cities"


def test_status(cli: CommandLine, cities: str) -> None:
    text = cli.run("status").stdout
    assert text.startswith("ok: ")
    assert "1 server, 1 collection, 3 points" in text
    report = cli.json("status")
    assert report["health"]["verdict"] == "ok"
    assert report["collections"][0]["name"] == cities and report["collections"][0]["points"] == 3


def test_query(cli: CommandLine, cities: str) -> None:
    def hits(*arguments: str) -> list[int]:
        return [hit["id"] for hit in cli.json("query", cities, *arguments)["points"]]
    assert hits("--id", "1") == [3, 2]
    assert hits("--vector", "1, 0") == [3, 2, 1]
    assert hits("--vector", str(cli.file("v.txt", "[1, 0]")), "--limit", "1") == [3]
    assert hits("--filter", "city=Berlin year>=2015") == [1]
    assert hits("--filter", '{"must_not": [{"key": "city", "match": {"value": "Berlin"}}]}') == [3]
    text = cli.run("query", cities, "--vector", "1,0", "--filter", "year>2015", "--explain").stdout
    assert "3.0000" in text and "no index on `year`" in text
    assert "\x1b" not in text


def test_query_infers_the_only_dense_or_sparse_vector(cli: CommandLine, rest: RestClient) -> None:
    words = {"indices": [1], "values": [1]}
    for name, vectors in (("one", {"a": [1, 0]}), ("two", {"a": [1, 0], "b": [1, 0]})):
        body = {"vectors": {vector: {"size": 2, "distance": "Dot"} for vector in vectors}, "sparse_vectors": {"words": {}}}
        assert rest.collection(name).create(body).result is True
        rest.collection(name).upsert([{"id": n, "vector": {**vectors, "words": words}} for n in (1, 2)]).result
    for flags in (("--id", "1"), ("--vector", "1,0"), ("--vector", json.dumps(words))):
        assert 2 in [hit["id"] for hit in cli.json("query", "one", *flags)["points"]], flags
    assert "name one with --using: a, b" in cli.run("query", "two", "--id", "1", status=1).stderr


def test_collections(cli: CommandLine, cities: str, rest: RestClient) -> None:
    cli.run("collections", "create", "new one", "--size", "3", "--distance", "Euclid")
    assert rest.collection("new one").info().result["config"]["params"]["vectors"] == {"size": 3, "distance": "Euclid"}
    assert [entry["name"] for entry in cli.json("collections")["collections"]] == [cities, "new one"]
    assert "3 dimensions, Euclid" in cli.run("collections", "show", "new one").stdout
    assert "--yes" in cli.run("collections", "delete", "new one", status=1).stderr
    cli.run("collections", "delete", "new one", "--yes")
    assert cli.json("collections", "list")["collections"] == cli.json("collections")["collections"]
    assert len(cli.json("collections")["collections"]) == 1


def test_exit_statuses(cli: CommandLine) -> None:
    with socket.socket() as unused:  # bound but not listening, so connections are refused
        unused.bind(("127.0.0.1", 0))
        assert "--url" in cli.run("status", url=f"http://127.0.0.1:{unused.getsockname()[1]}", status=3).stderr
    assert "missing" in cli.run("query", "missing", "--id", "1", status=1).stderr
    cli.run("query", status=2)
    cli.run("status", "--no-such-flag", status=2)
    assert "qdrantd status" in cli.run("status", "--help").stdout
    assert "import" in cli.run("--help").stdout


def test_api_key_and_tls(new_server: Callable[..., Any], cli_of: Callable[[ServerProcess], CommandLine],
                         tmp_path: Path) -> None:
    ca = CertificateAuthority(tmp_path)
    settings = ca.settings(ca.issue("server"), QDRANT__SERVICE__ENABLE_TLS="true", QDRANT__SERVICE__API_KEY="secret")
    server = new_server(kind=lambda directory: TlsServer(directory, ca.trusting(), settings=settings)).start()
    cli, url = cli_of(server), f"https://localhost:{server.http_port}"
    trust = ("--ca-file", str(ca.certificate))
    cli.run("collections", url=url, status=3)
    assert "QDRANTD_API_KEY" in cli.run("collections", *trust, url=url, status=1).stderr
    cli.run("collections", *trust, url=url, QDRANTD_API_KEY="secret")
    cli.run("collections", url=url, QDRANTD_API_KEY="secret", SSL_CERT_FILE=str(ca.certificate))
    assert "from absent.pem" in cli.run("collections", "--ca-file", "absent.pem", url=url, status=3).stderr
    cli.file("junk.pem", "junk")
    assert "from junk.pem (SSL_CERT_FILE)" in cli.run("collections", *trust, url=url, status=3, SSL_CERT_FILE="junk.pem").stderr
    cli.run("collections", *trust, url=url, QDRANTD_API_KEY="secret", SSL_CERT_FILE="absent.pem")
    assert "SSL_CERT_FILE names absent.pem" in cli.run("collections", url=url, status=3, SSL_CERT_FILE="absent.pem").stderr
    cli.run("collections", *trust, "--api-key-file", cli.file("key", "secret\n"), url=url)


def test_the_url_flag_overrides_the_environment_and_is_printed(cli: CommandLine, rest: RestClient, cities: str, new_server: Any) -> None:
    other = new_server().start()
    assert other.client.collection(cities).create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    result = cli.run("collections", "delete", cities, "--yes", "--url", other.url.replace("//", "//ann:secret@"))
    assert result.stderr == f"Server: {other.url}\n"
    assert other.client.get("/collections").result["collections"] == []
    assert rest.collection(cities).count().result["count"] == 3


def test_doctor(cli: CommandLine, cities: str, tmp_path: Path) -> None:
    report = cli.json("doctor")
    assert report["problems"] == 0
    assert any("does not require an API key" in finding["message"] for finding in report["findings"])
    assert any("no backups" in finding["message"] and finding["next"] for finding in report["findings"])


def test_bash_completes_commands_and_flags(cli: CommandLine) -> None:
    script = cli.file("completion", cli.run("completion", "bash").stdout)

    def completed(*words: str) -> list[str]:
        quoted = " ".join(f"'{word}'" for word in ("qdrantd", *words))
        command = f"source {script}; COMP_WORDS=({quoted}); COMP_CWORD={len(words)}; _qdrantd; printf '%s\\n' \"${{COMPREPLY[@]}}\""
        return subprocess.run(["bash", "-c", command], capture_output=True, text=True, check=True).stdout.split()
    assert completed("im") == ["import"]
    assert completed("collections", "c") == ["create", "copy"]
    assert "--from" in completed("collections", "copy", "--f")
    for shell in ("zsh", "fish"):
        assert "collections" in cli.run("completion", shell).stdout
