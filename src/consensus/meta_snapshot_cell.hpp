// SPDX-License-Identifier: Apache-2.0
// Holds the latest applied state, which the consensus thread publishes for all readers.
// Thread safety: all methods are thread-safe.
#pragma once

#include <memory>
#include <mutex>

#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::consensus {

class MetaSnapshotCell {
  public:
    explicit MetaSnapshotCell(std::shared_ptr<const MetaSnapshot> initial)
        : current_(std::move(initial)) {}

    [[nodiscard]] std::shared_ptr<const MetaSnapshot> get() const {
        const std::lock_guard lock(mutex_);
        return current_;
    }
    void set(std::shared_ptr<const MetaSnapshot> snapshot) {
        const std::lock_guard lock(mutex_);
        current_.swap(snapshot);
    }

  private:
    mutable std::mutex mutex_;
    std::shared_ptr<const MetaSnapshot> current_;
};

}  // namespace qdrantd::consensus
