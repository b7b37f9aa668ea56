// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/ui/web_assets.hpp>

#include <algorithm>
#include <array>
#include <cstddef>

// Written by pack.py: all contents one after the other, and QD_PAGE_FILES, which names their
// places.
#include "ui/page_list.hpp"

// The assembler reads the contents, for which a compiler would take minutes.
asm(".pushsection .rodata\n"
    ".balign 16\n"
    ".type qd_page_content, @object\n"
    "qd_page_content:\n"
    ".incbin \"" QD_PAGE_CONTENT
    "\"\n"
    ".size qd_page_content, . - qd_page_content\n"
    ".popsection\n");
extern "C" const char qd_page_content[];

namespace qdrantd::ui {
namespace {

struct Place {
    std::string_view path;
    std::size_t offset;
    std::size_t size;
    std::string_view tag;
};

constexpr std::array kPlaces{QD_PAGE_FILES};

}  // namespace

std::span<const WebAsset> web_assets() {
    static const auto files = [] {
        std::array<WebAsset, kPlaces.size()> made;
        std::transform(kPlaces.begin(), kPlaces.end(), made.begin(), [](const Place& place) {
            return WebAsset{place.path, {qd_page_content + place.offset, place.size}, place.tag};
        });
        return made;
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
