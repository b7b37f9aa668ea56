# SPDX-License-Identifier: Apache-2.0
"""The web page in a browser, in front of real servers."""

import os
from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Browser, Page, expect, sync_playwright

from proxy import PageProxy
from support.server_process import ServerProcess
from support.waiting import SLOWDOWN

BROWSER = os.environ.get("CHROMIUM", "/usr/bin/chromium")
PATIENCE_MS = 60_000 * SLOWDOWN
expect.set_options(timeout=PATIENCE_MS)


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        started = playwright.chromium.launch(executable_path=BROWSER, timeout=PATIENCE_MS)
        yield started
        started.close()


@pytest.fixture
def open_page(browser: Browser) -> Iterator[Callable[..., Page]]:
    """`open_page(server, '#/cluster')`; a mistake of the page itself, or a breach of its policy, fails the test."""
    opened: list[tuple[Page, PageProxy]] = []
    mistakes: list[str] = []

    def make(server: ServerProcess, place: str = "#/", prefix: str = "") -> Page:
        proxy = PageProxy(server.http_port, prefix)
        page = browser.new_context(viewport={"width": 1280, "height": 800}).new_page()
        page.set_default_timeout(PATIENCE_MS)
        page.on("pageerror", lambda error: mistakes.append(str(error)))
        page.on("console", lambda message: mistakes.append(message.text) if "Content Security Policy" in message.text else None)
        opened.append((page, proxy))
        page.goto(f"{proxy.url}/dashboard/{place}")
        expect(page.locator("main")).to_be_visible()
        return page

    yield make
    for page, proxy in opened:
        page.context.close()
        proxy.__exit__()
    assert mistakes == []
