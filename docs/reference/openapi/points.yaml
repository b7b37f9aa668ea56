# SPDX-License-Identifier: Apache-2.0
tag:
  name: Points
  description: Writes and reads of points, their vectors and their payloads.

operations:
  PUT /collections/{collection_name}/points:
    id: upsert_points
    summary: Upsert points
    description: Inserts points, and replaces the existing points that have the same ids.
    body: UpsertPoints
    <<: &write
      query: [write]
      result: UpdateResult
      envelope: [usage]

  POST /collections/{collection_name}/points/delete:
    <<: *write
    id: delete_points
    summary: Delete points
    body: DeletePoints
    envelope: [usage, explain]

  PUT /collections/{collection_name}/points/vectors:
    <<: *write
    id: update_vectors
    summary: Update vectors
    description: Replaces the given vectors of existing points and keeps their other vectors.
    body: UpdateVectors

  POST /collections/{collection_name}/points/vectors/delete:
    <<: *write
    id: delete_vectors
    summary: Delete vectors
    description: Removes named vectors from the selected points and keeps the points.
    body: DeleteVectors

  POST /collections/{collection_name}/points/payload:
    <<: *write
    id: set_payload
    summary: Set payload keys
    description: Merges the given keys into the payloads of the selected points.
    body: SetPayload

  PUT /collections/{collection_name}/points/payload:
    <<: *write
    id: overwrite_payload
    summary: Overwrite payloads
    description: Replaces the whole payload of the selected points.
    body: OverwritePayload

  POST /collections/{collection_name}/points/payload/delete:
    <<: *write
    id: delete_payload
    summary: Delete payload keys
    body: DeletePayload

  POST /collections/{collection_name}/points/payload/clear:
    <<: *write
    id: clear_payload
    summary: Clear payloads
    description: Removes the whole payload of the selected points.
    body: ClearPayload

  POST /collections/{collection_name}/points/batch:
    <<: *write
    id: update_batch
    summary: Apply a batch of updates
    description: Applies the operations in order and returns one result for each.
    body:
      properties:
        operations!: UpdateOperation[]
    result: UpdateResult[]

  POST /collections/{collection_name}/shards/{shard_id}/cleanup:
    <<: *write
    id: clean_up_shard
    summary: Clean up a shard after resharding
    description: Deletes the points of a local shard whose ids belong to another shard.
    envelope: []

  GET /collections/{collection_name}/points/{id}:
    id: get_point
    summary: Get a point
    description: Returns one point with its payload and all its vectors, or 404.
    result: Record
    <<: &read
      query: [read]
      headers: [affinity]
      envelope: [usage]

  POST /collections/{collection_name}/points: &retrieve
    <<: *read
    id: retrieve_points
    summary: Retrieve points by id
    description: Returns the points that exist and skips the other ids.
    body: RetrieveRequest
    result: Record[]

  POST /collections/{collection_name}/points/scroll: &scroll
    <<: *read
    id: scroll_points
    summary: Scroll through points
    description: Returns one page of the matching points, ordered by id or by a payload field.
    body: ScrollRequest
    result: ScrollPage
    envelope: [usage, explain]

  POST /collections/{collection_name}/points/count: &count
    <<: *read
    id: count_points
    summary: Count points
    body: CountRequest
    result:
      properties:
        count!: uint
    envelope: [usage, explain]

  POST /collections/{collection_name}/facet:
    <<: *read
    id: facet
    summary: Count points by payload value
    description: Returns the most frequent values of an indexed payload field with their counts.
    body: FacetRequest
    result:
      properties:
        hits!:
          type: array
          items:
            properties:
              value!: string|integer|boolean
              count!: uint

  POST /collections/{collection_name}/shards/{shard_id}/points:
    <<: *retrieve
    id: retrieve_shard_points
    summary: Retrieve points from a local replica
    description: &local Reads only the replica of this shard on the responding peer.

  POST /collections/{collection_name}/shards/{shard_id}/points/scroll:
    <<: *scroll
    id: scroll_shard_points
    summary: Scroll through a local replica
    description: *local

  POST /collections/{collection_name}/shards/{shard_id}/points/count:
    <<: *count
    id: count_shard_points
    summary: Count the points of a local replica
    description: *local

schemas:
  PointId: uint|uuid An unsigned 64-bit integer or a UUID.
  Payload: object The JSON object that is stored with a point.
  PayloadPath: string The path of a payload field, such as `country.cities[].name`.
  ShardKey: string|uint The key of a group of shards in a collection with custom sharding.

  ShardKeySelector:
    description: The shard keys that a request applies to; a read without this field covers all shards.
    anyOf:
      - ShardKey
      - ShardKey[]
      - properties:
          target!: ShardKey
          fallback!: ShardKey The key to use while `target` does not exist or is not active.

  DenseVector: number[]
  Multivector: number[][] Several dense vectors with the same number of dimensions.

  SparseVector:
    properties:
      indices!: uint[] The distinct indices of the non-zero dimensions.
      values!: number[] One weight for each index.

  InferenceInput:
    description: An input that a model turns into a vector; `qdrant/bm25` is built in, and other models need an inference service.
    properties:
      model!: string
      text: string
      image: any The URL or the Base64 content of an image.
      object: any An input in a format of the model.
      options: object The options of the model, such as `language`, `avg_len` and `match_legacy_tokens` (qdrantd only) for `qdrant/bm25`.
    anyOf:
      - required: [text]
      - required: [image]
      - required: [object]

  Vector: DenseVector|Multivector|SparseVector|InferenceInput
  PointVectors: DenseVector|Multivector|InferenceInput|Vector{} The unnamed vector, or vectors by name.
  StoredVector: DenseVector|Multivector|SparseVector
  StoredVectors: DenseVector|Multivector|StoredVector{} The unnamed vector, or vectors by name.

  Point:
    properties:
      id!: PointId
      vector!: PointVectors
      payload: Payload

  PointColumns:
    description: Points in columnar form; all lists have the same length.
    properties:
      ids!: PointId[]
      vectors!: Vector[]|Vector[]{} The unnamed vectors, or one list for each vector name.
      payloads:
        type: array
        items: Payload|null

  UpsertPoints:
    properties:
      points: Point[]
      batch: PointColumns Takes precedence over `points`.
      update_filter: Filter An existing point is replaced only if it matches this filter.
      update_mode: (upsert,insert_only,update_only)=upsert Whether to write all points, only new points or only existing points.
      shard_key: ShardKeySelector
    anyOf:
      - required: [points]
      - required: [batch]

  ClearPayload:
    properties: &selection
      points: PointId[] The ids of the points to change; takes precedence over `filter`.
      filter: Filter Selects the points to change.
      shard_key: ShardKeySelector
    anyOf: &points_or_filter
      - required: [points]
      - required: [filter]

  DeletePoints:
    properties:
      <<: *selection
      explain: boolean=false Whether the response to a deletion by filter includes the execution plan (qdrantd only).
    anyOf: *points_or_filter

  UpdateVectors:
    properties:
      points!:
        type: array
        items:
          properties:
            id!: PointId
            vector!: PointVectors
      update_filter: Filter A point is updated only if it matches this filter.
      shard_key: ShardKeySelector

  DeleteVectors:
    properties:
      <<: *selection
      points: PointId[] The ids of the points to change.
      vector!: string[] The names of the vectors to remove.
    anyOf: *points_or_filter

  SetPayload:
    properties:
      <<: *selection
      payload!: Payload
      key: PayloadPath The nested object to merge into, instead of the top level.
    anyOf: *points_or_filter

  OverwritePayload:
    properties:
      <<: *selection
      payload!: Payload
    anyOf: *points_or_filter

  DeletePayload:
    properties:
      <<: *selection
      keys!: PayloadPath[]
    anyOf: *points_or_filter

  UpdateOperation:
    description: Exactly one operation.
    properties:
      upsert: UpsertPoints
      delete: DeletePoints
      set_payload: SetPayload
      overwrite_payload: OverwritePayload
      delete_payload: DeletePayload
      clear_payload: ClearPayload
      update_vectors: UpdateVectors
      delete_vectors: DeleteVectors
    minProperties: 1

  UpdateResult:
    properties:
      operation_id: uint The sequence number of the operation.
      status!: (acknowledged,completed,wait_timeout) Whether the operation is logged, is applied, or was not yet applied when the timeout expired.

  PayloadSelector:
    description: Whether to return the payload, or which of its fields.
    anyOf:
      - boolean
      - PayloadPath[]
      - properties:
          include!: PayloadPath[]
        additionalProperties: false
      - properties:
          exclude!: PayloadPath[]
        additionalProperties: false

  VectorSelector: boolean|string[] Whether to return the vectors, or which named vectors.

  OrderBy:
    description: An order by a numeric or datetime payload field, which needs a range index.
    anyOf:
      - PayloadPath
      - properties:
          key!: PayloadPath
          direction: (asc,desc)=asc
          start_from: number|string The first value to include, as a number or a datetime.

  RetrieveRequest:
    properties:
      ids!: PointId[]
      with_payload: PayloadSelector=false
      with_vector: VectorSelector=false
      shard_key: ShardKeySelector

  ScrollRequest:
    properties:
      offset: PointId The first id of the page; cannot be combined with `order_by`.
      limit: uint(1..)=10
      filter: Filter
      order_by: OrderBy
      with_payload: PayloadSelector=true
      with_vector: VectorSelector=false
      shard_key: ShardKeySelector
      explain: Explain

  CountRequest:
    properties:
      filter: Filter
      exact: boolean=true Whether to count exactly instead of estimating.
      shard_key: ShardKeySelector
      explain: Explain

  FacetRequest:
    properties:
      key!: PayloadPath
      limit: uint(1..)=10 The maximum number of values.
      filter: Filter
      exact: boolean=false Whether the counts must be exact.
      shard_key: ShardKeySelector

  Explain: boolean=false Whether the response includes the execution plan and its cost (qdrantd only).

  Record:
    properties: &record
      id!: PointId
      payload: Payload
      vector: StoredVectors
      shard_key: ShardKey
      order_value: number The value that `order_by` sorted by; a datetime is in microseconds since the Unix epoch.

  ScoredPoint:
    properties:
      <<: *record
      version!: uint The sequence number of the last operation that changed the point.
      score!: Score

  Score: number|null A similarity or a distance; null if the value is not finite.

  ScrollPage:
    properties:
      points!: Record[]
      next_page_offset!: PointId|null The `offset` of the next page; null on the last page and with `order_by`.

  Filter:
    description: A boolean combination of conditions; all given clauses must hold.
    properties:
      must: Condition[]|Condition All of these conditions must hold.
      should: Condition[]|Condition At least one of these conditions must hold.
      must_not: Condition[]|Condition None of these conditions may hold.
      min_should:
        description: At least `min_count` of these conditions must hold.
        properties:
          conditions!: Condition[]
          min_count!: uint(1..)
    additionalProperties: false

  Condition:
    anyOf:
      - FieldCondition
      - properties:
          is_empty!: FieldReference The field is missing, null or an empty array.
      - properties:
          is_null!: FieldReference The field is null.
      - properties:
          has_id!: PointId[] The point has one of these ids.
      - properties:
          has_vector!: string The point has the vector of this name.
      - properties:
          slice!:
            description: The hash of the point id, modulo `total`, equals `index`.
            properties:
              total!: uint(1..)
              index!: uint
      - properties:
          nested!:
            description: One object in the array at `key` matches the whole filter.
            properties:
              key!: PayloadPath
              filter!: Filter
      - Filter

  FieldReference:
    properties:
      key!: PayloadPath

  FieldCondition:
    description: A condition on one payload field, with exactly one clause beside `key`.
    properties:
      key!: PayloadPath
      match: Match
      range:
        description: Bounds that are either all numbers or all datetimes.
        properties:
          gt: number|string
          gte: number|string
          lt: number|string
          lte: number|string
      values_count:
        description: Bounds on the number of values in the field.
        properties:
          gt: uint
          gte: uint
          lt: uint
          lte: uint
      geo_radius:
        properties:
          center!: GeoPoint
          radius!: number The radius in metres.
      geo_bounding_box:
        properties:
          top_left!: GeoPoint
          bottom_right!: GeoPoint
      geo_polygon:
        properties:
          exterior!: GeoRing
          interiors: GeoRing[] The holes of the polygon.
      is_empty: boolean
      is_null: boolean
    minProperties: 2

  Match:
    description: One kind of match.
    properties:
      value: string|integer|boolean The field has this value.
      any: string[]|integer[] The field has one of these values.
      except: string[]|integer[] The field has a value that is not among these.
      text: string The field contains all tokens of this text.
      text_any: string The field contains at least one token of this text.
      phrase: string The field contains the tokens of this text consecutively.
      prefix: string The field starts with this string.
      substring: string The field contains this string.
    minProperties: 1

  GeoPoint:
    properties:
      lon!: number(-180..180)
      lat!: number(-90..90)

  GeoRing:
    properties:
      points!:
        description: A closed line whose first and last points are equal.
        type: GeoPoint[]
        minItems: 4
