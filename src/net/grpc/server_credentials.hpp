// SPDX-License-Identifier: Apache-2.0
// What a server of gRPC shows and asks for, as its certificates are when a connection comes. gRPC's
// own C++ credentials keep those of the start; its C core asks anew for each handshake.
// Thread safety: free function. Ownership: shares the certificates.
#pragma once

#include <memory>

#include <grpcpp/security/server_credentials.h>

#include <qdrantd/net/certificates.hpp>

namespace qdrantd::net {

/// Without certificates: no TLS.
std::shared_ptr<grpc::ServerCredentials> make_server_credentials(
    std::shared_ptr<const Certificates> certificates, bool require_client_certificate);

}  // namespace qdrantd::net
