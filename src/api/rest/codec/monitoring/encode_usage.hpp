// SPDX-License-Identifier: Apache-2.0
// What a request cost, as `usage.hardware` of answers tells it (spec operations.md §4.4). Thread
// safety: free functions.
#pragma once

#include <string>

#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::rest {

/// An object with the seven numbers.
void append_hardware(std::string& out, const model::HardwareUsage& usage);

}  // namespace qdrantd::rest
