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

Error ending() { return {ErrorCode::kUnavailable, "the shard is stopping"}; }

}  // namespace

class IndexLoader::Waiting : public std::enable_shared_from_this<Waiting> {
  public:
    void add(Deadline deadline, Reply<void> reply) {
        std::unique_lock lock(mutex_);
        if (ended_) {
            lock.unlock();
            return reply(ending());
        }
        const auto number = next_++;
        auto& one = all_[number];
        one.reply = std::move(reply);
        if (deadline.is_never()) return;
        one.ticket = Timer::instance().at(deadline.when(), [weak = weak_from_this(), number] {
            if (const auto self = weak.lock()) self->end_one(number);
        });
    }
    void tell(const Status& status, bool for_good = false) {
        std::map<std::uint64_t, One> told;
        {
            const std::lock_guard lock(mutex_);
            ended_ = ended_ || for_good;
            told.swap(all_);
        }
        for (auto& [number, one] : told) {
            Timer::instance().cancel(one.ticket);
            one.reply(status);
        }
    }

  private:
    struct One {
        Reply<void> reply;
        Timer::Ticket ticket{};
    };
    void end_one(std::uint64_t number) {
        std::unique_lock lock(mutex_);
        const auto late = all_.extract(number);
        lock.unlock();
        if (late.empty()) return;
        late.mapped().reply(
            Error{ErrorCode::kTimeout, "the request waited for a payload index past its deadline"});
    }

    std::mutex mutex_;
    std::map<std::uint64_t, One> all_;
    std::uint64_t next_ = 1;
    bool ended_ = false;
};

IndexLoader::IndexLoader(Options options)
    : options_(std::move(options)), waiting_(std::make_shared<Waiting>()) {}
IndexLoader::~IndexLoader() = default;

bool IndexLoader::loading() const {
    const auto data = options_.data();
    return data && !data->segment()->payload_index_load().is_done();
}

void IndexLoader::opened() {
    if (!loading()) return waiting_->tell({});
    for (auto threads = std::max(std::thread::hardware_concurrency(), 1U); threads > 0; --threads)
        start_worker();
}

void IndexLoader::when_loaded(Deadline deadline, Reply<void> reply) {
    waiting_->add(deadline, std::move(reply));
    // It may have been done before somebody waited.
    if (!loading()) waiting_->tell({});
}

void IndexLoader::reject(const Error& reason) { waiting_->tell(reason); }

void IndexLoader::end() { waiting_->tell(ending(), true); }

void IndexLoader::start_worker() {
    if (options_.background->post([this] { work(); }).ok()) return;
    // after() tries until there is room.
    options_.background->after(kLoaderPause, [this] { work(); });
}

/// A part at a time, so that writers get their turn.
void IndexLoader::work() {
    if (options_.background->stopping()) return;
    const auto data = options_.data();
    if (!data) return;
    const auto segment = data->segment();
    const auto more = segment->payload_index_load().load_some();
    if (!more.ok()) {
        // Another thread may have told, and the shard been opened anew.
        if (data == options_.data()) options_.on_error(more.error());
        return;
    }
    if (*more) return start_worker();
    // A writer may be at the rest.
    if (!segment->payload_index_load().is_done())
        return options_.background->after(kLoaderPause, [this] { work(); });
    waiting_->tell({});
    options_.on_done();
}

}  // namespace qdrantd::shard
