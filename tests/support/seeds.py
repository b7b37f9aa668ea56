# SPDX-License-Identifier: Apache-2.0
"""Seeds for random tests, taken from QDRANTD_SEED or generated. A failing test prints the command that replays it."""

import os
import random
import secrets


class Seed:
    """The seed of one test. `rng(name)` returns independent random streams that do not depend on thread timing."""

    def __init__(self, node_id, offset=0, value=None):
        given = os.environ.get("QDRANTD_SEED") if value is None else value
        self.value = secrets.randbits(40) if given in (None, "") else int(given)
        self._node_id = node_id
        self._offset = offset

    def rng(self, name=""):
        return random.Random(f"{self.value}/{self._offset}/{name}")

    def replay(self):
        return f"QDRANTD_SEED={self.value} pytest '{self._node_id}'"
