// SPDX-License-Identifier: Apache-2.0
#include "p2p/client/link.hpp"

#include <fmt/core.h>

namespace qdrantd::p2p {

void Link::dial() {
    const std::lock_guard lock(mutex_);
    if (dialling_ || !is_disconnected()) return;
    dialling_ = true;
    context_.loop.post([self = shared_from_this()] { self->connect(); });
}

void Link::connect() {
    Lock lock(mutex_);
    dialling_ = false;
    if (!is_disconnected() || context_.identity.cluster_id == 0) return;
    auto pass = context_.gate.enter();
    if (!pass) return;
    stage_ = Stage::kConnecting;
    const auto attempt = ++attempt_;
    open_stream(std::move(lock), std::move(pass));
    const auto limit = context_.options.dial.connection_timeout;
    context_.loop.after(limit, [weak = weak_from_this(), attempt, limit] {
        const auto self = weak.lock();
        if (!self || !self->is_at(Stage::kConnecting, attempt)) return;
        const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(limit).count();
        self->cancel_stream({ErrorCode::kUnavailable, fmt::format("no response within {} ms", ms)});
    });
}

void Link::reconnect_after(Duration pause) {
    context_.loop.after(pause, [weak = weak_from_this(), attempt = attempt_] {
        const auto self = weak.lock();
        if (self && self->is_at(Stage::kBackoff, attempt)) self->connect();
    });
}

bool Link::is_at(Stage stage, std::uint64_t attempt) const {
    const std::lock_guard lock(mutex_);
    return stage_ == stage && attempt_ == attempt;
}

Duration Link::next_backoff() {
    const auto& options = context_.options;
    auto pause = options.backoff_min;
    for (unsigned i = 0; i < consecutive_failures_ && pause < options.backoff_max; ++i)
        pause *= 2;
    ++consecutive_failures_;
    const auto half = std::min(pause, options.backoff_max).count() / 2;
    return Duration(half + context_.random.between(0, half));
}

void Link::reset_backoff() {
    consecutive_failures_ = 0;
    outage_.end();
}

}  // namespace qdrantd::p2p
