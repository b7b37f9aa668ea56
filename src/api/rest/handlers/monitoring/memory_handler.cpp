// SPDX-License-Identifier: Apache-2.0
// The handler for GET /collections/{c}/memory, which reports the memory and disk usage of the local
// shards by component.
#include <fmt/core.h>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

/// The report inspects every file of the collection.
constexpr std::chrono::seconds kMemoryReportTimeout{60};

/// Appends the four counters, without braces.
void append_memory_usage(std::string& out, const model::MemoryUsage& usage) {
    out += fmt::format(
        R"("disk_bytes":{},"ram_bytes":{},"cached_bytes":{},"expected_cache_bytes":{})",
        usage.disk_bytes, usage.ram_bytes, usage.cached_bytes, usage.expected_cache_bytes);
}

void append_usage_field(std::string& out, std::string_view name, const model::MemoryUsage& usage) {
    out += fmt::format(R"("{}":{{)", name);
    append_memory_usage(out, usage);
    out.push_back('}');
}

/// Appends an array of `{"name":…, …}` objects.
template <typename Usages, typename NameOf, typename Append>
void append_named(std::string& out, const Usages& usages, NameOf name_of, Append append) {
    out.push_back('[');
    bool first = true;
    for (const auto& [name, usage] : usages) {
        if (!std::exchange(first, false)) out.push_back(',');
        out += R"({"name":)";
        append_json_string(out, name_of(name));
        out.push_back(',');
        append(usage);
        out.push_back('}');
    }
    out.push_back(']');
}

void append_vector_usages(std::string& out,
                          const std::map<std::string, model::VectorMemory>& vectors) {
    append_named(out, vectors, std::identity(), [&out](const model::VectorMemory& usage) {
        append_usage_field(out, "storage", usage.storage);
        out.push_back(',');
        append_usage_field(out, "index", usage.index);
        if (usage.quantized == model::MemoryUsage()) return;
        out.push_back(',');
        append_usage_field(out, "quantized", usage.quantized);
    });
}

void append_memory(std::string& out, const model::MemoryReport& report) {
    out.push_back('{');
    append_usage_field(out, "total", report.total());
    out += R"(,"vectors":)";
    append_vector_usages(out, report.vectors);
    out += R"(,"sparse_vectors":)";
    append_vector_usages(out, report.sparse_vectors);
    out.push_back(',');
    append_usage_field(out, "payload", report.payload);
    out += R"(,"payload_index":)";
    append_named(
        out, report.payload_index, [](const model::JsonPath& path) { return path.to_string(); },
        [&out](const model::MemoryUsage& usage) { append_memory_usage(out, usage); });
    out += R"(,"other":{)";
    append_usage_field(out, "id_tracker", report.id_tracker);
    out += "}}";
}

void memory(const Services& services, Request& request, Responder responder) {
    services.collections.memory(
        std::move(request.params[0]), Deadline::after(kMemoryReportTimeout),
        [responder = std::move(responder)](const Result<model::MemoryReport>& report) mutable {
            if (!report.ok()) return responder.error(report.error());
            responder.ok([&](std::string& out) { append_memory(out, *report); });
        });
}

}  // namespace

void add_memory_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/collections/{collection_name}/memory", memory);
}

}  // namespace qdrantd::rest
