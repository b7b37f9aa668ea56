# SPDX-License-Identifier: Apache-2.0
"""Sentence embeddings from a small model, which the Hugging Face client downloads and caches."""

from collections.abc import Callable, Sequence

import numpy as np
import numpy.typing as npt
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Tokenizer

Vectors = npt.NDArray[np.float32]

# The ONNX export of sentence-transformers' all-MiniLM-L6-v2.
NAME = "Xenova/all-MiniLM-L6-v2"
TOKENS_MAX = 128
BATCH = 64


class SentenceModel:
    """The constructor raises the Hugging Face client's exception if the model is neither cached nor downloadable."""

    def __init__(self) -> None:
        self._tokenizer = Tokenizer.from_file(hf_hub_download(NAME, "tokenizer.json"))
        self._tokenizer.enable_truncation(TOKENS_MAX)
        self._tokenizer.enable_padding()
        self._session = onnxruntime.InferenceSession(hf_hub_download(NAME, "onnx/model.onnx"), providers=["CPUExecutionProvider"])

    def vectors(self, texts: Sequence[str], progress: Callable[[int], None] = lambda done: None) -> Vectors:
        """Returns unit-length embeddings. Texts of similar length are batched together to minimize padding."""
        order = sorted(range(len(texts)), key=lambda number: len(texts[number]))
        embeddings = np.empty((len(texts), 384), dtype=np.float32)
        for start in range(0, len(order), BATCH):
            batch = order[start:start + BATCH]
            embeddings[batch] = self._batch([texts[number] for number in batch])
            progress(start + len(batch))
        return embeddings

    def _batch(self, texts: list[str]) -> Vectors:
        encoded = self._tokenizer.encode_batch(texts)
        ids = np.array([one.ids for one in encoded], dtype=np.int64)
        mask = np.array([one.attention_mask for one in encoded], dtype=np.int64)
        output = self._session.run(None, {"input_ids": ids, "attention_mask": mask, "token_type_ids": np.zeros_like(ids)})[0]
        weights = mask[:, :, None].astype(np.float32)
        mean = (output * weights).sum(axis=1) / weights.sum(axis=1)
        return np.asarray(mean / np.linalg.norm(mean, axis=1, keepdims=True), dtype=np.float32)
