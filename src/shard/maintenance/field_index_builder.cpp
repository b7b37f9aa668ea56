// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/field_index_builder.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

namespace qdrantd::shard {

void FieldIndexBuilder::opened(const Fields& fields) {
    std::unique_lock lock(mutex_);
    built_.clear();
    for (const auto& [path, schema] : fields)
        built_[path] = {schema, std::nullopt};
    work_if_needed(std::move(lock));
}

void FieldIndexBuilder::set_desired(Fields fields) {
    std::unique_lock lock(mutex_);
    desired_ = std::move(fields);
    work_if_needed(std::move(lock));
}

void FieldIndexBuilder::work_if_needed(std::unique_lock<std::mutex> lock) {
    if (stopped_ || working_ || (waiting_.empty() && !next_step())) return;
    working_ = true;
    lock.unlock();
    tasks_.post_or_retry([this] { work(); });
}

void FieldIndexBuilder::when_built(const model::JsonPath& path, const model::FieldSchema& schema,
                                   Reply<OpSeq> reply) {
    std::unique_lock lock(mutex_);
    if (stopped_) {
        lock.unlock();
        reply(shard_.name().unavailable("is stopping"));
        return;
    }
    const auto existing = built_.find(path);
    if (existing != built_.end() && existing->second.failure) built_.erase(existing);
    waiting_.push_back({path, schema, std::move(reply)});
    work_if_needed(std::move(lock));
}

std::map<model::JsonPath, std::string> FieldIndexBuilder::failures() const {
    const std::lock_guard lock(mutex_);
    std::map<model::JsonPath, std::string> reasons;
    for (const auto& [path, built] : built_) {
        if (built.failure && is_desired(path, built.schema)) reasons[path] = built.failure->message;
    }
    return reasons;
}

bool FieldIndexBuilder::idle() const {
    const std::lock_guard lock(mutex_);
    return !working_ && waiting_.empty();
}

void FieldIndexBuilder::stop() {
    std::vector<Waiter> waiting;
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
        waiting.swap(waiting_);
    }
    for (auto& waiter : waiting)
        waiter.reply(shard_.name().unavailable("is stopping"));
}

void FieldIndexBuilder::work() {
    auto data = shard_.data();
    std::optional<Step> step;
    Responses responses;
    {
        const std::lock_guard lock(mutex_);
        if (data) {
            applied_ = data->applied().seq;
            responses = take_completed();
            step = next_step();
        } else {
            // opened() resumes the work when the shard recovers.
            for (auto& waiter : waiting_) {
                responses.emplace_back(std::move(waiter.reply),
                                       shard_.name().unavailable("is closed"));
            }
            waiting_.clear();
        }
        if (!step) working_ = false;
    }
    for (auto& [reply, response] : responses)
        reply(std::move(response));
    if (!step) return;

    const auto done = catch_out_of_memory([&] { return build(*data, *step); });
    {
        const std::lock_guard lock(mutex_);
        if (!step->schema) {
            built_.erase(step->path);
        } else if (done.ok()) {
            built_[step->path] = {*step->schema, std::nullopt};
        } else if (done.error().code != ErrorCode::kCancelled) {
            built_[step->path] = {*step->schema, done.error()};
            log_error("shard", "payload_index_failed", "{} path={} error={:?}", data->log_fields(),
                      step->path.to_string(), describe(done.error()));
        }
    }
    // Release the data before the next step, so that a failed shard can be closed.
    data.reset();
    on_changed_();
    tasks_.post_or_retry([this] { work(); });
}

std::optional<FieldIndexBuilder::Step> FieldIndexBuilder::next_step() const {
    for (const auto& [path, built] : built_) {
        if (!is_desired(path, built.schema)) return Step{path, std::nullopt};
    }
    for (const auto& [path, schema] : desired_) {
        if (!built_.contains(path)) return Step{path, schema};
    }
    return std::nullopt;
}

bool FieldIndexBuilder::is_desired(const model::JsonPath& path,
                                   const model::FieldSchema& schema) const {
    const auto found = desired_.find(path);
    return found != desired_.end() && found->second == schema;
}

Status FieldIndexBuilder::build(ShardData& data, const Step& step) {
    const auto cancelled = [this, &step] {
        if (tasks_.stopping()) return true;
        const std::lock_guard lock(mutex_);
        return !is_desired(step.path, *step.schema);
    };
    // A concurrent vacuum may have activated a segment that lacks the change.
    std::shared_ptr<segment::Segment> segment;
    while (segment != data.segment()) {
        segment = data.segment();
        if (!step.schema) {
            segment->delete_field_index(step.path);
        } else {
            QD_TRY(segment->create_field_index(step.path, *step.schema, cancelled));
        }
    }
    return {};
}

FieldIndexBuilder::Responses FieldIndexBuilder::take_completed() {
    Responses responses;
    std::erase_if(waiting_, [&](Waiter& waiter) {
        Result<OpSeq> response = applied_;
        if (is_desired(waiter.path, waiter.schema)) {
            const auto existing = built_.find(waiter.path);
            if (existing == built_.end() || existing->second.schema != waiter.schema) return false;
            if (existing->second.failure) response = *existing->second.failure;
        }
        responses.emplace_back(std::move(waiter.reply), std::move(response));
        return true;
    });
    return responses;
}

}  // namespace qdrantd::shard
