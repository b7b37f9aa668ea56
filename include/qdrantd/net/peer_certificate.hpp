// SPDX-License-Identifier: Apache-2.0
// Predicts whether other peers will accept this peer's certificate. A peer is both a TLS server and
// a TLS client, and a failed handshake tells neither side the cause.
// Thread safety: pure function. Errors: none; problems are the result.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/net/certificates.hpp>

namespace qdrantd::net {

struct CertificateProblem {
    std::string message;  // a clause whose subject is the certificate, followed by the remedy
    /// Every peer rejects the certificate. Otherwise that depends on which CAs the peer trusts.
    bool fatal = true;
};

/// `host` is the name or IP address that other peers dial; if it is empty, names are not checked.
std::vector<CertificateProblem> check_peer_certificate(const PemBundle& texts,
                                                       std::string_view host);

}  // namespace qdrantd::net
