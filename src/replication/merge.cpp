// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include <qdrantd/replication/merge.hpp>

namespace qdrantd::replication {

bool log_contains(const std::vector<EpochStart>& history, LogPosition position) {
    // An epoch has one primary, so the place names the entry.
    const auto behind =
        std::upper_bound(history.begin(), history.end(), position.seq,
                         [](OpSeq seq, const EpochStart& start) { return seq < start.first; });
    return behind != history.begin() && std::prev(behind)->epoch == position.epoch;
}

}  // namespace qdrantd::replication
