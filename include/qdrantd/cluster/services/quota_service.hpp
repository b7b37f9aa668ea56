// SPDX-License-Identifier: Apache-2.0
// The facade for quotas: how much of its machine each peer may take (spec operations.md §5.3), one
// configuration for the whole cluster. Thread safety: all methods. Replies come exactly once, on
// any thread, and must not block. Errors: kPreconditionFailed while peers of an older version are
// members; those of the metadata.
#pragma once

#include <map>
#include <optional>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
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
    /// Of those that answered, this one included; none in a process that stands alone.
    std::optional<std::map<PeerId, PeerQuota>> peers;
};

class QuotaService {
  public:
    virtual ~QuotaService() = default;

    /// Of this peer alone, as of some seconds ago.
    [[nodiscard]] virtual QuotaReport here() = 0;
    virtual void report(Deadline deadline, Reply<QuotaReport> reply) = 0;
    /// Replaces the whole configuration. `wait`: until all peers that can be reached go by it.
    virtual void set(const model::QuotaConfig& config, bool wait, Deadline deadline,
                     Reply<bool> reply) = 0;
};

}  // namespace qdrantd::cluster
