// SPDX-License-Identifier: Apache-2.0
// Decides what may be deleted from the target, and deletes it. Nothing is deleted that another
// program or another cluster wrote.
// How to use: hold a RunClaim, and call adopt_target() before anything is written or deleted.
// Thread safety: free functions; those that take the target block.
// Errors: those of the target; kChecksum if a backup is unreadable, in which case no part is
// deleted, because that backup may refer to any of them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <qdrantd/cluster/transfer/object_store.hpp>

#include "cluster/backups/repository/catalog.hpp"

namespace qdrantd::cluster {

/// The key that marks a target as one whose parts are all ours.
inline const std::string kTargetMarker = "qdrantd-backups";

/// Marks the target at its first use. Other content-addressed stores name their objects as we name
/// parts, so a target that has such keys but neither the marker nor a backup is rejected with
/// kBadRequest.
Status adopt_target(ObjectStore& target);

/// This cluster's backups that at least `keep` newer ones supersede; none if `keep` is 0. A backup
/// supersedes another of the same scope, unless it is empty or lacks a quorum and the other does
/// not. `entries` is ordered as in a Catalog.
std::vector<std::string> expired_backups(const std::vector<CatalogEntry>& entries,
                                         std::size_t keep);
/// Deletes the backup. Its parts remain until remove_unreferenced_parts().
Status remove_manifest(ObjectStore& target, const std::string& name);
/// Removes the parts that no backup references, and returns their number.
Result<std::size_t> remove_unreferenced_parts(ObjectStore& target,
                                              const std::function<Status()>& check_cancelled);

}  // namespace qdrantd::cluster
