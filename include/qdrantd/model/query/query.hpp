// SPDX-License-Identifier: Apache-2.0
// Reads as clients ask for them and their results (spec data.md §3.4-3.6, search.md §1).
// Thread safety: values. Units: limit and offset count points; they come from clients and size no
// allocation.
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
#include <qdrantd/model/query/term_statistics.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::model {

struct VectorSelector {
    enum class Kind { kNone, kAll, kNames };
    Kind kind = Kind::kNone;
    std::vector<std::string> names;

    static VectorSelector all() { return {Kind::kAll, {}}; }
};

/// A point as an answer shows it.
struct Record {
    PointId id;
    std::optional<std::string> payload_json;  // absent when not asked for; "{}" when empty
    std::optional<NamedVectors> vectors;      // absent when not asked for
    /// Value a scroll was ordered by.
    std::optional<std::variant<std::int64_t, double>> order_value;
    std::optional<ShardKey> shard_key = {};  // of a collection with custom sharding
};

struct ScoredPoint {
    PointId id;
    std::uint64_t version = 0;
    float score = 0;  // as the client sees it (search.md §1.4)
    std::optional<std::string> payload_json;
    std::optional<NamedVectors> vectors;
    std::optional<std::variant<std::int64_t, double>> order_value;
    std::optional<ShardKey> shard_key = {};
};

struct SearchParams {
    std::optional<std::uint64_t> hnsw_ef;
    bool exact = false;
    bool indexed_only = false;
    /// Has no effect without quantization; strict mode bounds it.
    std::optional<double> oversampling;
    bool ignore_quantization = false;
    std::optional<bool> rescore;  // absent: as the method does
    /// Statistics of word frequencies come from the points that match; absent: from all.
    std::optional<Filter> idf_corpus;
};

/// Nearest points to a vector, or to a stored point's vector.
struct NearestQuery {
    std::variant<VectorValue, PointId> target;
};

/// Other orders than by distance. Scores are of raw similarities (spec search.md §1.4, §2), best
/// first and as they are, whatever the distance.
struct VectorPair {
    VectorValue positive, negative;
};
/// By the closest example, or by all.
struct ExampleScore {
    std::vector<VectorValue> positive, negative;
    bool sum = false;
};
/// Without a target: context alone.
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
/// Words of the payload field that `using_vector` names, by BM25 (new-in-1.20.md §3).
struct TextScore {
    std::string text;
    float k = 1.2F, b = 0.75F;
};
struct OrderBy {
    JsonPath key;
    bool descending = false;
    std::optional<std::variant<std::int64_t, double>> start_from;
};
/// The same points for the same seed, wherever they are: the ones with the lowest sample_hash().
struct SampleOrder {
    std::uint64_t seed = 0;
};
std::uint64_t sample_hash(std::uint64_t seed, const PointId& id);

using Ranking = std::variant<std::monostate, ExampleScore, ContextScore, FeedbackScore, TextScore,
                             OrderBy, SampleOrder>;

/// One query of one stage, as shards answer it; without `nearest` and `ranking`, points in id order
/// with score 1 and version 0. At most one of both is there. What clients send is a Query
/// (query_tree.hpp).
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
    /// Of all shards that the query covers, for IDF and BM25; absent: the shard uses its own.
    std::optional<TermStatistics> statistics = {};
};

struct ScrollRequest {
    std::optional<PointId> offset;  // inclusive
    std::uint64_t limit = 10;
    bool limit_given = false;  // strict mode does not judge the default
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

/// How often the values of an indexed field occur (spec data.md §3.6).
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
