// SPDX-License-Identifier: Apache-2.0
// The handler for GET /collections/{c}/memory, which reports the memory and disk usage of the local
// shards by component.

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// The report inspects every file of the collection.
constexpr std::chrono::seconds kMemoryReportTimeout{60};

/// `name` is omitted unless it is given.
void append_memory_usage(JsonWriter& out, const model::MemoryUsage& usage,
                         const std::optional<std::string>& name = std::nullopt) {
    out.value({{"name", name},
               {"disk_bytes", usage.disk_bytes},
               {"ram_bytes", usage.ram_bytes},
               {"cached_bytes", usage.cached_bytes},
               {"expected_cache_bytes", usage.expected_cache_bytes}});
}

void append_vector_usages(JsonWriter& out,
                          const std::map<std::string, model::VectorMemory>& vectors) {
    out.begin_array();
    for (const auto& [name, usage] : vectors) {
        out.begin_object({{"name", name}});
        append_memory_usage(out.key("storage"), usage.storage);
        append_memory_usage(out.key("index"), usage.index);
        if (usage.has_disk_index) out.key("index_type").value("disk_index");
        if (usage.quantized != model::MemoryUsage())
            append_memory_usage(out.key("quantized"), usage.quantized);
        out.end_object();
    }
    out.end_array();
}

void append_memory(JsonWriter& out, const model::MemoryReport& report) {
    out.begin_object();
    append_memory_usage(out.key("total"), report.total());
    append_vector_usages(out.key("vectors"), report.vectors);
    append_vector_usages(out.key("sparse_vectors"), report.sparse_vectors);
    append_memory_usage(out.key("payload"), report.payload);
    out.key("payload_index").begin_array();
    for (const auto& [path, usage] : report.payload_index)
        append_memory_usage(out, usage, path.to_string());
    out.end_array();
    out.key("other").begin_object();
    append_memory_usage(out.key("id_tracker"), report.id_tracker);
    out.end_object();
    out.end_object();
}

void memory(const Services& services, Request& request, Responder responder) {
    services.collections.memory(std::move(request.params[0]), Deadline::after(kMemoryReportTimeout),
                                reply_with(std::move(responder), append_memory));
}

}  // namespace

void add_memory_routes(Router& router, const Services& services) {
    add_route(router, services, Method::kGet, "/collections/{collection_name}/memory", memory);
}

}  // namespace qdrantd::rest
