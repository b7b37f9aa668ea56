# SPDX-License-Identifier: Apache-2.0
tag:
  name: Monitoring
  description: Prometheus metrics and telemetry.

operations:
  GET /metrics:
    id: get_metrics
    summary: Get Prometheus metrics
    head: true
    query:
      - &report_options
        anonymize: boolean=false Whether to hide the names of collections and vectors.
        per_collection: boolean=false Whether to break request statistics down by collection.
      - timeout: uint(1..)=2 How many seconds to wait for the statistics of local replicas.
    responses:
      200:
        description: The metrics of the responding peer in the Prometheus text format.
        text/plain: string

  GET /telemetry:
    id: get_telemetry
    summary: Get the telemetry of a peer
    description: Reports on the responding peer; a token that is limited to collections sees only those collections.
    query:
      - details_level: uint=0 Level 1 adds totals for each collection, 2 configurations, 3 shards and 4 segments.
        timeout: uint(1..) The time limit in seconds.
      - *report_options
    result: Telemetry

  GET /cluster/telemetry:
    id: get_cluster_telemetry
    summary: Get the telemetry of all peers
    description: Collects the state of every peer and replica, and fails on a standalone server.
    query:
      - details_level: uint Has no effect, because all details are always returned.
        timeout: uint(1..) The time limit in seconds.
    result: ClusterTelemetry

schemas:
  Telemetry:
    properties:
      id!: uuid A random id of the running process.
      app!: AppTelemetry
      collections!:
        properties:
          number_of_collections!: uint
          max_collections: uint
          collections:
            type: array
            items: CollectionTotals|CollectionTelemetry
          snapshots:
            type: array
            items:
              properties:
                id!: string The name of the collection.
                running_snapshots!: uint
                running_snapshot_recovery!: uint
                total_snapshot_creations!: uint
      hardware:
        properties:
          collection_data!: HardwareUsage{} The totals by collection.
      search_pool:
        properties:
          mode!: (high_cpu)
          high_cpu_threads!: uint The number of search threads.
          high_io_threads!: uint Always 0.
      requests:
        properties:
          rest!: RequestTelemetry
          grpc!: RequestTelemetry
      memory:
        description: The statistics of the memory allocator.
        properties:
          active_bytes!: uint
          allocated_bytes!: uint
          metadata_bytes!: uint
          resident_bytes!: uint
          retained_bytes!: uint
      quota:
        properties:
          config!: QuotaConfig
          exceeded!:
            description: Whether each quota is exceeded; null if the quota is not enforced.
            properties:
              resident_memory!: boolean|null
              disk_usage!: boolean|null
      cluster: PeerTelemetry

  AppTelemetry:
    properties:
      name!: string
      version!: string
      startup!: datetime
      jwt_rbac: boolean
      hide_jwt_dashboard: boolean
      audit:
        description: The settings of the audit log.
        properties:
          dir!: string
          rotation!: (daily,hourly)
          max_log_files!: uint
          trust_forwarded_headers!: boolean
          log_api!: boolean
          output!: string
      features:
        properties:
          debug!: boolean
          service_debug_feature!: boolean
          recovery_mode!: boolean
          gpu!: boolean
          rocksdb!: boolean
          staging!: boolean
      runtime_features:
        description: Always empty.
        type: object
        maxProperties: 0
      low_memory_mode: (disabled,no_resident,no_populate)
      system:
        properties:
          distribution: string
          distribution_version: string
          is_docker!: boolean
          container_runtime!: (none,docker,kubernetes,other)
          cores!: uint
          ram_size!: uint The memory limit in KiB.
          disk_size: uint The capacity of the storage disk in KiB.
          cpu_flags!: string The available SIMD instruction sets, separated by commas.
          cpu_endian!: (little)

  RequestTelemetry:
    properties:
      responses!: ResponseStatistics{}{} The statistics by endpoint and status.
      per_collection_responses: ResponseStatistics{}{}{} The statistics by collection, endpoint and status.

  ResponseStatistics:
    properties:
      count!: uint
      avg_duration_micros!: uint
      min_duration_micros: uint
      max_duration_micros: uint
      total_duration_micros: uint
      last_responded: datetime

  CollectionTotals:
    description: A collection at `details_level` 1.
    properties:
      vectors!: uint The number of vectors in local replicas.
      optimizers_status!: OptimizerStatus
      params!: CollectionParams

  CollectionTelemetry:
    description: A collection at `details_level` 2 and above.
    properties:
      id!: string The name of the collection.
      init_time_ms!: uint
      config!: CollectionConfig
      shards: ShardTelemetry[]
      transfers: ShardTransfer[]
      resharding: Resharding[]

  ShardTelemetry:
    properties:
      id!: uint
      key: ShardKey
      local!: LocalReplicaTelemetry|null
      remote!:
        type: array
        items:
          properties:
            shard_id!: uint
            peer_id!: uint
      replicate_states!: ReplicaState{} The states of the replicas by peer id.

  LocalReplicaTelemetry:
    properties:
      status!: (green,yellow,red)
      total_optimized_points!: uint The number of vectors that do not wait for indexing.
      num_points!: uint
      num_vectors!: uint
      num_vectors_by_name!: uint{}
      optimizations!:
        properties:
          status!: OptimizerStatus
          optimizations!:
            properties:
              count!: uint
          log:
            type: array
            items:
              properties:
                name!: (indexing,vacuum)
                uuid!: uuid
                segment_ids!: uint[]
                segment_uuids!: uuid[]
                status!: OptimizationStatus
                start_at!: datetime
                end_at!: datetime
      update_queue!: UpdateQueue
      segments: SegmentTelemetry[] A shard has one segment.
      indexed_only_excluded_vectors: uint{} The number of vectors that are not yet indexed, by vector name.

  SegmentTelemetry:
    properties:
      info!:
        properties:
          uuid!: uuid
          segment_type!: (plain,indexed)
          num_points!: uint
          num_deferred_points: uint
          <<: &vector_counts
            num_vectors!: uint
            num_indexed_vectors!: uint
            num_deleted_vectors!: uint
          vectors_size_bytes!: uint
          payloads_size_bytes!: uint
          ram_usage_bytes!: uint
          disk_usage_bytes!: uint
          is_appendable!: boolean
          index_schema!: PayloadIndexInfo{}
          vector_data!:
            type: object
            additionalProperties:
              properties: *vector_counts
      config!: SegmentConfig
      vector_index_searches!: EmptyList
      payload_field_indices!: EmptyList

  SegmentConfig:
    properties:
      vector_data!:
        type: object
        additionalProperties:
          properties:
            size!: uint
            distance!: Distance
            datatype: Datatype
            multivector_config: MultivectorConfig
            quantization_config: QuantizationConfig
            storage_type!: (ChunkedMmap,InRamChunkedMmap)
            index!:
              properties:
                type!: (plain,hnsw)
                options!: HnswConfig
      sparse_vector_data:
        type: object
        additionalProperties:
          properties:
            storage_type!: (mmap)
            modifier: SparseModifier
            index!:
              properties:
                index_type!: (Mmap,MutableRam)
                full_scan_threshold: uint
                memory: Memory
                datatype: Datatype
      payload_storage_type!:
        properties:
          type!: (mmap,in_ram_mmap)
      id_tracker_memory: Memory

  PeerTelemetry:
    description: The cluster as the responding peer sees it.
    properties:
      enabled!: boolean
      resharding_enabled!: boolean
      status:
        properties:
          <<: &raft_state
            term!: uint
            commit!: uint The commit index.
            role!: RaftRole|null
            is_voter!: boolean
            consensus_thread_status!: ConsensusThreadStatus
            metadata_state!:
              description: A hash of the cluster metadata, which is equal on all peers at the same index (qdrantd only).
              properties:
                index!: uint
                hash!: string
          peer_id!: uint
          number_of_peers!: uint
          pending_operations!: uint
      metadata: object The application-defined metadata values by key.
      config:
        properties:
          grpc_timeout_ms!: uint
          p2p!:
            properties:
              connection_pool_size!: uint
          consensus!:
            properties:
              max_message_queue_size!: uint
              tick_period_ms!: uint
              bootstrap_timeout_sec!: uint
      peers: PeerAddress{} The peers by id.
      peer_metadata:
        description: The versions of the responsive peers by id.
        type: object
        additionalProperties:
          properties:
            version!: string

  ClusterTelemetry:
    properties:
      collections!:
        description: The collections by name.
        type: object
        additionalProperties:
          properties:
            id!: string The name of the collection.
            shards!:
              type: array
              items:
                properties:
                  id!: uint
                  key: ShardKey
                  replicas!: ReplicaTelemetry[]
            shard_transfers!: ShardTransfer[]
            reshardings!: Resharding[]
      cluster:
        description: Absent for a token that is limited to collections.
        properties:
          enabled!: boolean
          number_of_peers!: uint
          peers!:
            description: The peers by id.
            type: object
            additionalProperties:
              properties:
                uri!: string
                responsive!: boolean
                details:
                  properties:
                    <<: *raft_state
                    version!: string
                    num_pending_operations!: uint

  ReplicaTelemetry:
    description: A replica; the counts are absent if its peer did not respond.
    properties:
      peer_id!: uint
      state!: ReplicaState
      status: (green,yellow,red)
      total_optimized_points: uint
      vectors_size_bytes: uint
      payloads_size_bytes: uint
      num_points: uint
      num_vectors: uint
