// SPDX-License-Identifier: Apache-2.0
#include "segment/tenants/tenant_graphs.hpp"

#include <algorithm>

#include <qdrantd/base/log.hpp>

#include "segment/query/query_plan.hpp"

namespace qdrantd::segment {
namespace {

/// A tenant gets a graph once searching it is this much cheaper than a scan.
constexpr double kTenantGraphAdvantage = 1.25;
/// A graph with more nodes per live point is built again, because searches must step over the rest.
constexpr std::uint64_t kNodesPerTenantPointMax = 3;

/// Returns the only string that the condition accepts, or null.
const std::string* required_value(const model::FieldCondition& condition) {
    const auto* match = std::get_if<model::Match>(&condition.clause);
    if (const auto* one = std::get_if<model::MatchValue>(match))
        return std::get_if<std::string>(&one->value);
    const auto* any = std::get_if<model::MatchAny>(match);
    const auto* values =
        any == nullptr ? nullptr : std::get_if<std::vector<std::string>>(&any->values);
    return values != nullptr && values->size() == 1 ? &values->front() : nullptr;
}

/// Adds the values that every point has if it matches `filter`.
void add_required_tenants(const model::Filter& filter, std::vector<Tenant>& tenants) {
    const auto add = [&](const model::Condition& condition) {
        if (const auto* sub = std::get_if<model::SubFilter>(&condition))
            return add_required_tenants(*sub->filter, tenants);
        const auto* field = std::get_if<model::FieldCondition>(&condition);
        const auto* value = field == nullptr ? nullptr : required_value(*field);
        if (value != nullptr) tenants.emplace_back(field->key, *value);
    };
    std::for_each(filter.must.begin(), filter.must.end(), add);
    if (filter.should.size() == 1) add(filter.should.front());
}

/// A UUID index stores one of the several spellings that a filter may use. In a keyword index,
/// another spelling is another tenant, whose graph TenantSearch rejects for its lack of candidates.
std::shared_ptr<TenantGraph> graph_of_tenant(const TenantGraphs::Graphs& graphs, Tenant tenant) {
    auto found = graphs.find(tenant);
    if (found != graphs.end()) return found->second;
    const auto uuid = model::PointId::parse_uuid(tenant.second);
    if (!uuid.ok()) return nullptr;
    tenant.second = uuid->to_string();
    found = graphs.find(tenant);
    return found == graphs.end() ? nullptr : found->second;
}

bool has_same_edges(const index::HnswOptions& a, const index::HnswOptions& b) {
    return a.m == b.m && a.ef_construct == b.ef_construct;
}

bool is_worth_keeping(const TenantGraph& graph, const TenantGraphs::Settings& settings) {
    const auto members = graph.members();
    return members->live_nodes >= settings.points_min / 2 &&
           members->live_nodes * kNodesPerTenantPointMax >= members->nodes;
}

/// An upper estimate of the RAM for the edges and the quantized vector of one node.
std::uint64_t tenant_node_bytes(const index::HnswOptions& options, std::uint64_t dimension) {
    constexpr std::uint64_t kFixedBytes = 64;
    const auto codes =
        options.codes.directory.empty() ? dimension * options.codes.bits * 3 / 16 : 0;
    return kFixedBytes + std::uint64_t{2} * options.m * sizeof(Slot) + codes;
}

}  // namespace

TenantGraphs::Settings TenantGraphs::Settings::of(const GraphManager& graphs,
                                                  std::uint32_t dimension, bool indexes) {
    auto tuning = graphs.tuning();
    tuning.m = tuning.payload_m;
    const double break_even = kTenantGraphAdvantage *
                              graph_cost(effective_ef(tuning.ef_construct, 0), dimension, 1) /
                              pruned_scan_cost(1, dimension, true);
    const double full_scan_points = static_cast<double>(tuning.full_scan_kib) * 1024 /
                                    static_cast<double>(dimension * sizeof(float));
    const double points_min = std::min<double>(std::max(break_even, full_scan_points), kNoSlot);
    return {graphs.hnsw_options(tuning), static_cast<std::uint64_t>(points_min),
            indexes && tuning.m != 0};
}

std::shared_ptr<const TenantGraph> TenantGraphs::find(const model::Filter& filter) const {
    const auto graphs = all();
    if (graphs->empty()) return nullptr;
    std::vector<Tenant> required;
    add_required_tenants(filter, required);
    std::shared_ptr<const TenantGraph> smallest;
    for (auto& tenant : required) {
        auto graph = graph_of_tenant(*graphs, std::move(tenant));
        if (graph != nullptr &&
            (smallest == nullptr || graph->members()->nodes < smallest->members()->nodes))
            smallest = std::move(graph);
    }
    return smallest;
}

std::shared_ptr<TenantGraph> TenantGraphs::create(const TenantSlots& tenant,
                                                  const Settings& settings,
                                                  const std::function<bool(Slot)>& needs_node,
                                                  std::uint64_t& queued_bytes) {
    if (!settings.grows || tenant.live.cardinality() < settings.points_min) return nullptr;
    std::uint64_t nodes = 0;
    for (const auto slot : tenant.live)
        nodes += needs_node(slot) ? 1U : 0U;
    if (nodes < settings.points_min) return nullptr;
    // Running out of memory would end the process, and every restart would begin the same build.
    const auto needed =
        queued_bytes + nodes * tenant_node_bytes(settings.options, vectors_.dimension());
    if (const auto available = settings.free_memory(); needed > available / 2) {
        if (!std::exchange(has_warned_, true)) {
            log_warn("engine", "tenant_graph_skipped",
                     "directory={:?} points={} needed_bytes={} available_bytes={}; searches of "
                     "this tenant are slower until more memory is free",
                     directory_, nodes, 2 * needed, available);
        }
        return nullptr;
    }
    queued_bytes = needed;
    auto graph = std::make_shared<TenantGraph>(settings.options, vectors_);
    graph->update(tenant, needs_node, true);
    return graph;
}

void TenantGraphs::update(const std::map<Tenant, TenantSlots>& tenants, const Settings& settings,
                          const std::function<bool(Slot)>& needs_node) {
    const auto previous = all();
    auto next = std::make_shared<Graphs>();
    std::uint64_t queued_bytes = 0;
    for (const auto& [tenant, graph] : *previous) {
        const auto slots = tenants.find(tenant);
        if (slots == tenants.end() || !has_same_edges(graph->graph().options(), settings.options))
            continue;
        graph->set_quantization(settings.options.codes);
        graph->update(slots->second, needs_node, settings.grows);
        if (!is_worth_keeping(*graph, settings)) continue;
        queued_bytes +=
            graph->pending() * tenant_node_bytes(settings.options, vectors_.dimension());
        next->emplace(tenant, graph);
    }
    for (const auto& [tenant, slots] : tenants) {
        if (next->contains(tenant)) continue;
        if (auto graph = create(slots, settings, needs_node, queued_bytes))
            next->emplace(tenant, std::move(graph));
    }
    *graphs_.lock() = std::move(next);
}

std::uint64_t TenantGraphs::indexed_count() const {
    std::uint64_t count = 0;
    for (const auto graphs = all(); const auto& entry : *graphs)
        count += entry.second->graph().index().size();
    return count;
}

std::size_t TenantGraphs::bytes() const {
    std::size_t sum = 0;
    for (const auto graphs = all(); const auto& entry : *graphs)
        sum += entry.second->graph().index().bytes();
    return sum;
}

void TenantGraphs::add_memory(model::VectorMemory& usage) const {
    for (const auto graphs = all(); const auto& entry : *graphs) {
        const auto memory = entry.second->graph().index().memory();
        usage.index.ram_bytes += memory.edges + memory.codes;
        usage.index.disk_bytes += memory.mapped_quantized;
        usage.index.cached_bytes += memory.cached_quantized;
        usage.index.expected_cache_bytes += memory.mapped_quantized;
    }
}

}  // namespace qdrantd::segment
