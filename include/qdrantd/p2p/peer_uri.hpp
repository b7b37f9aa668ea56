// SPDX-License-Identifier: Apache-2.0
// The address at which a peer is dialled: http://host:port/ or https://host:port/.
// How to use: parse() an address from an operator or another peer. Store and compare only its
// canonical form, text().
// Thread safety: value type.
// Errors: kBadInput, quoting the text.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::p2p {

inline constexpr std::uint16_t kDefaultPort = 6335;

struct PeerUri {
    bool tls = false;
    std::string host;  // as it was spelled; an IPv6 address without its brackets
    std::uint16_t port = kDefaultPort;

    /// The scheme defaults to http and the port to 6335. A path other than "/" is rejected.
    static Result<PeerUri> parse(std::string_view text);
    /// The canonical form, with scheme, port and trailing slash.
    [[nodiscard]] std::string text() const;
    /// The name that gRPC dials.
    [[nodiscard]] std::string target() const;

    bool operator==(const PeerUri&) const = default;
};

/// Extracts the IP address from gRPC's name for a caller, such as "ipv4:10.0.0.1:50000" or
/// "ipv6:%5B::1%5D:50000". Fails with kBadInput if there is none, as for a Unix socket.
Result<std::string> caller_host(std::string_view grpc_peer);

}  // namespace qdrantd::p2p
