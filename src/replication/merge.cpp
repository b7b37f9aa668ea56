// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/merge.hpp>

namespace qdrantd::replication {

bool log_contains(const std::vector<EpochStart>& history, LogPosition position) {
    // An epoch has one primary, so the position identifies the entry.
    const auto after =
        std::upper_bound(history.begin(), history.end(), position.seq,
                         [](OpSeq seq, const EpochStart& start) { return seq < start.first; });
    return after != history.begin() && std::prev(after)->epoch == position.epoch;
}

}  // namespace qdrantd::replication
