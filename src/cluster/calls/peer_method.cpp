// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/peer_method.hpp>

#include <fmt/core.h>

namespace qdrantd::cluster {

Error malformed_peer_message(PeerId from, CallKind kind) {
    return {ErrorCode::kFormat,
            fmt::format("peer {} sent a malformed message for a call of kind {}", from.value,
                        static_cast<unsigned>(kind))};
}

}  // namespace qdrantd::cluster
