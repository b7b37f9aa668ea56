# SPDX-License-Identifier: Apache-2.0
# An example for servers. It is read when RUN_MODE=production, which the container image sets. All other settings keep the defaults
# of config/config.yaml.

log_level: INFO
# JSON records for a log collector:
# logger: {format: json}

storage:
  # Fsync every write before it is acknowledged.
  durability: disk
  # Use a local disk, not a network file system.
  # storage_path: /var/lib/qdrantd/storage

service:
  # Without an API key, anyone who reaches this address can read and write everything. Prefer the variable QDRANT__SERVICE__API_KEY
  # to a key in this file.
  # api_key: a long random string
  host: 0.0.0.0
  # Allows browser requests from any origin. Set it to false unless a web application calls the server directly.
  enable_cors: true
