#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Loads data with the official Python client, measures recall, and runs semantic text searches. Run it with `./dev demo`."""

import argparse
import json
import os
import shutil
import sys
import tempfile
import time
import webbrowser
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from qdrant_client import QdrantClient, models  # noqa: E402

from package_index import package_payloads  # noqa: E402
from support import shared_data  # noqa: E402
from support.server_process import ServerProcess  # noqa: E402
from support.waiting import wait_until  # noqa: E402

COLLECTION = "demo"
BATCH = 256
MEASURED_QUERIES = 200
SHOWN_QUERIES = 4
INDEX_SECONDS = 600
LOCAL_TEXTS = 4000  # Embedding this many texts takes about half a minute.
LOCAL_TEXTS_MIN = 500
EXAMPLE_QUERIES = ["watch my home server's temperature", "turn a scanned letter into text", "learn to type with ten fingers",
                   "find out which program uses the network"]


class ProgressBar:
    """A progress bar that is redrawn on a terminal. Without a terminal, it prints one line per 10 %."""

    WIDTH = 36

    def __init__(self, title, total, unit=""):
        self.title = title
        self.unit = unit  # The unit of the rate. If it is empty, no rate is shown.
        self.total = total
        self.start_time = time.monotonic()
        self.tenth = -1
        self.terminal = sys.stdout.isatty()

    def show(self, done):
        fraction = done / self.total
        seconds = time.monotonic() - self.start_time
        rate = done / seconds if seconds else 0.0
        line = f"{self.title} [{'#' * int(fraction * self.WIDTH):<{self.WIDTH}}] {fraction:4.0%} {done}"
        if self.unit:
            line += f" ({rate:.0f} {self.unit})"
        if self.terminal:
            print("\r" + line, end="" if done < self.total else "\n", flush=True)
        elif int(fraction * 10) > self.tenth:
            self.tenth = int(fraction * 10)
            print(line, flush=True)


def upload(client, data):
    client.create_collection(
        COLLECTION,
        vectors_config=models.VectorParams(size=data.vectors.shape[1], distance=models.Distance.COSINE),
        # With the default threshold, a small data set would not get an HNSW index.
        optimizers_config=models.OptimizersConfigDiff(indexing_threshold=100) if len(data) < 20_000 else None)
    bar = ProgressBar("upload", len(data), "points/s")
    start_time = time.monotonic()
    for start in range(0, len(data), BATCH):
        end = min(start + BATCH, len(data))
        client.upsert(COLLECTION, wait=True, points=models.Batch(
            ids=list(range(start, end)),
            vectors=data.vectors[start:end].tolist(),
            payloads=[json.loads(text) for text in data.payloads[start:end]]))
        bar.show(end)
    seconds = time.monotonic() - start_time
    print(f"uploaded {len(data)} points in {seconds:.1f} s: {len(data) / seconds:.0f} points/s (one Python client)")
    return start_time


def wait_indexed(client, count, start_time):
    bar = ProgressBar("index ", count)
    waited_from = time.monotonic()

    def indexed():
        info = client.get_collection(COLLECTION)
        done = min(info.indexed_vectors_count or 0, count)
        if done < count:
            bar.show(done)
        return info.status == models.CollectionStatus.GREEN and done == count

    wait_until(indexed, "all points indexed", INDEX_SECONDS, poll=0.2)
    bar.show(count)
    now = time.monotonic()
    print(f"fully indexed {now - waited_from:.1f} s after the upload finished, {now - start_time:.1f} s after it started")


def measure_recall(client, data):
    count = min(MEASURED_QUERIES, len(data.queries))
    total = 0.0
    start_time = time.monotonic()
    for number in range(count):
        hits = client.query_points(COLLECTION, query=data.queries[number].tolist(), limit=10, with_payload=False)
        total += data.recall(number, [point.id for point in hits.points])
    seconds = time.monotonic() - start_time
    recall = total / count
    print(f"recall@10 against exact search: {recall:.4f} over {count} queries "
          f"({seconds / count * 1000:.1f} ms per query, including the client)")
    return recall


def show_hits(client, vector, query_text, query_filter=None):
    hits = client.query_points(COLLECTION, query=vector, limit=5, with_payload=True, query_filter=query_filter)
    print(f"\n  {query_text}")
    for point in hits.points:
        payload = point.payload or {}
        print(f"    {point.score:.3f}  {payload.get('name', point.id)}: {payload.get('summary', '')}")


def run_predefined_queries(client, data):
    """Runs queries whose vectors are part of the data set. This is the fallback when no embedding model is available."""
    # Pick queries that have good matches: evenly spaced over the top third by best exact score.
    by_score = sorted(range(len(data.queries)), key=lambda number: -data.exact_scores[number, 0])
    step = max(1, len(by_score) // 3 // SHOWN_QUERIES)
    for number in by_score[step::step][:SHOWN_QUERIES]:
        show_hits(client, data.queries[number].tolist(), data.texts[number])
    print()


def run_interactive_queries(client, model, url):
    """Searches for each line that the user types. A trailing `!SECTION` restricts the search to that Debian section."""
    print("\nDescribe a program in your own words, for example: cut a film into parts !video")
    print(f"Enter an empty line to quit. Browse the same data in the web UI: {url}/dashboard/#/collections/{COLLECTION}/points")
    while True:
        try:
            typed = input("\n> ").strip()
        except EOFError:
            return
        if not typed:
            return
        query_text, _, section = typed.partition("!")
        section_filter = models.Filter(must=[models.FieldCondition(key="section",
                                                                   match=models.MatchValue(value=section.strip()))]) if section else None
        start_time = time.monotonic()
        vector = model.vectors([query_text.strip()])[0].tolist()
        embedded = time.monotonic()
        show_hits(client, vector, query_text.strip(), section_filter)
        print(f"    ({(embedded - start_time) * 1000:.0f} ms to embed the query, {(time.monotonic() - embedded) * 1000:.0f} ms to search)")


def sentence_model():
    """Returns the embedding model. If it is unavailable, prints the reason and returns None."""
    try:
        from sentence_model import NAME, SentenceModel
        print(f"embedding queries with {NAME}")
        return SentenceModel()
    except Exception as error:  # noqa: BLE001 - the Hugging Face client raises many exception types
        print(f"no embedding model is available, so interactive search is disabled ({type(error).__name__}: {str(error).splitlines()[0] if str(error) else ''})")
        return None


def embed_local_packages(model, limit):
    """Embeds the descriptions in this system's package index. Returns None if there are too few packages."""
    payloads = package_payloads(limit or LOCAL_TEXTS)
    if len(payloads) < LOCAL_TEXTS_MIN:
        return None
    bar = ProgressBar("embed ", len(payloads), "texts/s")
    vectors = model.vectors([f"{one['name']}: {one['summary']}" for one in payloads], bar.show)
    queries = model.vectors(EXAMPLE_QUERIES)
    return shared_data.DataSet("packages of this system", vectors, queries, EXAMPLE_QUERIES,
                               shared_data.exact_scores(vectors, queries, 10), [json.dumps(one) for one in payloads])


def open_web_ui(url):
    """Opens the web UI in a browser if this session has a display."""
    if os.environ.get("DISPLAY") or os.environ.get("WAYLAND_DISPLAY"):
        webbrowser.open(f"{url}/dashboard/")


def run(url, data, model):
    client = QdrantClient(url=url, timeout=120)
    print(f"{data.name}: {len(data)} points of {data.vectors.shape[1]} dimensions -> {url}")
    if client.collection_exists(COLLECTION):
        client.delete_collection(COLLECTION)
    start_time = upload(client, data)
    wait_indexed(client, len(data), start_time)
    recall = measure_recall(client, data)
    if data.name == "generated data" or model is None:
        run_predefined_queries(client, data)
    else:
        for number in range(min(SHOWN_QUERIES, len(EXAMPLE_QUERIES))):
            show_hits(client, model.vectors([EXAMPLE_QUERIES[number]])[0].tolist(), EXAMPLE_QUERIES[number])
        if sys.stdin.isatty():
            open_web_ui(url)
            run_interactive_queries(client, model, url)
    return recall


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--url", help="use this running server; its collection 'demo' is replaced")
    parser.add_argument("--limit", type=int, help="load only the first LIMIT points")
    args = parser.parse_args()
    model = sentence_model()
    data = None
    if model is not None and shared_data.data_directory() is None:
        data = embed_local_packages(model, args.limit)
    if data is None:
        data = shared_data.load(args.limit)
    if args.url:
        run(args.url, data, model)
        return 0
    directory = Path(tempfile.mkdtemp(prefix="qdrantd-demo-"))
    server = ServerProcess(directory)
    try:
        server.start()
        run(server.url, data, model)
        status = server.stop()
        print(f"server stopped with status {status}")
        return status
    finally:
        server.kill()
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
