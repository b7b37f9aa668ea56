// SPDX-License-Identifier: Apache-2.0
// Encodes the `usage.hardware` field of a response.
// Thread safety: the function is stateless.
#pragma once

#include <string>

#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::rest {

/// Appends an object with the seven counters.
void append_hardware(std::string& out, const model::HardwareUsage& usage);

}  // namespace qdrantd::rest
