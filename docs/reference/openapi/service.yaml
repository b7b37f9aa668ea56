# SPDX-License-Identifier: Apache-2.0
tag:
  name: Service
  description: Health probes, quotas, logging and diagnostics.

operations:
  GET /:
    id: get_version
    summary: Get the server version
    public: true
    head: true
    responses:
      200:
        description: The product name and the API version that clients check.
        application/json:
          properties:
            title!: string
            version!: string
            commit: string The commit that the server was built from.

  GET /healthz: &liveness
    id: healthz
    summary: Check liveness
    public: true
    head: true
    responses:
      200:
        description: The process is running.
        text/plain: string

  GET /livez:
    <<: *liveness
    id: livez

  GET /readyz:
    id: readyz
    summary: Check readiness
    public: true
    head: true
    responses:
      200:
        description: The peer can receive requests; the text says whether all shards are available.
        text/plain: string
      503:
        description: The peer is not ready yet.
        text/plain: string

  GET /openapi.json:
    id: get_openapi
    summary: Get this OpenAPI document
    public: true
    extension: true
    responses:
      200:
        description: The OpenAPI 3.1 description of the REST API.
        application/json: object

  GET /dashboard:
    id: get_web_ui
    summary: Open the web UI
    description: The files of the web UI are served below this path unless `service.enable_static_content` is false.
    public: true
    head: true
    responses:
      302:
        description: A redirect to `dashboard/`.

  GET /memory:
    id: get_memory_budget
    summary: Get the memory budget
    description: Returns the memory limit of the responding peer, and what uses its memory.
    extension: true
    result:
      properties:
        limit_bytes!: uint The configured limit, the limit of the container, or the physical memory.
        budget_bytes!: uint The usage at which writes that add data are rejected.
        used_bytes!: uint The anonymous resident memory of the process.
        pressure!: (none,reclaiming,delaying,rejecting)
        holders!: uint{} The bytes in use by purpose. `collections_and_other` is what the other entries leave of `used_bytes`.
        reservations!: uint{} The bytes that running maintenance has reserved, by kind of job.

  GET /quotas:
    id: get_quotas
    summary: Get quotas and usage
    query: [admin]
    result:
      properties:
        config!: QuotaConfig
        usage!:
          description: The usage of the responding peer.
          properties: &quota_usage
            resident_memory_percent!: uint|null
            disk_usage_percent!: uint|null
        peers:
          description: The usage by peer id; absent on a standalone server.
          type: object
          additionalProperties:
            properties:
              <<: *quota_usage
              exceeded!: boolean

  PUT /quotas:
    id: set_quotas
    summary: Set quotas
    description: Replaces the quota configuration of the whole cluster.
    query: [metadata_write]
    body: QuotaConfig
    result: boolean

  GET /issues:
    id: list_issues
    summary: List missing payload indexes
    description: Lists the unindexed fields that made a filter slow, each with the request that creates the index.
    result:
      properties:
        issues!: Issue[]

  DELETE /issues:
    id: clear_issues
    summary: Clear the list of missing payload indexes
    result: boolean

  GET /profiler/slow_requests:
    id: list_slow_requests
    summary: List slow requests
    description: Lists the requests that kept a shard busy for 50 ms or more, slowest first.
    query:
      - limit: uint=10 The maximum number of entries.
        request: string A substring that `request_name` must contain.
    result:
      properties:
        requests!: SlowRequest[]

  POST /audit/logs:
    id: search_audit_log
    summary: Search the audit log
    query:
      - timeout: uint(1..) The time limit in seconds.
    body:
      properties:
        time_from: datetime The inclusive start of the period.
        time_to: datetime The exclusive end of the period.
        limit: uint(1..10000)=100
        filters:
          description: The values that fields of an entry must have.
          type: string{}
          maxProperties: 16
    result:
      properties:
        entries!: AuditEntry[]

  GET /logger:
    id: get_logger
    summary: Get the log settings
    result: LoggerConfig

  POST /logger:
    id: update_logger
    summary: Change the log settings
    description: Changes the given settings on the responding peer until it restarts.
    body: LoggerConfig
    result: boolean

  GET /debugger:
    id: get_debugger
    summary: Get the profiler settings
    result: DebuggerConfig

  PATCH /debugger:
    id: update_debugger
    summary: Change the profiler settings
    description: Returns 501 for any profiler configuration, because qdrantd has no continuous profiler.
    body: DebuggerConfig
    result: boolean

  GET /stacktrace:
    id: list_threads
    summary: List threads
    result:
      properties:
        threads!:
          type: array
          items:
            properties:
              id!: uint
              name!: string
              frames!: EmptyList Stack frames are not collected.

schemas:
  EmptyList:
    description: A list that exists for compatibility and is always empty.
    type: any[]
    maxItems: 0

  QuotaConfig:
    description: The usage above which a peer rejects writes that add data, with status 507.
    properties:
      enabled: boolean=false
      max_resident_memory_percent: uint(1..100)
      max_disk_usage_percent: uint(1..100)
      release_margin_percent: uint(0..100)=5 How far usage must fall below a limit before writes resume.

  Issue:
    properties:
      id!: string
      description!: string
      timestamp!: datetime
      related_collection!: string
      solution!:
        anyOf:
          - properties:
              immediate!: IssueSolution
          - properties:
              immediate_choice!: IssueSolution[] One solution for each possible index type.

  IssueSolution:
    properties:
      message!: string
      action!:
        description: The request that creates the index.
        properties:
          method!: (PUT)
          uri!: string
          headers!: string{}
          body!: CreatePayloadIndex

  SlowRequest:
    properties:
      collection_name!: string
      request_name!: string
      request_body!: any A summary of the request.
      duration!: number The duration in seconds.
      datetime!: datetime
      approx_count!: uint The approximate number of equal requests.
      peer_id: uint The peer whose shard was slow.

  AuditEntry:
    properties:
      kind!: (audit)
      timestamp!: datetime
      method: string The name of the operation.
      api: string The REST path or the gRPC method.
      auth_type!: (None,ApiKey,Jwt)
      subject: string The subject of the token.
      remote: string The address of the client.
      collection: string
      tracing_id: string
      result!: (ok,denied) Whether access was granted.
      error: string Why access was denied.

  LoggerConfig:
    properties:
      <<: &log_output
        log_level: string|null A level such as `info`, optionally followed by levels for single components.
        format: string|null Either `text` or `json`.
        span_events: EmptyList
      color: boolean|string|null A boolean or `auto`.
      on_disk:
        description: The log file.
        properties:
          <<: *log_output
          enabled: boolean
          log_file:
            description: The path, which only the configuration of the server can set.
            type: string|null
            readOnly: true
          buffer_size_bytes: uint

  DebuggerConfig:
    properties:
      pyroscope: "null"
