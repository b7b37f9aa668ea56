// SPDX-License-Identifier: Apache-2.0
#include "shard/crash/shard_model.hpp"

#include <filesystem>

#include <unistd.h>

namespace qdrantd::shard {

namespace {

constexpr std::uint64_t kTags = 5;

using Payload = std::map<std::string, std::string>;

model::DenseVector random_vector(Random& random, std::size_t dimension) {
    model::DenseVector vector(dimension);
    for (auto& x : vector)
        x = static_cast<float>(random.between(-1000, 1000));
    return vector;
}

std::map<std::string, model::DenseVector> random_vectors(Random& random) {
    std::map<std::string, model::DenseVector> vectors;
    const auto kind = random.below(5);
    if (kind != 0) vectors["a"] = random_vector(random, kTestDimension);
    if (kind < 3) vectors["b"] = random_vector(random, 3);
    return vectors;
}

model::NamedVectors named(const std::map<std::string, model::DenseVector>& vectors) {
    model::NamedVectors out;
    for (const auto& [name, vector] : vectors)
        out.push_back({name, vector});
    return out;
}

Payload random_payload(Random& random) {
    Payload payload;
    payload["n"] = fmt::format("{}", random.below(1'000'000));
    if (random.chance(0.8)) payload["tag"] = fmt::format(R"("t{}")", random.below(kTags));
    const auto size = random.chance(0.1) ? random.below(3000) : random.below(40);
    if (random.chance(0.7)) payload["s"] = fmt::format(R"("{}")", std::string(size, 'p'));
    return payload;
}

model::Payload as_json(const Payload& payload) {
    std::string out = "{";
    for (const auto& [key, value] : payload)
        out += fmt::format(R"({}"{}":{})", out.size() > 1 ? "," : "", key, value);
    return model::Payload::trusted(out + "}");
}

/// Parses a flat JSON object whose values are numbers and strings without escapes.
Payload parse(std::string_view json) {
    Payload payload;
    std::size_t at = 1;
    while (at + 1 < json.size()) {
        const auto key_end = json.find('"', at + 1);
        const auto value = key_end + 2;
        const auto end =
            json[value] == '"' ? json.find('"', value + 1) + 1 : json.find_first_of(",}", value);
        payload.emplace(json.substr(at + 1, key_end - at - 1), json.substr(value, end - value));
        at = end + 1;
    }
    return payload;
}

std::string tag_of(const ShardModel::Value& value) {
    const auto found = value.payload.find("tag");
    return found == value.payload.end() ? "" : found->second;
}

model::JsonPath path(const char* name) { return model::JsonPath::parse(name).value(); }

model::Filter with_tag(std::uint64_t tag) {
    model::Filter filter;
    filter.must.emplace_back(model::FieldCondition{
        path("tag"), model::Match(model::MatchValue{fmt::format("t{}", tag)})});
    return filter;
}

std::vector<model::PointId> ids_with_tag(const ShardModel::State& state, std::uint64_t tag) {
    std::vector<model::PointId> ids;
    for (const auto& [id, value] : state) {
        if (tag_of(value) == fmt::format(R"("t{}")", tag)) ids.push_back(id);
    }
    return ids;
}

}  // namespace

void configure_for_model(ShardOptions& options, bool on_disk) {
    model::VectorParams a;
    a.size = kTestDimension;
    a.distance = model::Distance::kDot;
    a.on_disk = on_disk;
    model::VectorParams b;
    b.size = 3;
    b.distance = model::Distance::kEuclid;
    options.config.params.vectors.single = false;
    options.config.params.vectors.by_name = {{"a", a}, {"b", b}};
    model::FieldSchema keyword;
    model::FieldSchema integer;
    integer.type = model::FieldType::kInteger;
    options.schema = {{path("tag"), keyword}, {path("n"), integer}};
}

std::string fast_directory(const std::string& name) {
    std::error_code error;
    const auto space = std::filesystem::space("/dev/shm", error);
    const bool has_space = !error && space.available > (1UL << 30);
    return fmt::format("{}/qdrantd_{}_{}", has_space ? "/dev/shm" : ::testing::TempDir(), name,
                       ::getpid());
}

std::vector<model::PointId> ShardModel::some_ids(Random& random, const State& state) const {
    std::vector<model::PointId> ids;
    for (const auto& [id, value] : state) {
        if (random.chance(0.1)) ids.push_back(id);
    }
    return ids;
}

model::UpdateOperation ShardModel::put(Random& random, State& state) const {
    model::UpsertPoints operation;
    const auto count = 1 + random.below(8);
    for (std::uint64_t i = 0; i < count; ++i) {
        const model::PointId id(1 + random.below(points_));
        const Value value{random_vectors(random), random_payload(random)};
        operation.points.push_back({id, named(value.vectors), as_json(value.payload)});
        state[id] = value;
    }
    return operation;
}

model::UpdateOperation ShardModel::change_vectors(Random& random, State& state,
                                                  const std::vector<model::PointId>& ids) {
    if (random.chance(0.3)) {
        const std::string name = random.chance(0.5) ? "a" : "b";
        for (const auto& id : ids)
            state[id].vectors.erase(name);
        return model::DeleteVectors{{name}, ids, std::nullopt};
    }
    model::UpdateVectors operation;
    for (const auto& id : ids) {
        const auto changed = random_vectors(random);
        operation.points.push_back({id, named(changed)});
        for (const auto& [name, vector] : changed)
            state[id].vectors[name] = vector;
    }
    return operation;
}

/// In half of the cases, a filter selects the points instead of `ids`.
model::UpdateOperation ShardModel::change_payload(Random& random, State& state,
                                                  const std::vector<model::PointId>& ids) {
    const auto tag = random.below(kTags);
    const bool by_filter = random.chance(0.5);
    const auto chosen = by_filter ? ids_with_tag(state, tag) : ids;
    const model::PointSelector selector =
        by_filter ? model::PointSelector(with_tag(tag)) : model::PointSelector(ids);
    switch (random.below(5)) {
        case 0: {
            const auto payload = random_payload(random);
            for (const auto& id : chosen)
                state[id].payload = payload;
            return model::OverwritePayload{as_json(payload), selector};
        }
        case 1: {
            for (const auto& id : chosen)
                state[id].payload.clear();
            return model::ClearPayload{selector};
        }
        case 2: {
            const std::string key = random.chance(0.5) ? "s" : "tag";
            for (const auto& id : chosen)
                state[id].payload.erase(key);
            return model::DeletePayload{{path(key.c_str())}, selector};
        }
        case 3: {
            for (const auto& id : chosen)
                state.erase(id);
            return model::DeletePoints{selector};
        }
        default: {
            const auto payload = random_payload(random);
            for (const auto& id : chosen) {
                for (const auto& [key, value] : payload)
                    state[id].payload[key] = value;
            }
            return model::SetPayload{as_json(payload), selector, std::nullopt};
        }
    }
}

model::UpdateOperation ShardModel::next(Random& random) {
    states_.push_back(states_.back());
    auto& state = states_.back();
    const auto ids = some_ids(random, state);
    if (ids.empty() || random.chance(0.5)) return put(random, state);
    if (random.chance(0.3)) return change_vectors(random, state, ids);
    return change_payload(random, state, ids);
}

Result<ShardModel::State> ShardModel::of(const Shard& shard) {
    QD_ASSIGN(const auto points, all_points(shard));
    State state;
    for (const auto& [id, record] : points) {
        Value value;
        for (const auto& vector : *record.vectors)
            value.vectors[vector.name] = std::get<model::DenseVector>(vector.value);
        value.payload = parse(*record.payload_json);
        state[id] = std::move(value);
    }
    // Counting and payload indexes use other code paths than scrolling, so check them too.
    QD_ASSIGN(const auto count, shard.count({}, Deadline::never()));
    if (count != state.size()) {
        return Error{ErrorCode::kInternal,
                     fmt::format("count says {}, scrolling shows {}", count, state.size())};
    }
    for (std::uint64_t tag = 0; tag < kTags; ++tag) {
        QD_ASSIGN(const auto tagged, shard.count({with_tag(tag), true}, Deadline::never()));
        const auto actual = ids_with_tag(state, tag).size();
        if (tagged != actual) {
            return Error{ErrorCode::kInternal,
                         fmt::format("tag t{} counts {}, scrolling shows {}", tag, tagged, actual)};
        }
    }
    return state;
}

std::string ShardModel::difference(const State& expected, const State& found) {
    for (const auto& [id, value] : expected) {
        const auto same = found.find(id);
        if (same == found.end()) return fmt::format("point {} is missing", id.to_string());
        if (same->second.vectors != value.vectors) {
            return fmt::format("point {} has different vectors", id.to_string());
        }
        if (same->second.payload != value.payload) {
            return fmt::format("point {} has payload {} instead of {}", id.to_string(),
                               as_json(same->second.payload).json(), as_json(value.payload).json());
        }
    }
    for (const auto& [id, value] : found) {
        if (!expected.contains(id)) return fmt::format("point {} should be gone", id.to_string());
    }
    return "";
}

std::string ShardModel::history(const State& expected, const State& found) const {
    std::string out;
    for (const auto& [id, value] : expected) {
        const auto actual = found.find(id);
        if (actual != found.end() && actual->second == value) continue;
        out += fmt::format("point {} matches the state after operations", id.to_string());
        for (std::size_t i = 0; i < states_.size(); ++i) {
            const auto then = states_[i].find(id);
            const bool same = actual == found.end()
                                  ? then == states_[i].end()
                                  : then != states_[i].end() && then->second == actual->second;
            if (same) out += fmt::format(" {}", i);
        }
        out += "; ";
    }
    return out;
}

}  // namespace qdrantd::shard
