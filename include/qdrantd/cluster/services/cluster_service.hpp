// SPDX-License-Identifier: Apache-2.0
// The service for the cluster API: membership, peer removal, metadata keys and readiness. In
// standalone mode every change is rejected with kStandalone.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: the same classes and texts as Qdrant's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

struct ClusterInfo {
    bool enabled = false;
    std::map<PeerId, std::string> peers;  // URIs with a trailing slash, including this peer's
    consensus::ConsensusStatus consensus;
    std::map<std::string, consensus::SendFailure> send_failures;  // by address
};

/// The current state of a peer, as this peer sees it.
struct PeerHealth {
    std::string uri;
    bool responsive = false;
    consensus::PeerReport report;  // meaningful only if `responsive` is set
};

class ClusterService {
  public:
    virtual ~ClusterService() = default;

    [[nodiscard]] virtual ClusterInfo info() const = 0;
    /// Queries every known peer. Peers that do not respond are listed as unresponsive.
    virtual void peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) = 0;

    virtual void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) = 0;
    virtual void recover(Reply<bool> reply) = 0;

    /// Replies with the keys in sorted order.
    virtual void list_keys(Reply<std::vector<std::string>> reply) = 0;
    /// Replies with the JSON text of the value, or nullopt if the key does not exist.
    virtual void get_key(std::string key, Reply<std::optional<std::string>> reply) = 0;
    /// A value of nullopt removes the key. Without `wait`, replies once the change is proposed.
    virtual void set_key(std::string key, std::optional<std::string> value_json, bool wait,
                         Deadline deadline, Reply<bool> reply) = 0;

    /// Replies true once this peer serves what the cluster expects of it, and from then on. May
    /// wait briefly.
    virtual void ready(Deadline deadline, Reply<bool> reply) = 0;
    /// A read barrier: replies with an index that covers all committed metadata changes, once this
    /// peer has applied it.
    virtual void barrier(Deadline deadline, Reply<std::uint64_t> reply) = 0;
    /// Returns null in standalone mode.
    [[nodiscard]] virtual PlacementService* placement() { return nullptr; }
    /// Returns null if the implementation has no quotas.
    [[nodiscard]] virtual QuotaService* quotas() { return nullptr; }
};

}  // namespace qdrantd::cluster
