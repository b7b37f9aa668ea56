// SPDX-License-Identifier: Apache-2.0
// Tracks named vectors that are added and removed during the life of a collection. Configuration
// changes and shard logs are ordered independently, so a name that was removed and created again
// must not be mistaken for its predecessor. Points, log records and files therefore use a stored
// name, which includes the number of the change that added the vector. The names that a collection
// was created with are stored unchanged.
// How to use: change vector names only through add_vector() and remove_vector(). Shards call
// stored_name() and vector_state().
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace qdrantd::model {

struct CollectionParams;
struct SparseVectorParams;
struct VectorParams;

/// Stored with the configuration, but not shown by the API.
struct VectorGenerations {
    std::uint32_t changes = 0;  // Additions and removals since the collection was created.
    std::map<std::string, std::uint32_t> added_at;  // The change that added each non-initial name.
    bool operator==(const VectorGenerations&) const = default;
};

/// Adding a dense vector turns a single unnamed vector into an entry of a map.
/// REQUIRES: no dense or sparse vector has the name.
void add_vector(CollectionParams& params, const std::string& name, const VectorParams& vector);
void add_vector(CollectionParams& params, const std::string& name,
                const SparseVectorParams& vector);
/// Returns false if no vector has the name.
bool remove_vector(CollectionParams& params, const std::string& name);

/// REQUIRES: a vector has the name.
std::string stored_name(const CollectionParams& params, std::string_view name);
/// Returns generations under which these stored names are the configured ones. If two of them have
/// the same configured name, the later one wins.
VectorGenerations generations_of(const std::vector<std::string>& stored);
/// Returns the configured name that a stored name refers to.
std::string_view configured_name(std::string_view stored);

enum class VectorState : std::uint8_t {
    kConfigured,
    kRemoved,
    kNewerThanConfig,  // Stored under a newer configuration than this one.
    kUnknown,          // Does not belong to this collection.
};
VectorState vector_state(const CollectionParams& params, std::string_view stored);

}  // namespace qdrantd::model
