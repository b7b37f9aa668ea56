// SPDX-License-Identifier: Apache-2.0
// Detects files that were deleted underneath an open store. RocksDB does not notice by itself,
// because it keeps reading and writing them through open descriptors.
// Thread safety: may run concurrently with all other operations of the store.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::storage {

/// Returns the name of a file that the store needs in order to be reopened and that no longer
/// exists. Returns nullopt if all files exist, if they cannot be listed, or if the store has none.
[[nodiscard]] std::optional<std::string> find_missing_file(const KvStore& store);

}  // namespace qdrantd::storage
