# SPDX-License-Identifier: Apache-2.0
"""The tabs of a collection in the web UI: points, search, visualization and settings."""

import json
import random
import re
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import quote

import pytest
from playwright.sync_api import Locator, Page, expect

from support.server_process import ServerProcess
from support.waiting import wait_until

CITIES = ["Berlin", "Lima", "Oslo", "Rome"]
HTML = "<img src=x onerror=\"document.title='run'\">"
PIXEL = "data:image/gif;base64,R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7"


def point(number: int) -> dict[str, Any]:
    """Returns a point whose vector is close to those of the other points in the same city."""
    rng = random.Random(number)
    vector = [rng.random() / 4 + (number % 4 == axis) for axis in range(4)]
    payload = {"city": CITIES[number % 4], "rooms": number % 9, "title": f"House {number} in {CITIES[number % 4]}", "owner": {"name": f"owner {number}"}}
    return {"id": number, "vector": {"": vector, "words": {"text": payload["title"], "model": "qdrant/bm25"}}, "payload": payload}


@pytest.fixture(scope="module")
def houses(shared_server: ServerProcess) -> Iterator[str]:
    """Yields the name of a collection that the tests in this file share and must not modify."""
    name = "houses by the sea"
    path = f"/collections/{quote(name)}"
    body = {"vectors": {"size": 4, "distance": "Cosine"}, "sparse_vectors": {"words": {"modifier": "idf"}}}
    shared_server.client.put(path, body)
    for first in range(0, 2000, 500):
        shared_server.client.put(f"{path}/points?wait=true", {"points": [point(number) for number in range(first, first + 500)]})
    shared_server.client.put(f"{path}/index?wait=true", {"field_name": "rooms", "field_schema": "integer"})
    yield name
    shared_server.client.delete(path)


def rows(page: Page, label: str) -> Locator:
    return page.get_by_role("grid", name=label).locator("tr[data-row]")


def route_of(name: str, tab: str, **query: object) -> str:
    params = "&".join(f"{key}={quote(value if isinstance(value, str) else json.dumps(value))}" for key, value in query.items())
    return f"#/collections/{quote(name)}/{tab}?{params}"


def test_filter_edit_and_delete_a_point(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/houses", {"vectors": {"size": 4, "distance": "Cosine"}, "sparse_vectors": {"words": {"modifier": "idf"}}})
    server.client.put("/collections/houses/points?wait=true", {"points": [point(number) for number in range(40)]})
    page = open_page(server, "#/collections/houses/points")
    # Filter by a value from the point's side panel.
    rows(page, "Points").filter(has_text="House 5 in Lima").click()
    panel = page.get_by_role("complementary", name="Point 5")
    expect(panel).to_contain_text("House 5 in Lima")
    panel.get_by_role("button", name="Filter by city").click()
    expect(page.get_by_role("group", name="Filter").first).to_contain_text("city is Lima")
    expect(rows(page, "Points")).to_have_count(10)
    expect(page.get_by_text("10 matches")).to_be_visible()

    panel.get_by_role("button", name="Edit").first.click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("textbox", name="Payload").fill('{"city": "Lima", "rooms": 77}')
    dialog.get_by_role("button", name="Save").click()
    expect(panel).to_contain_text("77")
    assert server.client.get("/collections/houses/points/5").result["payload"] == {"city": "Lima", "rooms": 77}

    panel.get_by_role("button", name="More actions").click()
    page.get_by_role("menuitem", name="Delete …").click()
    expect(dialog).to_contain_text("/collections/houses/points/delete")
    dialog.get_by_role("button", name="Delete").click()
    expect(rows(page, "Points")).to_have_count(9)
    assert server.client.get("/collections/houses").result["points_count"] == 39


def test_upsert_points_as_json(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/new", {"vectors": {"size": 3, "distance": "Dot"}})
    page = open_page(server, "#/collections/new")
    page.get_by_role("button", name="Add the first point").click()
    page.get_by_role("button", name="Upsert").click()
    # The prefilled example is a valid point for this collection.
    expect(rows(page, "Points")).to_have_count(1)
    page.get_by_role("button", name="Add points").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("textbox", name="Points").fill('{"id": 1, "vector": [1, 2]}')
    dialog.get_by_role("button", name="Upsert").click()
    expect(dialog.get_by_role("alert")).to_contain_text("expected dim: 3, got 2")
    dialog.get_by_role("textbox", name="Points").fill('{"id": 1, "vector": [1, 2, 3]}\n{"id": 2, "vector": [1, 2, 4]}')
    dialog.get_by_role("button", name="Upsert").click()
    expect(rows(page, "Points")).to_have_count(3)


def test_scrolling_loads_all_pages(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    page = open_page(shared_server, route_of(houses, "points", sort="-rooms"))
    grid = page.get_by_role("grid", name="Points")
    expect(rows(page, "Points").first).to_contain_text("8")
    grid.focus()
    while (count := grid.get_attribute("aria-rowcount") or "") != "2001":
        page.keyboard.press("End")
        expect(grid).not_to_have_attribute("aria-rowcount", count)
    assert rows(page, "Points").count() < 100


def test_scrolling_survives_delayed_observer_entries(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    """Simulates a busy browser: IntersectionObserver entries arrive late and in batches, and the test triggers the UI's polling timer."""
    page = open_page(shared_server)
    page.evaluate("""() => {
        const realSetInterval = window.setInterval.bind(window);
        window.setInterval = (callback, ms) => ms === 250 ? (window.poll = callback, 0) : realSetInterval(callback, ms);
        const pending = window.pending = [];
        window.IntersectionObserver = class extends IntersectionObserver {
            constructor(callback, options) {
                super((entries) => pending.push(...entries), options);
                window.deliver = () => callback(pending.splice(0), this);
            }
        };
    }""")

    def deliver_entries(*intersecting: bool) -> None:
        """Waits until exactly these entries are pending, then delivers them in one batch."""
        wait_until(lambda: page.evaluate("pending.map((entry) => entry.isIntersecting)") == list(intersecting), f"pending entries: {intersecting}")
        page.evaluate("deliver()")

    page.evaluate("route => { location.hash = route; }", route_of(houses, "points", sort="-rooms"))
    grid = page.get_by_role("grid", name="Points")
    expect(grid).to_have_attribute("aria-rowcount", "61")
    deliver_entries(False)
    grid.press("End")
    deliver_entries(True)
    expect(grid).to_have_attribute("aria-rowcount", "561")
    wait_until(lambda: page.evaluate("pending.length") == 1, "the end of the table has left the viewport")
    # That entry has not been delivered yet, but the UI must not request another page.
    assert page.evaluate("""() => {
        const realFetch = window.fetch;
        let requests = 0;
        window.fetch = (...request) => (requests += String(request[0]).includes("/points"), realFetch(...request));
        poll();
        return new Promise((done) => requestAnimationFrame(() => done(requests)));
    }""") == 0
    grid.press("End")
    deliver_entries(False, True)
    expect(grid).to_have_attribute("aria-rowcount", "1061")


def test_filter_builder_combines_conditions(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    page = open_page(shared_server, route_of(houses, "points"))
    bar = page.get_by_role("group", name="Filter").first
    dialog = page.get_by_role("dialog")
    bar.get_by_role("button", name="+ Filter").click()
    dialog.get_by_label("Field").select_option("rooms")
    # The values of an indexed field are listed with their facet counts.
    dialog.get_by_label(re.compile(r"^3")).check()
    dialog.get_by_role("button", name="Apply").click()
    expect(bar).to_contain_text("rooms is 3")
    expect(page.get_by_text("222 matches")).to_be_visible()
    bar.get_by_role("button", name="+ Filter").click()
    dialog.get_by_label("Field").select_option("owner.name")
    dialog.get_by_label("Operator").select_option("prefix")
    dialog.get_by_label("Text").fill("owner 12")
    dialog.get_by_label("Clause").select_option("must_not")
    dialog.get_by_role("button", name="Apply").click()
    expect(bar).to_contain_text("not")
    expect(page.get_by_text(re.compile("^2[01]. matches"))).to_be_visible()
    bar.get_by_role("button", name="JSON").click()
    expect(dialog).to_contain_text('"must_not"')


def test_search_with_query_plan_and_diagnostics(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    page = open_page(shared_server, route_of(houses, "search"))
    box = page.get_by_label("Query input")
    box.fill("17")
    box.press("Enter")
    hits = rows(page, "Results")
    expect(hits).to_have_count(10)
    expect(hits.first).to_contain_text("Lima")
    explain = page.get_by_role("region", name="Query plan")
    expect(explain).to_contain_text("vectors scored")
    page.get_by_role("button", name="Measure recall against exact search").click()
    expect(page.get_by_text(re.compile(r"Recall \d\.\d\d: found \d+ of the 10 exact results"))).to_be_visible()
    page.get_by_label("ID of the missing point").fill("16")
    page.get_by_role("button", name="Explain missing point").click()
    expect(page.get_by_text(re.compile("The point scores .* the last result scores"))).to_be_visible()
    page.get_by_label("ID of the missing point").fill("17")
    page.get_by_role("button", name="Explain missing point").click()
    expect(page.get_by_text("examples are excluded from the results")).to_be_visible()

    # The form and the JSON editor stay in sync in both directions.
    editor = page.get_by_role("textbox", name="Query as JSON")
    page.get_by_label("Vector (using)").select_option("words")
    box.fill("Oslo")
    expect(editor).to_contain_text('"model": "qdrant/bm25"')
    editor.fill('{"query": {"text": "Rome", "model": "qdrant/bm25"}, "using": "words", "limit": 3, "with_payload": true}')
    expect(box).to_have_value("Rome")
    editor.press("Control+Enter")
    expect(hits).to_have_count(3)
    expect(hits.first).to_contain_text("Rome")


def test_create_advised_index_then_drop_it_and_change_settings(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/houses", {"vectors": {"size": 4, "distance": "Cosine"}, "sparse_vectors": {"words": {"modifier": "idf"}}})
    server.client.put("/collections/houses/points?wait=true", {"points": [point(number) for number in range(1500)]})
    query = {"query": 17, "limit": 5, "with_payload": True, "filter": {"must": [{"key": "city", "match": {"value": "Oslo"}}]}}
    page = open_page(server, route_of("houses", "search", q=query))
    advice = page.get_by_role("note")
    expect(advice.locator("p").first).to_contain_text("city")
    advice.get_by_role("button", name="Create index on city").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text('"field_schema": "keyword"')
    dialog.get_by_role("button", name="Create index").click()
    expect(advice).to_have_count(0)
    expect(page.get_by_role("region", name="Query plan")).to_contain_text("Payload index on city")
    page.get_by_role("link", name="Indexes and settings").click()
    expect(rows(page, "Payload indexes")).to_have_count(1)
    rows(page, "Payload indexes").get_by_role("button", name="Drop").click()
    dialog.get_by_role("button", name="Drop").click()
    expect(rows(page, "Payload indexes")).to_have_count(0)
    page.get_by_label("m", exact=True).fill("24")
    page.get_by_role("button", name="Review and save").click()
    expect(dialog).to_contain_text('"m": 24')
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_have_count(0)
    assert server.client.get("/collections/houses").result["config"]["hnsw_config"]["m"] == 24


QUERY_TYPES = {
    "recommend": "Recommend", "discover": "Discover", "context": "Context", "feedback": "Relevance feedback", "fusion": "Hybrid (fusion)",
    "formula": "Formula (score boosting)", "order": "Order by field", "sample": "Random sample", "all": "All points, by ID",
}


def test_every_query_type_returns_results(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    """Each query type starts with a request body that the server accepts."""
    query = {"query": 17, "limit": 5, "with_payload": True}
    page = open_page(shared_server, route_of(houses, "search", q=query))
    for kind, title in QUERY_TYPES.items():
        page.get_by_label("Query type").first.select_option(title)
        if kind == "context":
            page.get_by_role("button", name="+ Pair").click()
            page.get_by_label("Positive example of pair 1").fill("17")
            page.get_by_label("Negative example of pair 1").fill("18")
        if kind == "feedback":
            page.get_by_role("button", name="+ Feedback").click()
            page.get_by_label("Feedback example 1").fill("21")
        page.get_by_role("button", name="Search", exact=True).click()
        expect(page.locator(".search-hits:not(.is-stale)")).to_be_visible()
        expect(rows(page, "Results")).to_have_count(5)
        expect(page.get_by_role("alert")).to_have_count(0)


def test_visualize_colours_and_filters_points(shared_server: ServerProcess, houses: str, open_page: Callable[..., Page]) -> None:
    page = open_page(shared_server, route_of(houses, "picture", count="1000", colour="city"))
    plot = page.get_by_role("img", name="1,000 points projected to 2D, coloured by city")
    expect(plot).to_be_visible()
    for city in CITIES:
        expect(page.locator(".legend")).to_contain_text(city)
    expect(page.get_by_role("button", name="Resample")).to_be_visible()
    plot.focus()
    page.keyboard.press("Enter")
    card = page.get_by_role("dialog", name=re.compile("Point"))
    expect(card).to_contain_text("House")
    # The card shows the payload, not the vector's values.
    assert not re.search(r"0\.\d{3}", card.inner_text())
    city = next(name for name in CITIES if name in card.inner_text())
    card.get_by_role("button", name=city, exact=True).click()
    expect(page.get_by_role("group", name="Filter").first).to_contain_text(f"city is {city}")
    expect(page.get_by_role("img", name="500 points projected to 2D")).to_be_visible()


def test_payloads_are_not_rendered_as_html(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/odd", {"vectors": {"size": 1, "distance": "Dot"}})
    payload = {HTML: HTML, "cover": PIXEL, "home": "https://example.org/a", "body": "long " * 200_000, "list": list(range(5000))}
    server.client.put("/collections/odd/points?wait=true", {"points": [{"id": 1, "vector": [1], "payload": payload}]})
    page = open_page(server, "#/collections/odd/points?point=1")
    panel = page.get_by_role("complementary", name="Point 1")
    expect(panel).to_contain_text("Show all 1,000,000 characters")
    expect(panel).to_contain_text(HTML)
    assert page.locator("main img").count() == 0
    assert panel.locator("a[href^=http]").count() == 0
    panel.get_by_role("button", name="Show image").click()
    expect(panel.locator("img")).to_have_attribute("src", PIXEL)
    panel.get_by_role("button", name="Show as link").click()
    expect(panel.locator("a[href^=http]")).to_have_attribute("rel", "noopener noreferrer")
    assert "run" not in page.title()
