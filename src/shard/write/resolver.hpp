// SPDX-License-Identifier: Apache-2.0
// Turns an update as a client asks for it into effects: filters, conditions and selectors are
// answered from the shard's state, vectors are normalised and made complete (spec data.md §3.2,
// §3.7, §3.8). The primary does it once; what is logged and replayed is the effect.
//
// An update may select any number of points, so its effects are made one at a time, each of bounded
// size; the filters of the update were answered when it began
// (docs/decisions/0006-bounded-effects.md). How to use: where needs_published_state() is true,
// everything staged must be published first; then Resolution::start(), and next() until there is
// none, each effect staged before the next is asked for, with no other update in between. Thread
// safety: one thread, the shard's writer. Ownership: borrows state and parameters. Errors: those of
// reading the state; a mistake of the request is client_error(), beside the effects of what came before
// it.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/segment/mutation.hpp>
#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::shard {

/// Points that a filter selected, each once.
class SelectedPoints {
  public:
    virtual ~SelectedPoints() = default;
    /// Nothing at the end.
    virtual std::optional<model::PointId> next() = 0;
};

/// What resolving asks of the points; staged operations count, except for filters.
class PointsState {
  public:
    virtual ~PointsState() = default;
    [[nodiscard]] virtual bool exists(const model::PointId& id) const = 0;
    /// By stored names (model/vector_generations.hpp), as effects have them. REQUIRES: the point exists.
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

/// Bounds of one effect, and so of a log record; one point alone may pass them.
struct MutationLimits {
    std::size_t bytes = 4UL << 20;  // of what it writes, points' payloads included
    std::size_t points = 4096;      // whose payload or vectors it changes
    std::size_t removals = 16384;   // points it removes
};

class Resolution {
  public:
    /// Answers the filters of the operation.
    static Result<Resolution> start(model::UpdateOperation operation,
                                    const model::CollectionParams& params, const PointsState& state,
                                    const MutationLimits& limits = {});
    Resolution(Resolution&& other) noexcept;
    Resolution& operator=(Resolution&&) = delete;
    ~Resolution();

    /// Nothing at the end; an operation that changes nothing has no effect at all. Ids in one
    /// effect are unique.
    Result<std::optional<segment::Mutation>> next();
    /// True: next() gives nothing any more. May be false where it does not either.
    [[nodiscard]] bool finished() const;
    /// Told to the client after the effects were applied. REQUIRES: next() gave nothing.
    [[nodiscard]] std::optional<Error>& client_error();

    class Steps;

  private:
    explicit Resolution(std::unique_ptr<Steps> steps);
    std::unique_ptr<Steps> steps_;
};

/// Does the operation ask for a filter to be answered?
bool needs_published_state(const model::UpdateOperation& operation);

}  // namespace qdrantd::shard
