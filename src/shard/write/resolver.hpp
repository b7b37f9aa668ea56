// SPDX-License-Identifier: Apache-2.0
// Resolves a client's update into mutations. It evaluates filters, conditions and selectors against
// the shard's state, and normalizes and completes vectors. The primary does this once, and only the
// mutations are logged and replayed.
//
// An update may select any number of points, so its mutations are produced one at a time, each of
// bounded size. Filters are evaluated once, at the start (decision 0006).
//
// Usage: if needs_published_state(), first publish everything that is staged. Then call
// Resolution::start(), and next() until it is exhausted. Stage each mutation before requesting the
// next, with no other update in between.
// Thread safety: only the shard's writer may use it.
// Ownership: borrows the state and the parameters.
// Errors: those of reading the state. An invalid request yields client_error(), in addition to the
// mutations for the points that precede the invalid one.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>
#include <qdrantd/segment/mutation.hpp>

namespace qdrantd::shard {

/// The distinct points that a filter selected.
class SelectedPoints {
  public:
    virtual ~SelectedPoints() = default;
    /// Returns nullopt at the end.
    virtual std::optional<model::PointId> next() = 0;
};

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
    [[nodiscard]] virtual Result<std::unique_ptr<SelectedPoints>> matching(
        const model::Filter& filter) const = 0;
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

class Resolution {
  public:
    /// Evaluates the filters of the operation.
    static Result<Resolution> start(model::UpdateOperation operation,
                                    const model::CollectionParams& params, const PointsState& state,
                                    const MutationLimits& limits = {});
    Resolution(Resolution&& other) noexcept;
    Resolution& operator=(Resolution&&) = delete;
    ~Resolution();

    /// Returns nullopt at the end, which is immediately if the operation changes nothing. The ids
    /// within one mutation are unique.
    Result<std::optional<segment::Mutation>> next();
    /// If true, next() is exhausted. If false, it may still be.
    [[nodiscard]] bool finished() const;
    /// The error to return once the mutations are applied. REQUIRES: next() is exhausted.
    [[nodiscard]] std::optional<Error>& client_error();

    class Steps;

  private:
    explicit Resolution(std::unique_ptr<Steps> steps);
    std::unique_ptr<Steps> steps_;
};

/// Returns whether the operation has a filter to evaluate.
bool needs_published_state(const model::UpdateOperation& operation);

}  // namespace qdrantd::shard
