# SPDX-License-Identifier: Apache-2.0
"""What is exported comes back equal, and a part is never taken for the whole."""

import csv
from pathlib import Path
from typing import Any

import pytest

from support.command_line import CommandLine, points_of
from support.rest_client import RestClient


@pytest.fixture
def books(rest: RestClient) -> str:
    made = rest.collection("books")
    assert made.create({"vectors": {"size": 2, "distance": "Euclid"}, "metadata": {"owner": "ann"}}).result is True
    assert rest.put("/collections/books/index", {"field_name": "year", "field_schema": "integer"}, wait=True).status == 200
    made.upsert([{"id": n, "vector": [n / 8, 1], "payload": {"year": 2000 + n, "title": f"b {n}; \"x\"", "tags": ["a", "b"]}}
                 for n in range(1200)]).result
    return "books"


@pytest.mark.parametrize("ending", ["jsonl", "csv", "npy"])
def test_every_format_comes_back(cli: CommandLine, rest: RestClient, books: str, ending: str) -> None:
    cli.run("export", books, f"b.{ending}")
    cli.run("import", "back", f"b.{ending}", "--distance", "Euclid")
    assert points_of(rest, "back") == points_of(rest, books)


def test_a_table_tells_text_from_numbers(cli: CommandLine, rest: RestClient) -> None:
    made = rest.collection("texts")
    assert made.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    payloads = [{"zip": "12345", "note": ""}, {"zip": "true", "n": 5}, {"zip": 12345, "n": 5.5}, {"zip": "3,14", "note": "New York"}, {}]
    made.upsert([{"id": n, "vector": [1, n], "payload": payload} for n, payload in enumerate(payloads)]).result
    cli.run("export", "texts", "t.csv")
    cli.run("import", "again", "t.csv", "--distance", "Dot")
    assert [payload or {} for _, payload in points_of(rest, "again").values()] == payloads


def csv_round_trip(cli: CommandLine, rest: RestClient, payloads: list[dict[str, Any]]) -> list[list[str]]:
    """Checks that the payloads survive an export and an import, and returns the rows of the file."""
    made = rest.collection("source")
    assert made.create({"vectors": {"size": 2, "distance": "Dot"}}).result is True
    assert made.upsert([{"id": n, "vector": [1, n], "payload": payload} for n, payload in enumerate(payloads)]).result
    cli.run("export", "source", "t.csv")
    cli.run("import", "again", "t.csv", "--distance", "Dot")
    assert [payload for _, payload in points_of(rest, "again").values()] == payloads
    with (cli.folder / "t.csv").open(newline="", encoding="utf-8") as file:
        return list(csv.reader(file))


def test_formulas_are_exported_as_text_and_imported_unchanged(cli: CommandLine, rest: RestClient) -> None:
    escaped = ["=1+1", "+49 30 1234", "-5", "-1,5", "@SUM(A1,A2)", "\t=1", "\r=1", "  =1", "\uff1d1+1", "'=1+1", "''-x", "' @a"]
    plain = ["'tis", "'", "a=b", " 'x", ""]
    header, *rows = csv_round_trip(cli, rest, [{"=key": text, "n": -5} for text in escaped + plain])
    assert header == ["id", "vector", "'=key", "n"]
    assert [row[2] for row in rows] == ["'" + text for text in escaped] + plain
    assert {row[3] for row in rows} == {"-5"}


def test_every_double_comes_back_as_a_number(cli: CommandLine, rest: RestClient) -> None:
    numbers = [0.1 + 0.2, 0.027559113243068367, -0.00012345678901234567, 1e21, 1e15, 1.5e300, 1e-7, 5e-324, 123456789012345680.0, 100.0]
    csv_round_trip(cli, rest, [{"x": number} for number in numbers])


def test_the_collection_is_made_like_the_one_it_comes_from(cli: CommandLine, rest: RestClient, books: str) -> None:
    out = cli.run("export", books, "--filter", "year>=2100 year<2110").stdout
    cli.run("import", "some", "-", stdin=out)
    assert set(points_of(rest, "some")) == set(range(100, 110))
    info = rest.collection("some").info().result
    assert info["config"]["params"]["vectors"]["distance"] == "Euclid"
    assert info["config"]["metadata"] == {"owner": "ann"}
    assert info["payload_schema"]["year"]["data_type"] == "integer"


def test_a_part_is_not_taken_for_the_whole(cli: CommandLine, books: str) -> None:
    out = cli.run("export", books).stdout
    cut = "".join(out.splitlines(keepends=True)[:500])
    assert "cut off" in cli.run("import", "part", "-", stdin=cut, status=1).stderr
    assert "mark of its end" in cli.run("export", books, "--format", "csv", status=1).stderr
    assert cli.run("export", books, "--format", "csv", "--plain").stdout.startswith("id,vector,")
    assert len(cli.run("export", books, "--plain").stdout.splitlines()) == 1200


def test_points_do_not_lose_their_vectors(cli: CommandLine, rest: RestClient, books: str) -> None:
    cli.run("export", books, "payloads.jsonl", "--without-vectors")
    assert "would lose the one that it has" in cli.run("import", books, "payloads.jsonl", status=1).stderr
    assert points_of(rest, books)[8][0] == [1.0, 1.0]


def test_nothing_is_left_of_an_export_that_failed(cli: CommandLine, books: str) -> None:
    kept = cli.file("old.jsonl", "old")
    cli.run("export", "missing", kept, status=1)
    assert kept.read_text() == "old"
    assert [path.name for path in Path(cli.folder).glob("old*")] == ["old.jsonl"]


def test_a_collection_that_allows_few_points_at_once(cli: CommandLine, rest: RestClient, books: str) -> None:
    assert rest.collection(books).patch({"strict_mode_config": {"enabled": True, "max_query_limit": 100}}).status == 200
    assert len(cli.run("export", books, "--plain").stdout.splitlines()) == 1200
