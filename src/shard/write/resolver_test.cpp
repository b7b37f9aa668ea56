// SPDX-License-Identifier: Apache-2.0
#include "shard/write/resolver.hpp"

#include <map>
#include <set>

#include <gtest/gtest.h>

namespace qdrantd::shard {
namespace {

using model::PointId;
using Ids = std::vector<PointId>;

/// Holds the points by id. Every filter matches the ids in `selected`.
class FakeState final : public PointsState {
  public:
    [[nodiscard]] bool exists(const PointId& id) const override { return points.contains(id); }
    [[nodiscard]] Result<model::NamedVectors> vectors_of(const PointId& id) const override {
        return points.at(id);
    }
    [[nodiscard]] Result<std::size_t> payload_bytes(const PointId&) const override {
        return payload_size;
    }
    [[nodiscard]] Result<PointCursor> matching(const model::Filter&) const override {
        if (broken) return Error{ErrorCode::kChecksum, "broken"};
        return PointCursor([left = selected]() mutable -> std::optional<PointId> {
            if (left.empty()) return std::nullopt;
            return left.extract(left.begin()).value();
        });
    }
    [[nodiscard]] Result<bool> matches(const PointId& id, const model::Filter&) const override {
        return selected.contains(id);
    }

    std::map<PointId, model::NamedVectors> points;
    std::set<PointId> selected;
    std::size_t payload_size = 2;
    bool broken = false;
};

model::NamedVectors plain(std::vector<float> values, std::string name = "a") {
    return {{std::move(name), model::DenseVector(std::move(values))}};
}

Ids ids(std::initializer_list<std::uint64_t> numbers) {
    Ids out;
    for (const auto n : numbers)
        out.emplace_back(n);
    return out;
}

class ResolverTest : public ::testing::Test {
  protected:
    ResolverTest() {
        params_.vectors.by_name["a"] = {2, model::Distance::kDot, {}, {}, {}, {}};
        params_.vectors.by_name["cos"] = {2, model::Distance::kCosine, {}, {}, {}, {}};
        for (std::uint64_t n = 1; n <= 3; ++n) {
            state_.points[PointId(n)] = plain({static_cast<float>(n), 0});
        }
    }
    struct Resolved {
        std::vector<segment::Mutation> mutations;  // at least one
        std::optional<Error> client_error;
    };
    [[nodiscard]] SharedParams params() const {
        return std::make_shared<const model::CollectionParams>(params_);
    }
    Resolved run(model::WriteBatch batch) {
        Resolution resolution(std::move(batch), limits_);
        Resolved resolved;
        while (true) {
            const auto mutation = resolution.next(params(), &state_);
            EXPECT_TRUE(mutation.ok());
            if (!mutation.ok() || !*mutation) break;
            resolved.mutations.push_back(segment::decode_mutation(**mutation).value());
            const auto* removed = std::get_if<segment::RemovePoints>(&resolved.mutations.back());
            if (!removed || !applies_) continue;
            for (const auto& id : removed->ids)
                state_.points.erase(id);
        }
        EXPECT_TRUE(resolution.finished());
        resolved.client_error = resolution.client_error();
        if (resolved.mutations.empty()) resolved.mutations.emplace_back(segment::NoOp{});
        return resolved;
    }
    template <typename Mutation>
    Mutation only(const Resolved& resolved) {
        EXPECT_EQ(resolved.mutations.size(), 1U);
        const auto* mutation = std::get_if<Mutation>(&resolved.mutations.at(0));
        EXPECT_NE(mutation, nullptr);
        return mutation ? *mutation : Mutation{};
    }
    static std::vector<std::uint64_t> numbers(const segment::PutPoints& put) {
        std::vector<std::uint64_t> out;
        for (const auto& point : put.points)
            out.push_back(point.id.number());
        return out;
    }
    static std::string message(const Resolved& resolved) {
        return resolved.client_error ? resolved.client_error->message : "";
    }

    model::CollectionParams params_;
    FakeState state_;
    MutationLimits limits_;
    bool applies_ = false;  // whether deletions are applied between mutations
};

TEST_F(ResolverTest, UpsertNormalisesCosineOnlyAndKeepsTheLastOfEqualIds) {
    model::UpsertPoints upsert;
    upsert.points.push_back({PointId(7), plain({3, 4}, "cos"), {}});
    upsert.points.push_back({PointId(8), plain({3, 4}, "a"), {}});
    upsert.points.push_back({PointId(7), plain({0, 5}, "cos"), {}});
    const auto put = only<segment::PutPoints>(run(upsert));
    EXPECT_EQ(numbers(put), (std::vector<std::uint64_t>{7, 8}));
    EXPECT_EQ(put.points[0].vectors, plain({0, 1}, "cos"));
    EXPECT_EQ(put.points[1].vectors, plain({3, 4}, "a"));
}

TEST_F(ResolverTest, RepeatedIdsKeepTheLastValueAtTheFirstPosition) {
    model::UpsertPoints upsert;
    float value = 0;
    for (const std::uint64_t n : {9U, 4U, 9U, 5U, 4U, 9U})
        upsert.points.push_back({PointId(n), plain({++value, 0}), {}});
    const auto put = only<segment::PutPoints>(run(upsert));
    ASSERT_EQ(numbers(put), (std::vector<std::uint64_t>{9, 4, 5}));
    EXPECT_EQ(put.points[0].vectors, plain({6, 0}));
    EXPECT_EQ(put.points[1].vectors, plain({5, 0}));
    EXPECT_EQ(put.points[2].vectors, plain({4, 0}));
}

TEST_F(ResolverTest, PreparesVectorsWithoutChangingTheBatch) {
    params_.sparse_vectors["sparse"] = {};
    params_.vectors.by_name["multi"] = params_.vectors.by_name["cos"];
    params_.vectors.by_name["multi"].multivector = true;
    const model::NamedVectors sent{{"cos", model::DenseVector{0, 5}},
                                   {"multi", model::DenseVector{2, 0}},
                                   {"sparse", model::SparseVector{{7, 3}, {1, 2}}}};
    const model::NamedVectors stored{{"cos", model::DenseVector{0, 1}},
                                     {"multi", model::MultiVector{2, {1, 0}}},
                                     {"sparse", model::SparseVector{{3, 7}, {2, 1}}}};
    model::UpsertPoints upsert;
    upsert.points.push_back({PointId(7), sent, model::Payload::trusted(R"({"k":1})")});
    const model::WriteBatch batch(upsert);
    const auto encoded = Resolution(batch, {}).next(params(), nullptr).value();
    EXPECT_EQ(*encoded,
              *encode_shared(segment::PutPoints{{{PointId(7), stored, upsert.points[0].payload}}}));
    EXPECT_EQ(std::get<model::UpsertPoints>(batch.operation()).points[0].vectors, sent);

    upsert.points[0].vectors = {{"sparse", model::SparseVector{{7, 3, 7}, {1, 2, 3}}}};
    EXPECT_EQ(message(run(upsert)), "indices: must be unique");
}

TEST_F(ResolverTest, DeleteWithoutStateListsEveryId) {
    Resolution resolution(model::DeletePoints{ids({2, 9, 2})}, {});
    EXPECT_FALSE(resolution.depends_on_state());
    EXPECT_EQ(*resolution.next(params(), nullptr).value(),
              *encode_shared(segment::RemovePoints{ids({2, 9})}));
    EXPECT_TRUE(resolution.finished());
}

TEST_F(ResolverTest, UpsertKeepsPointsBeforeAClientError) {
    model::UpsertPoints upsert;
    upsert.points.push_back({PointId(7), plain({3, 4}), {}});
    upsert.points.push_back({PointId(8), plain({3, 4}, "x"), {}});
    upsert.points.push_back({PointId(9), plain({3, 4}), {}});
    const auto resolved = run(upsert);
    EXPECT_EQ(numbers(only<segment::PutPoints>(resolved)), (std::vector<std::uint64_t>{7}));
    EXPECT_EQ(message(resolved), "Not existing vector name error: x");
    EXPECT_EQ(resolved.client_error->code, ErrorCode::kBadInput);
}

TEST_F(ResolverTest, WrongKindAndDimensionAreClientErrors) {
    model::UpsertPoints sparse;
    sparse.points.push_back({PointId(7), {{"a", model::SparseVector{{1}, {1}}}}, {}});
    EXPECT_EQ(message(run(sparse)), "Wrong usage of sparse vectors");
    model::UpsertPoints unnamed;
    unnamed.points.push_back({PointId(7), plain({1, 2}, ""), {}});
    EXPECT_EQ(message(run(unnamed)), "Not existing vector name error: ");
    model::UpsertPoints longer;
    longer.points.push_back({PointId(7), plain({1, 2, 3}), {}});
    const auto resolved = run(longer);
    EXPECT_EQ(message(resolved), "Vector dimension error: expected dim: 2, got 3");
    EXPECT_TRUE(std::holds_alternative<segment::NoOp>(resolved.mutations.at(0)));
}

TEST_F(ResolverTest, ConditionalUpserts) {
    state_.selected = {PointId(1)};
    const auto run_mode = [&](model::UpdateMode mode, bool filter) {
        model::UpsertPoints upsert;
        upsert.mode = mode;
        if (filter) upsert.update_filter.emplace();
        for (const std::uint64_t n : {1U, 2U, 9U}) {
            upsert.points.push_back({PointId(n), plain({0, 0}), {}});
        }
        EXPECT_EQ(Resolution(upsert, {}).needs_published_state(), filter);
        EXPECT_EQ(Resolution(upsert, {}).depends_on_state(),
                  filter || mode != model::UpdateMode::kUpsert);
        const auto resolved = run(upsert);
        EXPECT_FALSE(resolved.client_error);
        return numbers(only<segment::PutPoints>(resolved));
    };
    using Numbers = std::vector<std::uint64_t>;
    EXPECT_EQ(run_mode(model::UpdateMode::kUpsert, false), (Numbers{1, 2, 9}));
    EXPECT_EQ(run_mode(model::UpdateMode::kUpsert, true), (Numbers{1, 9}));
    EXPECT_EQ(run_mode(model::UpdateMode::kInsertOnly, false), (Numbers{9}));
    EXPECT_EQ(run_mode(model::UpdateMode::kInsertOnly, true), (Numbers{9}));
    EXPECT_EQ(run_mode(model::UpdateMode::kUpdateOnly, false), (Numbers{1, 2}));
    EXPECT_EQ(run_mode(model::UpdateMode::kUpdateOnly, true), (Numbers{1}));
}

TEST_F(ResolverTest, DeleteIgnoresUnknownIds) {
    const auto removed = only<segment::RemovePoints>(run(model::DeletePoints{ids({2, 9, 2, 1})}));
    EXPECT_EQ(removed.ids, ids({2, 1}));
    only<segment::NoOp>(run(model::DeletePoints{ids({9})}));
}

TEST_F(ResolverTest, EvaluatesFiltersOnce) {
    const model::DeletePoints remove{model::Filter{}};
    EXPECT_TRUE(Resolution(remove, {}).needs_published_state());
    only<segment::NoOp>(run(remove));
    state_.selected = {PointId(1), PointId(3)};
    EXPECT_EQ(only<segment::RemovePoints>(run(remove)).ids, ids({1, 3}));
    state_.broken = true;
    EXPECT_EQ(Resolution(remove, {}).next(params(), &state_).error().code, ErrorCode::kChecksum);
}

TEST_F(ResolverTest, UpdateVectorsKeepsTheOthers) {
    model::UpdateVectors update;
    update.points.push_back({PointId(1), plain({0, 2}, "cos")});
    update.points.push_back({PointId(2), plain({5, 5})});
    update.points.push_back({PointId(1), plain({6, 6})});
    const auto put = only<segment::PutVectors>(run(update));
    ASSERT_EQ(put.points.size(), 2U);
    auto expected = plain({6, 6});
    expected.push_back({"cos", model::DenseVector{0, 1}});
    EXPECT_EQ(put.points[0].vectors, expected);
    EXPECT_EQ(put.points[1].vectors, plain({5, 5}));
}

TEST_F(ResolverTest, UpdateVectorsOfAMissingPointKeepsTheChunk) {
    model::UpdateVectors update;
    update.points.push_back({PointId(7), plain({0, 2})});
    update.points.push_back({PointId(2), plain({5, 5})});
    const auto resolved = run(update);
    EXPECT_EQ(only<segment::PutVectors>(resolved).points.size(), 1U);
    EXPECT_EQ(message(resolved), "No point with id 7 found");
    EXPECT_EQ(resolved.client_error->code, ErrorCode::kNotFound);
}

TEST_F(ResolverTest, UpdateVectorsUnderAConditionSkipsSilently) {
    state_.selected = {PointId(2)};
    model::UpdateVectors update;
    update.update_filter.emplace();
    update.points.push_back({PointId(1), plain({0, 2})});
    update.points.push_back({PointId(2), plain({5, 5})});
    const auto resolved = run(update);
    EXPECT_FALSE(resolved.client_error);
    EXPECT_EQ(only<segment::PutVectors>(resolved).points.at(0).id, PointId(2));
}

TEST_F(ResolverTest, DeleteVectorsByIdsAndByFilter) {
    state_.points[PointId(2)].push_back({"cos", model::DenseVector{0, 1}});
    state_.selected = {PointId(2), PointId(3)};
    model::DeleteVectors remove{{"a"}, ids({1, 2, 7}), model::Filter{}};
    const auto resolved = run(remove);
    const auto put = only<segment::PutVectors>(resolved);
    ASSERT_EQ(put.points.size(), 3U);
    EXPECT_EQ(put.points[0].id, PointId(2));
    EXPECT_EQ(put.points[0].vectors, plain({0, 1}, "cos"));
    EXPECT_EQ(put.points[2].id, PointId(1));
    EXPECT_TRUE(put.points[2].vectors.empty());
    EXPECT_EQ(message(resolved), "No point with id 7 found");

    only<segment::NoOp>(run(model::DeleteVectors{{"cos"}, ids({1}), {}}));
    EXPECT_EQ(message(run(model::DeleteVectors{{"x"}, ids({1}), {}})),
              "Not existing vector name error: x");
}

TEST_F(ResolverTest, ManyPointsAreSplitOverSeveralRecords) {
    limits_.points = 1024;
    model::DeleteVectors remove{{"a"}, {}, model::Filter{}};
    for (std::uint64_t n = 1; n <= 3000; ++n) {
        state_.points[PointId(n)] = plain({1, 1});
        state_.selected.insert(PointId(n));
    }
    const auto resolved = run(remove);
    ASSERT_EQ(resolved.mutations.size(), 3U);
    std::size_t points = 0;
    for (const auto& mutation : resolved.mutations) {
        points += std::get<segment::PutVectors>(mutation).points.size();
    }
    EXPECT_EQ(points, 3000U);
}

/// Payloads count towards the limit, because they are rewritten.
TEST_F(ResolverTest, MutationsAreBoundedByBytes) {
    limits_.bytes = 1000;
    state_.payload_size = 300;
    Ids all;
    for (std::uint64_t n = 1; n <= 10; ++n) {
        state_.points[PointId(n)] = plain({1, 1});
        state_.selected.insert(PointId(n));
        all.emplace_back(n);
    }
    for (const auto& operation : std::vector<model::UpdateOperation>{
             model::ClearPayload{model::Filter{}}, model::ClearPayload{all}}) {
        const auto resolved = run(operation);
        ASSERT_EQ(resolved.mutations.size(), 4U);  // 3 + 3 + 3 + 1
        Ids ids;
        for (const auto& mutation : resolved.mutations) {
            const auto& patch = std::get<segment::PatchPayload>(mutation);
            EXPECT_LE(patch.ids.size(), 3U);
            ids.insert(ids.end(), patch.ids.begin(), patch.ids.end());
        }
        EXPECT_EQ(ids, all);
    }
    model::UpsertPoints upsert;
    for (std::uint64_t n = 1; n <= 10; ++n) {
        upsert.points.push_back(
            {PointId(n), plain({1, 1}),
             model::Payload::trusted("{\"a\":\"" + std::string(600, 'x') + "\"}")});
    }
    const auto resolved = run(upsert);
    EXPECT_EQ(resolved.mutations.size(), 10U);
    EXPECT_EQ(numbers(std::get<segment::PutPoints>(resolved.mutations[9])),
              std::vector<std::uint64_t>{10});
}

TEST_F(ResolverTest, RemovalsAreSplitAndRepeatedIdsCountOnce) {
    limits_.removals = 2;
    applies_ = true;
    const auto resolved = run(model::DeletePoints{ids({1, 2, 1, 3, 2, 1})});
    ASSERT_EQ(resolved.mutations.size(), 2U);
    EXPECT_EQ(std::get<segment::RemovePoints>(resolved.mutations[0]).ids, ids({1, 2}));
    EXPECT_EQ(std::get<segment::RemovePoints>(resolved.mutations[1]).ids, ids({3}));
}

TEST_F(ResolverTest, PayloadOperations) {
    using Kind = segment::PatchPayload::Kind;
    const auto payload = model::Payload::trusted(R"({"k":1})");
    auto patch =
        only<segment::PatchPayload>(run(model::SetPayload{payload, ids({1, 1}), std::nullopt}));
    EXPECT_EQ(patch.kind, Kind::kMerge);
    EXPECT_EQ(patch.ids, ids({1}));
    EXPECT_EQ(patch.payload, payload);
    patch = only<segment::PatchPayload>(run(model::OverwritePayload{payload, ids({2})}));
    EXPECT_EQ(patch.kind, Kind::kOverwrite);
    patch = only<segment::PatchPayload>(run(model::ClearPayload{ids({2})}));
    EXPECT_EQ(patch.kind, Kind::kClear);
    const auto key = model::JsonPath::parse("k").value();
    patch = only<segment::PatchPayload>(run(model::DeletePayload{{key}, ids({2})}));
    EXPECT_EQ(patch.kind, Kind::kRemoveKeys);
    EXPECT_EQ(patch.keys.size(), 1U);
    patch = only<segment::PatchPayload>(run(model::SetPayload{payload, ids({1}), key}));
    EXPECT_EQ(patch.kind, Kind::kMergeAt);
    EXPECT_EQ(patch.keys.size(), 1U);
    only<segment::NoOp>(run(model::ClearPayload{model::Filter{}}));
}

/// Ids are processed in chunks of 32, and those after the failing chunk are untouched.
TEST_F(ResolverTest, MissingIdEndsTheOperationAfterItsChunk) {
    Ids list;
    for (std::uint64_t n = 100; n < 180; ++n) {
        list.emplace_back(n);
        if (n != 140 && n != 141) state_.points[PointId(n)] = plain({1, 1});
    }
    const auto resolved = run(model::ClearPayload{list});
    const auto patch = only<segment::PatchPayload>(resolved);
    EXPECT_EQ(patch.ids.size(), 62U);  // two chunks without the two missing
    EXPECT_EQ(patch.ids.back(), PointId(163));
    EXPECT_EQ(message(resolved), "No point with id 140 found");
}

}  // namespace
}  // namespace qdrantd::shard
