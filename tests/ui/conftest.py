# SPDX-License-Identifier: Apache-2.0
"""Fixtures that open the web UI of a real server in Chromium."""

import os
from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Browser, Page, expect, sync_playwright

from proxy import PageProxy
from support.server_process import ServerProcess
from support.waiting import SLOWDOWN

BROWSER = os.environ.get("CHROMIUM", "/usr/bin/chromium")
TIMEOUT_MS = 60_000 * SLOWDOWN
expect.set_options(timeout=TIMEOUT_MS)


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=BROWSER, timeout=TIMEOUT_MS)
        yield chromium
        chromium.close()


@pytest.fixture
def open_page(browser: Browser) -> Iterator[Callable[..., Page]]:
    """Yields `open_page(server, '#/cluster')`. An uncaught exception or a content security policy violation in the UI fails the test."""
    opened: list[tuple[Page, PageProxy]] = []
    errors: list[str] = []

    def open_route(server: ServerProcess, route: str = "#/", prefix: str = "") -> Page:
        proxy = PageProxy(server.http_port, prefix)
        page = browser.new_context(viewport={"width": 1280, "height": 800}).new_page()
        page.set_default_timeout(TIMEOUT_MS)
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.on("console", lambda message: errors.append(message.text) if "Content Security Policy" in message.text else None)
        opened.append((page, proxy))
        page.goto(f"{proxy.url}/dashboard/{route}")
        expect(page.locator("main")).to_be_visible()
        return page

    yield open_route
    for page, proxy in opened:
        page.context.close()
        proxy.__exit__()
    assert errors == []
