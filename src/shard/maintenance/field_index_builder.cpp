// SPDX-License-Identifier: Apache-2.0
#include "shard/maintenance/field_index_builder.hpp"

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>

namespace qdrantd::shard {

namespace {

constexpr Duration kBuildRetryDelay = std::chrono::milliseconds(100);

}  // namespace

void FieldIndexBuilder::opened(const Fields& fields) {
    std::unique_lock lock(mutex_);
    built_.clear();
    for (const auto& [path, schema] : fields)
        built_[path] = {schema, std::nullopt};
    work_if_needed(std::move(lock));
}

void FieldIndexBuilder::set_desired(Fields fields) {
    std::unique_lock lock(mutex_);
    wanted_ = std::move(fields);
    work_if_needed(std::move(lock));
}

void FieldIndexBuilder::work_if_needed(std::unique_lock<std::mutex> lock) {
    if (stopped_ || working_ || (waiting_.empty() && !next_step())) return;
    working_ = true;
    lock.unlock();
    start_worker();
}

void FieldIndexBuilder::when_built(const model::JsonPath& path, const model::FieldSchema& schema,
                              Reply<OpSeq> reply) {
    std::unique_lock lock(mutex_);
    if (stopped_) {
        lock.unlock();
        reply(Error{ErrorCode::kUnavailable, "the shard is stopping"});
        return;
    }
    const auto known = built_.find(path);
    if (known != built_.end() && known->second.failure) built_.erase(known);
    waiting_.push_back({path, schema, std::move(reply)});
    work_if_needed(std::move(lock));
}

std::map<model::JsonPath, std::string> FieldIndexBuilder::failures() const {
    const std::lock_guard lock(mutex_);
    std::map<model::JsonPath, std::string> reasons;
    for (const auto& [path, built] : built_) {
        if (built.failure && wanted(path, built.schema)) reasons[path] = built.failure->message;
    }
    return reasons;
}

bool FieldIndexBuilder::idle() const {
    const std::lock_guard lock(mutex_);
    return !working_ && waiting_.empty();
}

void FieldIndexBuilder::stop() {
    std::vector<Waiting> waiting;
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
        waiting.swap(waiting_);
    }
    for (auto& one : waiting)
        one.reply(Error{ErrorCode::kUnavailable, "the shard is stopping"});
}

void FieldIndexBuilder::start_worker() {
    if (options_.background->post([this] { work(); }).ok()) return;
    // after() tries until there is room.
    options_.background->after(kBuildRetryDelay, [this] { work(); });
}

void FieldIndexBuilder::work() {
    auto data = options_.data();
    std::optional<Step> step;
    Responses answers;
    {
        const std::lock_guard lock(mutex_);
        if (data) {
            applied_ = data->applied().seq;
            answers = take_completed();
            step = next_step();
        } else {
            // opened() goes on when the shard recovers.
            for (auto& one : waiting_) {
                answers.emplace_back(std::move(one.reply),
                                     Error{ErrorCode::kUnavailable, "the shard is closed"});
            }
            waiting_.clear();
        }
        if (!step) working_ = false;
    }
    send_responses(std::move(answers));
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
            log_error("shard", "field_index_failed", "path={} error={:?}", step->path.to_string(),
                      describe(done.error()));
        }
    }
    // Let go before the next step, so that a failed shard can be closed.
    data.reset();
    start_worker();
}

std::optional<FieldIndexBuilder::Step> FieldIndexBuilder::next_step() const {
    for (const auto& [path, built] : built_) {
        if (!wanted(path, built.schema)) return Step{path, std::nullopt};
    }
    for (const auto& [path, schema] : wanted_) {
        if (!built_.contains(path)) return Step{path, schema};
    }
    return std::nullopt;
}

bool FieldIndexBuilder::wanted(const model::JsonPath& path, const model::FieldSchema& schema) const {
    const auto found = wanted_.find(path);
    return found != wanted_.end() && found->second == schema;
}

Status FieldIndexBuilder::build(ShardData& data, const Step& step) {
    const auto cancelled = [this, &step] {
        if (options_.background->stopping()) return true;
        const std::lock_guard lock(mutex_);
        return !wanted(step.path, *step.schema);
    };
    // A segment rebuilt meanwhile may have taken over without the change.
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
    Responses answers;
    std::erase_if(waiting_, [&](Waiting& one) {
        Result<OpSeq> answer = applied_;
        if (wanted(one.path, one.schema)) {
            const auto known = built_.find(one.path);
            if (known == built_.end() || known->second.schema != one.schema) return false;
            if (known->second.failure) answer = *known->second.failure;
        }
        answers.emplace_back(std::move(one.reply), std::move(answer));
        return true;
    });
    return answers;
}

void FieldIndexBuilder::send_responses(Responses answers) {
    for (auto& [reply, answer] : answers)
        reply(std::move(answer));
}

}  // namespace qdrantd::shard
