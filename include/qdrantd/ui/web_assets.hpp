// SPDX-License-Identifier: Apache-2.0
// The files of the web UI (src/ui/web) that are embedded in the binary, by their path relative to
// the UI's root. A build without Node.js embeds a placeholder page that says so.
// Thread safety: the assets are constant.
#pragma once

#include <span>
#include <string_view>

namespace qdrantd::ui {

struct WebAsset {
    std::string_view path;     // such as `assets/main.js`
    std::string_view content;  // uncompressed
    std::string_view tag;      // a hash of the content, for the ETag
};

/// Returns all assets, sorted by path.
std::span<const WebAsset> web_assets();
/// Returns null if there is no such asset.
const WebAsset* find_web_asset(std::string_view path);

}  // namespace qdrantd::ui
