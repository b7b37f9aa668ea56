// SPDX-License-Identifier: Apache-2.0
// Overwrites some payloads of a closed shard with valid checksums, for tests of replicas that have
// silently diverged. Prints the number of changed points.
// Usage: alter_payloads DIRECTORY
#include <cstdio>

#include <fmt/core.h>

#include "shard/shard_data.hpp"

namespace {

using namespace qdrantd;

Result<int> alter(const std::string& directory) {
    storage::SharedResources shared(
        {.block_cache_bytes = 8UL << 20, .write_buffer_bytes = 8UL << 20});
    QD_ASSIGN(
        const auto store,
        storage::open_rocksdb(fmt::format("{}/{}", directory, shard::kStoreDirectory),
                              shard::store_families(), shared, storage::OpenMode::kMustExist));
    storage::WriteBatch batch;
    int altered = 0;
    const auto rows = store->iterate(segment::kPayloadFamily);
    for (; rows->valid() && altered < 3; rows->next(), ++altered)
        batch.put(segment::kPayloadFamily, rows->key(), R"({"altered":true})");
    QD_TRY(rows->status());
    QD_TRY(store->write(batch, storage::Sync::kSync));
    QD_TRY(store->flush());
    return altered;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 2) {
        fmt::print(stderr, "usage: alter_payloads DIRECTORY\n");
        return 2;
    }
    const auto altered = alter(argv[1]);
    if (!altered.ok()) fmt::print(stderr, "{}\n", qdrantd::describe(altered.error()));
    if (altered.ok()) fmt::print("{}\n", *altered);
    return altered.ok() ? 0 : 1;
}
