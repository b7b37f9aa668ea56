// SPDX-License-Identifier: Apache-2.0
// Tracks the requests that wait for replicas, so that shutdown can fail them all and no late
// callback touches destroyed state.
// How to use: track() each reply. Hold a pass from enter() wherever a timer or a late response uses
// shared state, and call close() before that state is destroyed.
// Thread safety: all methods; do not call close() while holding a pass.
// Ownership: shared by the requests, so that a late response finds it closed.
// Errors: requests that are pending at close() fail with kUnavailable.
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

    /// Wraps `reply` so that close() fails it if it is still pending. A later result is dropped.
    template <typename T>
    Reply<T> track(Reply<T> reply) {
        auto tracked = std::make_shared<TrackedReply<T>>(std::move(reply));
        if (!add(tracked)) tracked->end();
        return [tracked = std::move(tracked)](Result<T> result) {
            tracked->complete(std::move(result));
        };
    }

    /// The pass converts to false after close().
    [[nodiscard]] Gate::Pass enter() { return gate_.enter(); }
    /// Waits until all passes are released, then fails the pending requests. Idempotent.
    void close() {
        gate_.close();
        std::list<std::weak_ptr<Entry>> pending;
        {
            const std::lock_guard lock(mutex_);
            closed_ = true;
            pending = entries_;  // copied, because finished requests remove themselves
        }
        for (const auto& entry : pending) {
            if (const auto request = entry.lock()) request->end();
        }
    }
    [[nodiscard]] std::size_t size() const {
        const std::lock_guard lock(mutex_);
        return entries_.size();
    }

  private:
    /// A pending request, which removes itself from the list when it is destroyed.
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
        Reply<T> reply_;  // empty once completed
    };

    /// Returns false after close().
    bool add(const std::shared_ptr<Entry>& entry) {
        const std::lock_guard lock(mutex_);
        if (closed_) return false;
        entry->position_ = entries_.insert(entries_.end(), entry);
        entry->owner_ = shared_from_this();
        return true;
    }
    void remove(std::list<std::weak_ptr<Entry>>::iterator position) {
        const std::lock_guard lock(mutex_);
        entries_.erase(position);
    }

    Gate gate_;
    mutable std::mutex mutex_;
    bool closed_ = false;
    std::list<std::weak_ptr<Entry>> entries_;
};

}  // namespace qdrantd::cluster
