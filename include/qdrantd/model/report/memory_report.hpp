// SPDX-License-Identifier: Apache-2.0
// The memory and disk usage of the components of a collection.
// How to use: segment::Segment::memory() creates a report, and add() sums those of several shards.
// Units: bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

struct MemoryUsage {
    std::uint64_t disk_bytes = 0;
    std::uint64_t ram_bytes = 0;     // Memory that the kernel cannot reclaim.
    std::uint64_t cached_bytes = 0;  // File content that is currently in the page cache.
    /// File content that requests read constantly. They are slower while it is not cached.
    std::uint64_t expected_cache_bytes = 0;

    MemoryUsage& operator+=(const MemoryUsage& other) {
        disk_bytes += other.disk_bytes;
        ram_bytes += other.ram_bytes;
        cached_bytes += other.cached_bytes;
        expected_cache_bytes += other.expected_cache_bytes;
        return *this;
    }
    bool operator==(const MemoryUsage&) const = default;
};

struct VectorMemory {
    MemoryUsage storage;          // The original vectors.
    MemoryUsage index;            // The HNSW graph or the inverted lists.
    MemoryUsage quantized;        // The explicitly configured quantized vectors.
    bool has_disk_index = false;  // Whether `index` includes a disk-resident index.

    VectorMemory& operator+=(const VectorMemory& other) {
        storage += other.storage;
        index += other.index;
        quantized += other.quantized;
        has_disk_index = has_disk_index || other.has_disk_index;
        return *this;
    }
};

struct MemoryReport {
    std::map<std::string, VectorMemory> vectors, sparse_vectors;  // By vector name.
    MemoryUsage payload;
    std::map<JsonPath, MemoryUsage> payload_index;
    MemoryUsage id_tracker;  // The mapping between point ids and slots.

    void add(const MemoryReport& other) {
        for (const auto& [name, usage] : other.vectors)
            vectors[name] += usage;
        for (const auto& [name, usage] : other.sparse_vectors)
            sparse_vectors[name] += usage;
        payload += other.payload;
        for (const auto& [path, usage] : other.payload_index)
            payload_index[path] += usage;
        id_tracker += other.id_tracker;
    }
    [[nodiscard]] MemoryUsage total() const {
        auto sum = payload;
        sum += id_tracker;
        for (const auto* list : {&vectors, &sparse_vectors}) {
            for (const auto& [name, usage] : *list) {
                sum += usage.storage;
                sum += usage.index;
                sum += usage.quantized;
            }
        }
        for (const auto& [path, usage] : payload_index)
            sum += usage;
        return sum;
    }
};

}  // namespace qdrantd::model
