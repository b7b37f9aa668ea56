# SPDX-License-Identifier: Apache-2.0
qd_module(common
  SOURCES answer_room.cpp assert.cpp checksum.cpp clock.cpp executor.cpp fault_point.cpp file_memory.cpp file_pages.cpp gate.cpp log.cpp low_memory.cpp memory_use.cpp metric_text.cpp metrics.cpp process_share.cpp public_text.cpp random.cpp result.cpp
          timer.cpp
  TESTS byte_budget_test.cpp common_test.cpp continuation_test.cpp file_pages_test.cpp log_test.cpp process_share_test.cpp public_text_test.cpp memory_use_test.cpp
  LINK PRIVATE spdlog::spdlog PkgConfig::xxhash)
