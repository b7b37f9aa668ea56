// SPDX-License-Identifier: Apache-2.0
// `qdrantd doctor`: what commonly goes wrong, and what to do about it. Thread safety: free
// function.
#pragma once

#include <cstdint>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct DoctorOptions {
    std::uint64_t backup_age_hours_max = 48;  // an older backup is told of
};

/// kFailed where something needs a person.
Result<int> run_doctor(const Context& context, const DoctorOptions& options);

}  // namespace qdrantd::cli
