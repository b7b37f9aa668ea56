// SPDX-License-Identifier: Apache-2.0
#include "api/rest/handlers/metadata_read.hpp"

namespace qdrantd::rest {

void read_metadata(const Services& services, const Request& request, Responder responder,
                   UniqueFunction<void(Responder)> read) {
    const auto linearizable = query_flag(request, "linearizable", false);
    if (!linearizable.ok()) return responder.reject(linearizable.error());
    if (!*linearizable) return read(std::move(responder));
    const auto deadline = admin_deadline(request);
    if (!deadline.ok()) return responder.reject(deadline.error());
    services.cluster.barrier(*deadline, [responder = std::move(responder), read = std::move(read)](
                                            Result<std::uint64_t> index) mutable {
        if (!index.ok()) return responder.error(index.error());
        read(std::move(responder));
    });
}

}  // namespace qdrantd::rest
