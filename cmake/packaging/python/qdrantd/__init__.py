# SPDX-License-Identifier: Apache-2.0
"""Runs the qdrantd vector database from Python: `with qdrantd.Server() as server: server.client()`."""

from qdrantd.server import Server, StartFailed

__all__ = ["Server", "StartFailed"]
