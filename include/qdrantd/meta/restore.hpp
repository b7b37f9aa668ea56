// SPDX-License-Identifier: Apache-2.0
// The metadata of a backup restore. While the cluster key restore_key() exists, the restore may
// create staged collections, which clients do not see. FinishRestore publishes or discards all of
// them in one step.
// Invariants: every staged collection belongs to a restore whose key exists.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace qdrantd::meta {

/// Ends a restore and removes its key. The response is false if the restore has already ended. A
/// commit that is rejected changes nothing. Needs kFeatureVersionStagedRestore.
struct FinishRestore {
    std::uint64_t restore = 0;
    bool commit = false;            // otherwise the staged collections are removed
    bool overwrite = false;         // existing collections may be replaced; their aliases stay
    std::uint64_t collections = 0;  // the number of staged collections that a commit expects
    /// Set by a commit. An alias whose name belongs to a collection is left out.
    std::map<std::string, std::string> aliases = {};
    /// Set by a commit, so that its outcome is recorded even if the proposer crashes.
    std::map<std::string, std::string> cluster_keys = {};
    bool operator==(const FinishRestore&) const = default;
};

inline constexpr std::string_view kRestoreKeys = "qdrantd:restore/";
[[nodiscard]] std::string restore_key(std::uint64_t restore);

/// The result contains a slash, so it never collides with a name that a client may choose.
[[nodiscard]] std::string staged_name(std::uint64_t restore, std::string_view name);
[[nodiscard]] bool is_staged(std::string_view name);
/// The name that a staged collection will have. Any other name is returned unchanged.
[[nodiscard]] std::string_view published_name(std::string_view name);
/// The key of the restore that owns a staged collection. REQUIRES: is_staged(name).
[[nodiscard]] std::string restore_key_of(std::string_view name);

}  // namespace qdrantd::meta
