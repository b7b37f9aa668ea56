# SPDX-License-Identifier: Apache-2.0
# `promtool test rules docker/prometheus/alerts_test.yml`
rule_files:
  - alerts.yml

evaluation_interval: 30s

tests:
  # Three peers, of which the third is killed after two minutes; its shards had two or three replicas.
  - interval: 30s
    input_series:
      - series: up{job="qdrant", instance="a:6333"}
        values: 1x40
      - series: up{job="qdrant", instance="c:6333"}
        values: 1x4 0x36
      - series: app_info{job="qdrant", instance="c:6333", name="qdrant", version="1.20.3"}
        values: 1x4
      # An unrelated target that is also down.
      - series: up{job="other", instance="d:80"}
        values: 0x40
      - series: qdrantd_cluster_health{job="qdrant", instance="a:6333", verdict="at_risk"}
        values: 0x4 1x36
      - series: qdrantd_cluster_has_leader{job="qdrant", instance="a:6333"}
        values: 1x40
      - series: qdrantd_cluster_copies_missing{job="qdrant", instance="a:6333"}
        values: 0x4 4x36
    alert_rule_test:
      - eval_time: 4m
        alertname: QdrantPeerDown
        exp_alerts: []
      - eval_time: 5m
        alertname: QdrantPeerDown
        exp_alerts:
          - exp_labels: {severity: page, job: qdrant, instance: "c:6333"}
            exp_annotations:
              summary: c:6333 is down or unreachable
              action: >-
                Restart the peer and check its log. If it is lost permanently, remove it with `DELETE /cluster/peer/ID?force=true` and recreate its
                replicas on other peers.
      - eval_time: 12m
        alertname: QdrantOneLossFromOutage
        exp_alerts: []
      - eval_time: 13m
        alertname: QdrantOneLossFromOutage
        exp_alerts:
          - exp_labels: {severity: page, job: qdrant}
            exp_annotations:
              summary: "qdrant: one more failure would make some points unavailable"
              action: >-
                Start the peers that are down. If they cannot return, use `replicate_shard` to add a replica of each shard that `GET /cluster/health`
                names. Collections with a replication factor of 1 do not raise this alert.
      - eval_time: 20m
        alertname: QdrantNoLeader
        exp_alerts: []
      - eval_time: 20m
        alertname: QdrantRequestsFail
        exp_alerts: []

  # A single node that is short of disk space and memory, and returns server errors.
  - interval: 1m
    input_series:
      - series: qdrantd_cluster_health{job="one", instance="a:6333", verdict="unavailable"}
        values: 0x4 1x20
      - series: qdrantd_cluster_findings{job="one", instance="a:6333", kind="disk_full"}
        values: 0x4 1x20
      # The free space falls by 5 GB per minute.
      - series: qdrantd_disk_free_bytes{job="one", instance="a:6333"}
        values: 200000000000-5000000000x60
      - series: qdrantd_disk_size_bytes{job="one", instance="a:6333"}
        values: 1000000000000x60
      - series: qdrantd_memory_free_bytes{job="one", instance="a:6333"}
        values: 1000000000x60
      - series: qdrantd_memory_limit_bytes{job="one", instance="a:6333"}
        values: 64000000000x60
      - series: rest_responses_total{job="one", instance="a:6333", method="PUT", endpoint="/points", status="200"}
        values: 0+90x60
      - series: rest_responses_total{job="one", instance="a:6333", method="PUT", endpoint="/points", status="507"}
        values: 0+10x60
      # Client errors raise no alert.
      - series: rest_responses_total{job="two", instance="b:6333", method="PUT", endpoint="/points", status="400"}
        values: 0+90x60
      - series: rest_responses_total{job="two", instance="b:6333", method="PUT", endpoint="/points", status="200"}
        values: 0+10x60
    promql_expr_test:
      - expr: sum by (alertname, job, instance) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - labels: '{alertname="QdrantDiskFillsUp", job="one", instance="a:6333"}'
            value: 1
          - labels: '{alertname="QdrantMemoryLow", job="one", instance="a:6333"}'
            value: 1
          - labels: '{alertname="QdrantServerErrors", job="one"}'
            value: 1
      - expr: sum by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="QdrantDiskFull"}'
            value: 1
          - labels: '{alertname="QdrantRequestsFail"}'
            value: 1
          - labels: '{alertname="QdrantServerErrors"}'
            value: 1

  # A partitioned peer that sees no leader raises no alert while another peer still sees one.
  - interval: 1m
    input_series:
      - series: qdrantd_cluster_has_leader{job="split", instance="a:6333"}
        values: 0x60
      - series: qdrantd_cluster_has_leader{job="split", instance="b:6333"}
        values: 1x20 0x40
      - series: qdrantd_cluster_copies_missing{job="split", instance="b:6333"}
        values: 2x60
    promql_expr_test:
      - expr: sum by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: sum by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples:
          - labels: '{alertname="QdrantCopiesMissing", job="split"}'
            value: 1
          - labels: '{alertname="QdrantNoLeader", job="split"}'
            value: 1

  # gRPC requests fail beside heavy, healthy REST traffic. Client errors and rate limits raise nothing.
  - interval: 1m
    input_series:
      - series: grpc_responses_total{job="failing", instance="a:6333", endpoint="/qdrant.Points/Upsert", status="13"}
        values: 0+10x20
      - series: rest_responses_total{job="failing", instance="a:6333", method="PUT", endpoint="/points", status="200"}
        values: 0+10000x20
      - series: grpc_responses_total{job="misused", instance="b:6333", endpoint="/qdrant.Points/Upsert", status="3"}
        values: 0+10x20
      - series: grpc_responses_total{job="misused", instance="b:6333", endpoint="/qdrant.Points/Upsert", status="8"}
        values: 0+10x20
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QdrantServerErrors", job="failing"}', value: 1}

  # Backups that keep failing, and backups that recover. Certificates with 30 days, 10 days and 12 hours left.
  - interval: 1m
    input_series:
      - series: qdrantd_cluster_backup_failures{job="failing", instance="a:6333"}
        values: 0+1x40
      - series: qdrantd_cluster_backup_failures{job="failing", instance="b:6333"}
        values: 0x40
      - series: qdrantd_cluster_backup_failures{job="recovered", instance="c:6333"}
        values: 0+1x20 0x20
      - series: qdrantd_net_certificate_end_seconds{job="month", instance="d:6333"}
        values: 2592000x40
      - series: qdrantd_net_certificate_end_seconds{job="days", instance="e:6333"}
        values: 864000x40
      - series: qdrantd_net_certificate_end_seconds{job="hours", instance="f:6333"}
        values: 43200x40
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="QdrantCertificateExpiring", job="hours"}', value: 1}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="QdrantBackupsFail", job="failing"}', value: 1}
          - {labels: '{alertname="QdrantCertificateExpiresSoon", job="days"}', value: 1}
          - {labels: '{alertname="QdrantCertificateExpiresSoon", job="hours"}', value: 1}
          - {labels: '{alertname="QdrantCertificateExpiring", job="hours"}', value: 1}
