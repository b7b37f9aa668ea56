# SPDX-License-Identifier: Apache-2.0
# A cluster of three peers on one machine. Run `docker compose -f docker/compose.yaml up --build`, then open
# http://localhost:6333/dashboard. Peers 2 and 3 listen on 6343 and 6353; QDRANTD_PORT_1 to QDRANTD_PORT_3 override the ports. Omit
# `--build` to use an existing image, such as that of `./dev package image`. `docker compose down` keeps the named volumes.
#
# The ports are bound to the loopback interface, because there is no authentication. Set QDRANT__SERVICE__API_KEY in each
# `environment` before you expose them with QDRANTD_ADDRESS=0.0.0.0.
#
# docker/.env names the project in a way that older versions of Compose support. No limit of open files is set, because the server
# raises its own to the maximum that the engine allows.

x-peer: &peer
  image: qdrantd
  # A peer that cannot join yet exits, and the restart is its retry.
  restart: unless-stopped
  # Leaves time for a graceful shutdown.
  stop_grace_period: 60s

services:
  qdrant_node_1:
    <<: *peer
    build:
      context: ..
      dockerfile: docker/Dockerfile
    command: ["./qdrant", "--uri", "http://qdrant_node_1:6335"]
    environment:
      QDRANT__CLUSTER__ENABLED: "true"
    ports: ["${QDRANTD_ADDRESS:-127.0.0.1}:${QDRANTD_PORT_1:-6333}:6333"]
    volumes:
      - qdrant_storage_1:/qdrant/storage
      - qdrant_snapshots_1:/qdrant/snapshots

  qdrant_node_2:
    <<: *peer
    depends_on:
      qdrant_node_1:
        condition: service_healthy
    command: ["./qdrant", "--bootstrap", "http://qdrant_node_1:6335", "--uri", "http://qdrant_node_2:6335"]
    environment:
      QDRANT__CLUSTER__ENABLED: "true"
    ports: ["${QDRANTD_ADDRESS:-127.0.0.1}:${QDRANTD_PORT_2:-6343}:6333"]
    volumes:
      - qdrant_storage_2:/qdrant/storage
      - qdrant_snapshots_2:/qdrant/snapshots

  qdrant_node_3:
    <<: *peer
    depends_on:
      qdrant_node_1:
        condition: service_healthy
    command: ["./qdrant", "--bootstrap", "http://qdrant_node_1:6335", "--uri", "http://qdrant_node_3:6335"]
    environment:
      QDRANT__CLUSTER__ENABLED: "true"
    ports: ["${QDRANTD_ADDRESS:-127.0.0.1}:${QDRANTD_PORT_3:-6353}:6333"]
    volumes:
      - qdrant_storage_3:/qdrant/storage
      - qdrant_snapshots_3:/qdrant/snapshots

volumes:
  qdrant_storage_1:
  qdrant_storage_2:
  qdrant_storage_3:
  qdrant_snapshots_1:
  qdrant_snapshots_2:
  qdrant_snapshots_3:
