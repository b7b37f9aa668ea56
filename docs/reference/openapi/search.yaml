# SPDX-License-Identifier: Apache-2.0
tag:
  name: Search
  description: Vector search, hybrid search, recommendations, grouping and distance matrices.

operations:
  POST /collections/{collection_name}/points/query:
    id: query_points
    summary: Query points
    description: Runs a search of any kind, optionally over the results of prefetch stages for hybrid search or reranking.
    body: QueryRequest
    result: QueryResult
    <<: &search
      query: [read]
      headers: [affinity]
      envelope: [usage, explain]

  POST /collections/{collection_name}/points/query/batch:
    <<: *search
    id: query_batch
    summary: Run a batch of queries
    description: Returns one result for each query, in the same order.
    body:
      properties:
        searches!: QueryRequest[]
        explain: Explain
    result: QueryResult[]

  POST /collections/{collection_name}/points/query/groups: &groups
    <<: *search
    id: query_groups
    summary: Query points in groups
    description: Returns the best points for each value of a payload field.
    body: QueryGroupsRequest
    result:
      properties:
        groups!: PointGroup[]
    envelope: [usage]

  POST /collections/{collection_name}/points/search/matrix/pairs: &matrix
    <<: *search
    id: distance_matrix_pairs
    summary: Compute a distance matrix as pairs
    description: Samples points and returns the nearest neighbours of each within the sample.
    body: MatrixRequest
    result:
      properties:
        pairs!:
          type: array
          items:
            properties:
              a!: PointId
              b!: PointId
              score!: Score
    envelope: [usage]

  POST /collections/{collection_name}/points/search/matrix/offsets:
    <<: *matrix
    id: distance_matrix_offsets
    summary: Compute a distance matrix in coordinate format
    result:
      properties:
        offsets_row!: uint[] The row of each score, as an index into `ids`.
        offsets_col!: uint[] The column of each score, as an index into `ids`.
        scores!: Score[]
        ids!: PointId[]

  POST /collections/{collection_name}/points/search:
    id: search_points
    summary: Search for nearest neighbours
    body: SearchRequest
    result: ScoredPoint[]
    <<: &legacy
      <<: *search
      description: This route serves older clients; `points/query` offers the same and more.
      deprecated: true

  POST /collections/{collection_name}/points/search/batch:
    <<: *legacy
    id: search_batch
    summary: Run a batch of searches
    body:
      properties:
        searches!: SearchRequest[]
        explain: Explain
    result: ScoredPoint[][]

  POST /collections/{collection_name}/points/search/groups:
    id: search_groups
    summary: Search in groups
    body: SearchGroupsRequest
    <<: &legacy_groups
      <<: *groups
      description: This route serves older clients; `points/query/groups` offers the same and more.
      deprecated: true

  POST /collections/{collection_name}/points/recommend:
    <<: *legacy
    id: recommend_points
    summary: Recommend points
    body: RecommendRequest
    result: ScoredPoint[]

  POST /collections/{collection_name}/points/recommend/batch:
    <<: *legacy
    id: recommend_batch
    summary: Run a batch of recommendations
    body:
      properties:
        searches!: RecommendRequest[]
        explain: Explain
    result: ScoredPoint[][]

  POST /collections/{collection_name}/points/recommend/groups:
    <<: *legacy_groups
    id: recommend_groups
    summary: Recommend points in groups
    body: RecommendGroupsRequest

  POST /collections/{collection_name}/points/discover:
    <<: *legacy
    id: discover_points
    summary: Discover points
    body: DiscoverRequest
    result: ScoredPoint[]

  POST /collections/{collection_name}/points/discover/batch:
    <<: *legacy
    id: discover_batch
    summary: Run a batch of discovery searches
    body:
      properties:
        searches!: DiscoverRequest[]
        explain: Explain
    result: ScoredPoint[][]

schemas:
  Prefetch:
    description: A stage whose results are the candidates of the enclosing stage.
    properties: &stage
      prefetch: Prefetch[]|Prefetch
      query: Query Without a query, points are returned in the order of their ids.
      using: string The name of the vector to search, or the payload field of a `text` query.
      filter: Filter
      params: SearchParams
      score_threshold: number Results with a worse score are dropped.
      limit: uint(1..)=10
      lookup_from: LookupLocation

  QueryRequest:
    properties:
      <<:
        - *stage
        - &output
          with_payload: PayloadSelector=false
          with_vector: VectorSelector=false
          shard_key: ShardKeySelector
        - &page
          offset: uint=0 The number of best results to skip.
          explain: Explain

  QueryGroupsRequest:
    properties:
      <<: [*stage, *output]
      limit: uint(1..)=10 The maximum number of groups.
      group_by!: PayloadPath The field whose string or integer values define the groups.
      group_size: uint(1..)=3 The maximum number of points in a group.
      with_lookup: GroupLookup

  QueryResult:
    properties:
      points!: ScoredPoint[]

  PointGroup:
    properties:
      id!: string|integer The value of the `group_by` field.
      hits!: ScoredPoint[]
      lookup: Record The point that `with_lookup` found.

  GroupLookup:
    description: The collection from which to fetch, for each group, the point whose id is the value of the group.
    anyOf:
      - string
      - properties:
          collection!: string
          with_payload: PayloadSelector=true
          with_vectors: VectorSelector=false

  LookupLocation:
    description: Where the point ids in a query are resolved to vectors, instead of the searched collection.
    properties:
      collection!: string
      vector: string The name of the vector.
      shard_key: ShardKeySelector

  SearchParams:
    properties:
      hnsw_ef: uint(1..) The size of the HNSW candidate list before calibration; larger values raise recall and latency.
      exact: boolean=false Whether to scan all vectors instead of using the HNSW index.
      indexed_only: boolean=false Whether the search may skip vectors that are not yet indexed.
      quantization:
        properties:
          ignore: boolean=false Whether to search the original vectors instead of the quantized vectors.
          rescore: boolean Whether to rescore candidates with the original vectors; the default depends on the quantization method.
          oversampling: number(1..) The number of candidates as a multiple of `limit`.
      acorn:
        description: Has no effect, because filtered search always expands the neighbours of non-matching nodes.
        properties:
          enable: boolean
          max_selectivity: number(0..1)
      idf:
        description: The points from which inverse document frequencies are computed.
        anyOf:
          - (global)
          - properties:
              corpus!: Filter

  VectorInput: Vector|PointId A vector, an input for a model, or the id of a point whose vector is used.

  Query:
    description: How a stage ranks points; a bare vector or point id is a nearest-neighbour search.
    anyOf:
      - VectorInput
      - NearestQuery
      - RecommendQuery
      - DiscoverQuery
      - ContextQuery
      - RelevanceFeedbackQuery
      - TextQuery
      - FusionQuery
      - RrfQuery
      - FormulaQuery
      - OrderByQuery
      - SampleQuery

  NearestQuery:
    properties:
      nearest!: VectorInput
      mmr:
        description: Diversifies the results by maximal marginal relevance.
        properties:
          diversity: number(0..1)=0.5 The weight of diversity against relevance.
          candidates_limit: uint(0..16384) The number of candidates; the default is the limit of the stage.

  RecommendQuery:
    properties:
      recommend!:
        description: Ranks points by similarity to positive examples and dissimilarity to negative examples.
        properties:
          positive: VectorInput[]
          negative: VectorInput[]
          strategy: RecommendStrategy

  RecommendStrategy: (average_vector,best_score,sum_scores)=average_vector Whether to search one averaged vector, score by the closest example, or sum over all examples.

  DiscoverQuery:
    properties:
      discover!:
        description: Ranks points by the context pairs that they satisfy, and then by similarity to the target.
        properties:
          target!: VectorInput
          context!: ContextPair[]|ContextPair|null

  ContextQuery:
    properties:
      context!: ContextPair[]|ContextPair|null Prefers points that are closer to the positive than to the negative example of each pair.

  ContextPair:
    properties:
      positive!: VectorInput
      negative!: VectorInput

  RelevanceFeedbackQuery:
    properties:
      relevance_feedback!:
        description: Adjusts the similarity to the target by relevance scores of earlier results.
        properties:
          target!: VectorInput
          feedback!:
            type: array
            items:
              properties:
                example!: VectorInput
                score!: number
          strategy!:
            properties:
              naive!:
                properties:
                  a!: number The weight of the similarity to the target.
                  b!: number(0..) The exponent of the score difference between two examples.
                  c!: number The weight of the feedback.

  TextQuery:
    properties:
      text!:
        description: Ranks points by BM25 over the payload field in `using`, which needs a text index with `scoring`.
        anyOf:
          - string
          - properties:
              query!: string
              scoring:
                properties:
                  bm25!:
                    properties:
                      k: number(0..)=1.2 The saturation of term frequency.
                      b: number(0..1)=0.75 The strength of document length normalization.

  FusionQuery:
    properties:
      fusion!: (rrf,dbsf) Merges the prefetch results by reciprocal rank fusion or by distribution-based score fusion.

  RrfQuery:
    properties:
      rrf!:
        description: Merges the prefetch results by reciprocal rank fusion with parameters.
        properties:
          k: uint(1..)=2 The constant that is added to each rank.
          weights: number[] One weight for each prefetch.

  FormulaQuery:
    properties:
      formula!: Expression Rescores the prefetch results.
      defaults: object The values of variables that a point lacks.

  OrderByQuery:
    properties:
      order_by!: OrderBy

  SampleQuery:
    properties:
      sample!: (random) Returns a random sample of the matching points.

  Expression:
    description: A constant, a variable (`$score`, `$score[1]` or a payload path), an operation, or a condition that counts as 1 or 0.
    type: number|string|Operation|Condition

  Operation:
    description: One arithmetic operation.
    properties:
      sum: Expression[]
      mult: Expression[]
      max: Expression[]
      min: Expression[]
      neg: Expression
      abs: Expression
      sqrt: Expression
      exp: Expression
      log10: Expression
      ln: Expression
      acosh: Expression
      div:
        properties:
          left!: Expression
          right!: Expression
          by_zero_default: number The result of a division by zero.
      pow:
        properties:
          base!: Expression
          exponent!: Expression
      lin_decay: Decay
      exp_decay: Decay
      gauss_decay: Decay
      geo_distance:
        description: The distance in metres between a fixed location and a payload field.
        properties:
          origin!: GeoPoint
          to!: PayloadPath
      datetime: string A constant datetime, which evaluates to seconds since the Unix epoch.
      datetime_key: PayloadPath A datetime field, which evaluates to seconds since the Unix epoch.
    minProperties: 1

  Decay:
    description: A value that falls from 1 towards 0 as `x` moves away from `target`.
    properties:
      x!: Expression
      target: Expression=0
      scale: number=1 The distance at which the value equals `midpoint`.
      midpoint: number=0.5

  MatrixRequest:
    properties:
      sample: uint(2..)=10 The number of points to sample.
      limit: uint(1..)=3 The number of neighbours of each point.
      filter: Filter
      using: string The name of the vector.
      shard_key: ShardKeySelector

  SearchRequest:
    properties:
      <<:
        - &search_fields
          <<: &legacy_fields
            <<: *output
            limit!: uint(1..)
            filter: Filter
            params: SearchParams
          vector!: DenseVector|NamedQueryVector
          score_threshold: number Results with a worse score are dropped.
        - *page

  SearchGroupsRequest:
    properties:
      <<:
        - *search_fields
        - &grouping
          group_by!: PayloadPath The field whose string or integer values define the groups.
          group_size!: uint(1..) The maximum number of points in a group.
          with_lookup: GroupLookup

  NamedQueryVector:
    properties:
      name!: string
      vector!: DenseVector|SparseVector

  RecommendRequest:
    properties:
      <<:
        - &recommend_fields
          <<: *legacy_fields
          positive: Example[]
          negative: Example[]
          strategy: RecommendStrategy
          using: string The name of the vector.
          lookup_from: LookupLocation
          score_threshold: number Results with a worse score are dropped.
        - *page

  RecommendGroupsRequest:
    properties:
      <<: [*recommend_fields, *grouping]

  DiscoverRequest:
    properties:
      <<: [*legacy_fields, *page]
      target: Example
      context:
        type: array
        items:
          properties:
            positive!: Example
            negative!: Example
      using: string The name of the vector.
      lookup_from: LookupLocation

  Example: PointId|DenseVector|SparseVector
