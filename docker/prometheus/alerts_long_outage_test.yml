# SPDX-License-Identifier: Apache-2.0
# `promtool test rules docker/prometheus/alerts_long_outage_test.yml`
# Separate from alerts_test.yml, because simulating a whole day is quick only with a long evaluation interval.
rule_files:
  - alerts.yml

evaluation_interval: 30m

tests:
  # A target that is down for 26 hours and then returns, and one that has never been up.
  - interval: 30m
    input_series:
      - series: up{job="vectors", instance="a:6333"}
        values: 1 0x52 1x2
      - series: app_info{job="vectors", instance="a:6333"}
        values: "1"
      - series: up{job="qdrant-eu", instance="b:6333"}
        values: 0x56
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="QdrantPeerDown", alertstate="firing"})
        eval_time: 26h
        exp_samples:
          - {labels: '{job="vectors"}', value: 1}
          - {labels: '{job="qdrant-eu"}', value: 1}
      - expr: count by (job) (ALERTS{alertname="QdrantPeerDown"})
        eval_time: 27h30m
        exp_samples:
          - {labels: '{job="qdrant-eu"}', value: 1}
