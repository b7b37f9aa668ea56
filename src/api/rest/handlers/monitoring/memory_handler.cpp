// SPDX-License-Identifier: Apache-2.0
// GET /collections/{c}/memory (spec operations.md §4): what the shards of this peer take, by part.
#include <fmt/core.h>

#include "api/rest/json/json_text.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// It looks at every file of the collection.
constexpr std::chrono::seconds kMemoryWait{60};

/// The four numbers, without braces.
void append_memory_usage(std::string& out, const model::MemoryUsage& use) {
    out +=
        fmt::format(R"("disk_bytes":{},"ram_bytes":{},"cached_bytes":{},"expected_cache_bytes":{})",
                    use.disk_bytes, use.ram_bytes, use.cached_bytes, use.expected_cache_bytes);
}

void append_use(std::string& out, std::string_view name, const model::MemoryUsage& use) {
    out += fmt::format(R"("{}":{{)", name);
    append_memory_usage(out, use);
    out.push_back('}');
}

/// A list of `{"name":…, …}`.
template <typename Uses, typename NameOf, typename Append>
void append_named(std::string& out, const Uses& uses, NameOf name_of, Append append) {
    out.push_back('[');
    bool first = true;
    for (const auto& [name, use] : uses) {
        if (!std::exchange(first, false)) out.push_back(',');
        out += R"({"name":)";
        append_json_string(out, name_of(name));
        out.push_back(',');
        append(use);
        out.push_back('}');
    }
    out.push_back(']');
}

void append_vector_uses(std::string& out,
                        const std::map<std::string, model::VectorMemory>& vectors) {
    append_named(out, vectors, std::identity(), [&out](const model::VectorMemory& use) {
        append_use(out, "storage", use.storage);
        out.push_back(',');
        append_use(out, "index", use.index);
        if (use.quantized == model::MemoryUsage()) return;
        out.push_back(',');
        append_use(out, "quantized", use.quantized);
    });
}

void append_memory(std::string& out, const model::MemoryReport& report) {
    out.push_back('{');
    append_use(out, "total", report.total());
    out += R"(,"vectors":)";
    append_vector_uses(out, report.vectors);
    out += R"(,"sparse_vectors":)";
    append_vector_uses(out, report.sparse_vectors);
    out.push_back(',');
    append_use(out, "payload", report.payload);
    out += R"(,"payload_index":)";
    append_named(
        out, report.payload_index, [](const model::JsonPath& path) { return path.to_string(); },
        [&out](const model::MemoryUsage& use) { append_memory_usage(out, use); });
    out += R"(,"other":{)";
    append_use(out, "id_tracker", report.id_tracker);
    out += "}}";
}

void memory(const Services& services, Request& request, Responder responder) {
    services.collections.memory(
        std::move(request.params[0]), Deadline::after(kMemoryWait),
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
