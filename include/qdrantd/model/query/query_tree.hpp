// SPDX-License-Identifier: Apache-2.0
// Queries as clients send them (spec search.md §1, §2, §6): a tree of stages, whose ids, models and
// other collections are not looked up yet. The doors decode into these; query/ plans them.
// Thread safety: values. Units: limits and offsets count points, come from clients and size no
// allocation. Invariants after decoding: prefetches nest at most kPrefetchDepthMax deep, limits
// >= 1.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/model/query/expression.hpp>
#include <qdrantd/model/query/query.hpp>

namespace qdrantd::model {

inline constexpr std::size_t kPrefetchDepthMax = 64;

/// A vector, what a model is to make one from, or the id of a stored point that has one.
using VectorInput = std::variant<VectorValue, PointId>;

struct NearestInput {
    /// Picks points that differ from each other, too.
    struct Mmr {
        float diversity = 0.5F;                         // 0..1
        std::optional<std::uint64_t> candidates_limit;  // absent: the limit of the stage
    };
    VectorInput vector;
    std::optional<Mmr> mmr;
};
struct RecommendInput {
    enum class Strategy : std::uint8_t { kAverageVector, kBestScore, kSumScores };
    std::vector<VectorInput> positive, negative;
    Strategy strategy = Strategy::kAverageVector;
};
struct PairInput {
    VectorInput positive, negative;
};
/// Without a target: context alone.
struct DiscoverInput {
    std::optional<VectorInput> target;
    std::vector<PairInput> pairs;
};
struct FusionInput {
    enum class Kind : std::uint8_t { kRrf, kDbsf };
    Kind kind = Kind::kRrf;
    std::uint64_t k = 2;                        // of kRrf
    std::optional<std::vector<float>> weights;  // of kRrf; one for each prefetch
};
struct FeedbackInput {
    struct Item {
        VectorInput example;
        float score = 0;
    };
    VectorInput target;
    std::vector<Item> items;
    float a = 0, b = 0, c = 0;
};
struct SampleInput {};

using QueryInput =
    std::variant<NearestInput, RecommendInput, DiscoverInput, OrderBy, FusionInput,
                 std::shared_ptr<const Formula>, SampleInput, FeedbackInput, TextScore>;

/// Where the vectors of ids come from.
struct LookupFrom {
    std::string collection;
    std::optional<std::string> vector;  // absent: the one that the stage uses
    ShardKeySelector shard_key;
};

struct QueryStage {
    std::vector<QueryStage> prefetch;
    std::optional<QueryInput> query;
    std::string using_vector;
    std::optional<Filter> filter;
    SearchParams params;
    std::optional<float> score_threshold;
    std::uint64_t limit = 10;
    std::optional<LookupFrom> lookup_from;
};

struct Query {
    QueryStage root;
    std::uint64_t offset = 0;
    PayloadSelector with_payload;
    VectorSelector with_vector;
    /// Of the older endpoints for recommendations and discovery: examples without the vector are
    /// left out instead of refused.
    bool lenient_examples = false;
};

/// A number or a text that points share (spec search.md §6.1).
using GroupId = std::variant<std::string, std::int64_t, std::uint64_t>;

struct GroupsQuery {
    struct Lookup {
        std::string collection;
        PayloadSelector with_payload = PayloadSelector::all();
        VectorSelector with_vector;
    };
    Query query;  // its limit is the number of groups
    JsonPath group_by;
    std::uint64_t group_size = 3;
    std::optional<Lookup> lookup;
};
struct PointGroup {
    GroupId id;
    std::vector<ScoredPoint> hits;
    std::optional<Record> lookup;
};

/// Distances within a random sample (spec search.md §6.2).
struct MatrixRequest {
    std::optional<Filter> filter;
    std::uint64_t sample = 10;
    std::uint64_t limit = 3;  // neighbours of each
    std::string using_vector;
};
struct DistanceMatrix {
    struct Cell {
        std::uint32_t row = 0, column = 0;  // places in `ids`
        float score = 0;
    };
    std::vector<PointId> ids;  // in their order
    std::vector<Cell> cells;   // by row, best first
};

}  // namespace qdrantd::model
