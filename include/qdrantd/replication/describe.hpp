// SPDX-License-Identifier: Apache-2.0
// Formats messages, changes and states as single lines. The golden test scripts depend on the text.
// Thread safety: pure functions.
// Errors: none; unknown enum values are printed as numbers.
#pragma once

#include <string>

#include <qdrantd/replication/replica.hpp>

namespace qdrantd::replication {

std::string describe(LogPosition position);
std::string describe(const Entry& entry);
std::string describe(const std::vector<EpochStart>& history);
std::string describe(ReplicaState state);
std::string describe(MessageKind kind);
std::string describe(WriteStatus kind);
std::string describe(Role role);
std::string describe(const ReplicaRecord& replica);
std::string describe(const ReplicaSet& set);
std::string describe(const SetChange& change);
/// Example: 1->2 Append epoch=2 previous=1/4 committed=4 entries=[2/5 7.1 "x"]
std::string describe(const Message& message);
std::string describe(const HardState& state);
std::string describe(const Write& write);
std::string describe(const Apply& apply);
std::string describe(const WriteResponse& response);
std::string describe(const ReadResult& read);
std::string describe(const ResyncRequest& request);
std::string describe(const ReplicaReport& report);
/// Formats the role, epoch, log positions and, on a primary, the progress of each replica.
std::string describe(const Replica& replica);

}  // namespace qdrantd::replication
