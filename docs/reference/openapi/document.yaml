# SPDX-License-Identifier: Apache-2.0
# The parts of the OpenAPI document that all operations share. README.md explains the notation.
info:
  title: qdrantd REST API
  version: "1.20"
  description: >-
    The REST API of qdrantd, a clustered vector database that is compatible with the API of Qdrant 1.20.
    An optional request field that is `null` counts as omitted. Unknown request fields are ignored unless the schema
    forbids them. Later versions may add response fields. Operations that Qdrant does not have are marked with
    `x-qdrantd-extension`.
  license:
    name: Apache License 2.0
    identifier: Apache-2.0

# The files that describe operations, in the order of their tags.
files: [collections, points, search, snapshots, backups, cluster, service, telemetry]

security_schemes:
  api_key:
    type: apiKey
    in: header
    name: api-key
    description: An API key or a JSON Web Token, which is required if the server has an API key configured.
  bearer:
    type: http
    scheme: bearer
    description: The same credentials in the `Authorization` header.

path_parameters:
  backup_name: string The name of the backup.
  collection_name: string The name of the collection; most operations also accept an alias.
  field_name: string The path of the indexed payload field.
  id: PointId The id of the point.
  key: string The metadata key.
  peer_id: uint The id of the peer.
  shard_id: uint The id of the shard.
  snapshot_name: string The file name of the snapshot.
  vector_name: string The name of the vector.

parameter_groups:
  read:
    consistency: (majority,quorum,all)|uint(1..) Any value except 1 requires a result that has every acknowledged write, and fails with 503 otherwise.
    timeout: uint(1..) The time limit in seconds; the default is `storage.performance.search_timeout_sec`.
  affinity:
    x-qdrant-route-affinity: string Reads with the same value prefer the same replica.
  write:
    wait: boolean=false Whether to respond only after the change is applied and visible to reads.
    ordering: (weak,medium,strong) Every value means strong ordering, because each shard has a single order of writes.
    timeout: uint=60 How many seconds `wait=true` waits for the change to be applied.
  admin:
    timeout: uint(1..)=10 The time limit in seconds.
  metadata_read:
    linearizable: boolean=false Whether to wait for all committed metadata changes, and to fail instead of returning older metadata (qdrantd only).
    timeout: uint(1..)=10 How many seconds `linearizable=true` waits.
  metadata_write:
    wait: boolean=false Whether to respond only after the change is committed and applied.
    timeout: uint(1..)=10 The time limit in seconds.

# The fields beside `result`. An operation lists the optional ones that it can return.
envelope:
  status!: (ok)
  time!: number The processing time in seconds.
  warnings: Warning[]
  usage: Usage
  explain: Explanation

error_response:
  description: >-
    The request failed. Rejected credentials (401, 403), errors of file downloads and errors in a few request bodies
    are plain text.
  application/json: ErrorResponse
  text/plain: string

schemas:
  ErrorResponse:
    properties:
      status!:
        properties:
          error!: string What failed and why.
      time!: number The processing time in seconds.

  Warning:
    properties:
      message!: string

  Usage:
    description: The resources that the request used.
    properties:
      hardware: HardwareUsage Present if `service.hardware_reporting` is on.
      inference!: InferenceUsage|null

  HardwareUsage:
    description: Bytes that were compared, read and written, whether they were in memory or on disk.
    properties:
      cpu!: uint The bytes of vectors that were compared.
      payload_io_read!: uint
      payload_io_write!: uint
      payload_index_io_read!: uint
      payload_index_io_write!: uint
      vector_io_read!: uint
      vector_io_write!: uint

  InferenceUsage:
    properties:
      models!:
        description: The tokens consumed, by model name.
        type: object
        additionalProperties:
          properties:
            tokens!: uint

  Explanation:
    description: The execution plan and the cost of a request that set `explain` (qdrantd only).
    properties:
      advice!: string[] One sentence for each missing index or expensive step.
      stages!: ExplainedStage[]
      left_out: uint The number of entries that were omitted to limit the size.

  ExplainedStage:
    properties:
      name!: string The kind of stage, such as `prefetch`, `query` or `merge`.
      query!: uint The position of the query in its batch.
      time!: number The duration in seconds, including waits.
      shards!: ExplainedShard[]

  ExplainedShard:
    properties:
      peer_id: uint The peer whose replica responded; absent on a standalone server.
      shard_id!: uint
      strategy!: ReadStrategy|null Null, and without the following fields, if the peer runs an older version.
      points: uint The number of points in the shard.
      matches:
        description: The points that match the filter.
        properties:
          estimated!: uint The cardinality estimate.
          found!: uint The matches among the points that were examined.
          complete!: boolean Whether there are no other matches.
      indexes:
        description: The payload indexes that were used.
        type: array
        items:
          properties:
            field!: string
            type!: string
      without_index: string[] The filter fields that were evaluated by reading payloads.
      hnsw_ef: uint The size of the HNSW candidate list after calibration.
      points_scored: uint
      vectors_read: uint
      payloads_read: uint
      time: number The time in seconds that the shard worked.

  ReadStrategy: >-
    (none,by_id,scan,filtered_scan,graph,filtered_graph,inverted_lists,id_order,value_order,payload_index,payloads,estimate,tenant_graph,disk_index,unknown)
    How a shard found its points.
