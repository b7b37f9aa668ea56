# SPDX-License-Identifier: Apache-2.0
# Alerts for Prometheus (docs/monitoring.md). `severity: page`: requests fail, or soon may. `severity: ticket`: somebody should look on the next day.
# Rules about a whole cluster take what any of its peers says, so that a peer that is cut off hides nothing. With several clusters, give each a
# scrape job of its own. `GET /cluster/health` of any peer tells more: what is wrong, what happens next, and what to do.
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
          summary: "{{ $labels.instance }} does not answer"
          action: >-
            Start it again and look at its log. If it is lost for good, remove it from the cluster with `DELETE /cluster/peer/ID?force=true` and make
            its copies anew on other peers.

      - alert: QdrantRequestsFail
        expr: max by (job) (qdrantd_cluster_health{verdict="unavailable"}) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: some requests for points fail"
          action: Ask any peer for `GET /cluster/health`. It names the shards, and what brings them back.

      - alert: QdrantOneLossFromOutage
        expr: max by (job) (qdrantd_cluster_health{verdict="at_risk"}) == 1
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: one more loss, and some points are out of reach"
          action: >-
            Start peers that are down. If they stay away, give the shards that `GET /cluster/health` names another copy with `replicate_shard`. A
            collection that is meant to have one copy is no finding.

      - alert: QdrantNoLeader
        # Elections take seconds.
        expr: max by (job) (qdrantd_cluster_has_leader) == 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: no peer knows a leader, so collections cannot be changed and lost copies are not replaced"
          action: >-
            More than half of the peers must reach each other on `cluster.p2p.port`. Start those that are down, and look for a firewall or a
            certificate that has expired.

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
          summary: "{{ $labels.job }}: {{ $value | humanizePercentage }} of requests end with an error of the server"
          action: >-
            Look at the panel "Errors by endpoint and status". 503 is overload or a missing shard, 507 a quota or a full disk, 500 has its reason
            in the log. In gRPC, 14 corresponds to 503 and 13 to 500.

      - alert: QdrantDiskFull
        expr: max by (job) (qdrantd_cluster_findings{kind="disk_full"}) > 0
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: a disk is full, and its peer takes no writes that add data"
          action: >-
            `GET /cluster/health` names the peer. Delete old snapshots or collections, or make the disk larger; writes go on by themselves. Deleting
            works on a full disk.

      - alert: QdrantOverQuota
        expr: max by (job, resource) (quota_exceeded) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "{{ $labels.job }}: the quota of {{ $labels.resource }} is used up on a peer, which takes no writes that add data"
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
          summary: "{{ $labels.instance }}: at this pace the disk is full within a day"
          action: Make room as above, make the disk larger, or add a peer and move shards to it.

      - alert: QdrantMemoryLow
        expr: qdrantd_memory_free_bytes / qdrantd_memory_limit_bytes < 0.05
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the memory is left"
          action: >-
            The system ends processes that ask for more. `GET /collections/NAME/memory` tells what takes it. Put vectors on the disk, quantize them,
            or add memory or peers.

      - alert: QdrantCopiesMissing
        expr: max by (job) (qdrantd_cluster_copies_missing) > 0
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} copies of shards are missing"
          action: >-
            A peer that comes back brings its copies. If none will, make others with `replicate_shard`, or turn on `cluster.autopilot`, which does so.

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
