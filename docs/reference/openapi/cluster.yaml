# SPDX-License-Identifier: Apache-2.0
tag:
  name: Cluster
  description: Peers, health, replica placement, shard keys and resharding.

operations:
  GET /cluster:
    id: get_cluster
    summary: Get the cluster status
    description: Returns the peers and the Raft state as the responding peer sees them.
    result: StandaloneStatus|ClusterStatus

  GET /cluster/health:
    id: get_cluster_health
    summary: Get the cluster health
    description: Returns one verdict for the cluster and the findings behind it, each with the action to take.
    extension: true
    head: true
    query:
      - fail_on: (degraded,at_risk,unavailable) The verdict at or above which the status is 503.
    result: ClusterHealth
    responses:
      503:
        description: The verdict is at or above `fail_on`.
        result: ClusterHealth

  POST /cluster/recover:
    id: recover_raft_state
    summary: Request a Raft snapshot
    description: Asks the leader to send the responding peer a snapshot of the cluster metadata.
    result: boolean

  DELETE /cluster/peer/{peer_id}:
    id: remove_peer
    summary: Remove a peer
    description: Removes a peer that holds no replicas from the cluster.
    query:
      - force: boolean=false Whether to remove the peer even if it holds replicas, which are then lost.
      - admin
    result: boolean

  POST /cluster/peer/{peer_id}/drain:
    id: start_drain
    summary: Drain a peer
    description: Moves all replicas off a peer and places no new replicas on it.
    result: boolean
    <<: &placement
      extension: true
      query: [admin]

  GET /cluster/peer/{peer_id}/drain:
    <<: *placement
    id: get_drain
    summary: Get the progress of a drain
    result: DrainStatus

  DELETE /cluster/peer/{peer_id}/drain:
    <<: *placement
    id: cancel_drain
    summary: Cancel a drain
    description: Lets the peer receive replicas again.
    result: boolean

  GET /cluster/autopilot:
    <<: *placement
    id: get_autopilot
    summary: Get the autopilot plan
    description: Returns the steps that would restore the replication factor and balance the peers, and what blocks them.
    result: AutopilotStatus

  POST /cluster/autopilot:
    <<: *placement
    id: update_autopilot
    summary: Pause or resume the autopilot
    body:
      properties:
        paused!: boolean
    result: boolean

  GET /cluster/metadata/keys:
    id: list_metadata_keys
    summary: List metadata keys
    description: Lists the keys of the application-defined values that Raft replicates to all peers.
    query: [metadata_read]
    result: string[]

  GET /cluster/metadata/keys/{key}:
    id: get_metadata_key
    summary: Get a metadata value
    query: [metadata_read]
    result: any The value, or null if the key does not exist.

  PUT /cluster/metadata/keys/{key}:
    id: set_metadata_key
    summary: Set a metadata value
    query: [metadata_write]
    body: any A JSON value of up to 2 MiB; null deletes the key.
    result: boolean

  DELETE /cluster/metadata/keys/{key}:
    id: delete_metadata_key
    summary: Delete a metadata value
    query: [metadata_write]
    result: boolean

  GET /collections/{collection_name}/cluster:
    id: get_collection_cluster
    summary: Get the replicas of a collection
    description: Returns the location and state of each replica, and the running transfers.
    query:
      - digests: boolean=false Whether to compute a digest of each local replica (qdrantd only).
        primaries: boolean=false Whether to show which replica of each shard is its primary (qdrantd only).
      - metadata_read
    result: CollectionCluster

  POST /collections/{collection_name}/cluster:
    id: update_collection_cluster
    summary: Move, replicate or reshard
    description: Starts or aborts one change to the shards of a collection.
    query: [admin]
    body: ClusterOperation
    result: boolean

  GET /collections/{collection_name}/shards:
    id: list_shard_keys
    summary: List shard keys
    query: [metadata_read]
    result:
      properties:
        shard_keys!:
          description: Null unless the collection uses custom sharding.
          anyOf:
            - type: array
              items:
                properties:
                  key!: ShardKey
            - "null"

  PUT /collections/{collection_name}/shards:
    id: create_shard_key
    summary: Create a shard key
    description: Creates the shards for a new key in a collection with custom sharding.
    query: [admin]
    body: CreateShardKey
    result: boolean

  POST /collections/{collection_name}/shards/delete:
    id: delete_shard_key
    summary: Delete a shard key
    description: Deletes the shards of a key with all their points.
    query: [admin]
    body: DeleteShardKey
    result: boolean

schemas:
  StandaloneStatus:
    properties:
      status!: (disabled)

  ClusterStatus:
    properties:
      status!: (enabled)
      peer_id!: uint The id of the responding peer.
      peers!: PeerAddress{} The peers by id.
      raft_info!:
        properties:
          term!: uint
          commit!: uint The commit index.
          pending_operations!: uint The number of committed entries that are not yet applied.
          leader!: uint|null
          role!: RaftRole|null
          is_voter!: boolean
      consensus_thread_status!: ConsensusThreadStatus
      message_send_failures!:
        description: The failures to send Raft messages, by peer address.
        type: object
        additionalProperties:
          properties:
            count!: uint
            latest_error!: string
            latest_error_timestamp!: datetime

  PeerAddress:
    properties:
      uri!: string The address for traffic between peers.

  RaftRole: (Follower,PreCandidate,Candidate,Leader)

  ConsensusThreadStatus:
    properties:
      consensus_thread_status!: (working,stopped,stopped_with_err)
      last_update: datetime Present with `working`.
      err: string Present with `stopped_with_err`.

  ClusterHealth:
    properties:
      verdict!: (ok,degraded,at_risk,unavailable) The highest severity among the findings.
      summary!: string|null
      peer_id!: uint The id of the responding peer.
      checked_at!: datetime
      number_of_peers!: uint
      silent_peers!: uint[] The ids of unresponsive peers.
      number_of_findings!: uint The total, which can exceed the length of `findings`.
      findings!: HealthFinding[]

  HealthFinding:
    properties:
      kind!:
        type: string
        enum: [no_majority, no_leader, quorum_margin, peer_unreachable, peer_removed, peer_starting, consensus_stopped,
               older_version, recovery_mode, backup_failed, shard_lost, shard_unavailable, writes_stopped, stand_in,
               unmerged_writes, last_copy, copies_missing, copy_damaged, shard_not_opened, index_not_built, transfer_stuck,
               disk_full, disk_low, memory_low]
      severity!: (info,degraded,at_risk,unavailable)
      since!: datetime
      message!: string|null What is wrong.
      next!: string|null What the cluster does next without intervention.
      action!: string|null What the operator should do.
      collection: string
      shard_id: uint
      peer_id: uint
      copies: uint The number of available replicas.
      copies_wanted: uint The number of replicas that the shard should have.

  AutopilotStatus:
    properties:
      enabled!: boolean
      paused!: boolean
      grace_sec!: uint How long a peer may be unresponsive before its replicas are replaced.
      max_transfers!: uint The maximum number of concurrent transfers.
      copy_bytes_per_sec!: uint The bandwidth limit of snapshot transfers; 0 is unlimited.
      peers!: PeerPlacement{} The peers by id.
      plan!: PlacementStep[]
      obstacles!: PlacementObstacle[]

  PeerPlacement:
    properties:
      zone!: string|null
      draining!: boolean
      silent_sec!: uint How long the peer has been unresponsive.
      replicas!: uint
      replica_bytes!: uint
      free_disk_bytes!: uint|null

  DrainStatus:
    properties:
      peer_id!: uint
      status!: (not_draining,draining,empty)
      since!: datetime|null
      replicas_at_start!: uint
      replicas_left!: uint
      plan!: PlacementStep[]
      obstacles!: PlacementObstacle[]

  PlacementStep:
    properties:
      action!: (replicate_shard,move_shard,drop_replica)
      collection!: string
      shard_id!: uint
      from_peer_id!: uint
      to_peer_id!: uint|null
      status!: (running,next,waiting,later,suggested) A step is only `suggested` while the autopilot is off or paused.
      wait_sec!: uint The time until a `waiting` step may start.
      reason!: (drain,peer_lost,copy_missing,zone,balance,request)
      why!: string The reason as a sentence.

  PlacementObstacle:
    properties:
      collection!: string
      shard_id!: uint
      peer_id!: uint|null
      why!: string Why no step can be planned.

  CollectionCluster:
    properties:
      peer_id!: uint The id of the responding peer.
      shard_count!: uint
      local_shards!: LocalReplica[]
      remote_shards!: RemoteReplica[]
      shard_transfers!: ShardTransfer[]
      resharding_operations: Resharding[]

  LocalReplica:
    properties:
      <<: &replica
        shard_id!: uint
        shard_key: ShardKey
        state!: ReplicaState
        primary: boolean Whether the replica is the primary, as far as the responding peer knows. Present with `primaries=true` (qdrantd only).
        stand_in:
          description: Present while the replica is a degraded primary that accepts writes without quorum (qdrantd only).
          properties:
            peer_id!: uint
            since_unix_time!: uint
            operations!: uint The number of writes accepted without quorum.
        digest:
          description: Replicas with the same `sequence` must have the same digest (qdrantd only).
          properties:
            sequence!: uint
            points!: uint
            sum!: string
        compared:
          description: The result of the last anti-entropy check (qdrantd only).
          properties:
            sequence!: uint
            equal!: boolean
            unix_time!: uint
        damage: string The corruption that was detected in the replica (qdrantd only).
      points_count!: uint

  RemoteReplica:
    properties:
      <<: *replica
      peer_id!: uint

  ReplicaState: (Active,ActiveRead,Dead,Partial,Initializing,Listener,Recovery,Resharding,ReshardingScaleDown)

  TransferMethod: (stream_records,snapshot,wal_delta,resharding_stream_records) The method is reported back, but does not change how a replica is transferred.

  ShardTransfer:
    properties:
      shard_id!: uint
      to_shard_id: uint The target shard, if it differs from the source shard.
      from!: uint The id of the source peer.
      to!: uint The id of the target peer.
      sync!: boolean Whether the source keeps its replica.
      method!: TransferMethod
      comment: string The progress of the transfer.

  Resharding:
    properties:
      direction!: (up,down)
      shard_id!: uint The shard that is being added or removed.
      peer_id!: uint
      shard_key: ShardKey
      uuid!: string
      stage: (migrating_points,read_hash_ring_committed,write_hash_ring_committed) Present in telemetry only.

  ClusterOperation:
    description: One operation.
    properties:
      move_shard: TransferRequest Moves a replica to another peer.
      replicate_shard: TransferRequest Adds a replica on another peer.
      abort_transfer: TransferRequest
      restart_transfer:
        description: Restarts a transfer with the given method.
        type: TransferRequest
        required: [method]
      drop_replica:
        properties:
          shard_id!: uint
          peer_id!: uint
      force_promote_replica:
        description: Makes an out-of-sync replica the primary after all in-sync replicas are lost (qdrantd only).
        properties:
          shard_id!: uint
          peer_id!: uint
          accept_data_loss: boolean=false Confirms that the writes which this replica lacks are discarded.
      create_sharding_key: CreateShardKey
      drop_sharding_key: DeleteShardKey
      replicate_points:
        description: Copies the matching points from one shard key to another.
        properties:
          from_shard_key!: ShardKey
          to_shard_key!: ShardKey
          filter: Filter
      start_resharding:
        description: Adds or removes one shard and migrates the affected points.
        properties:
          direction!: (up,down)
          peer_id: uint The peer that receives the new shard.
          shard_key: ShardKey
          uuid: uuid An id for the operation.
      finish_migrating_points: ReshardingStep
      commit_read_hash_ring: ReshardingStep
      commit_write_hash_ring: ReshardingStep
      finish_resharding: ReshardingStep
      abort_resharding: ReshardingStep
    minProperties: 1

  TransferRequest:
    properties:
      shard_id!: uint
      from_peer_id!: uint
      to_peer_id!: uint
      to_shard_id: uint Identifies a transfer between different shards.
      method: TransferMethod

  ReshardingStep:
    description: A step of the running resharding; both fields are ignored.
    properties:
      shard_id: uint
      peer_id: uint

  CreateShardKey:
    properties:
      shard_key!: ShardKey
      shards_number: uint(1..) The default is `shard_number` of the collection.
      replication_factor: uint(1..) The default is the replication factor of the collection.
      placement: uint[] The ids of the peers on which to place the replicas.
      initial_state: (Active,Partial)=Active Use `Partial` for a key that `replicate_points` will fill.

  DeleteShardKey:
    properties:
      shard_key!: ShardKey
