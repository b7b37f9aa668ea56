// SPDX-License-Identifier: Apache-2.0
// Whom this server believes when it calls others by HTTPS, and what it shows them. Certificates are
// always checked. Thread safety: value. Errors: a call fails where a file cannot be used.
#pragma once

#include <string>

namespace qdrantd::net {

/// Files, PEM; read with each call.
struct TlsClientConfig {
    std::string ca_certificates;  // beside those of the system; empty: those alone
    std::string certificate;  // shown to servers that ask for one; empty: none
    std::string key;
    bool operator==(const TlsClientConfig&) const = default;
};

}  // namespace qdrantd::net
