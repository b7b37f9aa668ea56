// SPDX-License-Identifier: Apache-2.0
// A reference model of a shard. It generates random operations, each of which logs exactly one
// record, and keeps the state after each. Points have up to two vectors, one of which may be on
// disk, and a partly indexed payload. Operations select points by id or by filter.
// Thread safety: not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {

/// Prefers tmpfs, because these tests simulate data loss and need no real durability.
std::string fast_directory(const std::string& name);

/// Configures a shard to match the model. `on_disk` applies to the vector "a".
void configure_for_model(ShardOptions& options, bool on_disk = true);

class ShardModel {
  public:
    struct Value {
        std::map<std::string, model::DenseVector> vectors;  // "a" and "b"
        std::map<std::string, std::string> payload;         // JSON values by key
        bool operator==(const Value&) const = default;
    };
    using State = std::map<model::PointId, Value>;

    /// `points` bounds the ids in use.
    explicit ShardModel(std::uint64_t points) : points_(points) { states_.emplace_back(); }

    /// Generates the next operation and appends the resulting state.
    model::UpdateOperation next(Random& random);
    /// Returns the state after the first `operations` operations.
    [[nodiscard]] const State& after(std::size_t operations) const {
        return states_.at(operations);
    }
    [[nodiscard]] std::size_t operations() const { return states_.size() - 1; }
    /// Drops all operations after the first `operations`.
    void forget_after(std::size_t operations) { states_.resize(operations + 1); }

    /// Reads the state of a real shard.
    static Result<State> of(const Shard& shard);
    /// Describes the first difference, or returns an empty string if there is none.
    static std::string difference(const State& expected, const State& found);

    /// For each differing point, lists the operations after which it had the state that was found.
    [[nodiscard]] std::string history(const State& expected, const State& found) const;

  private:
    model::UpdateOperation put(Random& random, State& state) const;
    static model::UpdateOperation change_vectors(Random& random, State& state,
                                                 const std::vector<model::PointId>& ids);
    static model::UpdateOperation change_payload(Random& random, State& state,
                                                 const std::vector<model::PointId>& ids);
    std::vector<model::PointId> some_ids(Random& random, const State& state) const;

    const std::uint64_t points_;
    std::vector<State> states_;
};

}  // namespace qdrantd::shard
