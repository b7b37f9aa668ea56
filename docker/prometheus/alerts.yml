# SPDX-License-Identifier: Apache-2.0
# Prometheus alerts (docs/operations/monitoring.md). `severity: page` means that requests fail or soon may; `severity: ticket` can wait a day.
# Cluster-wide rules aggregate over all peers, so that a partitioned peer cannot hide a problem. Give each cluster its own scrape job.
# `GET /cluster/health` on any peer gives the cause and the remedy.
groups:
  - name: qdrantd
    rules:
      - alert: QdrantPeerDown
        # Selects targets by the name of their job. Under another name, a target counts if it served app_info within the last day, or if it
        # has raised this alert, so that the alert lasts as long as the outage.
        expr: >-
          up == 0 and on (job, instance) (
            up{job=~".*qdrant.*"} or max_over_time(app_info[1d]) or max_over_time(ALERTS{alertname="QdrantPeerDown"}[1d])
          )
        for: 2m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable"
          action: >-
            Restart the peer and check its log. If it is lost permanently, remove it with `DELETE /cluster/peer/ID?force=true` and recreate its
            replicas on other peers.

      - alert: QdrantRequestsFail
        expr: max by (job) (qdrantd_cluster_health{verdict="unavailable"}) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: some requests for points fail"
          action: Request `GET /cluster/health` from any peer. It names the affected shards and the remedy.

      - alert: QdrantOneLossFromOutage
        expr: max by (job) (qdrantd_cluster_health{verdict="at_risk"}) == 1
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: one more failure would make some points unavailable"
          action: >-
            Start the peers that are down. If they cannot return, use `replicate_shard` to add a replica of each shard that `GET /cluster/health`
            names. Collections with a replication factor of 1 do not raise this alert.

      - alert: QdrantNoLeader
        # Elections take seconds.
        expr: max by (job) (qdrantd_cluster_has_leader) == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: there is no Raft leader, so collections cannot be changed and lost replicas are not replaced"
          action: >-
            More than half of the peers must reach each other on `cluster.p2p.port`. Start those that are down, and check the firewall and
            the TLS certificates.

      - alert: QdrantServerErrors
        # Each API is judged separately, so that the busier one cannot hide the other. The gRPC codes are UNKNOWN, INTERNAL, UNAVAILABLE and
        # DATA_LOSS. RESOURCE_EXHAUSTED also reports rate limits; full disks and quotas have their own alerts.
        expr: >-
          sum by (job) (rate(rest_responses_total{status=~"5.."}[5m]))
          / sum by (job) (rate(rest_responses_total[5m])) > 0.05
          or
          sum by (job) (rate(grpc_responses_total{status=~"2|13|14|15"}[5m]))
          / sum by (job) (rate(grpc_responses_total[5m])) > 0.05
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: {{ $value | humanizePercentage }} of requests fail with a server error"
          action: >-
            Check the panel "Errors by endpoint and status". 503 means overload or an unavailable shard, and 507 an exceeded quota. For 500,
            see the response or the log. In gRPC, 14 corresponds to 503 and 13 to 500.

      - alert: QdrantDiskFull
        expr: max by (job) (qdrantd_cluster_findings{kind="disk_full"}) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: a peer's disk is full, so it rejects writes that add data"
          action: >-
            `GET /cluster/health` names the peer. Delete old snapshots or collections, which works on a full disk, or enlarge the disk. Writes
            resume automatically.

      - alert: QdrantOverQuota
        expr: max by (job, resource) (quota_exceeded) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: a peer exceeds its {{ $labels.resource }} quota, so it rejects writes that add data"
          action: >-
            `GET /quotas` names the peers. Delete points, collections or old snapshots, or raise the quota with `PUT /quotas`.

      - alert: QdrantDiskFillsUp
        expr: >-
          qdrantd_disk_free_bytes / qdrantd_disk_size_bytes < 0.3
          and predict_linear(qdrantd_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }}: the disk will be full within a day at the current rate"
          action: Delete old snapshots or collections, enlarge the disk, or add a peer and move shards to it.

      - alert: QdrantMemoryLow
        expr: qdrantd_memory_free_bytes / qdrantd_memory_limit_bytes < 0.05
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the memory is available"
          action: >-
            The kernel may kill the server. `GET /collections/NAME/memory` shows what uses the memory. Configure quantization, move vectors to
            disk, or add memory or peers.

      - alert: QdrantCopiesMissing
        expr: max by (job) (qdrantd_cluster_copies_missing) > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} replicas are missing"
          action: >-
            Replicas recover when their peer returns. Otherwise create new ones with `replicate_shard`, or turn on `cluster.autopilot`.

      - alert: QdrantBackupsFail
        # A scheduled backup that fails is retried, so a short outage of the target raises no alert.
        expr: max by (job) (qdrantd_cluster_backup_failures) > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.job }}: backups are failing (consecutive failures: {{ $value }})"
          action: >-
            `GET /backups` shows the error. Check the credentials and the free space of the backup target, then run `qdrantd backup`.

      - alert: QdrantCertificateExpiresSoon
        # Lower both certificate thresholds if your certificates are short-lived.
        expr: qdrantd_net_certificate_end_seconds - time() < 14 * 86400
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }}: the TLS certificate expires within 14 days"
          action: Replace the files `tls.cert` and `tls.key`. The server reloads them within `tls.cert_ttl` seconds.

      - alert: QdrantCertificateExpiring
        expr: qdrantd_net_certificate_end_seconds - time() < 86400
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.instance }}: the TLS certificate expires within a day, or has expired"
          action: >-
            Clients and peers reject an expired certificate. Replace the files `tls.cert` and `tls.key`. If that was done, look in the log for
            the reason why they were not loaded.
