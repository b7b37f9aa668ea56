# SPDX-License-Identifier: Apache-2.0
tag:
  name: Backups
  description: Incremental backups of the whole cluster to a directory or an S3 bucket (qdrantd only).

operations:
  GET /backups:
    id: list_backups
    summary: List backups
    extension: true
    result:
      properties:
        backups!: BackupSummary[]

  POST /backups:
    id: create_backup
    summary: Create a backup
    description: Writes a consistent backup of all or the chosen collections to the configured target.
    body:
      properties:
        collections: CollectionChoice
      additionalProperties: false
    body_required: false
    <<: &job
      extension: true
      query:
        - wait: boolean=false Whether to respond only after the job has finished.
      result: Backup

  GET /backups/{backup_name}:
    id: get_backup
    summary: Get a backup
    description: Returns the contents of a backup and the progress of its last job.
    extension: true
    result: Backup

  DELETE /backups/{backup_name}:
    id: delete_backup
    summary: Delete a backup
    extension: true
    result: boolean

  POST /backups/{backup_name}/verify:
    <<: *job
    id: verify_backup
    summary: Verify a backup
    description: Reads the backup from the target and compares its checksums.

  POST /backups/{backup_name}/restore:
    <<: *job
    id: restore_backup
    summary: Restore a backup
    description: Restores all or the chosen collections, optionally under new names.
    body:
      properties:
        collections: CollectionChoice
        rename: string{} The new collection names by their names in the backup.
        overwrite: boolean=false Whether to replace existing collections.
      additionalProperties: false
    body_required: false

schemas:
  CollectionChoice:
    description: The names of the collections to include; the default is all.
    type: string[]
    minItems: 1

  BackupSummary:
    properties: &summary
      name!: string
      time!: datetime When the backup began.
      state!: (running,complete,failed)
      size!: uint The size of all files in bytes.
      new_bytes!: uint The bytes that the target did not already have.
      write_pause_ms!: uint How long writes were paused.
      collection_count!: uint
      partial!: boolean Whether the backup was limited to chosen collections.
      without_quorum!: boolean Whether the backup may lack writes that unreachable peers acknowledged.
      this_cluster!: boolean Whether this cluster made the backup; retention never removes other backups.
      verified!: BackupVerification|null
      work!: BackupJob|null

  Backup:
    properties:
      <<: *summary
      collections!:
        type: array
        items:
          properties:
            name!: string
            shards!: uint
            size!: uint The size in bytes.
      aliases!: string{} The collection names by alias.

  BackupVerification:
    properties:
      time!: datetime
      intact!: boolean
      damaged_parts!: uint The number of file parts that are missing or corrupt.

  BackupJob:
    description: The running or last job on a backup.
    properties:
      kind!: (make,verify,restore)
      state!: (running,done,failed)
      done_bytes!: uint
      all_bytes!: uint
      error: string
