// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/consensus/standalone_meta.hpp>

#include <mutex>

#include <fmt/core.h>

#include <qdrantd/base/log.hpp>

#include "consensus/durable_meta.hpp"
#include "consensus/start.hpp"

namespace qdrantd::consensus {

namespace {

class StandaloneMeta final : public MetaLog {
  public:
    StandaloneMeta(std::unique_ptr<DurableMeta> store, MetaObserver& observer)
        : observer_(observer), store_(std::move(store)), published_(make_published()) {}

    [[nodiscard]] std::shared_ptr<const MetaSnapshot> published() const override {
        const std::lock_guard lock(published_mutex_);
        return published_;
    }

    void propose(meta::Change change, Deadline deadline, Reply<bool> reply) override {
        auto result = run(std::move(change), deadline);
        reply(std::move(result));
    }

    void barrier(Deadline /*deadline*/, Reply<std::uint64_t> reply) override {
        // Every acknowledged change is already published.
        reply(published()->index);
    }

  private:
    [[nodiscard]] std::shared_ptr<const MetaSnapshot> make_published() const {
        return std::make_shared<const MetaSnapshot>(
            MetaSnapshot{store_->applied(), store_->state()});
    }

    Result<bool> run(meta::Change change, Deadline deadline) {
        const std::lock_guard lock(mutex_);
        if (!failure_.empty()) return Error{ErrorCode::kUnavailable, failure_};
        if (deadline.passed()) {
            return Error{ErrorCode::kTimeout,
                         "the metadata change timed out waiting for earlier changes"};
        }
        auto state = store_->state();
        auto outcome = state.apply({{}, std::move(change)});
        if (outcome.deltas.empty()) return outcome.result;
        MetaWrite write;
        write.applied = store_->applied() + 1;
        write.state = &state;
        if (const auto written = store_->write(write); !written.ok()) {
            // Only a restart can find out whether the write reached the disk.
            failure_ = fmt::format(
                "the metadata cannot be changed until a restart, since writing "
                "it failed: {}",
                written.error().message);
            log_error("consensus", "metadata_write_failed", "error={}", describe(written.error()));
            return written.error();
        }
        auto snapshot = make_published();
        {
            const std::lock_guard publishing(published_mutex_);
            published_ = snapshot;
        }
        observer_.on_applied(std::move(snapshot), std::move(outcome.deltas));
        return outcome.result;
    }

    MetaObserver& observer_;

    std::mutex mutex_;  // Held while a change runs.
    std::unique_ptr<DurableMeta> store_;
    std::string failure_;

    mutable std::mutex published_mutex_;  // Acquired after mutex_.
    std::shared_ptr<const MetaSnapshot> published_;
};

}  // namespace

Result<std::unique_ptr<MetaLog>> make_standalone_meta(std::unique_ptr<MetaStore> store,
                                                      MetaObserver& observer) {
    // MetaStore::open() is the only factory, and it creates a DurableMeta.
    auto durable = std::unique_ptr<DurableMeta>(static_cast<DurableMeta*>(store.release()));
    QD_TRY(leave_cluster(*durable));
    return std::unique_ptr<MetaLog>(std::make_unique<StandaloneMeta>(std::move(durable), observer));
}

}  // namespace qdrantd::consensus
