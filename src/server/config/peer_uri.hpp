// SPDX-License-Identifier: Apache-2.0
// The address of a peer as operators write it. Thread safety: free functions. Errors: kFormat and
// kBadInput, saying what is expected.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

/// The one form of p2p::PeerUri, which ends with a slash. `tls`: what peers speak; an address that
/// names no scheme gets theirs, and https is refused without it.
Result<std::string> parse_peer_uri(std::string_view text, bool tls);

/// The parts of a comma-separated list, without empty ones and spaces around them.
std::vector<std::string> split_list(std::string_view text);

}  // namespace qdrantd
