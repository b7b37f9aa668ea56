// SPDX-License-Identifier: Apache-2.0
// The requests of one process that wait for answers of shards' copies, so that its end answers them
// all and nothing of theirs touches it afterwards. How to use: track() each reply; have a pass of
// enter() wherever something of the process is used from a timer or a late answer; close() before
// that goes. Thread safety: all methods; close() not from within a pass. Ownership: shared by the
// requests, so that late answers find it closed. Errors: kUnavailable for who waited.
#pragma once

#include <list>
#include <memory>
#include <mutex>
#include <utility>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

class InFlightRequests : public std::enable_shared_from_this<InFlightRequests> {
  public:
    static Error stopping() { return {ErrorCode::kUnavailable, "the server is stopping"}; }

    /// `reply`, which close() calls if nobody else did; what comes later is dropped.
    template <typename T>
    Reply<T> track(Reply<T> reply) {
        auto held = std::make_shared<TrackedReply<T>>(std::move(reply));
        if (!add(held)) held->end();
        return [held = std::move(held)](Result<T> result) { held->complete(std::move(result)); };
    }

    /// False once it was closed.
    [[nodiscard]] Gate::Pass enter() { return gate_.enter(); }
    /// Waits for the passes, then answers whoever waits. May be called more than once.
    void close() {
        gate_.close();
        std::list<std::weak_ptr<Entry>> waiting;
        {
            const std::lock_guard lock(mutex_);
            closed_ = true;
            waiting = entries_;  // those that are answered meanwhile leave it
        }
        for (const auto& entry : waiting) {
            if (const auto open = entry.lock()) open->end();
        }
    }
    [[nodiscard]] std::size_t size() const {
        const std::lock_guard lock(mutex_);
        return entries_.size();
    }

  private:
    /// Something that waits; leaves the list when it goes.
    class Entry {
      public:
        virtual ~Entry() {
            if (owner_) owner_->remove(position_);
        }
        virtual void end() = 0;

      private:
        friend InFlightRequests;
        std::shared_ptr<InFlightRequests> owner_;
        std::list<std::weak_ptr<Entry>>::iterator position_;
    };

    template <typename T>
    class TrackedReply final : public Entry {
      public:
        explicit TrackedReply(Reply<T> reply) : reply_(std::move(reply)) {}
        void complete(Result<T> result) {
            Reply<T> reply;
            {
                const std::lock_guard lock(mutex_);
                reply = std::exchange(reply_, {});
            }
            if (reply) reply(std::move(result));
        }
        void end() override { complete(stopping()); }

      private:
        std::mutex mutex_;
        Reply<T> reply_;  // empty once answered
    };

    /// False once it was closed.
    bool add(const std::shared_ptr<Entry>& entry) {
        const std::lock_guard lock(mutex_);
        if (closed_) return false;
        entry->position_ = entries_.insert(entries_.end(), entry);
        entry->owner_ = shared_from_this();
        return true;
    }
    void remove(std::list<std::weak_ptr<Entry>>::iterator place) {
        const std::lock_guard lock(mutex_);
        entries_.erase(place);
    }

    Gate gate_;
    mutable std::mutex mutex_;
    bool closed_ = false;
    std::list<std::weak_ptr<Entry>> entries_;
};

}  // namespace qdrantd::cluster
