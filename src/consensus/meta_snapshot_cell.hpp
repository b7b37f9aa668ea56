// SPDX-License-Identifier: Apache-2.0
// Where the lane leaves the newest applied state for all readers.
// Thread safety: all methods. Ownership: shares the state.
#pragma once

#include <memory>
#include <mutex>

#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::consensus {

class MetaSnapshotCell {
  public:
    explicit MetaSnapshotCell(std::shared_ptr<const MetaSnapshot> first) : now_(std::move(first)) {}

    [[nodiscard]] std::shared_ptr<const MetaSnapshot> get() const {
        const std::lock_guard lock(mutex_);
        return now_;
    }
    void set(std::shared_ptr<const MetaSnapshot> now) {
        const std::lock_guard lock(mutex_);
        now_.swap(now);
    }

  private:
    mutable std::mutex mutex_;
    std::shared_ptr<const MetaSnapshot> now_;
};

}  // namespace qdrantd::consensus
