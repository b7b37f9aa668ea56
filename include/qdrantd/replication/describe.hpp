// SPDX-License-Identifier: Apache-2.0
// One stable line of text for every message, change and state; golden scripts depend on it.
// Thread safety: pure functions. Errors: none; unknown enum values print as numbers.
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
std::string describe(const ReplicaRecord& copy);
std::string describe(const ReplicaSet& set);
std::string describe(const SetChange& change);
/// 1->2 Append epoch=2 previous=1/4 confirmed=4 entries=[2/5 7.1 "x"]
std::string describe(const Message& message);
std::string describe(const HardState& state);
std::string describe(const Write& write);
std::string describe(const Apply& apply);
std::string describe(const WriteResponse& answer);
std::string describe(const ReadResult& read);
std::string describe(const ResyncRequest& need);
std::string describe(const ReplicaReport& report);
/// Role, epoch, log, marks and what a primary knows of each copy.
std::string describe(const Replica& replica);

}  // namespace qdrantd::replication
