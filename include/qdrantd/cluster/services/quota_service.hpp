// SPDX-License-Identifier: Apache-2.0
// The service for quotas, which limit the share of its machine that each peer may use. One
// configuration applies to the whole cluster.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: kPreconditionFailed while any member runs an older version; those of metadata changes.
#pragma once

#include <map>
#include <optional>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/config/quota.hpp>

namespace qdrantd::cluster {

struct PeerQuota {
    model::QuotaUsage usage;
    model::QuotaState verdict;
    bool operator==(const PeerQuota&) const = default;
};

struct QuotaReport {
    model::QuotaConfig config;
    PeerQuota here;
    /// The peers that responded, including this one; nullopt in standalone mode.
    std::optional<std::map<PeerId, PeerQuota>> peers;
};

class QuotaService {
  public:
    virtual ~QuotaService() = default;

    /// Returns the report of this peer alone, which may be a few seconds old.
    [[nodiscard]] virtual QuotaReport here() = 0;
    virtual void report(Deadline deadline, Reply<QuotaReport> reply) = 0;
    /// Replaces the whole configuration. With `wait`, replies once all reachable peers have applied
    /// it.
    virtual void set(const model::QuotaConfig& config, bool wait, Deadline deadline,
                     Reply<bool> reply) = 0;
};

}  // namespace qdrantd::cluster
