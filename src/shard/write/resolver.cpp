// SPDX-License-Identifier: Apache-2.0
#include "shard/write/resolver.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_map>
#include <unordered_set>

#include <fmt/core.h>

#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "shard/write/prepared_vectors.hpp"

namespace qdrantd::shard {

namespace {

using PayloadChange = segment::PatchPayload::Kind;

/// As in Qdrant, listed ids are processed in chunks of this size, and a missing point ends the
/// operation after its chunk.
constexpr std::size_t kChunkIds = 32;

Error no_such_point(const model::PointId& id) {
    return {ErrorCode::kNotFound, fmt::format("No point with id {} found", id.to_string())};
}

struct FilterOf {
    static const model::Filter* of(const std::optional<model::Filter>& filter) {
        return filter ? &*filter : nullptr;
    }
    auto operator()(const model::UpsertPoints& op) const { return of(op.update_filter); }
    auto operator()(const model::UpdateVectors& op) const { return of(op.update_filter); }
    auto operator()(const model::DeleteVectors& op) const { return of(op.filter); }
    auto operator()(const auto& op) const { return std::get_if<model::Filter>(&op.selector); }
};

/// Leaves the last point of each id, at the position of the first.
void remove_repeated_ids(std::vector<const model::Point*>& points) {
    const auto out_of_order = [](const auto* a, const auto* b) { return a->id >= b->id; };
    if (std::adjacent_find(points.begin(), points.end(), out_of_order) == points.end()) return;
    std::vector<std::size_t> order(points.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::stable_sort(order.begin(), order.end(),
                     [&](std::size_t a, std::size_t b) { return points[a]->id < points[b]->id; });
    for (auto i = order.size() - 1; i > 0; --i) {
        auto& earlier = points[order[i - 1]];
        if (earlier->id == points[order[i]]->id) earlier = std::exchange(points[order[i]], nullptr);
    }
    std::erase(points, nullptr);
}

/// `bytes` is the size of the points in memory, which exceeds that of their encoding.
replication::Mutation encode_upsert(const model::CollectionParams& params,
                                    const std::vector<const model::Point*>& points,
                                    std::size_t bytes) {
    auto out = std::make_shared<std::string>();
    out->reserve(bytes);
    segment::PutPointsEncoder encoder(points.size(), *out);
    model::VectorValue scratch;
    for (const auto* point : points) {
        encoder.begin_point(point->id, point->vectors.size());
        for (const auto& vector : point->vectors)
            encoder.add_vector(model::stored_name(params, vector.name),
                               prepare_vector(params, vector, scratch));
        encoder.end_point(point->payload);
    }
    return out;
}

/// Overlays the `sent` vectors on the `stored` ones, by name.
void overlay(const model::CollectionParams& params, model::NamedVectors& stored,
             const model::NamedVectors& sent) {
    model::VectorValue scratch;
    for (const auto& vector : sent) {
        const auto name = model::stored_name(params, vector.name);
        auto same = std::find_if(stored.begin(), stored.end(),
                                 [&](const auto& old) { return old.name == name; });
        if (same == stored.end()) same = stored.insert(same, {name, {}});
        same->value = prepare_vector(params, vector, scratch);
    }
}

}  // namespace

const model::Filter* Resolution::filter() const { return std::visit(FilterOf{}, operation()); }

bool Resolution::depends_on_state() const {
    if (needs_published_state()) return true;
    if (const auto* upsert = std::get_if<model::UpsertPoints>(&operation()))
        return upsert->mode != model::UpdateMode::kUpsert;
    return !std::holds_alternative<model::DeletePoints>(operation());
}

/// Conditions see the stored points, not earlier points of the same request.
Status Resolution::start(const model::UpsertPoints& upsert) {
    listed_ = upsert.points.size();
    if (!depends_on_state()) return {};
    for (const auto& point : upsert.points) {
        const bool exists = state_->exists(point.id);
        bool passes = upsert.mode !=
                      (exists ? model::UpdateMode::kInsertOnly : model::UpdateMode::kUpdateOnly);
        if (passes && exists && upsert.update_filter) {
            QD_ASSIGN(passes, state_->matches(point.id, *upsert.update_filter));
        }
        skipped_.push_back(!passes);
    }
    return {};
}

Status Resolution::start(const model::UpdateVectors& update) {
    listed_ = update.points.size();
    if (!update.update_filter) return {};
    for (const auto& point : update.points) {
        bool passes = true;
        if (state_->exists(point.id)) {
            QD_ASSIGN(passes, state_->matches(point.id, *update.update_filter));
        }
        skipped_.push_back(!passes);
    }
    return {};
}

Status Resolution::start(const model::DeleteVectors& remove) {
    for (const auto& name : remove.names) {
        if (params_->vectors.by_name.contains(name) || params_->sparse_vectors.contains(name))
            continue;
        client_error_ = no_such_vector(name);
        return {};
    }
    return remove.ids ? select(*remove.ids) : select({});
}

template <typename Operation>
Status Resolution::start(const Operation& operation) {
    const auto* ids = std::get_if<std::vector<model::PointId>>(&operation.selector);
    return ids != nullptr ? select(*ids) : select({});
}

Status Resolution::select(std::span<const model::PointId> ids) {
    listed_ids_ = ids;
    listed_ = ids.size();
    if (const auto* selector = filter()) {
        QD_ASSIGN(matches_, state_->matching(*selector));
        advance();
    }
    return {};
}

bool Resolution::has_listed_points() const {
    return at_ < listed_ && !(client_error_ && at_ % kChunkIds == 0);
}

std::optional<model::PointId> Resolution::peek() {
    if (next_match_) return next_match_;
    for (; has_listed_points(); ++at_) {
        const auto& id = listed_ids_[at_];
        if (state_ == nullptr || state_->exists(id)) return id;
        if (!client_error_ && !std::holds_alternative<model::DeletePoints>(operation()))
            client_error_ = no_such_point(id);
    }
    return std::nullopt;
}

void Resolution::advance() {
    if (!matches_) {
        ++at_;
        return;
    }
    next_match_ = matches_();
    // The cursor keeps a segment open.
    if (!next_match_) matches_ = PointCursor();
}

bool Resolution::accept(const model::NamedVectors& vectors) {
    auto checked = check_client_vectors(*params_, vectors);
    if (checked.ok()) return true;
    client_error_ = std::move(checked).error();
    at_ = listed_;
    return false;
}

/// The size includes the payload, because that is rewritten to the point's new slot.
Result<std::size_t> Resolution::rewritten_bytes(const model::PointVectors& point) const {
    QD_ASSIGN(const auto payload, state_->payload_bytes(point.id));
    return sizeof(point) + vectors_bytes(point.vectors) + payload;
}

Resolution::Next Resolution::resolve(const model::UpsertPoints& upsert) {
    std::vector<const model::Point*> points;
    std::size_t bytes = 0;
    for (; has_listed_points(); ++at_) {
        const auto& point = upsert.points[at_];
        const auto size =
            sizeof(point) + vectors_bytes(point.vectors) + point.payload.json().size();
        if ((!points.empty() && bytes + size > limits_.bytes) || !accept(point.vectors)) break;
        if (!skipped_.empty() && skipped_[at_]) continue;
        bytes += size;
        points.push_back(&point);
    }
    remove_repeated_ids(points);
    return points.empty() ? nullptr : encode_upsert(*params_, points, bytes);
}

Resolution::Next Resolution::resolve(const model::DeletePoints& /*remove*/) {
    segment::RemovePoints mutation;
    std::unordered_set<model::PointId> seen;
    for (; mutation.ids.size() < limits_.removals; advance()) {
        const auto id = peek();
        if (!id) break;
        if (seen.insert(*id).second) mutation.ids.push_back(*id);
    }
    return mutation.ids.empty() ? nullptr : encode_shared(std::move(mutation));
}

Resolution::Next Resolution::resolve(const model::UpdateVectors& update) {
    segment::PutVectors put;
    std::unordered_map<model::PointId, std::size_t> index_by_id;
    std::size_t bytes = 0;
    for (; has_listed_points() && put.points.size() < limits_.points && bytes < limits_.bytes;
         ++at_) {
        const auto& sent = update.points[at_];
        if (!accept(sent.vectors)) break;
        if (!state_->exists(sent.id)) {
            if (!client_error_) client_error_ = no_such_point(sent.id);
            continue;
        }
        if (!skipped_.empty() && skipped_[at_]) continue;
        const auto [entry, is_new] = index_by_id.try_emplace(sent.id, put.points.size());
        if (is_new) {
            QD_ASSIGN(auto stored, state_->vectors_of(sent.id));
            put.points.push_back({sent.id, std::move(stored)});
            QD_ASSIGN(const auto size, rewritten_bytes(put.points.back()));
            bytes += size;
        }
        overlay(*params_, put.points[entry->second].vectors, sent.vectors);
    }
    return put.points.empty() ? nullptr : encode_shared(std::move(put));
}

Resolution::Next Resolution::resolve(const model::DeleteVectors& remove) {
    const auto is_removed = [&](const model::NamedVector& vector) {
        return std::any_of(remove.names.begin(), remove.names.end(), [&](const auto& name) {
            return model::stored_name(*params_, name) == vector.name;
        });
    };
    segment::PutVectors put;
    std::unordered_set<model::PointId> seen;
    std::size_t bytes = 0;
    // A point that was in an earlier mutation has none of these vectors left.
    for (; put.points.size() < limits_.points && bytes < limits_.bytes; advance()) {
        const auto id = peek();
        if (!id) break;
        if (seen.contains(*id)) continue;
        QD_ASSIGN(auto vectors, state_->vectors_of(*id));
        if (std::erase_if(vectors, is_removed) == 0) continue;
        seen.insert(*id);
        put.points.push_back({*id, std::move(vectors)});
        QD_ASSIGN(const auto size, rewritten_bytes(put.points.back()));
        bytes += size;
    }
    return put.points.empty() ? nullptr : encode_shared(std::move(put));
}

Resolution::Next Resolution::resolve(const model::SetPayload& set) {
    if (set.key) return resolve_patch({PayloadChange::kMergeAt, {}, set.payload, {*set.key}});
    return resolve_patch({PayloadChange::kMerge, {}, set.payload, {}});
}

Resolution::Next Resolution::resolve(const model::OverwritePayload& overwrite) {
    return resolve_patch({PayloadChange::kOverwrite, {}, overwrite.payload, {}});
}

Resolution::Next Resolution::resolve(const model::DeletePayload& remove) {
    return resolve_patch({PayloadChange::kRemoveKeys, {}, {}, remove.keys});
}

Resolution::Next Resolution::resolve(const model::ClearPayload& /*clear*/) {
    return resolve_patch({PayloadChange::kClear, {}, {}, {}});
}

Resolution::Next Resolution::resolve_patch(segment::PatchPayload patch) {
    std::unordered_set<model::PointId> seen;
    std::size_t bytes = 0;
    for (; patch.ids.size() < limits_.points; advance()) {
        const auto id = peek();
        if (!id) break;
        if (!seen.insert(*id).second) continue;
        QD_ASSIGN(const auto old, state_->payload_bytes(*id));
        bytes += old + patch.payload.json().size();
        if (!patch.ids.empty() && bytes > limits_.bytes) break;
        patch.ids.push_back(*id);
    }
    return patch.ids.empty() ? nullptr : encode_shared(std::move(patch));
}

Result<replication::Mutation> Resolution::next(const SharedParams& params,
                                               const PointsState* state) {
    if (finished()) return replication::Mutation();
    state_ = state;
    if (!params_) {
        params_ = params;
        QD_TRY(std::visit([this](const auto& op) { return this->start(op); }, operation()));
    }
    return std::visit([this](const auto& op) { return this->resolve(op); }, operation());
}

}  // namespace qdrantd::shard
