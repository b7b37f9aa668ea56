# SPDX-License-Identifier: Apache-2.0
"""Benchmark results, printed as they arrive and saved as a list of {name, value, unit}.

An entry may also have {recall, peer, peer_name, peer_recall}, where the peer is a baseline program.
"""

import json


class BenchmarkResults:
    def __init__(self, path):
        self.path = path
        self.lines = []

    def note(self, name, value, unit, **more):
        """Records a result. `peer` is the value that the baseline program `peer_name` achieved in the same run."""
        self.lines.append({"name": name, "value": value, "unit": unit, **more})

    def add(self, name, value, unit, **more):
        """Records a result and prints it."""
        self.note(name, value, unit, **more)
        baseline = f", {more['peer_name']} {more['peer']:.4g}" if "peer" in more else ""
        print(f"  {name}: {value:.4g} {unit}{baseline}", flush=True)

    def write(self):
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text(json.dumps(self.lines, indent=1) + "\n")
