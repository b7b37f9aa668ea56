// SPDX-License-Identifier: Apache-2.0
// Resolves a client's update into encoded mutations. It evaluates filters, conditions and selectors
// against the shard's state, and normalizes and completes vectors. The primary does this once, and
// only the mutations are logged and replayed. An upsert is encoded straight from the shared batch.
//
// An update may select any number of points, so its mutations are produced one at a time, each of
// bounded size. Filters are evaluated once, at the start (decision 0006).
//
// Usage: if needs_published_state(), first publish everything that is staged. Then call next()
// until it is exhausted. If depends_on_state(), stage each mutation before requesting the next,
// with no other update in between.
// Thread safety: only the shard's writer may use it.
// Errors: those of reading the state. An invalid request yields client_error(), in addition to the
// mutations for the points that precede the invalid one.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/write_batch.hpp>

#include "shard/log/log_record.hpp"

namespace qdrantd::shard {

/// Yields the distinct points that a filter selected, and then nullopt.
using PointCursor = UniqueFunction<std::optional<model::PointId>()>;

/// The state that resolution reads. It includes staged operations, except when evaluating filters.
class PointsState {
  public:
    virtual ~PointsState() = default;
    [[nodiscard]] virtual bool exists(const model::PointId& id) const = 0;
    /// Uses stored names (model/config/vector_generations.hpp). REQUIRES: the point exists.
    [[nodiscard]] virtual Result<model::NamedVectors> vectors_of(
        const model::PointId& id) const = 0;
    /// REQUIRES: the point exists.
    [[nodiscard]] virtual Result<std::size_t> payload_bytes(const model::PointId& id) const = 0;
    /// REQUIRES: nothing is staged.
    [[nodiscard]] virtual Result<PointCursor> matching(const model::Filter& filter) const = 0;
    /// REQUIRES: nothing is staged, the point exists.
    [[nodiscard]] virtual Result<bool> matches(const model::PointId& id,
                                               const model::Filter& filter) const = 0;
};

/// The limits of one mutation, and therefore of a log record. A single point may exceed them.
struct MutationLimits {
    std::size_t bytes = 4UL << 20;  // bytes written, including payloads
    std::size_t points = 4096;      // points whose payload or vectors change
    std::size_t removals = 16384;   // points deleted
};

using SharedParams = std::shared_ptr<const model::CollectionParams>;

class Resolution {
  public:
    Resolution(model::WriteBatch batch, const MutationLimits& limits)
        : batch_(std::move(batch)), limits_(limits) {}

    [[nodiscard]] const model::UpdateOperation& operation() const { return batch_.operation(); }
    /// Returns whether the operation has a filter to evaluate.
    [[nodiscard]] bool needs_published_state() const { return filter() != nullptr; }
    /// Returns false for an unconditional upsert, and for a delete by id.
    [[nodiscard]] bool depends_on_state() const;

    /// Returns null at the end, which is immediately if the operation changes nothing. The `params`
    /// of the first call apply to all. `state` may be null unless depends_on_state(), and a delete
    /// then also lists points that do not exist.
    Result<replication::Mutation> next(const SharedParams& params, const PointsState* state);
    /// If true, next() is exhausted. If false, it may still be.
    [[nodiscard]] bool finished() const { return params_ && !next_match_ && !has_listed_points(); }
    /// The error to return once the mutations are applied. REQUIRES: next() is exhausted.
    [[nodiscard]] const std::optional<Error>& client_error() const { return client_error_; }

  private:
    using Next = Result<replication::Mutation>;

    [[nodiscard]] const model::Filter* filter() const;
    Status start(const model::UpsertPoints& upsert);
    Status start(const model::UpdateVectors& update);
    Status start(const model::DeleteVectors& remove);
    template <typename Operation>
    Status start(const Operation& operation);
    Status select(std::span<const model::PointId> ids);

    Next resolve(const model::UpsertPoints& upsert);
    Next resolve(const model::DeletePoints& remove);
    Next resolve(const model::UpdateVectors& update);
    Next resolve(const model::DeleteVectors& remove);
    Next resolve(const model::SetPayload& set);
    Next resolve(const model::OverwritePayload& overwrite);
    Next resolve(const model::DeletePayload& remove);
    Next resolve(const model::ClearPayload& clear);
    Next resolve_patch(segment::PatchPayload patch);

    [[nodiscard]] bool has_listed_points() const;
    /// Returns the next selected point that exists, without advancing past it.
    std::optional<model::PointId> peek();
    void advance();
    /// Ends the operation with a client error unless the vectors are valid.
    bool accept(const model::NamedVectors& vectors);
    [[nodiscard]] Result<std::size_t> rewritten_bytes(const model::PointVectors& point) const;

    model::WriteBatch batch_;
    MutationLimits limits_;
    SharedParams params_;                 // null until the first call of next()
    const PointsState* state_ = nullptr;  // valid during next()
    // The points that a filter selected come first, and then those that the request lists.
    PointCursor matches_;
    std::optional<model::PointId> next_match_;
    std::span<const model::PointId> listed_ids_;  // empty if the request lists vectors
    std::size_t listed_ = 0;
    std::size_t at_ = 0;
    std::vector<bool> skipped_;  // the listed points that fail a condition; empty without one
    std::optional<Error> client_error_;
};

}  // namespace qdrantd::shard
