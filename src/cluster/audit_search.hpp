// SPDX-License-Identifier: Apache-2.0
// Implements AuditService. It searches the local audit files on a dedicated thread and queries all
// other members for theirs. Only a few searches may be queued; further ones are rejected.
// How to use: call register_handlers(), and stop() before the dependencies are destroyed.
// Thread safety: all methods.
// Ownership: pending replies hold no reference to this object.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>

namespace qdrantd::cluster {

class AuditSearch final : public AuditService {
  public:
    struct Dependencies {
        std::shared_ptr<audit::AuditLog> log;  // null if auditing is disabled on this peer
        PeerCalls* calls = nullptr;            // null in standalone mode
        std::function<std::vector<PeerId>()> others;
    };
    explicit AuditSearch(Dependencies deps);

    void register_handlers(CallTable& table);
    void stop();

    void search(audit::Query query, Deadline deadline,
                Reply<std::vector<std::string>> reply) override;

  private:
    using Lines = std::vector<std::string>;
    void search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply);

    const Dependencies deps_;
    std::unique_ptr<ThreadPool> pool_;  // null if there are no audit files
};

}  // namespace qdrantd::cluster
