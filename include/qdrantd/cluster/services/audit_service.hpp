// SPDX-License-Identifier: Apache-2.0
// The audit logs of all peers as one. Thread safety: all methods. Errors: kInternal where a peer
// cannot be reached, whose part would be missing; kTimeout; those of audit::search().
#pragma once

#include <string>
#include <vector>

#include <qdrantd/audit/search.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

class AuditService {
  public:
    virtual ~AuditService() = default;
    /// Lines as they were written, newest first. Peers that keep no files add nothing.
    virtual void search(audit::Query query, Deadline deadline,
                        Reply<std::vector<std::string>> reply) = 0;
};

}  // namespace qdrantd::cluster
