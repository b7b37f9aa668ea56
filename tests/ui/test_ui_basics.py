# SPDX-License-Identifier: Apache-2.0
"""Web UI basics: API keys, path prefixes, escaping of user data, the console and long lists."""

import re
from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import Page, expect

from support.file_systems import directory_in_memory

SECRET = "a key for this test"
READ_ONLY = "a read-only key"
HTML = "<img src=x onerror=\"document.title='run'\">"


def test_api_key_determines_the_offered_actions(new_server: Callable, open_page: Callable[..., Page]) -> None:
    settings = {"QDRANT__SERVICE__API_KEY": SECRET, "QDRANT__SERVICE__READ_ONLY_API_KEY": READ_ONLY}
    server = new_server(settings=settings).start()
    server.client.api_key = SECRET
    server.client.put("/collections/books", {"vectors": {"size": 4, "distance": "Dot"}})
    page = open_page(server, "#/collections")
    dialog = page.get_by_role("dialog")
    expect(dialog).to_be_visible()
    dialog.get_by_label("API key or JWT").fill("a wrong key")
    dialog.get_by_role("button", name="Save").click()
    expect(dialog).to_contain_text("rejected this key")
    dialog.get_by_label("API key or JWT").fill(READ_ONLY)
    dialog.get_by_role("button", name="Save").click()
    # With a read-only key, the UI offers no write actions.
    expect(page.get_by_role("link", name="books")).to_be_visible()
    expect(page.get_by_role("button", name="API key: read-only")).to_be_visible()
    expect(page.get_by_role("button", name="New collection")).to_have_count(0)
    page.get_by_role("button", name="API key").click()
    dialog.get_by_label("API key or JWT").fill(SECRET)
    dialog.get_by_role("button", name="Save").click()
    expect(page.get_by_role("button", name="New collection")).to_be_visible()
    # The key is not written to localStorage unless the user asks for that.
    assert page.evaluate("JSON.stringify(localStorage)").find(SECRET) == -1


def test_works_under_a_path_prefix(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    page = open_page(server, "#/collections", prefix="/vectors/of/us")
    page.get_by_role("button", name="New collection").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Collection name").fill("first")
    expect(dialog).to_contain_text("/vectors/of/us/collections/first")
    dialog.get_by_role("button", name="Create").click()
    expect(page.get_by_role("heading", name="first")).to_be_visible()
    assert server.client.get("/collections/first").result["config"]["params"]["vectors"] == {"size": 384, "distance": "Cosine"}


def test_names_and_responses_are_not_rendered_as_html(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    name = "&lt;b&gt;'books'"
    path = "/collections/%26lt%3Bb%26gt%3B%27books%27"
    server.client.put(path, {"vectors": {"size": 1, "distance": "Dot"}})
    server.client.put(f"{path}/points?wait=true", {"points": [{"id": 1, "vector": [1], "payload": {HTML: HTML}}]})
    server.client.post("/collections/aliases", {"actions": [{"create_alias": {"collection_name": name, "alias_name": HTML.replace("/", "")}}]})
    page = open_page(server, "#/collections")
    expect(page.get_by_role("link", name=name, exact=True)).to_be_visible()
    page.goto(page.url.split("#")[0] + "#/console")
    editor = page.get_by_role("textbox", name="Requests")
    editor.fill(f"GET {path}/points/1")
    editor.press("Control+Enter")
    response = page.get_by_role("region", name="Response")
    expect(response).to_contain_text("<img src=x onerror=")
    assert page.locator("img").count() == 0
    assert "run" not in page.title()


def test_console_autocompletes_and_sends_a_request(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/books", {"vectors": {"size": 4, "distance": "Dot"}})
    page = open_page(server, "#/console")
    editor = page.get_by_role("textbox", name="Requests")
    editor.fill("")
    suggestions = page.locator(".cm-tooltip-autocomplete li")
    for typed, suggestion in (("POST /collections/bo", "books"), ("/points/cou", "count"), ('\n{"exac', '"exact"'), ("tr", "true")):
        editor.press_sequentially(typed)
        expect(suggestions.first).to_have_text(suggestion)
        suggestions.first.click()
    editor.press("Control+Enter")
    response = page.get_by_role("region", name="Response")
    expect(response).to_contain_text("200")
    expect(response).to_contain_text('"count": 0')
    # The URL contains the request, so that it can be shared.
    assert "request=POST" in page.url


def test_long_collection_list_is_virtualized(new_server: Callable, open_page: Callable[..., Page], tmp_path: Path) -> None:
    """Only the visible rows are in the DOM, and the End key reaches the last row."""
    with directory_in_memory(tmp_path) as directory:
        server = new_server(directory / "server").start()
        for number in range(150):
            server.client.put(f"/collections/tenant-{number}", {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 1})
        check_collection_list(open_page(server, "#/collections"))
        server.kill()


def check_collection_list(page: Page) -> None:
    grid = page.get_by_role("grid", name="Collections")
    expect(grid).to_have_attribute("aria-rowcount", "151")
    assert grid.locator("tr[data-row]").count() < 80
    grid.focus()
    page.keyboard.press("End")
    expect(page.get_by_role("link", name="tenant-149", exact=True)).to_be_visible()
    page.get_by_label("Search collections").fill("tenant-77")
    expect(grid).to_have_attribute("aria-rowcount", "2")
    expect(page).to_have_url(re.compile("q=tenant-77"))
