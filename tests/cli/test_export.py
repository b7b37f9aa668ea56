# SPDX-License-Identifier: Apache-2.0
"""Exports survive a round trip through `import`, and truncated exports are detected."""

import csv
from pathlib import Path
from typing import Any

import pytest

from support.command_line import CommandLine, points_of
from support.rest_client import RestClient


@pytest.fixture
def books(rest: RestClient) -> str:
    collection = rest.collection("books")
    assert collection.create({"vectors": {"size": 2, "distance": "Euclid"}, "metadata": {"owner": "ann"}}).result is True
    assert rest.put("/collections/books/index", {"field_name": "year", "field_schema": "integer"}, wait=True).status == 200
    collection.upsert([{"id": n, "vector": [n / 8, 1], "payload": {"year": 2000 + n, "title": f"b {n}; \"x\"", "tags": ["a", "b"]}}
                       for n in range(1200)]).result
    return "books"


@pytest.mark.parametrize("extension", ["jsonl", "csv", "npy"])
def test_every_format_round_trips(cli: CommandLine, rest: RestClient, books: str, extension: str) -> None:
    cli.run("export", books, f"b.{extension}")
    cli.run("import", "back", f"b.{extension}", "--distance", "Euclid")
    assert points_of(rest, "back") == points_of(rest, books)


def test_csv_distinguishes_text_from_numbers(cli: CommandLine, rest: RestClient) -> None:
    collection = rest.collection("texts")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    payloads = [{"zip": "12345", "note": ""}, {"zip": "true", "n": 5}, {"zip": 12345, "n": 5.5}, {"zip": "3,14", "note": "New York"}, {}]
    collection.upsert([{"id": n, "vector": [1, n], "payload": payload} for n, payload in enumerate(payloads)]).result
    cli.run("export", "texts", "t.csv")
    cli.run("import", "again", "t.csv", "--distance", "Dot")
    assert [payload or {} for _, payload in points_of(rest, "again").values()] == payloads


def csv_round_trip(cli: CommandLine, rest: RestClient, payloads: list[dict[str, Any]]) -> list[list[str]]:
    """Checks that the payloads survive an export and an import, and returns the rows of the file."""
    collection = rest.collection("source")
    assert collection.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    assert collection.upsert([{"id": n, "vector": [1, n], "payload": payload} for n, payload in enumerate(payloads)]).result
    cli.run("export", "source", "t.csv")
    cli.run("import", "again", "t.csv", "--distance", "Dot")
    assert [payload for _, payload in points_of(rest, "again").values()] == payloads
    with (cli.directory / "t.csv").open(newline="", encoding="utf-8") as file:
        return list(csv.reader(file))


def test_formulas_are_exported_as_text_and_imported_unchanged(cli: CommandLine, rest: RestClient) -> None:
    escaped = ["=1+1", "+49 30 1234", "-5", "-1,5", "@SUM(A1,A2)", "\t=1", "\r=1", "  =1", "\uff1d1+1", "'=1+1", "''-x", "' @a"]
    plain = ["'tis", "'", "a=b", " 'x", ""]
    header, *rows = csv_round_trip(cli, rest, [{"=key": text, "n": -5} for text in escaped + plain])
    assert header == ["id", "vector", "'=key", "n"]
    assert [row[2] for row in rows] == ["'" + text for text in escaped] + plain
    assert {row[3] for row in rows} == {"-5"}


def test_every_double_round_trips_as_a_number(cli: CommandLine, rest: RestClient) -> None:
    numbers = [0.1 + 0.2, 0.027559113243068367, -0.00012345678901234567, 1e21, 1e15, 1.5e300, 1e-7, 5e-324, 123456789012345680.0, 100.0]
    csv_round_trip(cli, rest, [{"x": number} for number in numbers])


def test_import_recreates_the_exported_collection(cli: CommandLine, rest: RestClient, books: str) -> None:
    out = cli.run("export", books, "--filter", "year>=2100 year<2110").stdout
    cli.run("import", "some", "-", stdin=out)
    assert set(points_of(rest, "some")) == set(range(100, 110))
    info = rest.collection("some").info().result
    assert info["config"]["params"]["vectors"]["distance"] == "Euclid"
    assert info["config"]["metadata"] == {"owner": "ann"}
    assert info["payload_schema"]["year"]["data_type"] == "integer"


def test_a_truncated_export_is_detected(cli: CommandLine, books: str) -> None:
    out = cli.run("export", books).stdout
    truncated = "".join(out.splitlines(keepends=True)[:500])
    assert "truncated" in cli.run("import", "part", "-", stdin=truncated, status=1).stderr
    assert "no end marker" in cli.run("export", books, "--format", "csv", status=1).stderr
    assert cli.run("export", books, "--format", "csv", "--plain").stdout.startswith("id,vector,")
    assert len(cli.run("export", books, "--plain").stdout.splitlines()) == 1200


def test_importing_an_export_without_vectors_is_rejected(cli: CommandLine, rest: RestClient, books: str) -> None:
    cli.run("export", books, "payloads.jsonl", "--without-vectors")
    assert "would erase the vector" in cli.run("import", books, "payloads.jsonl", status=1).stderr
    assert points_of(rest, books)[8][0] == [1.0, 1.0]


def test_a_failed_export_leaves_the_existing_file_untouched(cli: CommandLine, books: str) -> None:
    existing = cli.file("old.jsonl", "old")
    cli.run("export", "missing", existing, status=1)
    assert existing.read_text() == "old"
    assert [path.name for path in Path(cli.directory).glob("old*")] == ["old.jsonl"]


def test_export_respects_the_strict_mode_query_limit(cli: CommandLine, rest: RestClient, books: str) -> None:
    assert rest.collection(books).patch({"strict_mode_config": {"enabled": True, "max_query_limit": 100}}).status == 200
    assert len(cli.run("export", books, "--plain").stdout.splitlines()) == 1200
