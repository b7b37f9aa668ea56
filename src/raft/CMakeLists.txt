# SPDX-License-Identifier: Apache-2.0
qd_module(raft
  SOURCES
    candidate.cpp
    conf_change.cpp
    log/conf_history.cpp
    config.cpp
    core.cpp
    core_ready.cpp
    describe.cpp
    follower.cpp
    tracker/inflights.cpp
    leader.cpp
    leader_requests.cpp
    tracker/progress.cpp
    tracker/progress_tracker.cpp
    tracker/quorum.cpp
    log/raft_log.cpp
    raw_node.cpp
  read_index.cpp log/unstable_log.cpp
  TESTS
    conf_change_test.cpp
    log/conf_history_test.cpp
    config_test.cpp
    tracker/progress_test.cpp
    tracker/quorum_test.cpp
    log/raft_log_test.cpp
        raw_node_test.cpp read_index_test.cpp)
