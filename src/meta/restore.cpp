// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/restore.hpp>

#include <fmt/core.h>

namespace qdrantd::meta {

namespace {

constexpr std::string_view kStagedPrefix = "restore/";
constexpr std::size_t kRestoreDigits = 16;
constexpr std::size_t kStagedPrefixLength = kStagedPrefix.size() + kRestoreDigits + 1;

}  // namespace

std::string restore_key(std::uint64_t restore) {
    return fmt::format("{}{:016x}", kRestoreKeys, restore);
}

std::string staged_name(std::uint64_t restore, std::string_view name) {
    return fmt::format("{}{:016x}/{}", kStagedPrefix, restore, name);
}

bool is_staged(std::string_view name) {
    return name.size() > kStagedPrefixLength && name.starts_with(kStagedPrefix) &&
           name[kStagedPrefixLength - 1] == '/';
}

std::string_view published_name(std::string_view name) {
    return is_staged(name) ? name.substr(kStagedPrefixLength) : name;
}

std::string restore_key_of(std::string_view name) {
    return fmt::format("{}{}", kRestoreKeys, name.substr(kStagedPrefix.size(), kRestoreDigits));
}

}  // namespace qdrantd::meta
