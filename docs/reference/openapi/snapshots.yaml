# SPDX-License-Identifier: Apache-2.0
tag:
  name: Snapshots
  description: Archives of a shard, a collection or the whole storage, which cover the shards of the responding peer.

operations:
  GET /snapshots: &list
    id: list_storage_snapshots
    summary: List storage snapshots
    result: Snapshot[]

  POST /snapshots: &create
    id: create_storage_snapshot
    summary: Create a storage snapshot
    description: Archives all collections and aliases of the responding peer.
    query:
      - &wait
        wait: boolean=true Whether to respond only after the operation has finished, instead of with 202.
    result: Snapshot
    envelope: [warnings]
    responses: &background
      202:
        description: The operation continues in the background, and a failure is only logged.
        application/json: Accepted

  GET /snapshots/{snapshot_name}: &download
    id: download_storage_snapshot
    summary: Download a storage snapshot
    head: true
    headers:
      - Range: string One range of bytes, to resume a download.
        If-Range: string The `ETag` or `Last-Modified` value for which `Range` applies.
        If-None-Match: string
        If-Modified-Since: string
    responses:
      200: &archive
        description: The archive.
        application/octet-stream: file
      206:
        description: The requested range of the archive.
        application/octet-stream: file
      304:
        description: The archive has not changed.
      416:
        description: The range lies beyond the end of the archive.

  DELETE /snapshots/{snapshot_name}: &delete
    id: delete_storage_snapshot
    summary: Delete a storage snapshot
    query: [*wait]
    result: boolean
    responses: *background

  GET /collections/{collection_name}/snapshots:
    <<: *list
    id: list_collection_snapshots
    summary: List collection snapshots

  POST /collections/{collection_name}/snapshots:
    <<: *create
    id: create_collection_snapshot
    summary: Create a collection snapshot
    description: Archives the configuration and the local shards, and warns if other shards are missing from the archive.

  GET /collections/{collection_name}/snapshots/{snapshot_name}:
    <<: *download
    id: download_collection_snapshot
    summary: Download a collection snapshot

  DELETE /collections/{collection_name}/snapshots/{snapshot_name}:
    <<: *delete
    id: delete_collection_snapshot
    summary: Delete a collection snapshot

  PUT /collections/{collection_name}/snapshots/recover: &recover
    id: recover_collection
    summary: Restore a collection from a URL
    description: Replaces the shards that the snapshot contains, and creates the collection if it does not exist.
    query: [*wait]
    body: RecoverSnapshot
    result: boolean
    envelope: [warnings]
    responses: *background

  POST /collections/{collection_name}/snapshots/upload: &upload
    <<: *recover
    id: upload_collection_snapshot
    summary: Restore a collection from an upload
    query:
      - *wait
      - priority: SnapshotPriority
        checksum: Sha256
    body_type: multipart/form-data
    body:
      properties:
        snapshot!: file

  GET /collections/{collection_name}/shards/{shard_id}/snapshots:
    <<: *list
    id: list_shard_snapshots
    summary: List shard snapshots

  POST /collections/{collection_name}/shards/{shard_id}/snapshots:
    <<: *create
    id: create_shard_snapshot
    summary: Create a shard snapshot
    description: Archives the local replica of one shard.

  GET /collections/{collection_name}/shards/{shard_id}/snapshots/{snapshot_name}:
    <<: *download
    id: download_shard_snapshot
    summary: Download a shard snapshot

  DELETE /collections/{collection_name}/shards/{shard_id}/snapshots/{snapshot_name}:
    <<: *delete
    id: delete_shard_snapshot
    summary: Delete a shard snapshot

  PUT /collections/{collection_name}/shards/{shard_id}/snapshots/recover:
    <<: *recover
    id: recover_shard
    summary: Restore a shard from a URL or a stored snapshot
    description: &replaces_shard Replaces the shard with a snapshot of the same shard.

  POST /collections/{collection_name}/shards/{shard_id}/snapshots/upload:
    <<: *upload
    id: upload_shard_snapshot
    summary: Restore a shard from an upload
    description: *replaces_shard
    result: "null"

  GET /collections/{collection_name}/shards/{shard_id}/snapshot:
    id: stream_shard_snapshot
    summary: Stream a new shard snapshot
    description: Creates a snapshot, sends it and does not keep it.
    responses:
      200: *archive

  GET /collections/{collection_name}/shards/{shard_id}/snapshot/partial/manifest:
    id: get_shard_manifest
    summary: Get the manifest of a shard
    description: Lists the files of the local replica, so that another server can leave them out of a partial snapshot.
    result: ShardManifest

  POST /collections/{collection_name}/shards/{shard_id}/snapshot/partial/create:
    id: create_partial_snapshot
    summary: Stream a partial snapshot
    description: Sends the files of the shard that the given manifest lacks.
    body: ShardManifest
    responses:
      200: *archive
      304:
        description: The manifest describes a replica with the same points.

  POST /collections/{collection_name}/shards/{shard_id}/snapshot/partial/recover:
    <<: *upload
    id: upload_partial_snapshot
    summary: Restore a shard from an uploaded partial snapshot
    description: Combines the upload with the local files that the manifest listed.
    envelope: []
    responses: &partial_recovery
      <<: *background
      503:
        description: Another partial recovery of the shard is running, or the shard is unavailable.
        application/json: RecoveryInProgress|ErrorResponse

  POST /collections/{collection_name}/shards/{shard_id}/snapshot/partial/recover_from:
    id: pull_partial_snapshot
    summary: Synchronize a shard from another server
    description: Replaces the shard with the same shard of another server, and downloads only the files that differ.
    query: [*wait]
    body:
      properties:
        peer_url!: string The REST address of the other server.
        api_key: string The API key for the other server.
    result: boolean False if both shards already had the same points.
    responses: *partial_recovery

schemas:
  Snapshot:
    properties:
      name!: string
      creation_time!: string|null The time in UTC, without a time zone suffix.
      size!: uint The size in bytes.
      checksum: Sha256

  RecoverSnapshot:
    properties:
      location!: string An HTTP or HTTPS URL, a `file://` URL inside the snapshots directory, or the name of a stored shard snapshot.
      priority: SnapshotPriority
      checksum: Sha256 The restore fails if the archive has another checksum.
      api_key: string The API key for the host of the URL.

  SnapshotPriority: (snapshot,replica,no_sync)=snapshot With `replica`, an in-sync replica on another peer wins over the snapshot; `no_sync` acts as `snapshot`.

  Sha256:
    description: The SHA-256 checksum of the archive in hexadecimal.
    type: string
    pattern: ^[0-9a-fA-F]{64}$

  ShardManifest:
    description: The files of a replica by directory.
    type: object
    additionalProperties:
      properties:
        segment_id: string
        segment_version: uint The sequence number of the last applied operation.
        file_versions!: any{} An opaque fingerprint of the content of each file.

  Accepted:
    properties:
      status!: (accepted)
      time!: number

  RecoveryInProgress:
    properties:
      status!: (already_in_progress)
      time!: number
