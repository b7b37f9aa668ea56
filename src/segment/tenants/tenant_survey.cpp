// SPDX-License-Identifier: Apache-2.0
#include "segment/tenants/tenant_survey.hpp"

#include <algorithm>

#include "segment/columns/dense_column.hpp"

namespace qdrantd::segment {
namespace {

/// Scanning this many points adds little to a graph search.
constexpr std::uint64_t kChangesPerSurveyMin = 1024;
/// A survey visits every tenant, so it waits for more changes if there are very many.
constexpr std::uint64_t kSurveyedTenantsPerChange = 32;
/// Bounds the memory of a field in which points list many tenants. The largest tenants go first.
constexpr std::uint64_t kTenantGraphsPerPointMax = 2;

Roaring slots_of_tenant(const index::PayloadIndex& payload_index, const Tenant& tenant, Slot end) {
    model::Filter filter;
    filter.must.emplace_back(
        model::FieldCondition{tenant.first, model::Match(model::MatchValue{tenant.second})});
    auto found = payload_index.candidates(filter, [](const model::PointId&) { return kNoSlot; });
    if (!found) return {};
    // The index also has the slots that are being published.
    Roaring published;
    published.addRange(0, end);
    return found->slots & published;
}

}  // namespace

TenantSurvey::TenantSurvey(const SegmentOptions& options, const PointTable& points,
                           const VectorColumns& vectors, IndexedPayloads& payloads)
    : points_(points), vectors_(vectors), payloads_(payloads) {
    for (const auto& [path, schema] : options.schema)
        set_index(path, &schema);
}

void TenantSurvey::set_index(const model::JsonPath& path, const model::FieldSchema* schema) {
    const auto state = state_.lock();
    if (schema != nullptr && schema->is_tenant.value_or(false) &&
        schema->enable_hnsw.value_or(true)) {
        state->fields.insert(path);
    } else if (state->fields.erase(path) == 0) {
        return;
    }
    ++state->version;
}

std::uint64_t TenantSurvey::changes() const {
    const auto current = points_.views().current();
    return payloads_.replaced_count() + current.slots + (current.slots - current.live);
}

bool TenantSurvey::is_due() const {
    bool has_fields = false;
    {
        const auto changed = changes();
        const auto state = state_.read();
        if (state->surveyed_version == state->version && changed < state->due_at_changes)
            return false;
        has_fields = !state->fields.empty();
    }
    if (!payloads_.load().is_done()) return false;
    const auto set = vectors_.snapshot();
    return std::any_of(set->all.begin(), set->all.end(), [&](const auto& column) {
        const auto* dense = dynamic_cast<const DenseColumn*>(column.get());
        return dense != nullptr &&
               ((has_fields && dense->tenant_settings().grows) || !dense->tenants().all()->empty());
    });
}

std::uint64_t TenantSurvey::add_large_tenants(const model::JsonPath& field,
                                              std::uint64_t points_min, Slot end,
                                              std::map<Tenant, TenantSlots>& tenants) const {
    std::uint64_t visited = 0;
    std::vector<std::pair<std::uint64_t, std::string>> large;
    const auto visit = [&](const index::FieldValue& value, std::uint64_t count) {
        ++visited;
        const auto* name = std::get_if<std::string_view>(&value);
        if (name != nullptr && count >= points_min) large.emplace_back(count, *name);
        return true;
    };
    if (!payloads_.index().count_values(field, {.end = end}, visit)) return 0;
    std::sort(large.begin(), large.end(), std::greater<>());
    const auto tombstoned = points_.tombstoned();
    std::uint64_t total = 0;
    for (auto& [count, name] : large) {
        total += count;
        if (total > kTenantGraphsPerPointMax * end) break;
        Tenant tenant{field, std::move(name)};
        auto all = slots_of_tenant(payloads_.index(), tenant, end);
        auto live = all - tombstoned;
        tenants.emplace(std::move(tenant), TenantSlots{std::move(all), std::move(live)});
    }
    return visited;
}

void TenantSurvey::run() {
    if (!is_due()) return;
    const std::lock_guard lock(running_mutex_);
    if (!is_due()) return;
    // Whatever changes after these two reads counts towards the next survey.
    const State before = *state_.read();
    const auto changed = changes();
    const auto end = points_.views().current().slots;
    const auto oldest = points_.views().oldest();
    std::uint64_t visited = 0;
    for (const auto set = vectors_.snapshot(); const auto& column : set->all) {
        auto* dense = dynamic_cast<DenseColumn*>(column.get());
        if (dense == nullptr) continue;
        const auto settings = dense->tenant_settings();
        std::map<Tenant, TenantSlots> tenants;
        for (const auto& field : before.fields) {
            if (settings.options.linked)
                visited += add_large_tenants(field, settings.points_min / 2, end, tenants);
        }
        dense->tenants().update(tenants, settings, [&](Slot slot) {
            return dense->has(slot) && points_.columns().is_reachable(slot, oldest);
        });
    }
    const auto state = state_.lock();
    state->surveyed_version = before.version;
    state->due_at_changes =
        changed + std::max(kChangesPerSurveyMin, visited / kSurveyedTenantsPerChange);
}

}  // namespace qdrantd::segment
