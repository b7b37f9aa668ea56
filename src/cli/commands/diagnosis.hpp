// SPDX-License-Identifier: Apache-2.0
// Turns the responses of a server into findings for `qdrantd doctor`.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/formats/json.hpp"

namespace qdrantd::cli {

enum class Severity : std::uint8_t {
    kGood,     // the check passed
    kNote,     // worth knowing
    kProblem,  // needs action
};
struct Diagnosis {
    Severity severity = Severity::kGood;
    std::string message;
    std::string remedy;  // what to do; may be empty
};
using Diagnoses = std::vector<Diagnosis>;
using WallTime = std::chrono::sys_seconds;

/// Whether a URL points to the loopback interface.
bool is_local(std::string_view url);

/// `open` is true if the server accepts requests without a key. `members` is its peer count.
Diagnoses diagnose_access(const std::string& url, bool open, bool has_key, std::size_t members);
/// Reports the findings of GET /cluster/health, and clock skew.
Diagnoses diagnose_health(const Json& health, WallTime now);
/// Checks the file descriptor limit in the output of GET /metrics.
Diagnoses diagnose_limits(std::string_view metrics);
/// Reports the unindexed filters of GET /issues.
Diagnoses diagnose_issues(const Json& issues);
/// Checks the age and integrity of the newest backup in GET /backups.
Diagnoses diagnose_backups(const Json& backups, std::chrono::hours age_max, WallTime now);
Diagnoses diagnose_collection(const std::string& name, const std::string& state,
                              const std::string& detail);

}  // namespace qdrantd::cli
