// SPDX-License-Identifier: Apache-2.0
// Searches the audit logs of all peers as one log.
// Thread safety: all methods.
// Errors: kInternal if a peer is unreachable, because its records would be missing; kTimeout; those
// of audit::search().
#pragma once

#include <string>
#include <vector>

#include <qdrantd/audit/search.hpp>
#include <qdrantd/base/concurrency/reply.hpp>

namespace qdrantd::cluster {

class AuditService {
  public:
    virtual ~AuditService() = default;
    /// Replies with the lines as they were written, newest first. Peers without audit files
    /// contribute nothing.
    virtual void search(audit::Query query, Deadline deadline,
                        Reply<std::vector<std::string>> reply) = 0;
};

}  // namespace qdrantd::cluster
