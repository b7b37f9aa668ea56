// SPDX-License-Identifier: Apache-2.0
// What the parts of a collection take in memory and on the disk (spec operations.md §4). How to
// use: segment::Segment::memory() makes one, add() sums those of several shards. Thread safety:
// values. Units: bytes.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

struct MemoryUsage {
    std::uint64_t disk_bytes = 0;
    std::uint64_t ram_bytes = 0;     // that the system cannot take back
    std::uint64_t cached_bytes = 0;  // of the files, in the system's cache as of now
    /// Of the files, that requests read throughout: slower as long as the cache lacks them.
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
    MemoryUsage storage;    // the vectors themselves
    MemoryUsage index;      // a graph, or inverted lists
    MemoryUsage quantized;  // codes that the configuration asks for

    VectorMemory& operator+=(const VectorMemory& other) {
        storage += other.storage;
        index += other.index;
        quantized += other.quantized;
        return *this;
    }
};

struct MemoryReport {
    std::map<std::string, VectorMemory> vectors, sparse_vectors;  // by name
    MemoryUsage payload;
    std::map<JsonPath, MemoryUsage> payload_index;
    MemoryUsage id_tracker;  // which points there are, and where

    void add(const MemoryReport& other) {
        for (const auto& [name, use] : other.vectors)
            vectors[name] += use;
        for (const auto& [name, use] : other.sparse_vectors)
            sparse_vectors[name] += use;
        payload += other.payload;
        for (const auto& [path, use] : other.payload_index)
            payload_index[path] += use;
        id_tracker += other.id_tracker;
    }
    [[nodiscard]] MemoryUsage total() const {
        auto sum = payload;
        sum += id_tracker;
        for (const auto* list : {&vectors, &sparse_vectors}) {
            for (const auto& [name, use] : *list) {
                sum += use.storage;
                sum += use.index;
                sum += use.quantized;
            }
        }
        for (const auto& [path, use] : payload_index)
            sum += use;
        return sum;
    }
};

}  // namespace qdrantd::model
