// SPDX-License-Identifier: Apache-2.0
#include "collection/write/multi_key_write.hpp"

#include <algorithm>
#include <unordered_set>

#include <fmt/core.h>

#include <qdrantd/collection/query_merge.hpp>

namespace qdrantd::collection {

namespace {

/// As in Qdrant, a shard continues past a missing point until the end of a chunk of this size.
constexpr std::size_t kChunkPoints = 32;

/// Unlike a list of ids, a filter skips points that do not exist.
model::Filter has_id_filter(std::vector<model::PointId> ids) {
    std::sort(ids.begin(), ids.end());
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return {.must = {model::HasIdCondition{std::move(ids)}},
            .should = {},
            .must_not = {},
            .min_should = {}};
}

struct Splitter {
    PointUpdateSteps operator()(model::UpsertPoints& /*operation*/) const { return {}; }
    PointUpdateSteps operator()(model::DeletePoints& /*operation*/) const { return {}; }
    PointUpdateSteps operator()(model::UpdateVectors& operation) const {
        PointUpdateSteps work;
        auto& points = operation.points;
        for (std::size_t begin = 0; begin < points.size(); begin += kChunkPoints) {
            model::UpdateVectors step{{}, operation.update_filter};
            for (auto i = begin; i < std::min(points.size(), begin + kChunkPoints); ++i) {
                work.ids.push_back(points[i].id);
                step.points.push_back(std::move(points[i]));
            }
            work.steps.emplace_back(std::move(step));
        }
        return work;
    }
    PointUpdateSteps operator()(model::DeleteVectors& operation) const {
        if (!operation.ids) return {};
        PointUpdateSteps work;
        work.ids = *operation.ids;
        auto filter = has_id_filter(*std::move(operation.ids));
        if (operation.filter) {
            const auto as_condition = [](model::Filter part) {
                return model::SubFilter{std::make_shared<const model::Filter>(std::move(part))};
            };
            model::Filter combined;
            combined.should = {as_condition(std::move(filter)),
                               as_condition(*std::move(operation.filter))};
            filter = std::move(combined);
        }
        work.steps.emplace_back(
            model::DeleteVectors{std::move(operation.names), std::nullopt, std::move(filter)});
        return work;
    }
    PointUpdateSteps operator()(auto& operation) const {
        const auto* ids = std::get_if<std::vector<model::PointId>>(&operation.selector);
        if (ids == nullptr) return {};
        PointUpdateSteps work;
        work.ids = *ids;
        operation.selector = has_id_filter(work.ids);
        work.steps.emplace_back(std::move(operation));
        return work;
    }
};

}  // namespace

PointUpdateSteps split_point_update(model::UpdateOperation& operation) {
    return std::visit(Splitter{}, operation);
}

void MultiKeyWrite::start(Options options, Reply<model::UpdateResult> reply) {
    const std::shared_ptr<MultiKeyWrite> write(
        new MultiKeyWrite(std::move(options), std::move(reply)));
    write->run_step();
}

void MultiKeyWrite::run_step() {
    options_.write(std::move(options_.work.steps[next_++]),
                   [self = shared_from_this()](Result<model::UpdateResult> result) {
                       if (result.ok()) {
                           self->done_.push_back(*result);
                       } else if (result.error().code != ErrorCode::kNotFound) {
                           return self->reply_(std::move(result));
                       }
                       self->continue_on_executor();
                   });
}

void MultiKeyWrite::continue_on_executor() {
    if (next_ == options_.work.steps.size()) return verify_points_exist();
    // Posting avoids deep recursion when replies are synchronous.
    auto posted = options_.executor->post([self = shared_from_this()] { self->run_step(); });
    if (!posted.ok()) reply_(std::move(posted).error());
}

void MultiKeyWrite::verify_points_exist() {
    auto result = merge_results(done_);
    if (!options_.wait || result.status == model::UpdateStatus::kWaitTimeout) return reply_(result);
    result.status = model::UpdateStatus::kCompleted;
    options_.retrieve(
        {options_.work.ids, model::PayloadSelector::none(), {}},
        [self = shared_from_this(), result](Result<std::vector<model::Record>> found) {
            // The write has succeeded, so a failed check does not fail it.
            if (!found.ok()) return self->reply_(result);
            std::unordered_set<model::PointId> existing;
            for (const auto& record : *found)
                existing.insert(record.id);
            for (const auto& id : self->options_.work.ids) {
                if (existing.contains(id)) continue;
                return self->reply_(
                    Error{ErrorCode::kNotFound,
                          fmt::format("No point with id {} found", id.to_string())});
            }
            self->reply_(result);
        });
}

}  // namespace qdrantd::collection
