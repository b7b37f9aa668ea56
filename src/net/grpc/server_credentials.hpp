// SPDX-License-Identifier: Apache-2.0
// gRPC server credentials that use the current certificates for each new connection. gRPC's C++
// credentials are fixed at startup, but its C core can fetch them for every handshake.
// Thread safety: free function.
// Ownership: shares the certificates.
#pragma once

#include <memory>

#include <grpcpp/security/server_credentials.h>

#include <qdrantd/net/certificates.hpp>

namespace qdrantd::net {

/// Returns plaintext credentials if `certificates` is null.
std::shared_ptr<grpc::ServerCredentials> make_server_credentials(
    std::shared_ptr<const Certificates> certificates, bool require_client_certificate);

}  // namespace qdrantd::net
