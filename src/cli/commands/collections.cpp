// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/collections.hpp"

#include <unistd.h>

#include <filesystem>
#include <iostream>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/client/overview.hpp"
#include "cli/io/input_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kConfigBytesMax = std::size_t{1} << 20;

std::string vector_text(const Json& vector) {
    auto text = fmt::format("{} dimensions, {}", format_count(vector["size"].count()),
                            vector["distance"].text());
    if (vector["multivector_config"].given()) text += ", multivector";
    if (vector["datatype"].given()) text += ", " + vector["datatype"].text();
    return text;
}

std::string vectors_text(const Json& parameters) {
    const auto vectors = parameters["vectors"];
    Table table({"vector", ""});
    if (vectors["size"].given()) table.add({"(unnamed)", vector_text(vectors)});
    if (!vectors["size"].given()) {
        for (const auto& [name, vector] : vectors.members())
            table.add({name, vector_text(vector)});
    }
    for (const auto& [name, vector] : parameters["sparse_vectors"].members())
        table.add(
            {name, vector["modifier"].given() ? "sparse, " + vector["modifier"].text() : "sparse"});
    return table.empty() ? "" : "\n" + table.text();
}

std::string indexes_text(const Json& schema) {
    Table table({"payload index", "type", ">points"});
    for (const auto& [field, index] : schema.members()) {
        table.add({field, index["data_type"].text(), format_count(index["points"].count())});
    }
    return table.empty() ? "\nno payload indexes\n" : "\n" + table.text();
}

Result<std::string> config_text(const std::string& config) {
    std::error_code code;
    if (config.starts_with('{') || !std::filesystem::is_regular_file(config, code)) return config;
    QD_ASSIGN(auto file, InputFile::open(config));
    std::string text;
    QD_TRY(file.read(text, kConfigBytesMax));
    return text;
}

}  // namespace

Result<int> list_collections(const Context& context) {
    RestClient server(context.server);
    QD_ASSIGN(const auto names, collection_names(server));
    Table table({"collection", ">points", ">shards", ">replicas", "status"});
    std::vector<std::string> rows;
    for (const auto& name : names) {
        const auto summary = fetch_collection_summary(server, name);
        if (!summary.ok() && summary.error().code == ErrorCode::kNotFound) continue;
        if (!summary.ok()) return summary.error();
        table.add({name, format_count(summary->points), format_count(summary->shards),
                   format_count(summary->replicas), summary->state});
        rows.push_back(json_text({{"name", name},
                                  {"points", summary->points},
                                  {"shards", summary->shards},
                                  {"copies", summary->replicas},
                                  {"status", summary->state}}));
    }
    if (context.json) {
        print(json_line({{"collections", RawJson{json_array(rows)}}}));
    } else {
        print(table.empty() ? "no collections\n" : table.text(terminal_columns()));
    }
    return kDone;
}

Result<int> show_collection(const Context& context, const std::string& name) {
    RestClient server(context.server);
    QD_ASSIGN(const auto info, server.get(collection_path(name)));
    const auto result = info["result"];
    if (context.json) {
        print(result.dump() + "\n");
        return kDone;
    }
    QD_ASSIGN(const auto summary, fetch_collection_summary(server, name));
    auto text =
        fmt::format("{}: {}, {}, {}, {}\n", name, summary.state, pluralize(summary.points, "point"),
                    pluralize(summary.shards, "shard"), pluralize(summary.replicas, "replica"));
    if (!summary.reason.empty()) text += fmt::format("  {}\n", summary.reason);
    for (const auto& warning : result["warnings"].items())
        text += fmt::format("  {}\n", warning["message"].text());
    text += vectors_text(result["config"]["params"]);
    text += indexes_text(result["payload_schema"]);
    print(sanitize(text, true));
    return kDone;
}

Result<int> create_collection(const Context& context, const CreateOptions& options) {
    RestClient server(context.server);
    std::string body;
    if (!options.config.empty()) {
        QD_ASSIGN(body, config_text(options.config));
    } else if (options.size == 0) {
        return Error{ErrorCode::kBadInput,
                     "pass the vector dimensions with --size, or the whole request with --config"};
    } else {
        body = json_text({{"vectors", {{"size", options.size}, {"distance", options.distance}}},
                          {"shard_number", only_if(options.shards > 0, options.shards)},
                          {"replication_factor", only_if(options.replicas > 0, options.replicas)}});
    }
    QD_ASSIGN(const auto response, server.put(collection_path(options.name), body));
    print(context.json ? response.dump() + "\n"
                       : fmt::format("created {}\n", sanitize(options.name)));
    return kDone;
}

Status confirm(const std::string& action, const std::string& name, bool yes) {
    if (yes) return {};
    if (isatty(STDIN_FILENO) == 0)
        return Error{
            ErrorCode::kBadInput,
            fmt::format("{}: cannot ask for confirmation without a terminal; add --yes", action)};
    std::cerr << sanitize(action) << ". Type its name to confirm: " << std::flush;
    std::string typed;
    std::getline(std::cin, typed);
    if (typed == name) return {};
    return Error{ErrorCode::kCancelled, "not confirmed; nothing was changed"};
}

Result<int> delete_collection(const Context& context, const DeleteOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto points, count_points(server, options.name));
    QD_TRY(confirm(fmt::format("This deletes {} with {}", options.name, pluralize(points, "point")),
                   options.name, options.yes));
    QD_ASSIGN(const auto response, server.remove(collection_path(options.name)));
    print(context.json ? response.dump() + "\n"
                       : fmt::format("deleted {}\n", sanitize(options.name)));
    return kDone;
}

}  // namespace qdrantd::cli
