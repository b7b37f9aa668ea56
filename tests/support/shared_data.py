# SPDX-License-Identifier: Apache-2.0
"""A data set of real embeddings with payloads, text queries and exact neighbours, or a generated substitute.

The real data is read from the directory QDRANTD_DATA, or else from ../shared/data next to the repository.
"""

import gzip
import json
import os
from pathlib import Path

import numpy as np

REPOSITORY = Path(__file__).resolve().parents[2]
# A hit is correct if its score is within this tolerance of the k-th exact score, because near-duplicates are common.
SCORE_SLACK = 1e-5


def normalised(rows):
    rows = np.asarray(rows, dtype=np.float32)
    return rows / np.linalg.norm(rows, axis=1, keepdims=True)


class DataSet:
    """`vectors` and `queries` are float32 unit vectors. `exact_scores[q, k]` is the k-th best cosine similarity of query q."""

    def __init__(self, name, vectors, queries, texts, exact_scores, payloads):
        self.name = name
        self.vectors = vectors
        self.queries = queries
        self.texts = texts
        self.exact_scores = exact_scores
        self.payloads = payloads  # the JSON text of each point's payload

    def __len__(self):
        return len(self.vectors)

    def recall(self, query, ids, k=10):
        """Returns the recall@k of `ids` for query number `query`. Duplicate ids count once."""
        found = list(dict.fromkeys(ids))[:k]
        if not found:
            return 0.0
        scores = self.vectors[found] @ self.queries[query]
        return float(np.sum(scores >= self.exact_scores[query, k - 1] - SCORE_SLACK)) / k


def data_directory():
    """Returns the directory of the real data, or None."""
    named = os.environ.get("QDRANTD_DATA")
    directory = Path(named) if named else REPOSITORY.parent / "shared" / "data"
    if (directory / "vectors.f16.npy").is_file():
        return directory
    if named:
        raise SystemExit(f"QDRANTD_DATA={named} contains no vectors.f16.npy")
    return None


def exact_scores(vectors, queries, k):
    """Returns the k best cosine similarities of each query, best first."""
    best = []
    for start in range(0, len(queries), 100):
        scores = queries[start:start + 100] @ vectors.T
        top = np.partition(scores, -k, axis=1)[:, -k:]
        best.append(-np.sort(-top, axis=1))
    return np.concatenate(best)


def load_real(directory, limit=None):
    vectors = normalised(np.load(directory / "vectors.f16.npy")[:limit])
    queries = normalised(np.load(directory / "queries.f16.npy"))
    with open(directory / "queries.jsonl", encoding="utf-8") as lines:
        texts = [json.loads(line)["text"] for line in lines]
    with gzip.open(directory / "payload.jsonl.gz", "rt", encoding="utf-8") as lines:
        payloads = [line.rstrip("\n") for _, line in zip(range(len(vectors)), lines)]
    whole = limit is None or limit >= len(np.load(directory / "vectors.f16.npy", mmap_mode="r"))
    scores = np.load(directory / "scores.f32.npy") if whole else exact_scores(vectors, queries, 10)
    return DataSet(f"real data, {directory.name}", vectors, queries, texts, scores, payloads)


def generate(count=20_000, dimension=128, seed=1):
    """Projects clusters from a latent space and adds noise, which gives recall curves similar to those of real embeddings."""
    draw = np.random.default_rng(seed)
    centres = draw.normal(size=(200, 24))
    projection = draw.normal(size=(24, dimension))
    colours = ["red", "green", "blue", "yellow", "violet", "white", "black", "grey", "brown", "orange"]
    shapes = ["lamp", "chair", "table", "clock", "cup", "plate", "knife", "boat", "kite", "wheel",
              "shoe", "glove", "drum", "bell", "ladder", "brush", "mirror", "basket", "candle", "key"]
    clusters = [f"{colour} {shape}" for colour in colours for shape in shapes]

    def points(number):
        which = draw.integers(0, len(centres), number)
        latent = centres[which] + 0.45 * draw.normal(size=(number, 24))
        return normalised(latent @ projection + 0.3 * draw.normal(size=(number, dimension))), which

    vectors, which = points(count)
    queries, query_clusters = points(200)
    payloads = [json.dumps({"name": f"item {i}", "summary": f"a {clusters[c]}", "price": int(draw.integers(1, 1000))})
                for i, c in enumerate(which)]
    texts = [f"something like a {clusters[c]}" for c in query_clusters]
    return DataSet("generated data", vectors, queries, texts, exact_scores(vectors, queries, 10), payloads)


def load(limit=None):
    directory = data_directory()
    return generate(limit or 20_000) if directory is None else load_real(directory, limit)
