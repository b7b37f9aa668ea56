# SPDX-License-Identifier: Apache-2.0
qd_module(replication
  SOURCES
  catch_up.cpp config.cpp core.cpp core_ready.cpp describe.cpp log/epoch_history.cpp follower.cpp log/log_window.cpp membership.cpp merge.cpp
  log/operation_ids.cpp primary.cpp primary_sending.cpp reads.cpp lease_release.cpp quiescence.cpp replica.cpp replica_set.cpp serving_lease.cpp degraded_primary.cpp failover.cpp
  TESTS log/epoch_history_test.cpp log/log_window_test.cpp merge_test.cpp reads_test.cpp replica_set_test.cpp replica_test.cpp quiescence_test.cpp
        serving_lease_test.cpp degraded_primary_test.cpp failover_test.cpp)
