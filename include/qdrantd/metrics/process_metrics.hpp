// SPDX-License-Identifier: Apache-2.0
// The operating system's statistics about this process, for GET /metrics. Values that are slow to
// count, because the process has many files or mappings, are cached.
// Thread safety: thread-safe.
// Errors: a value that cannot be read is omitted.
#pragma once

#include <cstdint>

#include <qdrantd/base/metric_text.hpp>

namespace qdrantd::metrics {

void append_process_metrics(MetricText& out);

/// Returns the resident bytes of this process's file mappings.
[[nodiscard]] std::uint64_t mapped_memory();

}  // namespace qdrantd::metrics
