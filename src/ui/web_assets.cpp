// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/ui/web_assets.hpp>

#include <algorithm>
#include <array>
#include <cstddef>

// pack.py generates this header. QD_WEB_ASSETS_FILE names the file with the concatenated contents,
// and QD_WEB_ASSETS lists the path, offset, size and tag of each asset.
#include "ui/web_assets_index.hpp"

// The assembler includes the contents, because compiling them as an array would take minutes.
asm(".pushsection .rodata\n"
    ".balign 16\n"
    ".type qd_web_assets_content, @object\n"
    "qd_web_assets_content:\n"
    ".incbin \"" QD_WEB_ASSETS_FILE
    "\"\n"
    ".size qd_web_assets_content, . - qd_web_assets_content\n"
    ".popsection\n");
extern "C" const char qd_web_assets_content[];

namespace qdrantd::ui {
namespace {

struct AssetEntry {
    std::string_view path;
    std::size_t offset;
    std::size_t size;
    std::string_view tag;
};

constexpr std::array kEntries{QD_WEB_ASSETS};

}  // namespace

std::span<const WebAsset> web_assets() {
    static const auto files = [] {
        std::array<WebAsset, kEntries.size()> assets;
        std::transform(
            kEntries.begin(), kEntries.end(), assets.begin(), [](const AssetEntry& entry) {
                return WebAsset{
                    entry.path, {qd_web_assets_content + entry.offset, entry.size}, entry.tag};
            });
        return assets;
    }();
    return files;
}

const WebAsset* find_web_asset(std::string_view path) {
    const auto files = web_assets();
    const auto found = std::lower_bound(
        files.begin(), files.end(), path,
        [](const WebAsset& file, std::string_view wanted) { return file.path < wanted; });
    return found != files.end() && found->path == path ? &*found : nullptr;
}

}  // namespace qdrantd::ui
