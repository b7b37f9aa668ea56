# SPDX-License-Identifier: Apache-2.0
"""A typical notebook session, run by the interpreter in which the wheel is installed.

At the end it leaves a server running, prints that server's port, and waits to be killed.
"""

import os
import sys
import threading

import qdrantd
from qdrant_client import models

with qdrantd.Server(api_key="secret") as server:
    for options in ({}, {"prefer_grpc": True}):
        client = server.client(**options)
        client.create_collection("first", models.VectorParams(size=2, distance=models.Distance.COSINE))
        client.upsert("first", [models.PointStruct(id=1, vector=[0.1, 0.9]), models.PointStruct(id=2, vector=[0.9, 0.1])], wait=True)
        assert [hit.id for hit in client.query_points("first", [0.2, 0.8], limit=1).points] == [1]
        client.delete_collection("first")
    temporary = server.folder
assert not temporary.exists()

# Data in an explicit directory persists.
data_directory = sys.argv[1]
with qdrantd.Server(data_directory) as server:
    server.client().create_collection("kept", models.VectorParams(size=2, distance=models.Distance.COSINE))
with qdrantd.Server(data_directory) as server:
    assert server.client().collection_exists("kept")
    try:
        qdrantd.Server(data_directory)
    except qdrantd.StartFailed as error:
        assert "the end of its log:\n" in str(error) and data_directory in str(error), error
    else:
        raise AssertionError("a second server must not start in the same directory")

# The server must outlive the thread that created it.
servers: list[qdrantd.Server] = []
starter = threading.Thread(target=lambda: servers.append(qdrantd.Server(settings={"log_level": "DEBUG"})))
starter.start()
starter.join()
assert servers[0].client().get_collections().collections == []
print(f"port {servers[0].http_port} of {os.getpid()}", flush=True)
threading.Event().wait()
