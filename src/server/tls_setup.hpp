// SPDX-License-Identifier: Apache-2.0
// Loads the certificates of the `tls` settings and derives the TLS client configurations.
// Thread safety: not thread-safe; only the main thread uses it.
// Errors: an error of load_certificates() names the setting and its file.
#pragma once

#include <memory>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/certificates.hpp>
#include <qdrantd/net/tls_client_config.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// Loads this server's certificates. Returns null if neither clients nor peers use TLS.
Result<std::shared_ptr<net::Certificates>> load_certificates(const Settings& settings);

/// Logs every reason why other peers would reject this peer's certificate at `uri`, which is empty
/// if it is not known yet. Returns kPreconditionFailed if `joining` and the rejection is certain:
/// such a peer would be assigned shards that nobody can reach. Any other peer must still start,
/// because it may be the only member or the only one that holds some data.
Status check_own_certificate(const Settings& settings, const net::Certificates& certificates,
                             const std::string& uri, bool joining);

/// The configuration for outgoing requests to other servers.
net::TlsClientConfig to_tls_client_config(const Settings& settings);
/// The configuration for snapshot downloads. If this server requires client certificates, it also
/// presents its own, because the source may be a server with the same settings.
net::TlsClientConfig to_download_tls_config(const Settings& settings);

}  // namespace qdrantd
