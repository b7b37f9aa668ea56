// SPDX-License-Identifier: Apache-2.0
// The address at which a peer is dialled: http://host:port/ or https://host:port/.
// How to use: parse() what an operator or another peer gave; text() is the one form in which
// addresses are kept and compared. Thread safety: value. Errors: kBadInput that names the text.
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

    /// Scheme and port may be left out (http, 6335). A path other than "/" is refused.
    static Result<PeerUri> parse(std::string_view text);
    /// With scheme, port and trailing slash.
    [[nodiscard]] std::string text() const;
    /// The name that gRPC dials.
    [[nodiscard]] std::string target() const;

    bool operator==(const PeerUri&) const = default;
};

/// The address alone of a caller as gRPC names it ("ipv4:10.0.0.1:50000", "ipv6:%5B::1%5D:50000").
/// kBadInput for a caller that has none, such as a socket file.
Result<std::string> caller_host(std::string_view grpc_peer);

}  // namespace qdrantd::p2p
