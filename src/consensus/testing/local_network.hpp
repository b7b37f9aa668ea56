// SPDX-License-Identifier: Apache-2.0
// Runs the consensus of several peers in one process, for tests and benchmarks. Each peer has its
// store in a directory, and messages go directly into the recipient's inbox.
// Thread safety: as for Consensus, but peers must be started and stopped from one thread.
// Ownership: owns the peers.
#pragma once

#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <thread>

#include <qdrantd/consensus/consensus.hpp>

#include "consensus/meta_snapshot_cell.hpp"

namespace qdrantd::consensus {

class LocalNetwork {
  public:
    explicit LocalNetwork(std::string directory, Duration tick = std::chrono::milliseconds(20))
        : directory_(std::move(directory)) {
        options_.tick = tick;
        options_.raft.election_ticks = 10;
    }
    ~LocalNetwork() {
        for (auto& [id, endpoint] : endpoints_)
            endpoint->close();
    }

    class Observer final : public MetaObserver {
      public:
        void on_applied(std::shared_ptr<const MetaSnapshot> snapshot,
                        std::vector<meta::Delta>) override {
            last_.set(std::move(snapshot));
        }
        void on_replaced(std::shared_ptr<const MetaSnapshot> snapshot) override {
            last_.set(std::move(snapshot));
        }
        [[nodiscard]] bool notified() const { return last() != nullptr; }
        /// Returns the state in the last notification, or null.
        [[nodiscard]] std::shared_ptr<const MetaSnapshot> last() const { return last_.get(); }

      private:
        MetaSnapshotCell last_{nullptr};
    };

    Consensus& bootstrap(PeerId peer) { return restart(peer, Bootstrap{uri_of(peer)}); }
    bool join(PeerId peer, PeerId by) {
        std::promise<Result<JoinResult>> promise;
        auto future = promise.get_future();
        this->peer(by).admit(
            {peer, uri_of(peer), false}, Deadline::after(std::chrono::seconds(30)),
            [&](Result<JoinResult> result) { promise.set_value(std::move(result)); });
        auto result = future.get();
        if (!result.ok()) return false;
        restart(peer, Join{std::move(*result), uri_of(peer)});
        return true;
    }
    Consensus& restart(PeerId peer, const Start& start) {
        auto opened = try_open(peer, start);
        auto& endpoint = endpoint_of(peer);
        const std::unique_lock lock(endpoint.mutex);
        endpoint.peer = std::move(opened).value();
        endpoint.peer->start();
        return *endpoint.peer;
    }
    Result<std::unique_ptr<Consensus>> try_open(PeerId peer, const Start& start) {
        QD_ASSIGN(auto store,
                  MetaStore::open(directory_ + "/" + std::to_string(peer.value), shared_, peer));
        auto& endpoint = endpoint_of(peer);
        return Consensus::open(std::move(store), start, options_, endpoint, endpoint.observer);
    }
    void stop(PeerId peer) { endpoint_of(peer).close(); }

    [[nodiscard]] Consensus& peer(PeerId peer) { return *endpoint_of(peer).peer; }
    [[nodiscard]] Observer& observer(PeerId peer) { return endpoint_of(peer).observer; }

    template <typename Condition>
    bool eventually(Condition condition) {
        const auto deadline = Deadline::after(std::chrono::seconds(60));
        while (!condition()) {
            if (deadline.passed()) return false;
            std::this_thread::yield();
        }
        return true;
    }

  private:
    struct Endpoint final : Transport {
        explicit Endpoint(LocalNetwork& owner) : network(owner) {}
        void close() {
            std::unique_ptr<Consensus> stopped;
            {
                const std::unique_lock lock(mutex);
                stopped = std::move(peer);
            }
            if (stopped) stopped->stop();
        }
        void set_peers(const std::map<PeerId, std::string>&) override {}
        void send(raft::Message message) override {
            auto* to = network.find(message.to);
            if (to == nullptr) return;
            const std::shared_lock lock(to->mutex);
            if (to->peer) to->peer->receive(std::move(message));
        }
        void request_report(PeerId, Deadline, Reply<PeerReport> reply) override {
            reply(Error{ErrorCode::kUnavailable, "no network"});
        }
        void wait_applied(PeerId, std::uint64_t, Deadline, Reply<std::uint64_t> reply) override {
            reply(Error{ErrorCode::kUnavailable, "no network"});
        }
        [[nodiscard]] std::map<std::string, SendFailure> send_failures() const override {
            return {};
        }

        LocalNetwork& network;
        Observer observer;
        std::shared_mutex mutex;
        std::unique_ptr<Consensus> peer;
    };

    static std::string uri_of(PeerId peer) { return "http://peer" + std::to_string(peer.value); }
    Endpoint* find(PeerId peer) {
        const std::lock_guard lock(endpoints_mutex_);
        const auto found = endpoints_.find(peer);
        return found == endpoints_.end() ? nullptr : found->second.get();
    }
    Endpoint& endpoint_of(PeerId peer) {
        const std::lock_guard lock(endpoints_mutex_);
        auto& endpoint = endpoints_[peer];
        if (!endpoint) endpoint = std::make_unique<Endpoint>(*this);
        return *endpoint;
    }

    const std::string directory_;
    ConsensusOptions options_;
    storage::SharedResources shared_{storage::SharedResources::Options{}};
    std::mutex endpoints_mutex_;
    std::map<PeerId, std::unique_ptr<Endpoint>> endpoints_;
};

}  // namespace qdrantd::consensus
