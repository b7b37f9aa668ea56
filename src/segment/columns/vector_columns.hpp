// SPDX-License-Identifier: Apache-2.0
// Keeps the vector columns of a segment in line with its configuration. The configuration can
// change at any time, while the log may be ahead of or behind it. Therefore a stored name
// (model/vector_generations.hpp) that the configuration has removed is dropped, one that it does
// not know yet is stored but invisible, and a newly configured one starts without values.
//
// The others require lock_changes(), except while the
// segment is being opened.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/model/query/query.hpp>

#include "segment/columns/vector_column.hpp"
#include "segment/points/slot_columns.hpp"

namespace qdrantd::segment {

class UnconfiguredColumn;

/// The columns under one configuration. A set is immutable, and keeps its columns alive.
struct VectorColumnSet {
    std::vector<std::shared_ptr<VectorColumn>> all;
    /// The configured columns, by the name that clients use.
    std::map<std::string, const VectorColumn*, std::less<>> visible;
    bool defers_points = false;  // `prevent_unoptimized`
    bool optimizers_disabled = false;

    /// These look up a stored name and a client's name. They return null if the name is unknown.
    [[nodiscard]] VectorColumn* stored(std::string_view name) const;
    [[nodiscard]] const VectorColumn* find(std::string_view name) const;
    /// The selected vectors of a slot, by the names that clients use.
    [[nodiscard]] model::NamedVectors vectors_at(Slot slot,
                                                 const model::VectorSelector& selector) const;
    /// All vectors of a slot, by stored name.
    [[nodiscard]] model::NamedVectors stored_vectors_at(Slot slot) const;
    [[nodiscard]] std::vector<std::string> stored_names_at(Slot slot) const;
};

class VectorColumns {
  public:
    VectorColumns(std::string directory, model::CollectionConfig config)
        : directory_(std::move(directory)), config_(std::move(config)) {}

    /// Take one snapshot per read or write. REQUIRES: open() has succeeded.
    [[nodiscard]] std::shared_ptr<const VectorColumnSet> snapshot() const { return *set_.read(); }
    /// Held while the writer stages or publishes, and while the configuration changes.
    [[nodiscard]] std::unique_lock<std::mutex> lock_changes() const {
        return std::unique_lock(changes_);
    }

    Status open(const SegmentManifest& manifest);
    /// The slots from `published` up to `staged` belong to staged mutations.
    Status configure(const model::CollectionConfig& config, const SlotColumns& slots,
                     Slot published, Slot staged);
    /// Returns the column for a stored name, and adds one if the name is not configured yet.
    /// Returns null if the name was removed, and nullopt if it cannot be valid.
    std::optional<VectorColumn*> resolve(const std::string& stored);
    /// Resolves the names and checks the values against their columns.
    Status admit(const model::NamedVectors& vectors);
    /// Allocates memory for `count` slots in every column.
    Status reserve(Slot first, std::size_t count);
    /// Has no visible effect until the slot is published. REQUIRES: admit() and reserve().
    Status put(Slot slot, const model::NamedVectors& vectors);
    /// Like put(), for vectors that are already in the checkpoint's files.
    void set_present(Slot slot, const model::NamedVectors& vectors);
    /// See VectorColumn::count_points().
    void count_points(std::span<const Slot> added, std::span<const Slot> removed);

  private:
    using Column = std::shared_ptr<VectorColumn>;

    [[nodiscard]] Column make_dense(const ColumnOptions& options,
                                    const model::VectorParams& params) const;
    /// REQUIRES: the stored name is configured.
    [[nodiscard]] Column make_configured(const ColumnOptions& options) const;
    [[nodiscard]] Column make_saved(const SegmentManifest::Vector& saved) const;
    /// Creates a configured column with the next file number and no values below `first`.
    Result<Column> add_configured(const std::string& stored, Slot first, Slot end);
    /// Moves the values of a name whose configuration has arrived into a regular column.
    Result<Column> convert(const UnconfiguredColumn& unconfigured, Slot end);
    [[nodiscard]] bool is_configured(const std::string& stored) const;
    /// The stored names of the configured vectors that have no column in `all`.
    [[nodiscard]] std::vector<std::string> missing_names(const std::vector<Column>& all) const;
    void publish(std::vector<Column> all);

    const std::string directory_;
    mutable std::mutex changes_;
    model::CollectionConfig config_;
    Guarded<std::shared_ptr<const VectorColumnSet>> set_;
    std::uint32_t next_number_ = 0;  // the file number of the next column
    Slot reserved_ = 0;              // slots that have memory in all columns
};

}  // namespace qdrantd::segment
