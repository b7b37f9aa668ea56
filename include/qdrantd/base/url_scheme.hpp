// SPDX-License-Identifier: Apache-2.0
// The scheme of a URL, whose case means nothing (RFC 3986, 3.1). Thread safety: pure function.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd {

/// In lower case; empty where the text has none.
inline std::string url_scheme(std::string_view url) {
    const auto end = url.find("://");
    std::string scheme(url.substr(0, end == std::string_view::npos ? 0 : end));
    for (auto& c : scheme) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    return scheme;
}

}  // namespace qdrantd
