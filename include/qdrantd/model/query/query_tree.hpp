// SPDX-License-Identifier: Apache-2.0
// Queries as clients send them: a tree of stages whose ids, inference objects and references to
// other collections are not yet resolved. The API front ends decode into these types, and the query
// module plans them.
// Units: limits and offsets count points. They come from clients, so they must not size
// allocations.
// Invariants after decoding: prefetches nest at most kPrefetchDepthMax deep, and limits are >= 1.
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

/// A vector, an inference object, or the id of a stored point whose vector is used.
using VectorInput = std::variant<VectorValue, PointId>;

struct NearestInput {
    /// Maximal marginal relevance, which also favours results that differ from each other.
    struct Mmr {
        float diversity = 0.5F;                         // In 0..1.
        std::optional<std::uint64_t> candidates_limit;  // Defaults to the limit of the stage.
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
/// Discovery search, or context search if there is no target.
struct DiscoverInput {
    std::optional<VectorInput> target;
    std::vector<PairInput> pairs;
};
struct FusionInput {
    enum class Kind : std::uint8_t { kRrf, kDbsf };
    Kind kind = Kind::kRrf;
    std::uint64_t k = 2;                        // Used by kRrf.
    std::optional<std::vector<float>> weights;  // Used by kRrf; one per prefetch.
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

/// The collection in which the vectors of point ids are looked up.
struct LookupFrom {
    std::string collection;
    std::optional<std::string> vector;  // Defaults to the vector that the stage uses.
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
    /// Set by the legacy recommend and discover endpoints, which skip examples that lack the vector
    /// instead of rejecting the request.
    bool lenient_examples = false;
};

/// The string or integer value that the points of a group share.
using GroupId = std::variant<std::string, std::int64_t, std::uint64_t>;

struct GroupsQuery {
    struct Lookup {
        std::string collection;
        PayloadSelector with_payload = PayloadSelector::all();
        VectorSelector with_vector;
    };
    Query query;  // Its limit is the number of groups.
    JsonPath group_by;
    std::uint64_t group_size = 3;
    std::optional<Lookup> lookup;
};
struct PointGroup {
    GroupId id;
    std::vector<ScoredPoint> hits;
    std::optional<Record> lookup;
};

/// Requests the distances within a random sample of points.
struct MatrixRequest {
    std::optional<Filter> filter;
    std::uint64_t sample = 10;
    std::uint64_t limit = 3;  // Neighbours per point.
    std::string using_vector;
};
struct DistanceMatrix {
    struct Cell {
        std::uint32_t row = 0, column = 0;  // Indexes into `ids`.
        float score = 0;
    };
    std::vector<PointId> ids;  // Sorted.
    std::vector<Cell> cells;   // Ordered by row, then best first.
};

}  // namespace qdrantd::model
