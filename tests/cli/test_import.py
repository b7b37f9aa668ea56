# SPDX-License-Identifier: Apache-2.0
"""`qdrantd import`: file formats, invalid records, retries and resuming."""

import gzip
import json
import socket
from pathlib import Path

import numpy as np
import pytest

from support.command_line import CommandLine, points_of
from support.faulty_proxy import FaultyProxy
from support.rest_client import RestClient

TABLE = 'id,vector,title,zip,price\n1,"[0.5, 2.0]",Café,01067,3.5\n2,"[0.25, 4.0]","a, ""b""",10115,\n'
POINTS = {1: ([0.5, 2.0], {"title": "Café", "zip": "01067", "price": 3.5}), 2: ([0.25, 4.0], {"title": 'a, "b"', "zip": "10115"})}
SEMICOLONS = 'id;vector;title;zip;price\n1;"[0.5, 2.0]";Café;01067;3,5\n2;"[0.25, 4.0]";"a, ""b""";10115;\n'


@pytest.mark.parametrize(("name", "content"), [
    ("plain", TABLE.encode()),
    ("bom", b"\xef\xbb\xbf" + TABLE.encode()),
    ("utf16", TABLE.encode("utf-16")),
    ("windows", TABLE.replace("\n", "\r\n").encode("windows-1252")),
    ("semicolons", SEMICOLONS.encode()),
    ("tabs", TABLE.replace('"[0.5, 2.0]"', "[0.5 2.0]").replace('"[0.25, 4.0]"', "[0.25 4.0]").replace('"a, ""b"""', "@").replace(",", "\t")
     .replace("@", '"a, ""b"""').encode()),
    ("titled", ("Our books\n\n" + TABLE + "\n,,,,\n").encode()),
    ("gzip", gzip.compress(TABLE.encode())),
])
def test_csv_dialects_and_encodings_give_the_same_points(cli: CommandLine, rest: RestClient, name: str, content: bytes) -> None:
    cli.run("import", name, cli.file("books.csv", content), "--distance", "Dot")
    assert points_of(rest, name) == POINTS


def test_json_lines_from_a_pipe(cli: CommandLine, rest: RestClient) -> None:
    lines = "".join(json.dumps({"id": n, "vector": [n, 1.0], "n": n}) + "\n" for n in range(1, 5))
    assert cli.json("import", "piped", "-", "--distance", "Dot", stdin=lines)["points"] == 4
    assert points_of(rest, "piped")[3] == ([3.0, 1.0], {"n": 3})
    cli.run("import", "table", "-", "--distance", "Dot", stdin=TABLE)
    assert points_of(rest, "table") == POINTS


def test_derived_ids_are_stable_across_imports(cli: CommandLine, rest: RestClient) -> None:
    file = cli.file("a.jsonl", '{"id": "SKU-1", "vector": [1, 2]}\n{"vector": [3, 4], "n": 1}\n')
    for _ in range(2):
        cli.run("import", "named", file, "--distance", "Dot")
    points = points_of(rest, "named")
    assert len(points) == 2
    assert {"id": "SKU-1"} in [payload for _, payload in points.values()]


def test_numpy_array_with_a_payload_file(cli: CommandLine, rest: RestClient) -> None:
    np.save(cli.directory / "v.npy", np.array([[1, 2], [3, 4]], dtype=np.float16))
    cli.file("v.jsonl", '{"n": 1}\n{"n": 2}\n')
    cli.run("import", "rows", "v.npy", "--distance", "Dot")
    assert points_of(rest, "rows") == {0: ([1.0, 2.0], {"n": 1}), 1: ([3.0, 4.0], {"n": 2})}
    # A second import would reuse the row numbers as IDs and overwrite these points.
    failed = cli.run("import", "rows", "v.npy", status=1)
    assert "--first-id" in failed.stderr
    cli.run("import", "rows", "v.npy", "--first-id", "2")
    assert len(points_of(rest, "rows")) == 4


def test_text_is_embedded_with_the_built_in_model(cli: CommandLine) -> None:
    file = cli.file("t.csv", "id,title\n1,green apples\n2,red cars\n")
    cli.run("import", "texts", file, "--text", "title", "--vector-name", "words")
    assert [hit["id"] for hit in cli.json("query", "texts", "--text", "an apple")["points"]] == [1]


def test_the_last_record_of_a_point_wins(cli: CommandLine, rest: RestClient) -> None:
    # The second of three requests takes longer than the last.
    lines = [json.dumps({"id": n, "vector": [1, 2], "round": index, "text": "x" * (40_000 if index == 1 else 1)})
             for index in range(3) for n in range(50)]
    cli.run("import", "again", "-", "--batch", "50", "--distance", "Dot", stdin="\n".join(lines))
    assert {payload["round"] for _, payload in points_of(rest, "again").values()} == {2}


def test_errors_name_file_line_and_field(cli: CommandLine, rest: RestClient) -> None:
    file = cli.file("b.csv", 'id,vector,n\n1,"[1,2]",1\n2,"[1,x]",1\n3,"[1,2,3]",1\n4,"[3,4]",1\n')
    stopped = cli.run("import", "strict", file, status=1)
    assert f"{file}: line 3: vector: element 2 of the vector is not a number: 'x'" in stopped.stderr
    skipped = cli.run("import", "lenient", file, "--on-error", "skip", status=4)
    assert "line 3: " in skipped.stderr
    assert "line 4: " in skipped.stderr and "expected dim: 2" in skipped.stderr  # rejected by the server
    assert set(points_of(rest, "lenient")) == {1, 4}


def test_unsupported_and_missing_files_are_explained(cli: CommandLine) -> None:
    assert "read_parquet" in cli.run("import", "x", cli.file("a.parquet", b"PAR1" + bytes(50)), status=1).stderr
    assert "No such file" in cli.run("import", "x", "missing.csv", status=1).stderr


def write_points(directory: Path, count: int) -> Path:
    path = directory / "many.jsonl"
    path.write_text("".join(json.dumps({"id": n, "vector": [n, 1.0]}) + "\n" for n in range(count)))
    return path


def test_import_retries_while_the_server_is_overloaded(cli: CommandLine, rest: RestClient, proxy: FaultyProxy) -> None:
    proxy.injected_statuses = [429, 503, 503]
    cli.run("import", "busy", write_points(cli.directory, 50), "--batch", "10", url=proxy.url)
    assert len(points_of(rest, "busy")) == 50


def test_an_interrupted_import_resumes(cli: CommandLine, rest: RestClient, proxy: FaultyProxy) -> None:
    file = write_points(cli.directory, 100)
    proxy.write_limit = 4
    cli.run("import", "cut", file, "--batch", "10", "--connections", "1", url=proxy.url, status=1)
    assert len(points_of(rest, "cut")) == 40
    proxy.write_limit = None
    proxy.written = 0
    resumed = cli.run("import", "cut", file, "--batch", "10", url=proxy.url)
    assert "resuming after 40 records" in resumed.stderr
    assert proxy.written == 6
    assert len(points_of(rest, "cut")) == 100
    assert not list(cli.directory.glob("*.qdrantd-import"))


def test_url_passwords_are_neither_saved_nor_printed(cli: CommandLine, proxy: FaultyProxy) -> None:
    url = proxy.url.replace("://", "://ann:secret@")
    proxy.write_limit = 4
    stopped = cli.run("import", "cut", write_points(cli.directory, 100), "--batch", "10", "--connections", "1", url=url, status=1)
    [resume_file] = cli.directory.glob("*.qdrantd-import")
    assert proxy.url in resume_file.read_text() and "secret" not in resume_file.read_text() + stopped.stderr
    with socket.socket() as unused:  # bound but not listening, so connections are refused
        unused.bind(("127.0.0.1", 0))
        failed = cli.run("status", url=f"http://ann:secret@127.0.0.1:{unused.getsockname()[1]}", status=3)
    assert "127.0.0.1" in failed.stderr and "secret" not in failed.stderr
