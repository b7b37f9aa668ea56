// SPDX-License-Identifier: Apache-2.0
// Makes this process a peer of a cluster: starts consensus, and runs the connections to other peers
// and the peer-to-peer RPC server.
// How to use: pass cluster_options() to Node::open(), then call serve() and announce(). To shut
// down, call transfer_leadership(), stop the node, and call stop().
// Thread safety: not thread-safe; only the main thread uses it.
// Ownership: owns the connections and the RPC server; borrows the node from serve() to stop().
// Errors: exit_status() is the process exit status for the last error. It is kStartFailureExitCode
// if the settings or the other peers prevent the start.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <stop_token>
#include <string>

#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>
#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/server.hpp>
#include <qdrantd/p2p/single_poller.hpp>

#include "server/config/settings.hpp"
#include "server/start_plan.hpp"

namespace qdrantd {

class PeerNetwork {
  public:
    /// Qdrant exits with this status when consensus cannot start, and tools check for it.
    static constexpr int kStartFailureExitCode = 101;

    /// REQUIRES: cluster mode is enabled. `certificates` are used if peers use TLS.
    /// Joining and announcing fail with kCancelled once `stop` is requested.
    PeerNetwork(const Settings& settings, std::shared_ptr<const net::Certificates> certificates,
                std::stop_token stop);
    ~PeerNetwork();
    PeerNetwork(const PeerNetwork&) = delete;
    PeerNetwork& operator=(const PeerNetwork&) = delete;

    /// The options refer to this object, which must outlive the node.
    cluster::ClusterOptions cluster_options();
    /// Starts the peer-to-peer RPC server.
    Status serve(cluster::Node& node);
    /// Announces a changed address to the members and returns once the change is committed. After a
    /// restart it also starts the search for members whose addresses have changed.
    /// REQUIRES: the node is started.
    Status announce();
    [[nodiscard]] int exit_status() const { return exit_status_; }

    /// Transfers Raft leadership if this peer is the leader and another voter can take it.
    void transfer_leadership();
    /// REQUIRES: the node is stopped, or was never opened.
    void stop();

  private:
    Result<cluster::ClusterOptions::Opened> open_consensus(
        std::unique_ptr<consensus::MetaStore> store, consensus::MetaObserver& observer);
    Result<consensus::Start> consensus_start(const consensus::MetaStore& store);
    Result<consensus::Start> join(const consensus::Identity& self);
    [[nodiscard]] p2p::DialOptions dial_options() const;
    /// Returns the members that respond, and redirects the connections to where they were found.
    std::map<PeerId, std::string> locate_members(const std::stop_token& stop);
    /// Repeats the search until there is a leader and the recorded addresses are current.
    void follow_moved_members();

    const Settings& settings_;
    const std::shared_ptr<const net::Certificates> certificates_;  // null if peers do not use TLS
    const std::stop_token stop_;
    StartPlan plan_;
    const p2p::SinglePoller poller_;
    std::unique_ptr<p2p::Channels> channels_;
    std::unique_ptr<p2p::PeerHandler> handler_;
    std::unique_ptr<p2p::Server> peer_server_;
    /// Borrowed from the node between serve() and stop(). It is atomic because the connection
    /// thread reports reachability through it.
    std::atomic<consensus::Consensus*> consensus_ = nullptr;
    int exit_status_ = 1;
    /// The members that the last search found; nullopt once the search has ended.
    std::optional<std::map<PeerId, std::string>> located_{std::in_place};
    std::stop_source locator_stop_;
    cluster::ControllerLoop locator_{{.name = "peer locator"},
                                     cluster::ControllerLoop::kOnDemand,
                                     [this] { follow_moved_members(); }};
};

}  // namespace qdrantd
