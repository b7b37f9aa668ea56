// SPDX-License-Identifier: Apache-2.0
// Detects files that were deleted underneath an open store. RocksDB does not notice by itself,
// because it keeps reading and writing them through open descriptors.
// Thread safety: may run beside all other operations of the store.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::storage {

/// The name of a file that the store needs in order to be reopened and that no longer exists.
/// Nothing if all are there or the file system cannot tell, and for stores that have no files.
[[nodiscard]] std::optional<std::string> find_missing_file(const KvStore& store);

}  // namespace qdrantd::storage
