// SPDX-License-Identifier: Apache-2.0
// The facade for the cluster's own API (spec of the cluster, §2): who is in it, removing peers,
// metadata keys, readiness. In standalone mode every change is refused with kStandalone.
// Thread safety: all methods. Replies come exactly once, on any thread, and must not block.
// Errors: classes and texts of §2.1, §2.3, §3.2.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/cluster/services/placement_service.hpp>
#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/consensus/consensus.hpp>

namespace qdrantd::cluster {

struct ClusterInfo {
    bool enabled = false;
    std::map<PeerId, std::string> peers;  // addresses, with a trailing slash; this peer included
    consensus::ConsensusStatus consensus;
    std::map<std::string, consensus::SendFailure> send_failures;  // by address
};

/// One peer as this one sees it now.
struct PeerHealth {
    std::string uri;
    bool responsive = false;
    consensus::PeerReport report;  // of the last answer; meaningless while not responsive
};

class ClusterService {
  public:
    virtual ~ClusterService() = default;

    [[nodiscard]] virtual ClusterInfo info() const = 0;
    /// Asks every known peer; silent ones are listed as not responsive.
    virtual void peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) = 0;

    virtual void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) = 0;
    virtual void recover(Reply<bool> reply) = 0;

    /// Sorted.
    virtual void list_keys(Reply<std::vector<std::string>> reply) = 0;
    /// JSON text; nullopt for a missing key.
    virtual void get_key(std::string key, Reply<std::optional<std::string>> reply) = 0;
    /// Without `wait` it replies once the change is on its way. nullopt removes the key.
    virtual void set_key(std::string key, std::optional<std::string> value_json, bool wait,
                         Deadline deadline, Reply<bool> reply) = 0;

    /// True once this peer serves what its cluster expects of it; stays true (§2.4). Waits a
    /// little.
    virtual void ready(Deadline deadline, Reply<bool> reply) = 0;
    /// An index that covers all committed changes of metadata is applied here when it replies.
    virtual void barrier(Deadline deadline, Reply<std::uint64_t> reply) = 0;
    /// Where copies are kept; null in standalone mode.
    [[nodiscard]] virtual PlacementService* placement() { return nullptr; }
    /// Null where nobody keeps any.
    [[nodiscard]] virtual QuotaService* quotas() { return nullptr; }
};

}  // namespace qdrantd::cluster
