# SPDX-License-Identifier: Apache-2.0
tag:
  name: Collections
  description: Collections, aliases, named vectors and payload indexes.

operations:
  GET /collections:
    id: list_collections
    summary: List collections
    description: Returns the collections that the caller may see.
    query: [metadata_read]
    result:
      properties:
        collections!:
          type: array
          items:
            properties:
              name!: string

  GET /collections/{collection_name}:
    id: get_collection
    summary: Get a collection
    description: Returns the status, counts, configuration and payload indexes of a collection.
    query: [metadata_read]
    result: CollectionInfo

  PUT /collections/{collection_name}:
    id: create_collection
    summary: Create a collection
    description: Creates a collection, and takes omitted settings from the configuration of the server.
    query: [admin]
    body: CreateCollection
    result: boolean

  PATCH /collections/{collection_name}:
    id: update_collection
    summary: Update a collection
    description: Changes the given settings and keeps all others.
    query: [admin]
    body: UpdateCollection
    result: boolean

  DELETE /collections/{collection_name}:
    id: delete_collection
    summary: Delete a collection
    description: Deletes a collection with its points and aliases.
    query: [admin]
    result: boolean False if the collection did not exist.

  GET /collections/{collection_name}/exists:
    id: collection_exists
    summary: Check whether a collection exists
    query: [metadata_read]
    result:
      properties:
        exists!: boolean

  GET /aliases:
    id: list_aliases
    summary: List all aliases
    query: [metadata_read]
    result: AliasList

  GET /collections/{collection_name}/aliases:
    id: list_collection_aliases
    summary: List the aliases of a collection
    query: [metadata_read]
    result: AliasList

  POST /collections/aliases:
    id: update_aliases
    summary: Create, rename and delete aliases
    description: Applies all actions atomically.
    query: [admin]
    body:
      properties:
        actions!: AliasAction[]
    result: boolean

  PUT /collections/{collection_name}/index:
    id: create_payload_index
    summary: Create a payload index
    description: Indexes a payload field for filters, facets, ordering or full-text search.
    query: [write]
    body: CreatePayloadIndex
    result: UpdateResult

  DELETE /collections/{collection_name}/index/{field_name}:
    id: delete_payload_index
    summary: Delete a payload index
    query: [write]
    result: UpdateResult

  PUT /collections/{collection_name}/vectors/{vector_name}:
    id: create_named_vector
    summary: Add a named vector
    description: Adds a dense or sparse vector to the schema of an existing collection.
    query: [write]
    body: NewVector
    result: UpdateResult

  DELETE /collections/{collection_name}/vectors/{vector_name}:
    id: delete_named_vector
    summary: Delete a named vector
    description: Removes a vector from the schema and from every point.
    query: [write]
    result: UpdateResult

  GET /collections/{collection_name}/optimizations:
    id: get_optimizations
    summary: Get indexing and vacuum progress
    description: Reports on the shards of the responding peer, each of which is one segment.
    query:
      - with: string A comma-separated choice of `queued`, `completed` and `idle_segments`.
        completed_limit: uint=16 The maximum number of completed optimizations.
    result: Optimizations

  GET /collections/{collection_name}/memory:
    id: get_memory_usage
    summary: Get memory and disk usage
    description: Reports on the shards of the responding peer, by component.
    result: MemoryReport

  POST /collections/{collection_name}/truncate_unapplied_wal:
    id: truncate_unapplied_wal
    summary: Truncate the unapplied write-ahead log
    description: Has no effect, because qdrantd applies an operation in the same batch that logs it.
    query:
      - wait: boolean=true Has no effect.
    result: boolean

schemas:
  CreateCollection:
    properties:
      vectors: VectorsConfig
      sparse_vectors: SparseVectorParams{} The sparse vectors by name.
      shard_number: uint(1..) The number of shards; with custom sharding, the default for each shard key.
      sharding_method: (auto,custom)=auto Whether points are distributed by a hash of their id or by shard key.
      replication_factor: uint(1..) The number of replicas of each shard.
      write_consistency_factor: uint(1..) The number of replicas that must have a write before it is acknowledged.
      write_concern_factor:
        type: uint(1..)
        description: The former name of `write_consistency_factor`.
        deprecated: true
      on_disk_payload: boolean Whether payloads are read from disk instead of being kept in memory.
      payload: StorageParams The placement of payloads; `pinned` is not allowed.
      id_tracker: StorageParams Has no effect, because point ids are always in memory.
      hnsw_config: HnswConfig
      optimizers_config: OptimizersConfig
      wal_config: WalConfig
      quantization_config: QuantizationConfig
      strict_mode_config: StrictModeConfig
      metadata: object Application data that is stored with the collection.

  UpdateCollection:
    properties:
      vectors: VectorParamsPatch{} The changes by vector name; the unnamed vector has the empty name.
      sparse_vectors: SparseVectorParams{} The changes by sparse vector name.
      params:
        properties:
          replication_factor: uint(1..)
          write_consistency_factor: uint(1..)
          read_fan_out_factor: uint The number of additional replicas that receive each read.
          read_fan_out_delay_ms: uint The delay after which a read is hedged to another replica.
          on_disk_payload: boolean
          payload: StorageParams
          id_tracker: StorageParams
      hnsw_config: HnswConfig
      optimizers_config: OptimizersConfig
      quantization_config: QuantizationConfig|(Disabled)
      strict_mode_config: StrictModeConfig
      metadata: object Keys to merge into the metadata of the collection.

  CollectionInfo:
    properties:
      status!: (green,yellow,grey,red) Green is ready, yellow is optimizing and red has an error; qdrantd does not report grey.
      optimizer_status!: OptimizerStatus
      warnings: Warning[]
      ignored_settings: string[] The paths of configured settings that have no effect (qdrantd only).
      indexed_vectors_count!: uint
      points_count!: uint
      segments_count!: uint
      config!: CollectionConfig
      payload_schema!: PayloadIndexInfo{} The payload indexes by field path.
      update_queue!: UpdateQueue
      created_at: datetime

  OptimizerStatus:
    anyOf:
      - (ok)
      - properties:
          error!: string

  UpdateQueue:
    properties:
      length!: uint The number of operations that wait to be applied.
      op_num: uint The sequence number of the last operation.
      deferred_points: uint The number of points that `prevent_unoptimized` hides until they are indexed.

  CollectionConfig:
    properties:
      params!: CollectionParams
      hnsw_config!: HnswConfig
      optimizer_config!: OptimizersConfig
      wal_config!: WalConfig
      quantization_config!: QuantizationConfig|null
      strict_mode_config: StrictModeConfig
      metadata: object

  CollectionParams:
    properties:
      vectors!: VectorsConfig
      sparse_vectors: SparseVectorParams{}
      shard_number!: uint
      sharding_method: (custom)
      replication_factor!: uint
      write_consistency_factor!: uint
      read_fan_out_factor: uint
      read_fan_out_delay_ms: uint
      on_disk_payload!: boolean
      payload: StorageParams
      id_tracker: StorageParams

  VectorsConfig: VectorParams|VectorParams{} One unnamed dense vector, or dense vectors by name.

  VectorParams:
    properties:
      size!: uint(1..65536) The number of dimensions.
      distance!: Distance
      datatype: Datatype
      multivector_config: MultivectorConfig
      hnsw_config: HnswConfig Overrides the HNSW settings of the collection.
      quantization_config: QuantizationConfig Overrides the quantization of the collection.
      on_disk: boolean Whether the vectors are in memory-mapped files.
      memory: Memory Takes precedence over `on_disk`; `pinned` is not allowed.

  VectorParamsPatch:
    properties:
      hnsw_config: HnswConfig
      quantization_config: QuantizationConfig|(Disabled)
      on_disk: boolean
      memory: Memory

  SparseVectorParams:
    properties:
      index:
        description: The settings of the inverted index.
        properties:
          full_scan_threshold: uint
          on_disk: boolean
          memory: Memory
          datatype: Datatype The storage type of the weights in the index.
      modifier: SparseModifier

  NewVector:
    anyOf:
      - properties:
          dense!:
            properties:
              size!: uint(1..65536) The number of dimensions.
              distance!: Distance
              datatype: Datatype
              multivector_config: MultivectorConfig
      - properties:
          sparse!:
            properties:
              modifier: SparseModifier
              datatype: Datatype

  Distance: (Cosine,Euclid,Dot,Manhattan) The distance metric.
  Datatype: (float32,float16,uint8,turbo4,turbo8,turbo16) The storage type of vector components.
  SparseModifier: (none,idf) With `idf`, query weights are multiplied by the inverse document frequency.
  Memory: (cold,cached,pinned) Whether data is read from disk on demand, preloaded into the page cache, or held in RAM.

  MultivectorConfig:
    description: Lets a point store several vectors under one name, for late interaction.
    properties:
      comparator!: (max_sim)

  StorageParams:
    properties:
      memory: Memory

  HnswConfig:
    description: The settings of the HNSW index.
    properties:
      m: uint The number of edges per node; 0 disables the index.
      ef_construct: uint(4..) The size of the candidate list during indexing.
      full_scan_threshold: uint The size of the matching vectors in KiB below which a search scans; a request must give at least 10.
      max_indexing_threads: uint The number of threads that index one shard; 0 chooses the default.
      on_disk: boolean Has no effect, because HNSW graphs are always in memory.
      memory: Memory The value `cold` selects the disk-resident index for vectors whose `memory` is `cold` too.
      payload_m: uint The edges per node in the graphs of large tenants, which are built only if this is above 0.
      inline_storage: boolean Has no effect.

  OptimizersConfig:
    description: The settings of background indexing, vacuum and checkpoints.
    properties:
      deleted_threshold: number(0..1) The fraction of deleted points that triggers a vacuum.
      vacuum_min_vector_number: uint(100..) The smallest number of points for which a shard is vacuumed.
      default_segment_number: uint Has no effect, because a shard is one segment.
      max_segment_size: uint(1..)|null Has no effect, because a shard is one segment.
      memmap_threshold: uint|null Has no effect; use `on_disk` of the vector.
      indexing_threshold: uint|null The size of a shard's vectors in KiB above which they are indexed; 0 disables indexing.
      flush_interval_sec: uint The time without writes after which a shard writes a checkpoint.
      max_optimization_threads: uint|(auto)|null The number of threads that optimize one shard; 0 pauses optimizations.
      prevent_unoptimized: boolean|null Whether new points stay invisible until they are indexed.

  WalConfig:
    properties:
      wal_capacity_mb: uint(1..) Writes that add data are rejected while less than twice this space is free on disk.
      wal_segments_ahead: uint Has no effect.
      wal_retain_closed: uint(1..) Has no effect.

  QuantizationConfig:
    description: Exactly one quantization method.
    anyOf:
      - properties:
          scalar!:
            properties:
              type!: (int8)
              quantile: number(0.5..1) The fraction of values that the quantized range covers.
              <<: &quantized_placement
                always_ram: boolean Whether the quantized vectors stay in RAM when the original vectors are on disk.
                memory: Memory
      - properties:
          product!:
            properties:
              compression!: (x4,x8,x16,x32,x64) The compression ratio relative to 32-bit floats.
              <<: *quantized_placement
      - properties:
          binary!:
            properties:
              encoding: (one_bit,two_bits,one_and_half_bits) The bits per dimension of stored vectors.
              query_encoding: (default,binary,scalar4bits,scalar8bits) The precision of the query vector.
              <<: *quantized_placement
      - properties:
          turbo!:
            properties:
              bits: (bits1,bits1_5,bits2,bits4,bits8) The bits per dimension.
              <<: *quantized_placement

  StrictModeConfig:
    description: Limits that reject expensive requests and bound the size of a collection.
    properties:
      enabled: boolean|null
      max_query_limit: uint(1..)|null The largest `limit` of a read.
      max_timeout: uint(1..)|null The largest `timeout` in seconds.
      unindexed_filtering_retrieve: boolean|null Whether reads may filter on fields without a payload index.
      unindexed_filtering_update: boolean|null Whether updates may filter on fields without a payload index.
      search_max_hnsw_ef: uint|null
      search_allow_exact: boolean|null
      search_max_oversampling: number|null
      search_max_batchsize: uint|null The largest number of searches in a batch.
      upsert_max_batchsize: uint|null The largest number of points in an upsert.
      max_collection_vector_size_bytes: uint|null
      max_collection_payload_size_bytes: uint|null
      max_points_count: uint(1..)|null
      max_payload_index_count: uint|null
      max_resident_memory_percent: uint(1..100)|null The memory usage above which writes that add data are rejected.
      read_rate_limit: uint(1..)|null Read operations per minute and replica.
      write_rate_limit: uint(1..)|null Write operations per minute and replica.
      filter_max_conditions: uint|null The largest number of conditions in a filter.
      condition_max_size: uint|null The largest number of values in a condition.
      multivector_config:
        description: The limits by multivector name.
        type: object|null
        additionalProperties:
          properties:
            max_vectors: uint(1..)|null
      sparse_config:
        description: The limits by sparse vector name.
        type: object|null
        additionalProperties:
          properties:
            max_length: uint(1..)|null

  AliasList:
    properties:
      aliases!: Alias[]

  Alias:
    properties:
      alias_name!: string
      collection_name!: string

  AliasAction:
    anyOf:
      - properties:
          create_alias!: Alias
      - properties:
          delete_alias!:
            properties:
              alias_name!: string
      - properties:
          rename_alias!:
            properties:
              old_alias_name!: string
              new_alias_name!: string

  CreatePayloadIndex:
    properties:
      field_name!: PayloadPath
      field_schema!: PayloadIndexType|PayloadIndexParams

  PayloadIndexType: (keyword,integer,float,geo,text,bool,datetime,uuid) The type of the indexed values.

  PayloadIndexParams:
    description: A payload index with options; options that belong to another index type are ignored.
    properties:
      type!: PayloadIndexType
      on_disk: boolean Whether the index may be paged out to disk.
      memory: Memory Takes precedence over `on_disk`.
      enable_hnsw: boolean For an index with `is_tenant`, whether large tenants may get a graph of their own.
      nested: PayloadPath The array whose objects are indexed separately, for `nested` conditions.
      is_tenant: boolean For keyword and uuid indexes, whether each value is a tenant, whose points are stored together and may get their own graph.
      is_principal: boolean For integer, float and datetime indexes, whether points are stored in the order of this field.
      prefix: boolean For keyword indexes, whether `prefix` matches use the index.
      lookup: boolean=true For integer indexes, whether exact matches use the index.
      range: boolean=true For integer indexes, whether ranges use the index.
      tokenizer: (word,whitespace,prefix,multilingual,code) For text indexes, how text is split into tokens.
      min_token_len: uint For text indexes, the length of the shortest token.
      max_token_len: uint For text indexes, the length of the longest token.
      lowercase: boolean For text indexes, whether matching ignores case.
      ascii_folding: boolean For text indexes, whether matching ignores diacritics.
      phrase_matching: boolean For text indexes, whether token positions are stored for `phrase` matches.
      stopwords:
        description: For text indexes, the words to drop, given as one language or as languages and custom words.
        anyOf:
          - string
          - properties:
              languages: string[]
              custom: string[]
      stemmer:
        description: For text indexes, the stemming algorithm.
        properties:
          type!: (snowball,none)
          language: string Required for `snowball`.
      scoring:
        description: For text indexes, whether the index supports BM25 ranking by `text` queries.
        anyOf:
          - boolean
          - properties:
              type!: (bm25)

  PayloadIndexInfo:
    properties:
      data_type!: PayloadIndexType
      params: PayloadIndexParams Present if the index was created with options.
      points!: uint The number of indexed points.

  Optimizations:
    properties:
      summary!:
        properties:
          queued_optimizations!: uint
          queued_segments!: uint
          queued_points!: uint
          idle_segments!: uint
      running!: Optimization[]
      queued:
        type: array
        items:
          properties:
            optimizer!: (indexing)
            segments!: OptimizedSegment[]
      completed: Optimization[] The newest optimization comes first.
      idle_segments: OptimizedSegment[]

  Optimization:
    properties:
      uuid!: uuid
      optimizer!: (indexing,vacuum)
      status!: OptimizationStatus
      segments!: OptimizedSegment[]
      progress!:
        properties:
          name!: string What `done` and `total` count.
          done!: uint
          total!: uint
          started_at: datetime
          finished_at: datetime
          duration_sec: number

  OptimizationStatus:
    anyOf:
      - (optimizing,done)
      - properties:
          error!: string
      - properties:
          cancelled!: string The reason for the cancellation.

  OptimizedSegment:
    properties:
      uuid!: uuid
      points_count!: uint

  MemoryReport:
    properties:
      total!: MemoryUsage
      vectors!: VectorMemoryUsage[]
      sparse_vectors!: VectorMemoryUsage[]
      payload!: MemoryUsage
      payload_index!:
        type: array
        items:
          properties:
            name!: PayloadPath
            <<: &memory_usage
              disk_bytes!: uint The size of the files.
              ram_bytes!: uint The memory that the operating system cannot reclaim.
              cached_bytes!: uint The part of the files that is in the page cache.
              expected_cache_bytes!: uint The part of the files that must be cached for full search speed.
      other!:
        properties:
          id_tracker!: MemoryUsage

  VectorMemoryUsage:
    properties:
      name!: string
      storage!: MemoryUsage
      index!: MemoryUsage
      index_type: (disk_index) Present if a shard has a disk-resident index for this vector.
      quantized: MemoryUsage

  MemoryUsage:
    properties: *memory_usage
