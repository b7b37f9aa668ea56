// SPDX-License-Identifier: Apache-2.0
// The handler for the memory budget of the responding peer (docs/operations/sizing.md).
#include <algorithm>

#include <qdrantd/base/memory/memory_budget.hpp>
#include <qdrantd/base/resource_gauges.hpp>

#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

void append_memory_holders(JsonWriter& out, std::uint64_t used) {
    out.begin_object();
    for (const auto& [kind, bytes] : MemoryGauge::read_all()) {
        if (kind == "mapped_files") continue;  // the page cache is outside the budget
        out.member(kind, bytes);
        used -= std::min(used, bytes);
    }
    out.member("collections_and_other", used);
    out.end_object();
}

void append_memory_budget(JsonWriter& out) {
    const auto limit = memory_limit();
    const auto used = resident_memory();
    const auto pressure = static_cast<std::size_t>(memory_budget().pressure());
    out.begin_object({{"limit_bytes", limit},
                      {"budget_bytes", MemoryBudget::budget_of(limit)},
                      {"used_bytes", used},
                      {"pressure", kMemoryPressureNames[pressure]}});
    append_memory_holders(out.key("holders"), used);
    out.key("reservations").begin_object();
    const auto reserved = memory_budget().usage().reserved;
    for (std::size_t job = 0; job < reserved.size(); ++job)
        out.member(kMemoryJobNames[job], reserved[job]);
    out.end_object();
    out.end_object();
}

Status get_memory_budget(const Services& /*services*/, Request& /*request*/, Responder& responder) {
    responder.ok([](JsonWriter& out) { append_memory_budget(out); });
    return {};
}

}  // namespace

void add_memory_budget_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/memory", get_memory_budget);
}

}  // namespace qdrantd::rest
