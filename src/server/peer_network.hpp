// SPDX-License-Identifier: Apache-2.0
// What makes this process a peer of a cluster: how it starts, its connections to other peers and
// the door that it opens for them. How to use: hand cluster_options() to Node::open(), serve() the
// opened node, announce() a changed address; transfer_leadership(), stop the node, stop().
// Thread safety: none; called from main. Ownership: owns connections and door; borrows the node
// from serve() to stop().
// Errors: a start that the settings or the other peers make impossible ends the process with
// kStartFailureExitCode; exit_status() says which status an error is to have.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include <qdrantd/cluster/node.hpp>
#include <qdrantd/p2p/channels.hpp>
#include <qdrantd/p2p/server.hpp>
#include <qdrantd/p2p/single_poller.hpp>

#include "server/config/settings.hpp"
#include "server/start_plan.hpp"

namespace qdrantd {

class PeerNetwork {
  public:
    /// As the public program ends when consensus cannot be started; tools look for it.
    static constexpr int kStartFailureExitCode = 101;

    /// REQUIRES: cluster mode is on. `certificates`: used where peers speak TLS.
    /// Joining and announcing end with kCancelled once `stop` is requested.
    PeerNetwork(const Settings& settings, std::shared_ptr<const net::Certificates> certificates,
                std::stop_token stop);
    ~PeerNetwork();
    PeerNetwork(const PeerNetwork&) = delete;
    PeerNetwork& operator=(const PeerNetwork&) = delete;

    /// Refers to this object, which must outlive the node.
    cluster::ClusterOptions cluster_options();
    /// Opens the door for other peers.
    Status serve(cluster::Node& node);
    /// Tells the members of a changed address and returns once the change is committed. After a
    /// restart it also starts the search for members whose addresses have changed.
    /// REQUIRES: the node is started.
    Status announce();
    [[nodiscard]] int exit_status() const { return exit_status_; }

    /// Hands leadership over, if this peer has it and another can take it.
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
    /// Repeats the search until there is a leader and the address book is right.
    void follow_moved_members(const std::stop_token& stop);

    const Settings& settings_;
    const std::shared_ptr<const net::Certificates> certificates_;  // null: no TLS between peers
    const std::stop_token stop_;
    StartPlan plan_;
    const p2p::SinglePoller poller_;
    std::unique_ptr<p2p::Channels> channels_;
    std::unique_ptr<p2p::PeerHandler> handler_;
    std::unique_ptr<p2p::Server> peer_server_;
    /// The node's, from serve() to stop(); told of lost messages on the connections' thread.
    std::atomic<consensus::Consensus*> consensus_ = nullptr;
    std::jthread locator_;
    int exit_status_ = 1;
};

}  // namespace qdrantd
