# SPDX-License-Identifier: Apache-2.0
"""The commands `collections copy`, `backup`, `restore`, `drain` and `bench`."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

from support.command_line import CommandLine, points_of
from support.faulty_proxy import FaultyProxy
from support.peer_group import PeerGroup
from support.peer_process import PeerProcess
from support.rest_client import RestClient
from support.server_process import ServerProcess


def fill(client: RestClient, name: str, count: int, **config: Any) -> None:
    collection = client.collection(name)
    assert collection.create({"vectors": {"a": {"size": 2, "distance": "Dot"}}, "sparse_vectors": {"s": {}}, **config}).result is True
    collection.upsert([{"id": n, "vector": {"a": [n, 1], "s": {"indices": [n], "values": [0.5]}}, "payload": {"n": n}} for n in range(count)]).result


def test_collections_are_copied_from_another_server(cli: CommandLine, rest: RestClient, new_server: Callable[..., ServerProcess]) -> None:
    old = new_server().start()
    fill(old.client, "docs", 1300)
    old.client.put("/collections/docs/index", {"field_name": "n", "field_schema": {"type": "integer", "range": False, "lookup": True}}, wait=True)
    old.client.post("/collections/aliases", {"actions": [{"create_alias": {"collection_name": "docs", "alias_name": "texts"}}]})
    source = f"http://{old.host}:{old.http_port}"
    cli.run("collections", "copy", "--all", "--from", source, "--aliases")
    assert points_of(rest, "docs") == points_of(old.client, "docs")
    assert rest.get("/collections/texts").status == 200
    copied, original = (client.collection("docs").info().result for client in (rest, old.client))
    assert copied["config"] == original["config"] and copied["payload_schema"] == original["payload_schema"]
    assert "--as" in cli.run("collections", "copy", "docs", "--from", source, status=1).stderr
    cli.run("collections", "copy", "docs", "--from", source, "--as", "other")
    assert len(points_of(rest, "other")) == 1300
    assert not list(cli.directory.glob("*.qdrantd-copy"))


def test_copy_all_resumes_with_the_remaining_collections(cli: CommandLine, rest: RestClient,
                                                         new_server: Callable[..., ServerProcess]) -> None:
    target = new_server()
    target.start()
    for name in ("first", "second"):
        rest.collection(name).create({"vectors": {"size": 1, "distance": "Dot"}}).result
        rest.collection(name).upsert([{"id": 1, "vector": [1]}]).result
    target.client.collection("second").create({"vectors": {"size": 1, "distance": "Dot"}}).result
    copy = ("collections", "copy", "--all", "--from", cli.url)
    assert "second already exists" in cli.run(*copy, url=target.url, status=1).stderr
    target.client.collection("second").drop()
    cli.run(*copy, url=target.url)
    for name in ("first", "second"):
        assert len(points_of(target.client, name)) == 1
    assert not list(cli.directory.glob("*.qdrantd-copy"))


def test_an_interrupted_copy_resumes(cli: CommandLine, rest: RestClient, proxy: FaultyProxy) -> None:
    fill(rest, "docs", 1300)
    copy = ("collections", "copy", "docs", "--from", cli.url, "--as", "other", "--connections", "1")
    proxy.write_limit = 1
    cli.run(*copy, url=proxy.url, status=1)
    assert len(points_of(rest, "other")) == 500
    proxy.write_limit, proxy.written = None, 0
    assert "resuming" in cli.run(*copy, url=proxy.url).stderr
    assert proxy.written == 2
    assert points_of(rest, "other") == points_of(rest, "docs")


def test_backups(new_server: Callable[..., ServerProcess], cli_of: Callable[[ServerProcess], CommandLine], tmp_path: Path) -> None:
    directory = tmp_path / "backups"
    directory.mkdir()
    server = new_server(settings={"QDRANT__BACKUPS__FOLDER": str(directory)}).start()
    fill(server.client, "docs", 10)
    cli = cli_of(server)
    assert "no backup yet" in cli.run("doctor", status=1).stdout
    name = cli.json("backup")["name"]
    assert name in cli.run("backup", "list").stdout
    cli.run("doctor")
    assert "intact" in cli.run("backup", "verify").stdout
    server.client.collection("docs").drop()
    cli.run("restore", "--rename", "docs=again")
    assert len(points_of(server.client, "again")) == 10
    assert "again" in cli.run("restore", "--rename", "docs=again", status=1).stderr
    cli.run("backup", "delete", name, "--yes")
    assert cli.json("backup", "list")["backups"] == []


def test_shard_keys_are_copied_and_a_peer_is_drained(new_server: Callable[..., PeerProcess], cli_of: Callable[[ServerProcess], CommandLine]) -> None:
    def make(**options: Any) -> PeerProcess:
        return new_server(**options)
    cluster = PeerGroup(make, 2)
    fill(cluster[0].client, "docs", 10, shard_number=2)
    cli, drained = cli_of(cluster[0]), str(cluster[1].id)
    keyed = cluster[0].client.collection("keyed")
    assert keyed.create({"vectors": {"size": 1, "distance": "Dot"}, "sharding_method": "custom"}).result is True
    for number, key in enumerate(("a", 7)):
        assert cluster[0].client.put("/collections/keyed/shards", {"shard_key": key}).result is True
        keyed.upsert([{"id": number, "vector": [1]}], shard_key=key).result
    cli.run("collections", "copy", "keyed", "--from", cli.url, "--as", "copied")
    cli.run("export", "keyed", "keyed.jsonl")
    cli.run("import", "imported", "keyed.jsonl")
    for name in ("copied", "imported"):
        points = cluster[0].client.post(f"/collections/{name}/points/scroll", {"shard_key": 7}).result["points"]
        assert [point["id"] for point in points] == [1]
    assert "2 peers" in cli.run("status").stdout
    assert "is empty" in cli.run("drain", drained, "--remove").stdout
    assert drained not in cli.run("status").stdout
    assert len(points_of(cluster[0].client, "docs")) == 10


def test_bench(cli: CommandLine, rest: RestClient) -> None:
    report = cli.json("bench", "--points", "2000", "--size", "8", "--seconds", "1")
    assert report["upload"]["requests"] == 10 and report["search"]["requests"] > 10
    assert report["recall"] > 0.9
    assert rest.get("/collections").result["collections"] == []
