# SPDX-License-Identifier: Apache-2.0
"""The web UI at /dashboard: built in, replaced by the operator's own files, or disabled."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest


def test_built_in_web_ui_is_served(rest: Any) -> None:
    moved = rest.get("/dashboard")
    assert (moved.status, moved.headers["location"]) == (302, "dashboard/")
    page = rest.get("/dashboard/")
    assert page.status == 200 and page.headers["content-type"] == "text/html; charset=utf-8"
    assert page.text.startswith("<!doctype html>")
    assert "default-src 'self'" in page.headers["content-security-policy"]
    assert rest.get("/dashboard/index.html").body == page.body
    head = rest.request("HEAD", "/dashboard/")
    assert (head.status, head.body, head.headers["content-length"]) == (200, b"", str(len(page.body)))
    same = rest.request("GET", "/dashboard/", headers={"If-None-Match": page.headers["etag"]})
    assert (same.status, same.body, same.headers["etag"]) == (304, b"", page.headers["etag"])


@pytest.mark.parametrize("path", ["/dashboard/none.js", "/dashboard/../collections", "/dashboard/%2e%2e/config", "/dashboard/a%00",
                                  "/dashboard/..%2f..%2fetc%2fpasswd", "/dashboard/%zz"])
def test_paths_outside_the_web_ui_are_not_found(rest: Any, path: str) -> None:
    assert rest.get(path).status == 404


def test_custom_static_content_directory(new_server: Callable[..., Any], tmp_path: Path) -> None:
    static_directory = tmp_path / "own"
    (static_directory / "assets").mkdir(parents=True)
    (static_directory / "index.html").write_text("<p>mine</p>")
    (static_directory / "assets" / "a b.js").write_text("let a = 1;")
    (tmp_path / "secret.txt").write_text("secret")
    server = new_server(settings={"QDRANT__SERVICE__STATIC_CONTENT_DIR": str(static_directory), "QDRANT__SERVICE__API_KEY": "k" * 32})
    server.start()
    page = server.client.get("/dashboard/")
    assert (page.status, page.text) == (200, "<p>mine</p>")
    script = server.client.get("/dashboard/assets/a%20b.js")
    assert (script.text, script.headers["content-type"]) == ("let a = 1;", "text/javascript; charset=utf-8")
    for path in ("/dashboard/../secret.txt", "/dashboard/..%2fsecret.txt", "/dashboard/assets", "/dashboard/assets/../../secret.txt"):
        assert server.client.get(path).status == 404, path


def test_web_ui_can_be_disabled(new_server: Callable[..., Any]) -> None:
    server = new_server(settings={"QDRANT__SERVICE__ENABLE_STATIC_CONTENT": "false"})
    server.start()
    assert server.client.get("/dashboard/").status == 404
