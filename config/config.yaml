# SPDX-License-Identifier: Apache-2.0
# Every setting with its default. The server uses the same values without this file. See docs/reference/settings.md.
#
# Each source overrides the ones before it: built-in defaults, config/config.yaml, config/$RUN_MODE.yaml (default: development),
# config/local.yaml, the file of --config-path, and variables such as QDRANT__SERVICE__HTTP_PORT=7000 (two underscores between levels).
# If the file of --config-path does not exist, the server logs an error and starts without it.
# Relative paths start at the working directory. Unknown keys are logged and ignored. A value of the wrong type prevents the start.
# A number outside its range is logged and replaced by the nearest allowed value.
#
# Terms in this file:
#   CPU        A CPU that the process may use, given its affinity and its container or service limits. The variable QDRANT_NUM_CPUS
#              overrides the count. Memory budgets follow the same limits.
#   Extension  Qdrant does not have this setting or value. Not every extension is marked.
#   No effect  A Qdrant setting that is validated but changes nothing. More of them are listed near the end.
#   Shown      The value is stored with each new collection and returned in its configuration.

# Lowest level that is logged: TRACE, DEBUG, INFO, WARN, ERROR or OFF. Targets can have their own levels, as in
# warn,qdrantd::consensus=debug. The target of the access log is qdrantd::rest.
# Times are in UTC, or in the zone that the variable TZ names. POST /logger changes these settings at run time.
log_level: INFO

logger:
  # Overrides the top-level log_level.
  log_level: null
  # Format of the records on stdout: text, or json with one object per line.
  format: text
  # ANSI colours on stdout: auto (only on a terminal), true or false.
  color: auto
  # An additional log, appended to a file.
  on_disk:
    enabled: false
    # Required when enabled.
    log_file: null
    log_level: INFO
    format: text
    # Size of the write buffer, from 1 to 67108864. It is flushed at least four times a second, and after every warning or error.
    buffer_size_bytes: 8192

storage:
  # Data directory.
  storage_path: ./storage
  # Snapshot directory (docs/operations/snapshots.md).
  snapshots_path: ./snapshots
  # Directory for unfinished snapshot downloads and uploads; null: below snapshots_path.
  temp_path: null
  # Extension. When a write is fsynced: disk = before the response (group commit), interval = within wal_sync_interval_ms,
  # os = when the kernel decides. All three survive a process crash; only disk survives a power loss without losing writes.
  durability: disk
  # Extension. The fsync interval of `durability: interval`, from 1 to 60000.
  wal_sync_interval_ms: 100
  # No effect, but shown: payloads are always on disk, behind a cache. payload.memory (cold or cached) overrides the value.
  on_disk_payload: true
  payload:
    memory: null
  snapshots_config:
    # local: in snapshots_path; s3: in the bucket of s3_config (docs/operations/s3.md), with snapshots_path as the key prefix.
    snapshots_storage: local
    s3_config:
      bucket: null
      # null: the AWS_* environment variables supply these. Without them, the region is us-east-1 and the endpoint is Amazon's.
      region: null
      endpoint_url: null
      access_key: null
      secret_key: null
      session_token: null
      # The other keys have the same meaning as below backups.s3.
      addressing_style: path
      retry_timeout_sec: 120
      credentials_file: null
      profile: default
      web_identity:
        token_file: null
        role_arn: null
        sts_endpoint: null
  # No effect: a primary sends each operation to all replicas at once.
  update_concurrency: null
  # Length of each shard's update queue; null: 200. Up to 1,000 more updates wait until their deadlines, and the rest get 503.
  update_queue_size: null
  # No effect: a shard that fails to load always returns errors, while the other shards serve.
  handle_collection_load_errors: false
  # Any text starts the server in recovery mode, for when it cannot load its data: existing shards stay closed, requests for their
  # points fail with this text, and collections can be listed and deleted.
  recovery_mode: null
  # Normal, Listener or Witness (docs/operations/clusters.md). A listener's replicas receive every write, but serve reads only if no
  # other replica is in sync. A witness (extension) votes and routes requests, but holds no replicas.
  node_type: Normal
  # Uses less RAM, whatever the collections specify. no_resident keeps quantized vectors and payload indexes in mapped files.
  # no_populate does the same for the original vectors, and reads them only on demand. HNSW graphs are always in RAM.
  low_memory_mode: disabled
  # Extension. The memory limit in MiB, at least 128; null: the limit of the container, or the physical memory. At 80 % of the limit,
  # writes that add data are rejected (docs/operations/sizing.md). Set it if several servers share a machine.
  memory_limit_mb: null
  # Maximum number of collections; null: no limit.
  max_collections: null
  # A peer above a quota rejects writes that add data with status 507 (docs/reference/limits.md). These are the initial quotas of
  # the whole cluster; PUT /quotas replaces them.
  quotas:
    enabled: false
    # Percentage of the machine's or container's memory, from 1 to 100; null: no limit.
    max_resident_memory_percent: null
    # Percentage of the disk that holds storage_path, from 1 to 100; null: no limit.
    max_disk_usage_percent: null
    # Writes resume when usage is this far below the limit. From 0 to 100; null: 5.
    release_margin_percent: null
  wal:
    # Default for new collections, at least 1. While less than twice this many MiB are free on the disk, writes that add data are
    # rejected; deletes and reads continue. No space is preallocated, because a shard's log is not stored in separate WAL segments.
    wal_capacity_mb: 32
  # The method that is shown for a transfer whose request names none: stream_records, snapshot or wal_delta; null: snapshot.
  # All methods work the same way.
  shard_transfer_method: null
  performance:
    # Search threads; 0: one per CPU.
    max_search_threads: 0
    # Upper limit for optimizer_cpu_budget; 0: none.
    max_optimization_runtime_threads: 0
    # Low-priority threads for indexing, vacuums and other background work; 0: one per CPU; negative: that many fewer than there are
    # CPUs, but at least one.
    optimizer_cpu_budget: 0
    # Client updates that this peer runs concurrently; others wait. null or 0: no limit.
    update_rate_limit: null
    # Timeout of a read that sets none, at least 1; null: 60.
    search_timeout_sec: null
    # No effect: collections are opened one after another while the server is serving, and a request opens its collection
    # immediately. At least 1.
    max_concurrent_collection_loads: 1
    # Shards of one collection that are opened concurrently, from 1 to 64; null: 4.
    max_concurrent_shard_loads: null
    # Concurrent automatic replica recoveries per collection, to one peer and from one peer. The Raft leader's values apply.
    # 0: no automatic recovery; null: no limit.
    incoming_shard_transfers_limit: 1
    outgoing_shard_transfers_limit: 1
  # Defaults for new collections.
  optimizers:
    # Share of deleted points, from 0 to 1, above which a shard is vacuumed and purged (docs/operations/deleting-data.md).
    deleted_threshold: 0.2
    # A shard with fewer points is vacuumed only when all of them are deleted. At least 100.
    vacuum_min_vector_number: 1000
    # No effect, but shown: each shard has a single segment.
    default_segment_number: 0
    # No effect, but shown.
    max_segment_size_kb: null
    # Size of a shard's vectors, in KiB, above which an HNSW graph is built; 0: never.
    indexing_threshold_kb: 10000
    # No effect, but shown: use a vector's on_disk or memory parameter instead.
    memmap_threshold_kb: null
    # A shard makes a checkpoint after this many seconds without writes (1 to 3600), or after 32 MiB of log.
    flush_interval_sec: 5
    # Upper limit for the indexing threads of one shard; 0: no indexing and no vacuum; null: hnsw_index.max_indexing_threads.
    max_optimization_threads: null
    # true defers the visibility of new points until they are indexed, apart from a few that are scanned. With
    # max_optimization_threads: 0 they stay deferred until indexing is turned on again, or until a visible point is deleted or changed.
    prevent_unoptimized: null
  # These override the values of all collections, including existing ones; null: no override.
  optimizers_overwrite:
    deleted_threshold: null
    vacuum_min_vector_number: null
    indexing_threshold_kb: null
    flush_interval_sec: null
    max_optimization_threads: null
    prevent_unoptimized: null
  hnsw_index:
    # Edges per node in the HNSW graph.
    m: 16
    # Size of the candidate list while the graph is built. At least 4.
    ef_construct: 100
    # Below this size of vectors, in KiB, a search scans instead of using the graph.
    full_scan_threshold_kb: 10000
    # Indexing threads per shard; 0: one per CPU. All shards share storage.performance.optimizer_cpu_budget.
    max_indexing_threads: 0
    # No effect, but shown: graphs are always in RAM.
    on_disk: false
    # Adds no edges, because filtered search expands the neighbours of non-matching nodes instead (ACORN). Strict mode checks the value
    # when m is 0.
    payload_m: null
  collection:
    # Replicas of each shard, at least 1. A shard has at most one replica on each peer.
    replication_factor: 1
    # Replicas that must have a write before it is acknowledged, as far as that many are reachable. Every in-sync replica always has
    # it. A value above 1 also rules out writes without quorum. At least 1.
    write_consistency_factor: 1
    # Shards of a new collection; null: shard_number_per_node for each peer.
    shard_number: null
    # null: 1.
    shard_number_per_node: null
    vectors:
      # Default storage of vectors. memory (cold or cached) overrides on_disk.
      on_disk: null
      memory: null
    # Default quantization, as quantization_config in the API, for example scalar: {type: int8}.
    quantization: null
    # Default limits, as strict_mode_config in the API. A request overrides them one by one.
    strict_mode: null

service:
  # Address to listen on. A host name resolves to the first of its addresses that this machine has, IPv4 before IPv6.
  host: 0.0.0.0
  # Port of the REST API.
  http_port: 6333
  # Port of the gRPC API; null: no gRPC. If 6334 is taken, the server starts without gRPC; any other port must be free.
  grpc_port: 6334
  # Additional port that serves only /metrics, without authentication; null: none (docs/operations/monitoring.md).
  metrics_port: null
  # Largest REST request body in MiB.
  max_request_size_mb: 32
  # Largest gRPC message in MiB, from 1 to 2047. null: 256 or an eighth of the memory, whichever is less, but at least max_request_size_mb.
  # With null, a max_request_size_mb below 32 also limits gRPC. Concurrent messages share a memory budget (docs/reference/limits.md).
  grpc_max_request_size_mb: null
  # Threads of the REST API, which also run short searches; 0 or null: one per CPU.
  max_workers: 0
  # How long an idle connection stays open. At least 1.
  http_keep_alive_timeout_sec: 5
  # How long a client may take to send the request headers. At least 1.
  http_client_request_timeout_sec: 5
  # How long a connection may take to close. At least 1.
  http_client_disconnect_timeout_sec: 5
  # Allows browser requests from any origin.
  enable_cors: true
  # Allows snapshot recovery from http and https URLs.
  enable_snapshot_url_recovery: true
  # Keys with full access over REST and gRPC; the second is for key rotation. If all three keys are null or empty, there is no
  # authentication (docs/operations/security.md).
  api_key: null
  alt_api_key: null
  # Key with read access to everything.
  read_only_api_key: null
  # Also accepts JSON Web Tokens signed with api_key or alt_api_key. A token can be limited to some collections.
  jwt_rbac: null
  # Whether peers must present api_key or alt_api_key to each other; null: yes, if a key is set.
  enforce_internal_auth: null
  # Only reported by /telemetry, for web UIs.
  hide_jwt_dashboard: null
  # Serves the web UI at /dashboard.
  enable_static_content: true
  # If this directory has an index.html, for example of Qdrant's web UI, it replaces the built-in web UI.
  static_content_dir: ./static
  # Serves REST and gRPC only over TLS 1.2 and 1.3, with the files of the section `tls` (docs/operations/security.md).
  enable_tls: false
  # REST clients must present a certificate signed by tls.ca_cert. Needs enable_tls.
  verify_https_client_certificate: false
  # GET /issues reports a missing payload index when a filtered request takes at least this many seconds
  # (docs/guides/query-profiling.md); null: 1.2.
  slow_query_secs: null
  # Adds `usage.hardware` to responses about points; null: false.
  hardware_reporting: null
  # Prefix for every metric name: letters, digits and underscores.
  metrics_prefix: null

# PEM files for service.enable_tls and cluster.p2p.enable_tls.
tls:
  # The server's certificate followed by its intermediates, and its unencrypted key.
  cert: ./tls/cert.pem
  key: ./tls/key.pem
  # The CAs of clients and peers. If the file exists, these CAs are also trusted, beside the system's, for snapshot downloads, the
  # inference service and backups.
  ca_cert: ./tls/cacert.pem
  # Interval in seconds at which the files are reloaded, at least 1; null: never.
  cert_ttl: 3600

cluster:
  # Runs as a peer of a cluster. Start the first peer with --uri and the others with --bootstrap (docs/operations/clusters.md).
  enabled: false
  # Id of this peer at its first start, from 1 to 2^53 - 1; null: random.
  peer_id: null
  # Timeouts for a call to another peer, and for connecting to it. At least 1.
  grpc_timeout_ms: 60000
  connection_timeout_ms: 2000
  p2p:
    # Address to listen on for other peers; null: service.host. 0.0.0.0 covers only IPv4.
    host: null
    # Port for traffic between peers. Without an API key, anyone who reaches it can change everything, so firewall it.
    port: 6335
    # No effect: there is one connection to each peer for consensus, and one for all other calls. At least 1.
    connection_pool_size: 2
    # Mutual TLS between peers, with the files of the section `tls`. Must be the same on all peers.
    enable_tls: false
  consensus:
    # Raft messages that may be queued for one peer. Further ones are dropped, which Raft tolerates.
    max_message_queue_size: 100
    # Length of a Raft tick, at least 1. Heartbeats are sent every 2 ticks, and the election timeout is 20 to 40 ticks.
    tick_period_ms: 100
    # How long a new peer tries the --bootstrap members before it exits with status 101, and how long a restarted peer with a new
    # --uri looks for the other members. At least 1.
    bootstrap_timeout_sec: 15
    # No effect: messages use a stream, whose failure is detected within 5 seconds. At least 1.
    message_timeout_ticks: 10
    # Compacts the Raft log after this many applied entries; 0: never.
    compact_wal_entries: 128
  replication:
    # MiB of each shard's log that are kept for replicas to catch up from; a replica that missed more gets a full resync.
    # From 0 to 1048576; 0 keeps only what in-sync replicas may still need. The purge after a vacuum drops all older entries.
    log_tail_mb: 64
    # What a peer does when it has lost the quorum, but fewer peers are unreachable than a collection has replicas
    # (docs/operations/consistency.md). `stand_in` keeps accepting writes; in a network partition both sides may then write (split
    # brain), and conflicts resolve by last write wins. `refuse` rejects writes with 503 until the quorum returns.
    without_majority: stand_in
    # Total rate at which this peer sends shard files to other peers, at least 65536; 0: no limit.
    copy_bytes_per_sec: 0
  # Failure domain of this peer, such as a rack or an availability zone. Two replicas of a shard do not share a zone while another
  # is free. Up to 64 letters, digits, '-', '_' or '.'; null: the peer is its own zone.
  zone: null
  # Replaces missing replicas and balances shards over peers and disks (docs/operations/placement.md). Give all peers the same
  # values, because those of the Raft leader apply.
  autopilot:
    enabled: false
    # How long a peer may be unresponsive before its replicas are recreated elsewhere, from 1 to 2592000.
    grace_sec: 600
    # The autopilot and drains start no shard transfer while this many are running. From 1 to 64.
    max_transfers: 2
  # Allows resharding; null: true.
  resharding_enabled: null

inference:
  # URL of a service that turns texts, images and objects into vectors; null: only the built-in model qdrant/bm25 works.
  # The service receives the objects, and those request headers whose names end in -api-key.
  # Its 429 is passed on with Retry-After. Its other 4xx statuses become 400, except 401 and 403, which become 500 like any other failure.
  # Up to five redirects are followed, within the same origin or from HTTP to HTTPS on the same host.
  address: null
  # Timeout in seconds, at least 1. The request's own timeout applies if it is shorter.
  timeout: 600
  # Sent to the service with each request. The `sub` claim of the caller's token replaces it.
  token: null
  # Requests in flight to the service, each on a persistent connection; 1 to 1024. Up to 1,000 more wait, and the rest get 503.
  max_concurrent_requests: 64

# Cluster backups (docs/operations/backups.md). Give all peers the same values, with either a directory or a bucket as the target.
backups:
  # Absolute path of a directory that all peers share, such as a network mount; null: none.
  folder: null
  s3:
    # A bucket in Amazon S3 or an S3-compatible store; null: none.
    bucket: null
    region: us-east-1
    # URL of an S3-compatible store; null: Amazon's endpoint for the region.
    endpoint: null
    # Prepended to every object key.
    prefix: ""
    # path: https://endpoint/bucket/key; virtual: https://bucket.endpoint/key.
    addressing_style: path
    # How long a request is retried after transient failures; 0 to 300.
    retry_timeout_sec: 120
    # Set exactly one source of credentials (docs/operations/s3.md). The first is static keys; temporary ones also have a session token.
    access_key: null
    secret_key: null
    session_token: null
    # The second is a profile of a file in the format of ~/.aws/credentials, which is read for every request.
    credentials_file: null
    profile: default
    # The third is an OpenID Connect token that an STS endpoint exchanges for temporary credentials.
    web_identity:
      token_file: null
      role_arn: null
      sts_endpoint: null
  # An interval such as 30m, 6h or 2d, or a time of day (UTC) such as "02:30"; null: only on request.
  schedule: null
  # The number of this cluster's newest backups to keep; 0 keeps all. Backups of other clusters are never removed.
  keep: 0
  # Read every new backup back and compare checksums before it counts as complete. With false, a backup is read back
  # only if `keep` is about to remove an older one.
  verify: true

# No effect: the server never sends telemetry.
telemetry_disabled: false

# These Qdrant settings are also ignored; the log explains why if one is set to other than its default. Under storage: mmap_advice,
# wal.wal_segments_ahead, wal.wal_retain_closed, performance.{optimizer_io_budget, async_scorer, io_uring, max_concurrent_segment_loads},
# hnsw_index.{memory, inline_storage} and hnsw_global_config. At the top level: debugger, gpu and feature_flags.

# Audit log of allowed and denied requests (docs/operations/security.md).
audit:
  # true records every request; false or null records none.
  enabled: null
  # Directory for this peer's audit files, created if necessary. The server does not start if it cannot write there.
  dir: ./storage/audit
  # Starts a new file daily or hourly, in UTC.
  rotation: daily
  # Number of files to keep. At least 1.
  max_log_files: 7
  # Takes the client's address from the Forwarded or X-Forwarded-For header. Use this only behind a proxy that sets the header,
  # because clients can forge it.
  trust_forwarded_headers: false
  # Records the path or gRPC method of each request. It is always recorded for denied requests.
  log_api: true
  # file, stdout, stderr, file_and_stdout or file_and_stderr. POST /audit/logs searches only the files.
  output: file
