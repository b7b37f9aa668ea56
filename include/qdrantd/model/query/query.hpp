// SPDX-License-Identifier: Apache-2.0
// Read requests and their results.
// Units: limits and offsets count points. They come from clients, so they must not size
// allocations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/model/query/term_statistics.hpp>

namespace qdrantd::model {

struct VectorSelector {
    enum class Kind { kNone, kAll, kNames };
    Kind kind = Kind::kNone;
    std::vector<std::string> names;

    static VectorSelector all() { return {Kind::kAll, {}}; }
};

/// A point as a response returns it.
struct Record {
    PointId id;
    std::optional<std::string> payload_json;  // Absent if not requested; "{}" if empty.
    std::optional<NamedVectors> vectors;      // Absent if not requested.
    /// The value by which a scroll was ordered.
    std::optional<std::variant<std::int64_t, double>> order_value;
    std::optional<ShardKey> shard_key = {};  // Set with custom sharding.
};

struct ScoredPoint {
    PointId id;
    std::uint64_t version = 0;
    float score = 0;  // The score that the client sees, not the raw similarity.
    std::optional<std::string> payload_json;
    std::optional<NamedVectors> vectors;
    std::optional<std::variant<std::int64_t, double>> order_value;
    std::optional<ShardKey> shard_key = {};
};

struct SearchParams {
    std::optional<std::uint64_t> hnsw_ef;
    bool exact = false;
    bool indexed_only = false;
    /// Has no effect without quantization. Strict mode may limit it.
    std::optional<double> oversampling;
    bool ignore_quantization = false;
    std::optional<bool> rescore;  // The default depends on the quantization method.
    /// Term statistics are computed from the points that match this filter, or from all if absent.
    std::optional<Filter> idf_corpus;
};

/// Finds the points nearest to a vector, or to the vector of a stored point.
struct NearestQuery {
    std::variant<VectorValue, PointId> target;
};

/// The rankings below are alternatives to plain distance. Their scores are computed from raw
/// similarities and returned unchanged, with larger being better for every distance.
struct VectorPair {
    VectorValue positive, negative;
};
/// Scores by the closest example or, with `sum`, by all examples.
struct ExampleScore {
    std::vector<VectorValue> positive, negative;
    bool sum = false;
};
/// Discovery search, or context search if there is no target.
struct ContextScore {
    std::optional<VectorValue> target;
    std::vector<VectorPair> pairs;
};
struct FeedbackScore {
    struct Item {
        VectorValue example;
        float score = 0;
    };
    VectorValue target;
    std::vector<Item> items;
    float a = 0, b = 0, c = 0;
};
/// Scores the payload field that `using_vector` names by BM25.
struct TextScore {
    std::string text;
    float k = 1.2F, b = 0.75F;
};
struct OrderBy {
    JsonPath key;
    bool descending = false;
    std::optional<std::variant<std::int64_t, double>> start_from;
};
/// Selects the points with the lowest sample_hash(), so that a seed gives the same points under any
/// sharding.
struct SampleOrder {
    std::uint64_t seed = 0;
};
std::uint64_t sample_hash(std::uint64_t seed, const PointId& id);

using Ranking = std::variant<std::monostate, ExampleScore, ContextScore, FeedbackScore, TextScore,
                             OrderBy, SampleOrder>;

/// One stage of a query as a shard executes it; clients send a Query (query_tree.hpp). At most one
/// of `nearest` and `ranking` is set. Without either, points are returned in id order with score 1
/// and version 0.
struct QueryRequest {
    std::optional<NearestQuery> nearest;
    std::string using_vector;
    std::optional<Filter> filter;
    SearchParams params;
    std::optional<float> score_threshold;
    std::uint64_t limit = 10;
    std::uint64_t offset = 0;
    PayloadSelector with_payload;
    VectorSelector with_vector;
    Ranking ranking;
    /// Summed over all queried shards, for IDF and BM25. If absent, the shard uses its own.
    std::optional<TermStatistics> statistics = {};
};

struct ScrollRequest {
    std::optional<PointId> offset;  // Inclusive.
    std::uint64_t limit = 10;
    bool limit_given = false;  // Whether the client set `limit`.
    std::optional<Filter> filter;
    PayloadSelector with_payload = PayloadSelector::all();
    VectorSelector with_vector;
    std::optional<OrderBy> order_by;
};

struct ScrollPage {
    std::vector<Record> points;
    std::optional<PointId> next_offset;
};

struct CountRequest {
    std::optional<Filter> filter;
    bool exact = true;
};

/// Counts how often each value of an indexed field occurs.
struct FacetRequest {
    JsonPath key;
    std::uint64_t limit = 10;
    std::optional<Filter> filter;
    bool exact = false;
};
using FacetValue = std::variant<std::string, std::int64_t, bool>;
struct FacetHit {
    FacetValue value;
    std::uint64_t count = 0;
    bool operator==(const FacetHit&) const = default;
};

struct RetrieveRequest {
    std::vector<PointId> ids;
    PayloadSelector with_payload;
    VectorSelector with_vector;
};

}  // namespace qdrantd::model
