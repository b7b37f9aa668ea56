// SPDX-License-Identifier: Apache-2.0
// Maps names and aliases to open collections. Requests read an immutable table, which is replaced
// atomically.
// Thread safety: all methods.
// Ownership: shares the collections with the requests that use them.
#pragma once

#include <map>
#include <memory>
#include <string>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/collection/collection.hpp>

namespace qdrantd::cluster {

class CollectionRegistry {
  public:
    using CollectionPtr = std::shared_ptr<collection::Collection>;
    struct Table {
        std::map<std::string, CollectionPtr, std::less<>> collections;
        /// Collections that a restore is filling. They are found by name, but never listed.
        std::map<std::string, CollectionPtr, std::less<>> staged;
        std::map<std::string, std::string, std::less<>> aliases;
        /// Keyed by uid and incarnation, which is how other peers address a collection.
        std::map<std::pair<std::uint64_t, std::uint64_t>, CollectionPtr> by_incarnation;
    };

    CollectionRegistry() : table_(std::make_shared<const Table>()) {}

    [[nodiscard]] std::shared_ptr<const Table> table() const { return *table_.read(); }
    /// Looks up a name, then an alias. Fails with kNotFound and Qdrant's message.
    [[nodiscard]] Result<CollectionPtr> find(std::string_view name) const;
    /// Returns null if this peer does not know that incarnation of the collection.
    [[nodiscard]] CollectionPtr find(std::uint64_t uid, std::uint64_t incarnation) const;
    /// Returns the collection name for a name or an alias, or an empty string if it is unknown.
    [[nodiscard]] std::string resolve(std::string_view name) const;
    void publish(Table table) { *table_.lock() = std::make_shared<const Table>(std::move(table)); }

  private:
    Guarded<std::shared_ptr<const Table>> table_;
};

}  // namespace qdrantd::cluster
