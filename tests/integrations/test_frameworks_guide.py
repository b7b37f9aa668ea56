# SPDX-License-Identifier: Apache-2.0
"""The examples in the frameworks guide run as written, and the assertions in them hold."""

from manual.code_blocks import FRAMEWORKS_PAGE, examples, run_examples
from support.server_process import ServerProcess


def test_examples_run_in_order(shared_server: ServerProcess) -> None:
    assert examples(FRAMEWORKS_PAGE)
    run_examples(FRAMEWORKS_PAGE, shared_server)
