// SPDX-License-Identifier: Apache-2.0
#include "shard/shard_state.hpp"

#include <algorithm>

namespace qdrantd::shard {

ShardState::ShardState(ShardName name, ShardSchema schema)
    : name_(std::move(name)),
      failure_(name_.unavailable("is not open")),
      schema_(std::move(schema)),
      params_(std::make_shared<const model::CollectionParams>(schema_.config.params)) {}

ShardState::Phase ShardState::phase() const {
    const std::lock_guard lock(mutex_);
    return phase_;
}

std::shared_ptr<ShardData> ShardState::data() const {
    const std::lock_guard lock(mutex_);
    return data_;
}

Result<std::shared_ptr<ShardData>> ShardState::open_data() const {
    const std::lock_guard lock(mutex_);
    if (!data_) return failure_;
    return data_;
}

Result<std::shared_ptr<segment::Segment>> ShardState::segment() const {
    const std::lock_guard lock(mutex_);
    if (!data_) return failure_;
    return data_->segment();
}

Error ShardState::failure() const {
    const std::lock_guard lock(mutex_);
    return failure_;
}

std::weak_ptr<storage::KvStore> ShardState::closed_store() const {
    const std::lock_guard lock(mutex_);
    return closed_store_;
}

std::optional<Error> ShardState::write_rejection() const {
    const std::lock_guard lock(mutex_);
    return data_ ? write_rejection_ : std::nullopt;
}

ShardSchema ShardState::schema() const {
    const std::lock_guard lock(mutex_);
    return schema_;
}

std::shared_ptr<const model::CollectionParams> ShardState::params() const {
    const std::lock_guard lock(mutex_);
    return params_;
}

void ShardState::open(const std::shared_ptr<ShardData>& data) {
    const std::lock_guard lock(mutex_);
    // The schema may have changed while the data was being opened.
    data->set_schema(schema_);
    failure_ = name_.unavailable("is being reopened");
    write_rejection_.reset();
    data_ = data;
    phase_ = Phase::kOpen;
}

std::optional<std::shared_ptr<ShardData>> ShardState::close(std::initializer_list<Phase> from,
                                                            Phase to, Error reason) {
    const std::lock_guard lock(mutex_);
    if (std::find(from.begin(), from.end(), phase_) == from.end()) return std::nullopt;
    if (phase_ == Phase::kOpening || phase_ == Phase::kOpen) failure_ = std::move(reason);
    if (data_) closed_store_ = data_->weak_store();
    phase_ = to;
    return std::exchange(data_, nullptr);
}

void ShardState::set_failure_message(std::string message) {
    const std::lock_guard lock(mutex_);
    failure_.message = std::move(message);
}

void ShardState::set_write_rejection(std::optional<Error> rejection) {
    const std::lock_guard lock(mutex_);
    write_rejection_ = std::move(rejection);
}

void ShardState::set_config(const model::CollectionConfig& config) {
    const std::lock_guard lock(mutex_);
    schema_.config = config;
    params_ = std::make_shared<const model::CollectionParams>(config.params);
    if (data_) data_->set_schema(schema_);
}

void ShardState::set_fields(const std::map<model::JsonPath, model::FieldSchema>& fields) {
    const std::lock_guard lock(mutex_);
    schema_.fields = fields;
    if (data_) data_->set_schema(schema_);
}

}  // namespace qdrantd::shard
