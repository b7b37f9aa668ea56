// SPDX-License-Identifier: Apache-2.0
// The files of the section `tls` as the modules take them. Thread safety: none; called from main.
// Errors: of load_certificates() one that names the setting and its file.
#pragma once

#include <memory>

#include <qdrantd/base/result.hpp>
#include <qdrantd/net/certificates.hpp>
#include <qdrantd/net/tls_client_config.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// Of this server, for clients and peers; null where neither speaks TLS.
Result<std::shared_ptr<net::Certificates>> load_certificates(const Settings& settings);

/// Logs every reason why other peers would reject this peer's certificate at `uri`, which is empty
/// if it is not known yet. Returns kPreconditionFailed if `joining` and the rejection is certain:
/// such a peer would be assigned shards that nobody can reach. Any other peer must still start,
/// because it may be the only member or the only one that holds some data.
Status check_own_certificate(const Settings& settings, const net::Certificates& certificates,
                             const std::string& uri, bool joining);

/// For calls to other servers.
net::TlsClientConfig to_tls_client_config(const Settings& settings);
/// For downloads, whose servers may be of the same owner.
net::TlsClientConfig to_download_tls_config(const Settings& settings);

}  // namespace qdrantd
