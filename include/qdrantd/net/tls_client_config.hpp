// SPDX-License-Identifier: Apache-2.0
// The CAs that this server trusts in outgoing HTTPS requests, and the client certificate that it
// presents. Server certificates are always verified.
// Thread safety: value type.
// Errors: a request fails if one of the files is unusable.
#pragma once

#include <string>

namespace qdrantd::net {

/// Paths of PEM files, which are read for each request.
struct TlsClientConfig {
    std::string ca_certificates;  // trusted in addition to the system's CAs; may be empty
    std::string certificate;      // presented to servers that request one; may be empty
    std::string key;
    bool operator==(const TlsClientConfig&) const = default;
};

}  // namespace qdrantd::net
