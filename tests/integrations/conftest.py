# SPDX-License-Identifier: Apache-2.0
"""The server for the integration tests. These run in their own environment, with the packages in this directory's requirements.txt."""

import pytest


@pytest.fixture(scope="session")
def server_url(shared_server):
    return f"http://127.0.0.1:{shared_server.http_port}"
