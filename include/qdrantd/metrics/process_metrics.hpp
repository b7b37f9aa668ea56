// SPDX-License-Identifier: Apache-2.0
// What the system knows of this process, for GET /metrics (spec operations.md §4.2). Thread safety:
// free functions. Errors: what cannot be read is left out. What takes long to count, in a process
// with many files or mappings, is counted now and then only.
#pragma once

#include <cstdint>

#include <qdrantd/base/metric_text.hpp>

namespace qdrantd::metrics {

void append_process_metrics(MetricText& out);

/// Pages of mapped files that are in the memory of this process, in bytes.
[[nodiscard]] std::uint64_t mapped_memory();

}  // namespace qdrantd::metrics
