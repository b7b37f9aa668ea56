// SPDX-License-Identifier: Apache-2.0
// AuditService of a peer, or of a process alone: searches its own files on a thread of its own, and
// asks all other members for theirs. How to use: register_handlers() the table of calls, stop() before what
// Parts borrows goes. Thread safety: all methods. Ownership: answers on their way hold nothing of
// it. Limits: few searches wait for their turn; further ones are refused.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

namespace qdrantd::cluster {

class AuditSearch final : public AuditService {
  public:
    struct Dependencies {
        std::shared_ptr<audit::AuditLog> log;  // null: this peer keeps none
        PeerCalls* calls = nullptr;            // null: the process stands alone
        std::function<std::vector<PeerId>()> others;
    };
    explicit AuditSearch(Dependencies parts);

    void register_handlers(CallTable& table);
    void stop();

    void search(audit::Query query, Deadline deadline,
                Reply<std::vector<std::string>> reply) override;

  private:
    using Lines = std::vector<std::string>;
    void search_locally(audit::Query query, Deadline deadline, Reply<Lines> reply);

    const Dependencies deps_;
    std::unique_ptr<ThreadPool> pool_;  // null where there are no files
};

}  // namespace qdrantd::cluster
