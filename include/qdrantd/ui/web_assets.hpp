// SPDX-License-Identifier: Apache-2.0
// The files of the web page that were built into this program (src/ui/web), by their path below
// the page's folder. Where the program was built without Node.js there is one that says so.
// Thread safety: constants.
#pragma once

#include <span>
#include <string_view>

namespace qdrantd::ui {

struct WebAsset {
    std::string_view path;     // such as `assets/main.js`
    std::string_view content;  // as it is
    std::string_view tag;      // differs where the content does
};

/// In the order of their paths.
std::span<const WebAsset> web_assets();
/// Null where there is none.
const WebAsset* find_web_asset(std::string_view path);

}  // namespace qdrantd::ui
