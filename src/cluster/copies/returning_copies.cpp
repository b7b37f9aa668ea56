// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/copies/returning_copies.hpp>

#include <algorithm>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/common/gather.hpp>
#include <qdrantd/common/log.hpp>

namespace qdrantd::cluster {

namespace {

/// Asked at once.
constexpr std::size_t kAskedMax = 256;

}  // namespace

/// Not one that was dropped meanwhile, listens only, or is filled only when somebody asks for it.
bool ReturningCopies::is_awaited(const ShardName& shard) const {
    const auto set = parts_.set_of(shard);
    const auto* copy = set ? set->find(parts_.self) : nullptr;
    if (copy == nullptr) return false;
    switch (copy->state) {
        case replication::CopyState::kGone:
        case replication::CopyState::kListener:
            return false;
        case replication::CopyState::kDead:
            return parts_.recovers;
        default:
            return true;
    }
}

/// As it is shown to clients. That alone is not believed.
bool ReturningCopies::is_active(const ShardName& shard) const {
    const auto set = parts_.set_of(shard);
    const auto* copy = set ? set->find(parts_.self) : nullptr;
    return copy != nullptr && copy->state == replication::CopyState::kActive;
}

bool ReturningCopies::can_be_filled(const ShardName& shard) const {
    const auto set = parts_.set_of(shard);
    if (!set) return false;
    // A full replica recovers within moments if it lacks little, and otherwise not at all.
    if (!set->in_sync(parts_.self) && parts_.is_full(shard)) return false;
    return std::any_of(set->copies.begin(), set->copies.end(), [&](const auto& copy) {
        return copy.in_sync && copy.peer != parts_.self && !parts_.away(copy.peer) &&
               !parts_.is_corrupt(copy.peer, shard);
    });
}

void ReturningCopies::look(Deadline deadline, UniqueFunction<void()> done) {
    std::erase_if(pending_, [&](const auto& shard) { return !is_awaited(shard); });
    const auto count = std::min(pending_.size(), kAskedMax);
    auto gather =
        Gather<bool>::make(count, [self = shared_from_this(), count, done = std::move(done)](
                                      const Result<std::vector<bool>>& healthy) mutable {
            auto& pending = self->pending_;
            // Others come first at the next look.
            std::vector<ShardName> asked(pending.begin(),
                                         pending.begin() + static_cast<std::ptrdiff_t>(count));
            pending.erase(pending.begin(), pending.begin() + static_cast<std::ptrdiff_t>(count));
            for (std::size_t i = 0; i < count; ++i) {
                if ((*healthy)[i]) {
                    self->hopeless_since_.reset();
                } else {
                    pending.push_back(asked[i]);
                }
            }
            done();
        });
    for (std::size_t i = 0; i < count; ++i) {
        const auto copy = is_active(pending_[i]) ? parts_.copy_here(pending_[i]) : nullptr;
        auto part = TimedReply<bool>::make(gather->part(i), deadline, false);
        if (!copy) {
            part(false);
            continue;
        }
        // Cheap to answer, and only once the copy can show that it has every acknowledged write.
        copy->sizes({.deadline = deadline, .stale_allowed = false},
                    [part = std::move(part)](const Result<model::StoredSizes>& sizes) mutable {
                        part(sizes.ok());
                    });
    }
}

/// Whether nobody was there for long enough who could fill one of them.
bool ReturningCopies::is_hopeless() {
    // Then reads are answered from what is there, too.
    if (parts_.cut_off()) return true;
    const bool source = std::any_of(pending_.begin(), pending_.end(),
                                    [&](const auto& shard) { return can_be_filled(shard); });
    const auto now = SystemClock::instance().now();
    if (source) {
        hopeless_since_.reset();
    } else if (!hopeless_since_) {
        hopeless_since_ = now;
    }
    return hopeless_since_ && now - *hopeless_since_ >= parts_.patience;
}

bool ReturningCopies::none_left() {
    if (pending_.empty()) return true;
    if (!is_hopeless()) return false;
    log_warn("cluster", "ready_without_copies",
             "shards={} reason=\"nobody is there who could fill them\"", pending_.size());
    return true;
}

}  // namespace qdrantd::cluster
