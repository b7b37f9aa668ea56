# SPDX-License-Identifier: Apache-2.0
"""Differential test: runs random operations on the server and on its oracles (tests/support/differential.py).

QDRANTD_DIFFERENTIAL_STEPS sets the length of each run.
"""

import os

import pytest

from support.differential import CONFIGURATIONS, run_differential

STEPS = int(os.environ.get("QDRANTD_DIFFERENTIAL_STEPS", "120"))


@pytest.mark.parametrize("name", CONFIGURATIONS)
def test_agrees_with_qdrant_edge_and_local_mode(name, new_collection, seed):
    run_differential(name, new_collection, seed.rng(name), STEPS)


@pytest.mark.smoke
@pytest.mark.parametrize("name", ["cosine", "named-3-shards"])
def test_short_run_agrees(name, new_collection, seed):
    run_differential(name, new_collection, seed.rng(f"short {name}"), 25)
