// SPDX-License-Identifier: Apache-2.0
// Keeps a peer from routing requests by stale metadata (aliases, shard keys, the hash ring). A
// request passes while the peer holds a serving lease, or after a Raft read barrier that began
// after the request arrived. A peer without quorum can get neither and uses its local metadata.
// The other half of the protocol is PeerCatchUp: a metadata change is acknowledged only when every
// peer has applied it or has lost its lease.
// How to use: is_open() for each request, and wait() if it is false; stop() before the dependencies
// are destroyed. Thread safety: all methods. Ownership: must be owned by a shared_ptr.
// Errors: kUnavailable when the wait times out, too many requests wait, or the server stops.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>

namespace qdrantd::cluster {

class MetadataFence : public std::enable_shared_from_this<MetadataFence> {
  public:
    /// In place of a collection name, for requests that may touch any collection.
    static constexpr std::string_view kAllCollections{};

    /// None of the functions may block.
    struct Dependencies {
        /// Whether the peer holds a lease and has applied the metadata that the lease requires.
        std::function<bool()> has_lease;
        /// Whether the peer has been without quorum for so long that it serves on its own.
        std::function<bool()> without_quorum;
        /// Whether the routes of a collection, given by name or alias, match the applied metadata.
        std::function<bool(std::string_view)> routes_current;
        std::function<void(Deadline, Reply<std::uint64_t>)> barrier;
        Executor* executor = nullptr;  // resumes the requests that waited
        std::size_t waiting_max = 10'000;
        Duration wait_max = std::chrono::seconds(30);
    };
    explicit MetadataFence(Dependencies dependencies) : deps_(std::move(dependencies)) {}

    [[nodiscard]] bool is_open(std::string_view collection) const {
        return (deps_.has_lease() || deps_.without_quorum()) && deps_.routes_current(collection);
    }
    /// Replies once the routes of `collection` reflect every change acknowledged before this call.
    void wait(std::string_view collection, Deadline deadline, Reply<void> reply);
    /// Fails the waiting requests and all later ones.
    void stop();

  private:
    struct Waiter {
        std::string collection;
        Deadline deadline;
        std::uint64_t number = 0;  // in order of arrival, from 1
        Reply<void> reply;
    };

    /// Releases the waiters that may pass or have timed out, and starts a barrier for the others.
    void poll();
    void start_barrier(std::uint64_t covers);

    const Dependencies deps_;
    Gate gate_;         // held while the dependencies are used
    std::mutex mutex_;  // guards the rest
    std::vector<Waiter> waiters_;
    std::uint64_t arrived_ = 0;
    std::uint64_t confirmed_ = 0;  // the metadata is fresh enough for waiters up to this number
    bool in_barrier_ = false;
    bool polling_ = false;
};

}  // namespace qdrantd::cluster
