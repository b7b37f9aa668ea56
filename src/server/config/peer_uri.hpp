// SPDX-License-Identifier: Apache-2.0
// Parses peer addresses as operators write them.
// Thread safety: pure functions.
// Errors: kFormat or kBadInput, with the expected form.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

/// Returns the canonical form of p2p::PeerUri, which ends with a slash. `tls` is true if peers use
/// TLS. It selects the default scheme, and an https address is rejected without it.
Result<std::string> parse_peer_uri(std::string_view text, bool tls);

/// Splits a comma-separated list, trims spaces and drops empty items.
std::vector<std::string> split_list(std::string_view text);

}  // namespace qdrantd
