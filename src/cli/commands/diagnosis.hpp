// SPDX-License-Identifier: Apache-2.0
// What answers of a server mean for whoever runs it. Thread safety: pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/formats/json.hpp"

namespace qdrantd::cli {

enum class Severity : std::uint8_t {
    kGood,     // was looked at, and is right
    kNote,     // worth knowing
    kProblem,  // needs a person
};
struct Diagnosis {
    Severity severity = Severity::kGood;
    std::string what;
    std::string next;  // what to do; empty: nothing
};
using Diagnoses = std::vector<Diagnosis>;
using WallTime = std::chrono::sys_seconds;

/// Whether a URL names this machine.
bool is_local(std::string_view url);

/// `open`: it answers without a key. `members`: peers of its cluster.
Diagnoses diagnose_access(const std::string& url, bool open, bool has_key, std::size_t members);
/// The findings of GET /cluster/health, and its clock.
Diagnoses diagnose_health(const Json& health, WallTime now);
/// The text of GET /metrics: files that may be open.
Diagnoses diagnose_limits(std::string_view metrics);
/// Filters without an index, of GET /issues.
Diagnoses diagnose_issues(const Json& issues);
/// GET /backups.
Diagnoses diagnose_backups(const Json& backups, std::chrono::hours oldest, WallTime now);
Diagnoses diagnose_collection(const std::string& name, const std::string& state,
                           const std::string& why);

}  // namespace qdrantd::cli
