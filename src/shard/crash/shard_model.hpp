// SPDX-License-Identifier: Apache-2.0
// What a shard must hold: random operations, each of which logs exactly one record, and the state
// after every one of them. Points have one or two vectors, of which one may be on the disk; their
// payload is indexed in part; operations name points or choose them by a filter. For tests only.
// Thread safety: none.
#pragma once

#include <map>
#include <vector>

#include "shard/testing/shard_fixture.hpp"

namespace qdrantd::shard {

/// A folder in memory where there is one with room: what these tests lose, they lose by themselves.
std::string fast_directory(const std::string& name);

/// Makes `options` those of a shard that the model describes. `on_disk`: of vector "a".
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

    /// The next operation; the state after it becomes the last one.
    model::UpdateOperation next(Random& random);
    /// State after the first `operations` operations.
    [[nodiscard]] const State& after(std::size_t operations) const {
        return states_.at(operations);
    }
    [[nodiscard]] std::size_t operations() const { return states_.size() - 1; }
    /// The first `operations` happened, the others did not.
    void forget_after(std::size_t operations) { states_.resize(operations + 1); }

    /// What a shard shows.
    static Result<State> of(const Shard& shard);
    /// Empty when equal, else the first difference in words.
    static std::string difference(const State& wanted, const State& found);

    /// For whom it differs: after which operations each differing point was as found.
    [[nodiscard]] std::string history(const State& wanted, const State& found) const;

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
