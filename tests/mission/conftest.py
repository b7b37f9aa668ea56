# SPDX-License-Identifier: Apache-2.0
"""Provides one deployment that all steps of the guide share, in order."""

import pytest

from support.deployment import BackgroundWorkload, Deployment
from support.file_systems import directory_in_memory


@pytest.fixture(scope="module")
def deployment(tmp_path_factory):
    with directory_in_memory(tmp_path_factory.mktemp("mission")) as directory:
        made = Deployment(directory)
        try:
            yield made
        finally:
            made.end()


@pytest.fixture
def busy(deployment):
    return lambda name, peer: BackgroundWorkload(deployment, name, peer)
