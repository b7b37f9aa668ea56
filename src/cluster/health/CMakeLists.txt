# SPDX-License-Identifier: Apache-2.0
qd_module(cluster/health
  SOURCES
    findings.cpp
    health_monitor.cpp
    local_health_probe.cpp
    peer_diagnostics.cpp
    shard_findings.cpp
    availability.cpp
  TESTS
    findings_test.cpp
    health_monitor_test.cpp
    local_health_probe_test.cpp
    peer_diagnostics_test.cpp)
