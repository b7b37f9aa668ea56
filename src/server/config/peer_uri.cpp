// SPDX-License-Identifier: Apache-2.0
#include "server/config/peer_uri.hpp"

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/p2p/peer_uri.hpp>

namespace qdrantd {

Result<std::string> parse_peer_uri(std::string_view text, bool tls) {
    QD_ASSIGN(auto uri, p2p::PeerUri::parse(text));
    if (uri.tls && !tls) {
        return Error{ErrorCode::kFormat,
                     fmt::format("'{}' needs cluster.p2p.enable_tls: true", text)};
    }
    if (text.find("://") == std::string_view::npos) uri.tls = tls;
    return uri.text();
}

std::vector<std::string> split_list(std::string_view text) {
    std::vector<std::string> parts;
    while (!text.empty()) {
        const auto end = std::min(text.find(','), text.size());
        auto part = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        while (part.starts_with(' '))
            part.remove_prefix(1);
        while (part.ends_with(' '))
            part.remove_suffix(1);
        if (!part.empty()) parts.emplace_back(part);
    }
    return parts;
}

}  // namespace qdrantd
