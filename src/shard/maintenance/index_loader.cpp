// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/index_loader.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <thread>

#include <qdrantd/base/concurrency/timer.hpp>
#include <qdrantd/segment/payload_index_load.hpp>

namespace qdrantd::shard {

namespace {

constexpr Duration kLoaderPause = std::chrono::milliseconds(20);

Error loader_stopped() { return {ErrorCode::kUnavailable, "the shard is stopping"}; }

}  // namespace

class IndexLoader::Waiters : public std::enable_shared_from_this<Waiters> {
  public:
    void add(Deadline deadline, Reply<void> reply) {
        std::unique_lock lock(mutex_);
        if (ended_) {
            lock.unlock();
            return reply(loader_stopped());
        }
        const auto id = next_++;
        auto& waiter = by_id_[id];
        waiter.reply = std::move(reply);
        if (deadline.is_never()) return;
        waiter.ticket = Timer::instance().at(deadline.when(), [weak = weak_from_this(), id] {
            if (const auto self = weak.lock()) self->expire(id);
        });
    }
    void complete_all(const Status& status, bool is_final = false) {
        std::map<std::uint64_t, Waiter> completed;
        {
            const std::lock_guard lock(mutex_);
            ended_ = ended_ || is_final;
            completed.swap(by_id_);
        }
        for (auto& [id, waiter] : completed) {
            Timer::instance().cancel(waiter.ticket);
            waiter.reply(status);
        }
    }

  private:
    struct Waiter {
        Reply<void> reply;
        Timer::Ticket ticket{};
    };
    void expire(std::uint64_t id) {
        std::unique_lock lock(mutex_);
        const auto expired = by_id_.extract(id);
        lock.unlock();
        if (expired.empty()) return;
        expired.mapped().reply(
            Error{ErrorCode::kTimeout, "timed out waiting for a payload index to load"});
    }

    std::mutex mutex_;
    std::map<std::uint64_t, Waiter> by_id_;
    std::uint64_t next_ = 1;
    bool ended_ = false;
};

IndexLoader::IndexLoader(Options options)
    : options_(std::move(options)), waiters_(std::make_shared<Waiters>()) {}
IndexLoader::~IndexLoader() = default;

bool IndexLoader::loading() const {
    const auto data = options_.data();
    return data && !data->segment()->payload_index_load().is_done();
}

void IndexLoader::opened() {
    if (!loading()) return waiters_->complete_all({});
    for (auto threads = std::max(std::thread::hardware_concurrency(), 1U); threads > 0; --threads)
        start_worker();
}

void IndexLoader::when_loaded(Deadline deadline, Reply<void> reply) {
    waiters_->add(deadline, std::move(reply));
    // Loading may have finished before the waiter was added.
    if (!loading()) waiters_->complete_all({});
}

void IndexLoader::reject(const Error& reason) { waiters_->complete_all(reason); }

void IndexLoader::end() { waiters_->complete_all(loader_stopped(), true); }

void IndexLoader::start_worker() {
    if (options_.background->post([this] { work(); }).ok()) return;
    // after() retries until the pool accepts the task.
    options_.background->after(kLoaderPause, [this] { work(); });
}

/// Loads one slice per task, because the writers share the pool.
void IndexLoader::work() {
    if (options_.background->stopping()) return;
    const auto data = options_.data();
    if (!data) return;
    const auto segment = data->segment();
    const auto more = segment->payload_index_load().load_some();
    if (!more.ok()) {
        // Another thread may have reported the error already, and the shard may have been reopened.
        if (data == options_.data()) options_.on_error(more.error());
        return;
    }
    if (*more) return start_worker();
    // A writer may still be loading the remainder.
    if (!segment->payload_index_load().is_done())
        return options_.background->after(kLoaderPause, [this] { work(); });
    waiters_->complete_all({});
    options_.on_done();
}

}  // namespace qdrantd::shard
