// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/concurrency/gate.hpp>

#include <qdrantd/base/assert.hpp>

namespace qdrantd {

Gate::Pass::~Pass() {
    if (gate_) gate_->leave();
}

Gate::~Gate() { QD_ASSERT(in_flight_ == 0); }

Gate::Pass Gate::enter() {
    const std::lock_guard lock(mutex_);
    if (closed_) return Pass();
    ++in_flight_;
    return Pass(this);
}

void Gate::leave() {
    const std::lock_guard lock(mutex_);
    QD_ASSERT(in_flight_ > 0);
    if (--in_flight_ == 0) empty_.notify_all();
}

void Gate::close() {
    std::unique_lock lock(mutex_);
    closed_ = true;
    empty_.wait(lock, [this] { return in_flight_ == 0; });
}

bool Gate::closed() const {
    const std::lock_guard lock(mutex_);
    return closed_;
}

bool Gate::empty() const {
    const std::lock_guard lock(mutex_);
    return in_flight_ == 0;
}

}  // namespace qdrantd
