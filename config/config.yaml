# SPDX-License-Identifier: Apache-2.0
# Every setting with its default. The server starts without this file and then uses the same values.
#
# Sources, weakest first: built-in defaults, config/config.yaml, config/$RUN_MODE.yaml (RUN_MODE unset: development),
# config/local.yaml, the file of --config-path, variables such as QDRANT__SERVICE__HTTP_PORT=7000 (two underscores for
# each level). Paths are relative to the working directory. Unknown keys have no effect, and the log names them. A value of the wrong type stops the
# start with a list of every mistake; a number outside its range is logged and replaced by the nearest allowed one.
#
# "CPU" below: one that this process may use, by its affinity and by the limits of its container or service; the variable
# QDRANT_NUM_CPUS says another number. Bounds for memory come from the same limits.
#
# "No meaning here": Qdrant has the setting, and this server has nothing that it could change; the value is read and checked. "Shown": it is
# stored with each new collection and shown in its description. Other settings of Qdrant without a meaning are named at the end.

# Least severe log records that are shown: TRACE, DEBUG, INFO, WARN, ERROR or OFF. Single targets, as records name them, can have
# levels of their own: warn,qdrantd::consensus=debug. Requests are logged by qdrantd::rest.
# Times are UTC, or of the zone that the variable TZ names. POST /logger changes the log of a running server.
log_level: INFO

logger:
  # Beats the top-level log_level when set.
  log_level: null
  # Form of the records on stdout: text or json (one object a line).
  format: text
  # ANSI colours on stdout: auto (on a terminal only), true or false.
  color: auto
  # A second log, appended to a file.
  on_disk:
    enabled: false
    # Needed when enabled.
    log_file: null
    log_level: INFO
    format: text
    # Bytes of records that gather before the file is written to: four times a second at least, and at once for warnings and errors.
    # 1 to 67108864.
    buffer_size_bytes: 8192

storage:
  # Folder of all data.
  storage_path: ./storage
  # Folder of snapshots: <collection>/<file>, <collection>/shards/<shard>/<file>, full ones at the top.
  snapshots_path: ./snapshots
  # Folder of unfinished downloads and uploads of snapshots; null: below snapshots_path.
  temp_path: null
  # When an acknowledged write is on the disk (own key): disk = before the answer (group commit), interval = at most
  # wal_sync_interval_ms later, os = when the operating system writes it. Only disk survives a power cut without loss; all
  # three survive a killed process.
  durability: disk
  # Own key, for `durability: interval`: from 1 to 60000.
  wal_sync_interval_ms: 100
  # No meaning here, and shown: payloads are always in the store on the disk, behind its cache. payload.memory, cold or cached, beats it.
  on_disk_payload: true
  payload:
    memory: null
  snapshots_config:
    # Nothing else: `backups` write to buckets.
    snapshots_storage: local
  # No meaning here: a primary sends an operation to all replicas at once.
  update_concurrency: null
  # Updates a shard lets wait for its writer; null: 200. Further ones wait for room until their deadline, 1,000 at most, then 503.
  update_queue_size: null
  # No meaning here: a shard that cannot be loaded always fails alone and answers with an error, and the others serve.
  handle_collection_load_errors: false
  # Start in recovery mode: shards that are here stay closed, requests for their points fail with this text, and collections can
  # be listed and deleted. For a server that cannot load them all.
  recovery_mode: null
  # Normal; Listener: in a cluster the copies here take every update, and answer no reads but where they are the only ones in sync; or Witness (own word): the
  # peer votes and passes requests on, and has no copies.
  node_type: Normal
  # Open what is there with less memory, whatever the collections say: no_resident leaves codes and payload indexes in files,
  # no_populate also vectors, which are then read as searches need them. Graphs are in memory in any case.
  low_memory_mode: disabled
  # Largest number of collections; null: no limit.
  max_collections: null
  # How much of its machine each peer may take before writes that add data are refused with status 507 (docs/limits.md). One
  # configuration for the whole cluster: it begins with these values, and PUT /quotas replaces it.
  quotas:
    enabled: false
    # 1 to 100; null: no limit. Of the machine's memory, or of what the container may have.
    max_resident_memory_percent: null
    # The same, of the disk that storage_path is on.
    max_disk_usage_percent: null
    # Writes are taken again when usage is so far below its limit. 0 to 100; null: 5.
    release_margin_percent: null
  wal:
    # Of new collections: while less than twice so many MiB are free on the disk, writes that add data are refused; deletes and
    # reads go on. At least 1. No disk space is set aside for the log, which has no files of its own.
    wal_capacity_mb: 32
  # Method that is shown for transfers whose request names none: stream_records, snapshot or wal_delta; null: snapshot. What is
  # done is the same for all.
  shard_transfer_method: null
  performance:
    # Threads that search; 0: one for each CPU.
    max_search_threads: 0
    # The threads of the next setting are at most so many; 0: no limit of its own.
    max_optimization_runtime_threads: 0
    # Threads that index, clean up and make checkpoints, at a lower priority than requests; 0: one for each CPU, below 0: so many
    # fewer than CPUs, at least one.
    optimizer_cpu_budget: 0
    # Updates of clients that this peer carries out at one time; others wait for their turns. null or 0: no limit.
    update_rate_limit: null
    # Seconds a read may take when the request sets none; null: 60. At least 1.
    search_timeout_sec: null
    # No meaning here: collections are opened one after the other while the server answers, and one that is asked for before its turn at
    # once. At least 1.
    max_concurrent_collection_loads: 1
    # Shards of a collection that are opened at one time, 1 to 64; null: 4.
    max_concurrent_shard_loads: null
    # Copies of one collection that are filled at one time without being asked for, to a peer and from one, as the peer that
    # leads has it set; 0: never, null: no limit.
    incoming_shard_transfers_limit: 1
    outgoing_shard_transfers_limit: 1
  # Defaults of new collections.
  optimizers:
    # Share of deleted points at which a segment is rebuilt and their data is purged from the disk (docs/deleting-data.md), 0 to 1.
    deleted_threshold: 0.2
    # Segments with fewer points are not rebuilt for their deleted points, unless all are deleted. At least 100.
    vacuum_min_vector_number: 1000
    # No meaning here, and shown: a shard is one segment with one large graph.
    default_segment_number: 0
    # The same.
    max_segment_size_kb: null
    # Size of the vectors of a shard in KiB above which a graph is built; 0: never.
    indexing_threshold_kb: 10000
    # No meaning here, and shown: a vector with on_disk is in memory-mapped files, any other in memory.
    memmap_threshold_kb: null
    # A checkpoint is made after so many seconds without writes (1 to 3600), or after 256 MiB of log.
    flush_interval_sec: 5
    # Threads that build the graphs of one shard at one time; 0: neither indexing nor rebuilding; null: as hnsw_index says.
    max_optimization_threads: null
    # true: new points are seen once an index covers them, but for a few that are compared one by one. With
    # max_optimization_threads: 0 they stay deferred until indexing is switched on again.
    prevent_unoptimized: null
  # These beat what the collections say, also those that are there; null: they do not.
  optimizers_overwrite:
    deleted_threshold: null
    vacuum_min_vector_number: null
    indexing_threshold_kb: null
    flush_interval_sec: null
    max_optimization_threads: null
    prevent_unoptimized: null
  hnsw_index:
    # Links of a point in the graph.
    m: 16
    # Candidates looked at when a point is linked. At least 4.
    ef_construct: 100
    # Below this size of vectors in KiB, a scan instead of the graph.
    full_scan_threshold_kb: 10000
    # Threads that build the graphs of one shard; 0: 2. The pool of all is storage.performance.optimizer_cpu_budget.
    max_indexing_threads: 0
    # No meaning here, and shown: graphs are in memory.
    on_disk: false
    # No links of their own here for the values of a payload index, for a walk looks through excluded points. Strict mode goes by it where m is 0.
    payload_m: null
  collection:
    # Copies of each shard, each on another peer of the cluster; at most as many as there are peers. At least 1.
    replication_factor: 1
    # Copies that must have a write before it is confirmed, as far as so many can be reached; all copies in sync always have
    # it. At least 1.
    write_consistency_factor: 1
    # Shards of a new collection; null: see the next key.
    shard_number: null
    # Shards for each peer; null: one.
    shard_number_per_node: null
    vectors:
      # Where vectors are that a request does not place; memory: cold or cached, and it beats on_disk.
      on_disk: null
      memory: null
    # Compact codes of new collections whose request names none, as in the API: scalar: {type: int8}, …
    quantization: null
    # Limits of new collections, as strict_mode_config in the API; those of the request win one by one.
    strict_mode: null

service:
  # Address to listen on, or a name: then it is the first of its addresses that this machine has, IPv4 before IPv6.
  host: 0.0.0.0
  # Port of the REST API.
  http_port: 6333
  # Port of the gRPC API; null: it is not served. Where the usual one is taken, REST alone serves; any other must be free.
  grpc_port: 6334
  # One more port, which serves /metrics alone and asks nobody for a key; null: there is none (docs/monitoring.md).
  metrics_port: null
  # Largest REST request body in MiB.
  max_request_size_mb: 32
  # Largest gRPC message in MiB, from 1 to 2047. null: 256 or an eighth of the memory, whichever is less, but at least max_request_size_mb.
  # With null, a max_request_size_mb below 32 also limits gRPC.
  grpc_max_request_size_mb: null
  # Threads of the REST API, which also do short searches; 0 or null: one for each CPU.
  max_workers: 0
  # Seconds an idle connection stays open. At least 1.
  http_keep_alive_timeout_sec: 5
  # Seconds a client has to send the head of a request. At least 1.
  http_client_request_timeout_sec: 5
  # Seconds a connection has to close. At least 1.
  http_client_disconnect_timeout_sec: 5
  # Allow requests from web pages of any origin.
  enable_cors: true
  # Let snapshots be recovered from http and https URLs.
  enable_snapshot_url_recovery: true
  # Whoever has one of these keys may do everything, in REST and gRPC; the second is for exchanging the first without a pause. null or
  # empty, all three: nobody is asked for a key (docs/security.md).
  api_key: null
  alt_api_key: null
  # Its owner may read everything.
  read_only_api_key: null
  # Take JSON web tokens, too, which api_key or alt_api_key sign and which may be for some collections only.
  jwt_rbac: null
  # Whether peers must know api_key or alt_api_key to talk to each other; null: where one of the keys is set.
  enforce_internal_auth: null
  # Shown by /telemetry, for web pages.
  hide_jwt_dashboard: null
  # Serve the web page at /dashboard.
  enable_static_content: true
  # A page of your own, such as the one of Qdrant: served in place of the one built in where this folder has an index.html.
  static_content_dir: ./static
  # Serve REST and gRPC by TLS 1.2 and 1.3 alone, with the certificate of the section `tls` (docs/security.md).
  enable_tls: false
  # REST: whoever connects must show a certificate that tls.ca_cert signed. Needs enable_tls.
  verify_https_client_certificate: false
  # Seconds from which on GET /issues tells of a filter that an index would have helped (docs/explain.md); null: 1.2.
  slow_query_secs: null
  # Answers about points tell what they cost, as `usage.hardware`; null: false.
  hardware_reporting: null
  # Put before the name of every metric: letters, digits and underscores.
  metrics_prefix: null

# Files for service.enable_tls and cluster.p2p.enable_tls, in PEM; relative paths start at the working directory.
tls:
  # The certificate of this server, with those between it and its authority behind it, and its key, without a password.
  cert: ./tls/cert.pem
  key: ./tls/key.pem
  # Who signs certificates of clients and peers. Where the file is there, HTTPS servers that it signed are believed, too, beside those
  # that the system knows: for snapshots, the inference service and backups.
  ca_cert: ./tls/cacert.pem
  # Seconds after which the files are read again, for certificates that are renewed while the server runs; null: never. At least 1.
  cert_ttl: 3600

cluster:
  # Run as a peer of a cluster. The first peer is started with --uri, every other with --bootstrap (`qdrantd --help`).
  enabled: false
  # Id of this peer when it first starts, from 1 to 2^53 - 1; null: drawn.
  peer_id: null
  # Milliseconds that a call to another peer may take, and the making of a connection. At least 1.
  grpc_timeout_ms: 60000
  connection_timeout_ms: 2000
  p2p:
    # Address to listen on for other peers; null: service.host. 0.0.0.0 means IPv4 alone.
    host: null
    # Port of traffic between peers. Whoever reaches it without a key set can change everything: keep it to the peers.
    port: 6335
    # Connections to each other peer. No meaning here: consensus has one, all calls share another. At least 1.
    connection_pool_size: 2
    # TLS between peers: each shows the certificate of the section `tls` and wants one that tls.ca_cert signed. The same for all peers.
    enable_tls: false
  consensus:
    # Messages that may wait for one peer; more are dropped, which consensus repairs.
    max_message_queue_size: 100
    # Milliseconds of one tick: heartbeats go every 2, elections begin after 20 to 40 without a leader. At least 1.
    tick_period_ms: 100
    # Seconds that a new peer tries the members of --bootstrap before it gives up with status 101. Also bounds how long a
    # restarted peer with a new --uri looks for the other members. At least 1.
    bootstrap_timeout_sec: 15
    # Ticks that a message between peers may take. No meaning here: messages go in a stream, whose end is noticed within 5 seconds.
    # At least 1.
    message_timeout_ticks: 10
    # Compact the consensus log after so many applied entries; 0: never.
    compact_wal_entries: 128
  replication:
    # Mebibytes of each shard's log that are kept for copies that were away; a copy that missed more gets the whole shard.
    # 0 to 1048576; 0: only what copies in sync may still ask for. The purge after a vacuum drops the entries from before it.
    log_tail_mb: 64
    # Where so many peers are lost that the rest is no majority, but fewer than there are copies: `stand_in` lets the copy that is left take
    # writes alone, and what both sides of a cut link wrote is merged afterwards; `refuse` answers 503 until a majority is back.
    without_majority: stand_in
    # Bytes a second that this peer sends of whole shards to other peers, all copies together. 0: no limit; else at least 65536.
    copy_bytes_per_sec: 0
  # Where this peer stands: a rack, a zone of a cloud. No two copies of a shard are put into one zone while another is free. Up to
  # 64 letters, digits, '-', '_' or '.'; null: a place of its own.
  zone: null
  # Makes copies that are missing or were lost, gives new peers their share, and levels disks (docs/placement.md). Give all peers the
  # same; those of the peer that leads consensus count.
  autopilot:
    enabled: false
    # Seconds for which a peer may be silent before its copies are made on others. 1 to 2592000.
    grace_sec: 600
    # Transfers of shards that may be listed at one time before no more are begun, also by drains. 1 to 64.
    max_transfers: 2
  # Whether the number of shards of a collection may be changed; null: yes.
  resharding_enabled: null

inference:
  # URL of a service that turns texts, images and objects into vectors; null: only the built-in model qdrant/bm25 works.
  # It is sent the objects, and those headers of the request whose names end in -api-key.
  # Its 429 is passed on with Retry-After. Its other 4xx statuses become 400, except 401 and 403, which become 500 like any other failure.
  # Up to five redirects are followed, within the same origin or from HTTP to HTTPS on the same host.
  address: null
  # Seconds that it may take; a request ends earlier where its own time does. At least 1.
  timeout: 600
  # Told to the service with each request. Where the caller's token has a claim `sub`, that is told instead.
  token: null
  # Requests in flight to the service, each on a persistent connection; 1 to 1024. Up to 1,000 more wait, and the rest get 503.
  max_concurrent_requests: 64

# Backups of the whole cluster (docs/backups.md): the same on every peer. They need a target, which is a folder or a bucket.
backups:
  # An absolute path that all peers see, such as a mounted share; null: none.
  folder: null
  s3:
    # A bucket of Amazon S3 or of another store that speaks its protocol; null: none.
    bucket: null
    region: us-east-1
    # URL of another store; null: that of Amazon for the region.
    endpoint: null
    # In front of all keys of the bucket that are used.
    prefix: ""
    # path: https://endpoint/bucket/key; virtual: https://bucket.endpoint/key.
    addressing_style: path
    # How long a request is retried after transient failures; 0 to 300.
    retry_timeout_sec: 120
    # Set exactly one source of credentials (docs/s3.md). The first is static keys; temporary ones also have a session token.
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

# Accepted. This program reports to nobody.
telemetry_disabled: false

# Settings of Qdrant without a meaning here; the log says why where one asks for something. storage: mmap_advice, wal.wal_segments_ahead,
# wal.wal_retain_closed, performance.{optimizer_io_budget, async_scorer, io_uring, max_concurrent_segment_loads}, hnsw_index.{memory,
# inline_storage}, hnsw_global_config. All of debugger, gpu and feature_flags.

# Who asked for what, and who was refused (docs/security.md).
audit:
  # true: every request is recorded; false or null: none is.
  enabled: null
  # Folder of the files, made where it is missing, of this peer alone. A start fails without it.
  dir: ./storage/audit
  # A new file begins each day or each hour, UTC: daily or hourly.
  rotation: daily
  # So many of the newest files stay. At least 1.
  max_log_files: 7
  # Tell the address that the header Forwarded or X-Forwarded-For names, not that of the connection. Only behind a proxy that sets it:
  # others write there what they like.
  trust_forwarded_headers: false
  # Tell the path or method of each request; of refused ones it is always told.
  log_api: true
  # file, stdout, stderr, file_and_stdout or file_and_stderr. POST /audit/logs finds what is in files.
  output: file
