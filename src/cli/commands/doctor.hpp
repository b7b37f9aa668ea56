// SPDX-License-Identifier: Apache-2.0
// `qdrantd doctor` checks for common problems and suggests fixes.
#pragma once

#include <cstdint>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct DoctorOptions {
    std::uint64_t backup_age_hours_max = 48;  // an older newest backup is a problem
};

/// Returns kFailed if a finding needs action.
Result<int> run_doctor(const Context& context, const DoctorOptions& options);

}  // namespace qdrantd::cli
