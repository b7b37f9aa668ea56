// SPDX-License-Identifier: Apache-2.0
// Formats the cost of a request for the response (docs/guides/query-profiling.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/model/report/request_report.hpp>

namespace qdrantd::model {

/// Returns advice about missing indexes and expensive steps. Empty if there is nothing to improve.
std::vector<std::string> explain_advice(const RequestReport& report);

/// Returns a JSON object of at most `bytes_max` bytes. Advice, stages and shards that do not fit
/// are omitted and counted in `left_out`. REQUIRES: `bytes_max` is at least 100.
std::string explain_json(const RequestReport& report, std::size_t bytes_max = SIZE_MAX);

}  // namespace qdrantd::model
