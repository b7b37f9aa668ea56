# SPDX-License-Identifier: Apache-2.0
"""End-to-end workflows in the web UI: the quick start, keyboard navigation, cluster operations and monitoring."""

import re
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import Page, expect

from support.peer_group import PeerGroup
from support.peer_process import PeerProcess
from support.waiting import wait_until

POINTS = [{"id": number, "vector": [number, 1, 2, 3], "payload": {"city": f"city {number % 7}"}} for number in range(1, 300)]


def peers_with_docs(new_server: Callable, directory: Path, count: int, shards: int) -> PeerGroup:
    """Starts a cluster of `count` peers and upserts POINTS into a collection named `docs`."""
    numbers = iter(range(9))
    peers = PeerGroup(lambda kind=PeerProcess, **options: new_server(directory / f"peer{next(numbers)}", kind=kind, **options), count)
    body = {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": shards}
    assert peers[0].client.put("/collections/docs", body).result is True
    peers[0].client.put("/collections/docs/points?wait=true", {"points": POINTS})
    return peers


def test_quick_start_creates_the_sample_collection(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    page = open_page(server)
    expect(page.get_by_role("heading", name="The server is running and has no collections yet.")).to_be_visible()
    page.get_by_role("button", name="Create a sample collection").click()
    expect(page).to_have_url(re.compile(r"#/collections/fruits/points$"))
    assert server.client.get("/collections/fruits").result["points_count"] == 6


def test_quick_start_snippets_run(new_server: Callable, open_page: Callable[..., Page]) -> None:
    """The Python and curl snippets run exactly as the UI shows them."""
    server = new_server().start()
    page = open_page(server)
    code = page.locator(".quick-start-code pre")
    page.get_by_role("tab", name="Python").click()
    expect(code).to_contain_text("from qdrant_client import QdrantClient")
    process = subprocess.run([sys.executable, "-c", code.inner_text()], capture_output=True, text=True, timeout=60, check=True)
    assert [line.split()[1] for line in process.stdout.splitlines()] == ["lemon", "orange", "cherry"]

    server.client.delete("/collections/fruits")
    page.get_by_role("tab", name="curl").click()
    expect(code).to_contain_text("curl -X PUT")
    process = subprocess.run(["bash", "-e", "-c", code.inner_text()], capture_output=True, text=True, timeout=60, check=True)
    assert '"name":"lemon"' in process.stdout


def test_keyboard_shortcuts_open_a_collection(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    for name in ("books", "films", "songs of the sea"):
        server.client.put(f"/collections/{name.replace(' ', '%20')}", {"vectors": {"size": 4, "distance": "Dot"}})
    page = open_page(server)
    page.keyboard.press("g")
    page.keyboard.press("c")
    expect(page.get_by_role("grid", name="Collections")).to_be_visible()
    page.keyboard.press("/")
    page.keyboard.type("sea")
    expect(page.get_by_role("link", name="songs of the sea")).to_be_visible()
    expect(page.get_by_role("link", name="books")).to_have_count(0)
    page.keyboard.press("Tab")
    page.get_by_role("grid", name="Collections").focus()
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", name="songs of the sea")).to_be_visible()


def test_peer_failure_is_reported(new_server: Callable, open_page: Callable[..., Page], tmp_path: Path) -> None:
    """After a peer crashes, the health banner recommends an action and the shard map marks the peer as unresponsive."""
    numbers = iter(range(9))
    peers = PeerGroup(lambda kind=PeerProcess, **options: new_server(tmp_path / f"peer{next(numbers)}", kind=kind, **options), 3)
    body = {"vectors": {"size": 4, "distance": "Dot"}, "shard_number": 3, "replication_factor": 2}
    assert peers[0].client.put("/collections/docs", body).result is True
    page = open_page(peers[0])
    verdict = page.locator(".verdict")
    expect(verdict).to_contain_text("Healthy")
    lost = peers[2]
    lost.kill()
    expect(verdict).to_contain_text("Recommended action:")
    expect(verdict).to_contain_text(re.compile("Degraded|At risk"))
    verdict.get_by_role("link").click()
    address = lost.p2p_uri.removeprefix("http://").rstrip("/")
    unresponsive = page.locator(".peer.unresponsive")
    expect(unresponsive).to_contain_text(address)
    expect(unresponsive).to_contain_text("unresponsive")
    expect(page.locator(".findings li").first).to_contain_text(re.compile("docs|peer"))

    # An action shows its request before it is sent.
    page.get_by_role("button", name=f"Actions for {address}").click()
    page.get_by_role("menuitem", name="Remove from cluster").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("curl -X DELETE")
    expect(dialog.get_by_role("button", name="Remove peer")).to_be_disabled()
    dialog.get_by_role("textbox").fill(address)
    expect(dialog.get_by_role("button", name="Remove peer")).to_be_enabled()


def test_drain_and_remove_a_peer(new_server: Callable, open_page: Callable[..., Page], tmp_path: Path) -> None:
    """A peer is drained and then removed from the shard map, and no points are lost."""
    peers = peers_with_docs(new_server, tmp_path, 3, shards=3)
    page = open_page(peers[0], "#/cluster")
    address = peers[2].p2p_uri.removeprefix("http://").rstrip("/")
    column = page.locator(".peer").filter(has_text=address)
    page.get_by_role("button", name=f"Actions for {address}").click()
    page.get_by_role("menuitem", name="Drain").click()
    page.get_by_role("dialog").get_by_role("button", name="Drain").click()
    expect(column).to_contain_text("drained, safe to remove")
    page.get_by_role("button", name=f"Actions for {address}").click()
    page.get_by_role("menuitem", name="Remove from cluster").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_role("textbox").fill(address)
    dialog.get_by_role("button", name="Remove peer").click()
    expect(column).to_have_count(0)
    assert str(peers[2].id) not in peers[0].cluster()["peers"]
    assert peers[0].client.post("/collections/docs/points/count", {"exact": True}).result == {"count": len(POINTS)}


def test_move_a_shard_and_reshard_up(new_server: Callable, open_page: Callable[..., Page], tmp_path: Path) -> None:
    """A shard is moved to an empty peer, and resharding then adds a second shard."""
    peers = peers_with_docs(new_server, tmp_path, 2, shards=1)

    def placement() -> dict[int, int]:
        """Maps each shard ID to the peer that holds the shard."""
        info = peers[0].client.get("/collections/docs/cluster").result
        return {replica["shard_id"]: replica.get("peer_id", info["peer_id"]) for replica in info["local_shards"] + info["remote_shards"]}

    [(shard, first)] = placement().items()
    other = next(peer for peer in peers if peer.id != first)
    page = open_page(peers[0], "#/cluster")
    page.get_by_role("button", name=re.compile(f"^Shard {shard}: ")).click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Operation").select_option(label="Move shard")
    expect(dialog).to_contain_text(re.compile(rf'"to_peer_id": ?{other.id}'))
    dialog.get_by_role("button", name="Move shard").click()
    wait_until(lambda: placement() == {shard: other.id}, "the shard has moved")

    page.get_by_role("button", name="Actions for docs").click()
    page.get_by_role("menuitem", name="Reshard up (add a shard) …").click()
    dialog.get_by_role("button", name="Start resharding").click()
    expect(page.get_by_role("button", name=re.compile(r"^Shard \d+: "))).to_have_count(2)
    wait_until(lambda: "resharding_operations" not in peers[0].client.get("/collections/docs/cluster").result, "the end of resharding")
    assert len(placement()) == 2
    assert peers[0].client.post("/collections/docs/points/count", {"exact": True}).result == {"count": len(POINTS)}


def test_overview_shows_storage_and_metrics(new_server: Callable, open_page: Callable[..., Page]) -> None:
    server = new_server().start()
    server.client.put("/collections/docs", {"vectors": {"size": 4, "distance": "Dot"}})
    server.client.put("/collections/docs/points?wait=true", {"points": POINTS})
    page = open_page(server)
    row = page.get_by_role("row", name=re.compile("^docs"))
    expect(row).to_contain_text("299")
    expect(row).to_contain_text(re.compile(r"\d (KiB|MiB)"))
    expect(page.get_by_role("img", name=re.compile(r"^Memory: resident [\d.]+ MiB"))).to_be_visible()
    page.get_by_label("Time range").select_option("30")
    expect(page).to_have_url(re.compile("minutes=30"))
