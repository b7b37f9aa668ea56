// SPDX-License-Identifier: Apache-2.0
#include "raft/log/conf_history.hpp"

#include <algorithm>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::raft {

bool ConfHistory::contains_peer(PeerId peer) const {
    return std::any_of(confs_.begin(), confs_.end(),
                       [&](const IndexedConf& indexed) { return indexed.conf.contains(peer); });
}

void ConfHistory::reset(Index index, ConfState conf) {
    confs_.clear();
    confs_.push_back({index, std::move(conf)});
}

void ConfHistory::append(Index index, ConfState conf) {
    QD_ASSERT(index > latest().index);
    confs_.push_back({index, std::move(conf)});
}

bool ConfHistory::truncate_from(Index index) {
    QD_ASSERT(committed().index < index);
    bool changed = false;
    while (confs_.back().index >= index) {
        confs_.pop_back();
        changed = true;
    }
    return changed;
}

void ConfHistory::commit_to(Index index) {
    while (confs_.size() > 1 && confs_[1].index <= index)
        confs_.pop_front();
}

}  // namespace qdrantd::raft
