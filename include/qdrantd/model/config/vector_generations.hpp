// SPDX-License-Identifier: Apache-2.0
// Vector names that come and go while the collection lives. Configuration and shards' logs are
// ordered apart, so a name that was removed and created again must not be taken for the one before:
// points, log records and files name a vector by its stored name, which has the number of the
// change that added it. Names that the collection was made with are stored as they are. How to use:
// change the configuration by add_vector() and remove_vector() only; shards ask stored_name() and
// vector_state(). Thread safety: free functions. Errors: none.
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

/// Stored with the configuration, and not shown.
struct VectorGenerations {
    std::uint32_t changes = 0;  // names added and removed since the collection was made
    std::map<std::string, std::uint32_t> added_at;  // the change that added a name; absent: none did
    bool operator==(const VectorGenerations&) const = default;
};

/// REQUIRES: no vector, dense or sparse, has the name. A single unnamed vector becomes one of
/// several where a dense one is added.
void add_vector(CollectionParams& params, const std::string& name, const VectorParams& vector);
void add_vector(CollectionParams& params, const std::string& name,
                const SparseVectorParams& vector);
/// False: there is none.
bool remove_vector(CollectionParams& params, const std::string& name);

/// REQUIRES: a vector has the name.
std::string stored_name(const CollectionParams& params, std::string_view name);
/// Lives under which these stored names are the configured ones; of two of a name the later.
VectorGenerations generations_of(const std::vector<std::string>& stored);
/// The name behind a stored one.
std::string_view configured_name(std::string_view stored);

enum class VectorState : std::uint8_t {
    kConfigured,
    kRemoved,
    kNewerThanConfig,    // this configuration is older than who stored it
    kUnknown,  // of another collection
};
VectorState vector_state(const CollectionParams& params, std::string_view stored);

}  // namespace qdrantd::model
