# SPDX-License-Identifier: Apache-2.0
"""An HTTP client based on curl, for servers in another network namespace than the test process."""

import json

from support.waiting import RequestRejected


class CurlClient:
    """`run` executes a command in that namespace, returns its output, and fails if the command fails."""

    def __init__(self, run, port=6333):
        self.run = run
        self.address = f"http://127.0.0.1:{port}"

    def request(self, method, path, body=None):
        """Sends a request and returns its result. Fails on an error status."""
        words = ["-H", "Content-Type: application/json", "-d", json.dumps(body)] if body is not None else []
        return json.loads(self.run("curl", "-sS", "--fail-with-body", "-X", method, self.address + path, *words))["result"]

    def ready(self):
        """Returns whether /readyz responds with 200. An unreachable server counts as not ready."""
        return self.run("sh", "-c", f"curl -s -o /dev/null -w '%{{http_code}}' {self.address}/readyz || true") == "200"

    def count(self, collection):
        """Returns the number of points. An error is raised as RequestRejected, so that `wait_until` retries."""
        try:
            return self.request("POST", f"/collections/{collection}/points/count", {"exact": True})["count"]
        except AssertionError as error:
            raise RequestRejected(str(error)) from error
