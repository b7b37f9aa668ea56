// SPDX-License-Identifier: Apache-2.0
// Extracts the scheme of a URL, which is case-insensitive (RFC 3986, section 3.1).
#pragma once

#include <string>
#include <string_view>

namespace qdrantd {

/// Returns the scheme in lower case, or an empty string if `url` has none.
inline std::string url_scheme(std::string_view url) {
    const auto end = url.find("://");
    std::string scheme(url.substr(0, end == std::string_view::npos ? 0 : end));
    for (auto& c : scheme) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    return scheme;
}

}  // namespace qdrantd
