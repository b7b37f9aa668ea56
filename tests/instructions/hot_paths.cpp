// SPDX-License-Identifier: Apache-2.0
// Runs the hot paths of typical requests on fixed data in one thread, so that count_instructions.py
// can count their instructions. It prints the name of each path, in the order of the calls to
// counted_path(). The only argument is a directory for temporary files.
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/segment/segment.hpp>
#include <qdrantd/storage/memory_store.hpp>

#include "api/rest/codec/point/decode_points.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/handlers/routes.hpp"

/// The profiler separates the counts by the name of this function.
extern "C" __attribute__((noinline)) void counted_path(const std::function<void()>& path) {
    path();
}

namespace qdrantd {
namespace {

constexpr std::uint32_t kDimension = 384;
constexpr std::uint64_t kPoints = 4000;
constexpr std::uint64_t kInsertedPoints = 100;
constexpr std::uint64_t kBulkBuildPoints = 12'300;
constexpr std::size_t kQueries = 20;
constexpr std::size_t kTerms = 30;

void require(bool condition) {
    if (!condition) std::abort();
}

template <typename T>
T value_of(Result<T> result) {
    require(result.ok());
    return std::move(result).value();
}

model::JsonPath number_path() { return value_of(model::JsonPath::parse("n")); }

class HotPaths {
  public:
    explicit HotPaths(const std::string& directory) : store_(5) {
        model::CollectionConfig config;
        config.params.vectors.by_name["dense"].size = kDimension;
        config.params.sparse_vectors["sparse"] = {};
        config.hnsw.full_scan_threshold = 0;
        config.optimizers.indexing_threshold = 1;
        segment_ = value_of(segment::Segment::create(
            {directory, 1, &store_, config, {{number_path(), {model::FieldType::kInteger}}}}));
    }

    void count() {
        put(kPoints);
        index_all();
        put(kInsertedPoints);
        run(
            "insertion into the graph", [this] { index_all(); }, false);
        for (std::size_t i = 0; i < kQueries; ++i) {
            dense_.emplace_back(dense());
            sparse_.emplace_back(sparse());
        }
        model::QueryRequest request;
        request.limit = 10;
        request.params.hnsw_ef = 10;  // a larger ef would cost more than scanning so few points
        run("quantized graph search", [&] { search(request, "dense", dense_); });
        request.params.exact = true;
        run("exact scan", [&] { search(request, "dense", dense_); });
        request.params.exact = false;
        run("sparse search", [&] { search(request, "sparse", sparse_); });
        model::Range range;
        range.lt = kPoints / 10.0;
        request.filter.emplace().must.emplace_back(model::FieldCondition{number_path(), range});
        run("filtered scan", [&] { search(request, "dense", dense_); });
        count_json();
        put(kBulkBuildPoints);
        run(
            "bulk graph build", [this] { index_all(); }, false);
        request.filter.reset();
        run("sparse search by bounds", [&] { search(request, "sparse", sparse_); });
    }

  private:
    static void run(const char* name, const std::function<void()>& path, bool warm_up = true) {
        if (warm_up) path();
        fmt::print("{}\n", name);
        counted_path(path);
    }

    model::DenseVector dense() {
        Random centre(random_.below(50));
        model::DenseVector vector(kDimension);
        for (auto& value : vector)
            value = static_cast<float>(centre.unit() - 0.5 + 0.5 * (random_.unit() - 0.5));
        model::normalize(vector);
        return vector;
    }
    model::SparseVector sparse() {
        model::SparseVector vector;
        std::uint32_t term = 0;
        for (std::size_t i = 0; i < kTerms; ++i) {
            term += 1 + static_cast<std::uint32_t>(random_.below(20));
            vector.indices.push_back(term);
            vector.values.push_back(static_cast<float>(0.1 + random_.unit()));
        }
        return vector;
    }
    void put(std::uint64_t count) {
        segment::PutPoints put;
        for (; count > 0; --count) {
            put.points.push_back({model::PointId(points_),
                                  {{"dense", dense()}, {"sparse", sparse()}},
                                  model::Payload::trusted(fmt::format(R"({{"n":{}}})", points_))});
            ++points_;
        }
        storage::WriteBatch batch;
        require(segment_->stage(OpSeq(++seq_), put, batch).ok());
        require(store_.write(batch, storage::Sync::kNoSync).ok());
        segment_->publish(OpSeq(seq_));
    }
    void index_all() {
        while (segment_->index_some(1000) > 0) {
        }
    }
    void search(model::QueryRequest& request, const char* name,
                const std::vector<model::VectorValue>& queries) {
        request.using_vector = name;
        for (const auto& query : queries) {
            request.nearest = model::NearestQuery{query};
            require(value_of(segment_->query(request, Deadline::never())).size() == request.limit);
        }
    }

    void count_json() {
        std::string body = R"({"points":[)";
        for (int i = 0; i < 100; ++i) {
            body += fmt::format(R"({}{{"id":{},"vector":)", i == 0 ? "" : ",", i);
            model::JsonWriter vector;
            vector.floats(dense());
            body += vector.text();
            body += fmt::format(R"(,"payload":{{"title":"number {}","tags":["a","b"]}}}})", i);
        }
        body += "]}";
        rest::JsonParser parser;
        run("JSON of an upsert", [&] {
            rest::Request request;
            request.parser = &parser;
            request.body.reserve(body.size() + rest::kJsonPadding);
            request.body = body;
            require(rest::decode_body(request, rest::decode_upsert).ok());
        });
        std::vector<model::ScoredPoint> hits(100);
        for (std::size_t i = 0; i < hits.size(); ++i) {
            hits[i].id = model::PointId(i * 7919);
            hits[i].score = 0.01F * static_cast<float>(i);
            hits[i].payload_json = R"({"title":"some title","price":17.5,"tags":["a","b"]})";
            hits[i].vectors = model::NamedVectors{{"", dense()}};
        }
        run("JSON of a response", [&] {
            model::JsonWriter out;
            rest::append_scored_points(out, hits);
            require(!out.text().empty());
        });
    }

    storage::MemoryStore store_;
    std::unique_ptr<segment::Segment> segment_;
    Random random_{42};
    std::uint64_t points_ = 0;
    std::uint64_t seq_ = 0;
    std::vector<model::VectorValue> dense_;
    std::vector<model::VectorValue> sparse_;
};

}  // namespace
}  // namespace qdrantd

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    qdrantd::HotPaths(argv[1]).count();
    return 0;
}
