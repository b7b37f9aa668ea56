# SPDX-License-Identifier: Apache-2.0
"""Figures of a benchmark: shown as they come, written as a list of {name, value, unit} and, where there are any, {recall, peer,
peer_name, peer_recall}."""

import json


class Figures:
    def __init__(self, path):
        self.path = path
        self.lines = []

    def note(self, name, value, unit, **more):
        """`peer` is what the program `peer_name` needed in the same run."""
        self.lines.append({"name": name, "value": value, "unit": unit, **more})

    def add(self, name, value, unit, **more):
        """The same, and shows it."""
        self.note(name, value, unit, **more)
        beside = f", {more['peer_name']} {more['peer']:.4g}" if "peer" in more else ""
        print(f"  {name}: {value:.4g} {unit}{beside}", flush=True)

    def write(self):
        self.path.parent.mkdir(parents=True, exist_ok=True)
        self.path.write_text(json.dumps(self.lines, indent=1) + "\n")
