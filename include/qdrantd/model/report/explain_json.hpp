// SPDX-License-Identifier: Apache-2.0
// What a request cost, as answers tell it to people and programs (docs/explain.md). Thread safety:
// free functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/model/report/request_report.hpp>

namespace qdrantd::model {

/// Plain sentences about what is missing or costly; none where all is well.
std::vector<std::string> explain_advice(const RequestReport& report);

/// An object of at most `bytes_max` bytes. Sentences, stages and shards that find no room are left
/// out, and `left_out` says how many. REQUIRES: `bytes_max` is at least 100.
std::string explain_json(const RequestReport& report, std::size_t bytes_max = SIZE_MAX);

}  // namespace qdrantd::model
