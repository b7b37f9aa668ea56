// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/collection/hash_ring.hpp>
#include <qdrantd/collection/query_merge.hpp>
#include <qdrantd/collection/update_router.hpp>
#include <qdrantd/model/filter/filter_eval.hpp>

namespace qdrantd::collection {
namespace {

std::vector<ShardId> shards(std::uint32_t count) {
    std::vector<ShardId> ids;
    for (std::uint32_t i = 0; i < count; ++i)
        ids.emplace_back(i);
    return ids;
}

TEST(HashRing, SpreadsPointsEvenly) {
    const HashRing ring(shards(6));
    std::map<ShardId, int> counts;
    for (std::uint64_t i = 0; i < 60000; ++i)
        ++counts[ring.owner(model::PointId(i))];
    ASSERT_EQ(counts.size(), 6U);
    for (const auto& [shard, count] : counts) {
        EXPECT_GT(count, 7500) << shard.value;
        EXPECT_LT(count, 12500) << shard.value;
    }
}

TEST(HashRing, AssignmentNeverChanges) {
    // The assignment is part of the data layout.
    const HashRing ring(shards(3));
    std::string owners;
    for (std::uint64_t i = 0; i < 32; ++i)
        owners += std::to_string(ring.owner(model::PointId(i)).value);
    EXPECT_EQ(owners, "20011120222222121000000002200101");
}

TEST(HashRing, AddingShardMovesPointsOnlyToIt) {
    const HashRing before(shards(3));
    const HashRing after(shards(4));
    int moved = 0;
    for (std::uint64_t i = 0; i < 10000; ++i) {
        const model::PointId id(i);
        if (before.owner(id) == after.owner(id)) continue;
        ++moved;
        EXPECT_EQ(after.owner(id), ShardId(3));
    }
    EXPECT_GT(moved, 1500);
    EXPECT_LT(moved, 3500);
}

TEST(HashRing, HashRangesMatchOwnedPoints) {
    for (const std::uint32_t count : {1U, 2U, 5U}) {
        const HashRing ring(shards(count));
        for (std::uint32_t shard = 0; shard <= count; ++shard) {
            model::Filter filter;
            filter.must.emplace_back(ring.hash_ranges_of(ShardId(shard)));
            model::FilterEvaluator owned(filter);
            for (std::uint64_t i = 0; i < 500; ++i) {
                const model::PointId id(i);
                ASSERT_EQ(owned.matches({id, "{}"}), ring.owner(id) == ShardId(shard)) << i;
            }
        }
    }
}

TEST(UpdateRouter, EveryPointGoesToItsOwnerOnce) {
    const HashRing ring(shards(4));
    model::UpsertPoints upsert;
    upsert.mode = model::UpdateMode::kInsertOnly;
    for (std::uint64_t i = 0; i < 100; ++i)
        upsert.points.push_back({model::PointId(i), {}, {}});
    const auto routed = route_update(ring, shards(4), std::move(upsert));
    std::size_t points = 0;
    for (const auto& [shard, batch] : routed) {
        const auto& part = std::get<model::UpsertPoints>(batch.operation());
        EXPECT_EQ(part.mode, model::UpdateMode::kInsertOnly);
        points += part.points.size();
        for (const auto& point : part.points)
            EXPECT_EQ(ring.owner(point.id), shard);
    }
    EXPECT_EQ(points, 100U);
}

TEST(UpdateRouter, SendsFiltersToAllShardsAndIdsToOwners) {
    const HashRing ring(shards(4));
    EXPECT_EQ(route_update(ring, shards(4), model::DeletePoints{model::Filter{}}).size(), 4U);
    const std::vector<model::PointId> single_id{model::PointId(7)};
    const auto routed = route_update(ring, shards(4), model::ClearPayload{single_id});
    ASSERT_EQ(routed.size(), 1U);
    EXPECT_EQ(routed.front().first, ring.owner(model::PointId(7)));
    model::DeleteVectors both{{"v"}, single_id, model::Filter{}};
    const auto parts = route_update(ring, shards(4), std::move(both));
    ASSERT_EQ(parts.size(), 4U);
    for (const auto& [shard, batch] : parts) {
        EXPECT_EQ(std::get<model::DeleteVectors>(batch.operation()).ids.has_value(),
                  shard == ring.owner(model::PointId(7)));
    }
}

TEST(UpdateRouter, MovesVectorsIntoTheParts) {
    model::UpsertPoints upsert;
    upsert.points.push_back({model::PointId(7), {{"", model::DenseVector{1, 2}}}, {}});
    const auto values_of = [](const model::UpsertPoints& operation) {
        return std::get<model::DenseVector>(operation.points.front().vectors.front().value).data();
    };
    const auto* values = values_of(upsert);
    const auto routed = route_update(HashRing(shards(4)), shards(4), std::move(upsert));
    EXPECT_EQ(values_of(std::get<model::UpsertPoints>(routed.at(0).second.operation())), values);
}

std::vector<model::ScoredPoint> hits(std::initializer_list<std::pair<std::uint64_t, float>> list) {
    std::vector<model::ScoredPoint> out;
    for (const auto& [id, score] : list)
        out.push_back({.id = model::PointId(id), .version = 1, .score = score});
    return out;
}
std::vector<std::uint64_t> ids_of(const auto& points) {
    std::vector<std::uint64_t> out;
    for (const auto& point : points)
        out.push_back(point.id.number());
    return out;
}

TEST(QueryMerge, OrdersByScoreThenId) {
    using Ids = std::vector<std::uint64_t>;
    EXPECT_EQ(ids_of(merge_hits({hits({{1, 0.9F}, {2, 0.5F}}), hits({{4, 0.9F}, {3, 0.7F}})},
                                {HitOrder::By::kScoreDescending}, 0, 10)),
              (Ids{4, 1, 3, 2}));
    EXPECT_EQ(ids_of(merge_hits({hits({{1, 0.5F}, {2, 0.9F}}), hits({{4, 0.5F}, {3, 0.7F}})},
                                {HitOrder::By::kScoreAscending}, 1, 2)),
              (Ids{4, 3}));
    EXPECT_TRUE(
        merge_hits({hits({{1, 0.5F}})}, {HitOrder::By::kScoreAscending}, UINT64_MAX, UINT64_MAX)
            .empty());
}

TEST(QueryMerge, KeepsTheNewestVersionOfARepeatedPoint) {
    auto older = hits({{1, 0.9F}});
    auto newer = hits({{1, 0.2F}});
    newer.front().version = 2;
    const auto merged = merge_hits({older, newer}, {HitOrder::By::kScoreDescending}, 0, 10);
    ASSERT_EQ(merged.size(), 1U);
    EXPECT_EQ(merged.front().version, 2U);
}

TEST(QueryMerge, OrderedPointsComeOnceForEachValue) {
    using Ids = std::vector<std::uint64_t>;
    const auto ordered = [](std::initializer_list<std::pair<std::uint64_t, double>> list) {
        std::vector<model::ScoredPoint> out;
        for (const auto& [id, value] : list)
            out.push_back({.id = model::PointId(id), .score = 1, .order_value = value});
        return out;
    };
    const auto first = ordered({{1, 1}, {2, 3}, {1, 5}});
    const auto second = ordered({{3, 3}, {1, 4}});  // point 1 was migrated but not yet cleaned up
    EXPECT_EQ(ids_of(merge_hits({first, second}, {HitOrder::By::kValueAscending}, 0, 10)),
              (Ids{1, 2, 3, 1}));
    EXPECT_EQ(ids_of(merge_hits({first, second}, {HitOrder::By::kValueDescending}, 0, 10)),
              (Ids{1, 3, 2, 1}));
}

TEST(QueryMerge, SampleIsIndependentOfSharding) {
    std::vector<std::uint64_t> drawn;
    for (const std::size_t shards : {2U, 5U}) {
        std::vector<std::vector<model::ScoredPoint>> parts(shards);
        for (std::uint64_t id = 0; id < 100; ++id)
            parts[id % shards].push_back({.id = model::PointId(id)});
        const auto ids = ids_of(merge_hits(parts, {HitOrder::By::kSample, 7}, 0, 10));
        if (!drawn.empty()) {
            EXPECT_EQ(ids, drawn);
        }
        drawn = ids;
    }
    EXPECT_FALSE(std::is_sorted(drawn.begin(), drawn.end()));
}

TEST(QueryMerge, PagesOfManyShardsEqualOnePage) {
    Random random(11);
    for (int round = 0; round < 200; ++round) {
        std::vector<std::vector<std::uint64_t>> owned(3);
        std::vector<std::uint64_t> all;
        for (std::uint64_t id = 0; id < 30; ++id) {
            if (random.chance(0.3)) continue;
            owned[random.below(3)].push_back(id);
            all.push_back(id);
        }
        const auto limit = 1 + random.below(8);
        const auto start = random.below(30);
        std::vector<model::ScrollPage> pages(3);
        for (std::size_t s = 0; s < 3; ++s) {
            for (const auto id : owned[s]) {
                if (id < start) continue;
                if (pages[s].points.size() == limit) {
                    pages[s].next_offset = model::PointId(id);
                    break;
                }
                pages[s].points.push_back({.id = model::PointId(id)});
            }
        }
        std::erase_if(all, [start](auto id) { return id < start; });
        const auto merged = merge_pages(std::move(pages), limit);
        const auto expected_size = std::min<std::size_t>(limit, all.size());
        EXPECT_EQ(
            ids_of(merged.points),
            std::vector(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(expected_size)));
        EXPECT_EQ(merged.next_offset.has_value(), all.size() > limit);
        if (all.size() > limit) {
            EXPECT_EQ(merged.next_offset->number(), all[limit]);
        }
    }
}

TEST(QueryMerge, PagingAdvancesPastIdSharedBySeveralKeys) {
    std::vector<std::uint64_t> seen;
    std::optional<model::PointId> from = model::PointId(0);
    for (int page = 0; from && page < 10; ++page) {
        std::vector<model::ScrollPage> pages(3);  // each shard has points 4 and 5
        for (auto& shard_page : pages) {
            const bool first = from->number() <= 4;
            shard_page.points.push_back({.id = model::PointId(first ? 4 : 5)});
            if (first) shard_page.next_offset = model::PointId(5);
        }
        const auto merged = merge_pages(std::move(pages), 1);
        for (const auto id : ids_of(merged.points))
            seen.push_back(id);
        from = merged.next_offset;
    }
    EXPECT_EQ(seen, (std::vector<std::uint64_t>{4, 4, 4, 5, 5, 5}));
}

TEST(QueryMerge, RecordsComeInRequestOrderOnce) {
    std::vector<model::Record> records{{.id = model::PointId(1)}, {.id = model::PointId(2)}};
    const std::vector<model::PointId> ids{model::PointId(2), model::PointId(9), model::PointId(1),
                                          model::PointId(2)};
    EXPECT_EQ(ids_of(order_records(std::move(records), ids)), (std::vector<std::uint64_t>{2, 1}));
}

TEST(Gather, RepliesOnceWithAllPartsOrFirstError) {
    int replies = 0;
    {
        auto gather = Gather<int>::make(2, [&](Result<std::vector<int>> all) {
            ++replies;
            EXPECT_EQ(*all, (std::vector{1, 2}));
        });
        auto second = gather->part(1);
        gather->part(0)(1);
        EXPECT_EQ(replies, 0);
        second(2);
    }
    auto failing = Gather<int>::make(2, [&](Result<std::vector<int>> all) {
        ++replies;
        EXPECT_EQ(all.error().message, "first");
    });
    failing->part(1)(Error{ErrorCode::kInternal, "first"});
    failing->part(0)(Error{ErrorCode::kInternal, "second"});
    auto none = Gather<int>::make(0, [&](Result<std::vector<int>> all) {
        ++replies;
        EXPECT_TRUE(all->empty());
    });
    EXPECT_EQ(replies, 3);
}

}  // namespace
}  // namespace qdrantd::collection
