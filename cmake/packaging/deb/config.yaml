# SPDX-License-Identifier: Apache-2.0
# Configuration of the qdrantd service. Apply changes with `systemctl restart qdrantd`. All settings and their defaults are in
# /usr/share/doc/qdrantd/examples/config.yaml. API keys and passwords can be set in /etc/qdrantd/environment instead.

log_level: INFO

storage:
  # The service can write only under /var/lib/qdrantd. For another directory, add ReadWritePaths= with `systemctl edit qdrantd`.
  storage_path: /var/lib/qdrantd/storage
  snapshots_path: /var/lib/qdrantd/snapshots

service:
  # The server listens on localhost only. Until api_key is set, anyone who can connect has full read and write access. Set a key
  # first, then listen on 0.0.0.0 (all IPv4 addresses) or on "::" (IPv6 as well).
  host: 127.0.0.1
  # api_key: a long random string
  http_port: 6333
  grpc_port: 6334

# A cluster peer also needs an address that the other peers can reach (service.host or p2p.host below), and QDRANT_URI or
# QDRANT_BOOTSTRAP in /etc/qdrantd/environment.
cluster:
  enabled: false
  # p2p: {host: 10.0.0.1, port: 6335}
