# SPDX-License-Identifier: Apache-2.0
qd_module(base
  SOURCES memory/response_budget.cpp assert.cpp checksum.cpp clock.cpp concurrency/executor.cpp fault_point.cpp memory/file_backed_heap.cpp memory/mapping_guard.cpp concurrency/gate.cpp log.cpp memory/low_memory.cpp memory/process_memory.cpp metric_text.cpp metrics.cpp process_limits.cpp redaction.cpp random.cpp result.cpp
          concurrency/timer.cpp
  TESTS memory/byte_budget_test.cpp common_test.cpp concurrency/continuation_test.cpp memory/mapping_guard_test.cpp log_test.cpp process_limits_test.cpp redaction_test.cpp memory/process_memory_test.cpp
  LINK PRIVATE spdlog::spdlog PkgConfig::xxhash)
