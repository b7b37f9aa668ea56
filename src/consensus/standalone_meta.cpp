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
        auto answer = run(std::move(change), deadline);
        reply(std::move(answer));
    }

    void barrier(Deadline /*deadline*/, Reply<std::uint64_t> reply) override {
        // Every change that was answered is published.
        reply(published()->index);
    }

  private:
    [[nodiscard]] std::shared_ptr<const MetaSnapshot> make_published() const {
        return std::make_shared<const MetaSnapshot>(MetaSnapshot{store_->applied(), store_->state()});
    }

    Result<bool> run(meta::Change change, Deadline deadline) {
        const std::lock_guard lock(mutex_);
        if (!failure_.empty()) return Error{ErrorCode::kUnavailable, failure_};
        if (deadline.passed()) {
            return Error{ErrorCode::kTimeout, "the change waited past its deadline"};
        }
        auto state = store_->state();
        auto outcome = state.apply({{}, std::move(change)});
        if (outcome.deltas.empty()) return outcome.answer;
        MetaWrite write;
        write.applied = store_->applied() + 1;
        write.state = &state;
        if (const auto written = store_->write(write); !written.ok()) {
            // It may be on the disk or not; only a start finds out.
            failure_ = fmt::format(
                "the metadata cannot be changed until a restart, since writing "
                "it failed: {}",
                written.error().message);
            log_error("consensus", "metadata_stopped", "error={}", describe(written.error()));
            return written.error();
        }
        auto now = make_published();
        {
            const std::lock_guard publishing(published_mutex_);
            published_ = now;
        }
        observer_.on_applied(std::move(now), std::move(outcome.deltas));
        return outcome.answer;
    }

    MetaObserver& observer_;

    std::mutex mutex_;  // held while a change runs
    std::unique_ptr<DurableMeta> store_;
    std::string failure_;

    mutable std::mutex published_mutex_;  // taken after mutex_
    std::shared_ptr<const MetaSnapshot> published_;
};

}  // namespace

Result<std::unique_ptr<MetaLog>> make_standalone_meta(std::unique_ptr<MetaStore> store,
                                                      MetaObserver& observer) {
    // Only MetaStore::open() makes one.
    auto durable = std::unique_ptr<DurableMeta>(static_cast<DurableMeta*>(store.release()));
    QD_TRY(leave_cluster(*durable));
    return std::unique_ptr<MetaLog>(std::make_unique<StandaloneMeta>(std::move(durable), observer));
}

}  // namespace qdrantd::consensus
