// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/distance_matrix.hpp"

#include <algorithm>
#include <unordered_map>

#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/random.hpp>

namespace qdrantd::cluster {

namespace {

/// Draws a sample and searches the other sampled points for each of its points. The distances are
/// therefore those of an ordinary search, for every kind of vector.
class MatrixRun : public std::enable_shared_from_this<MatrixRun> {
  public:
    MatrixRun(QueryContext context, model::MatrixRequest request,
              Reply<model::DistanceMatrix> reply)
        : context_(std::move(context)), request_(std::move(request)), reply_(std::move(reply)) {}

    void start() {
        model::QueryRequest sample;
        sample.filter = std::move(request_.filter);
        if (!sample.filter) sample.filter.emplace();
        sample.filter->must.emplace_back(model::HasVectorCondition{request_.using_vector});
        sample.ranking = model::SampleOrder{Random::entropy()};
        sample.limit = request_.sample;
        sample.with_vector = {model::VectorSelector::Kind::kNames, {request_.using_vector}};
        context_.target->query(std::move(sample), context_.stage("sample"),
                               [self = shared_from_this()](Result<Hits> points) {
                                   if (!points.ok()) return self->reply_(std::move(points).error());
                                   self->search_neighbours(std::move(*points));
                               });
    }

  private:
    void search_neighbours(Hits points) {
        std::erase_if(points, [this](const auto& point) {
            return !point.vectors ||
                   model::find_vector(*point.vectors, request_.using_vector) == nullptr;
        });
        if (points.size() < 2) return reply_(model::DistanceMatrix());
        std::sort(points.begin(), points.end(), [](const auto& a, const auto& b) {
            return model::point_key(a) < model::point_key(b);
        });
        for (const auto& point : points) {
            matrix_.ids.push_back(point.id);
            sample_[point.shard_key].push_back(point.id);
        }
        points_ = std::move(points);
        const auto self = shared_from_this();
        FanOut<Hits>::run(
            points_.size(),
            [self, options = context_.stage("neighbours")](std::size_t row, Reply<Hits> reply) {
                self->context_.target->query(self->neighbours_of(row), self->others_than(row),
                                             options, std::move(reply));
            },
            [self](Result<std::vector<Hits>> rows) {
                if (!rows.ok()) return self->reply_(std::move(rows).error());
                self->finish(*rows);
            });
    }

    [[nodiscard]] model::QueryRequest neighbours_of(std::size_t row) const {
        const auto* vector = model::find_vector(*points_[row].vectors, request_.using_vector);
        model::QueryRequest search;
        search.nearest = model::NearestQuery{*vector};
        search.using_vector = request_.using_vector;
        search.limit = request_.limit;
        return search;
    }

    [[nodiscard]] collection::PointScope others_than(std::size_t row) const {
        const auto& point = points_[row];
        auto others = sample_;
        auto& ids = others.at(point.shard_key);
        std::erase(ids, point.id);
        if (ids.empty()) others.erase(point.shard_key);
        return {std::move(others), {}};
    }

    void finish(const std::vector<Hits>& rows) {
        std::unordered_map<model::PointKey, std::uint32_t> columns;
        for (std::uint32_t i = 0; i < matrix_.ids.size(); ++i)
            columns.emplace(model::point_key(points_[i]), i);
        for (std::uint32_t row = 0; row < rows.size(); ++row) {
            for (const auto& hit : rows[row])
                matrix_.cells.push_back({row, columns.at(model::point_key(hit)), hit.score});
        }
        reply_(std::move(matrix_));
    }

    const QueryContext context_;
    model::MatrixRequest request_;
    Reply<model::DistanceMatrix> reply_;
    Hits points_;
    model::IdsByShardKey sample_;  // the ids of `points_`
    model::DistanceMatrix matrix_;
};

}  // namespace

void run_matrix(const QueryContext& context, model::MatrixRequest request,
                Reply<model::DistanceMatrix> reply) {
    std::make_shared<MatrixRun>(context, std::move(request), std::move(reply))->start();
}

}  // namespace qdrantd::cluster
