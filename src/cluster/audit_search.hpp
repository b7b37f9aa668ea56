// SPDX-License-Identifier: Apache-2.0
// Implements AuditService. It searches the local audit files in the background and queries all
// other members for theirs. Only a few searches may be queued; further ones are rejected.
// How to use: call register_handlers(), and stop() before the context's members are destroyed.
// Thread safety: all methods.
// Ownership: pending replies hold no reference to this object.
#pragma once

#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>

namespace qdrantd::cluster {

class AuditSearch final : public AuditService {
  public:
    /// `log` is null if auditing is disabled on this peer.
    AuditSearch(const ClusterContext& cluster, std::shared_ptr<audit::AuditLog> log)
        : cluster_(cluster), log_(std::move(log)) {}

    void register_handlers(CallTable& table);
    void stop() { searches_.stop(); }

    void search(audit::Query query, Deadline deadline,
                Reply<std::vector<std::string>> reply) override;

  private:
    using Lines = std::vector<std::string>;
    void search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply);

    const ClusterContext cluster_;
    const std::shared_ptr<audit::AuditLog> log_;
    TaskQueue searches_{
        {.name = "audit searches", .queue_capacity = 16, .priority = TaskPriority::kLow}};
};

}  // namespace qdrantd::cluster
