// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/query.hpp"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"
#include "cli/formats/column_profile.hpp"
#include "cli/formats/filter_syntax.hpp"
#include "cli/formats/npy_file.hpp"
#include "cli/formats/point_json.hpp"
#include "cli/io/input_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

constexpr std::size_t kCellColumns = 48;
constexpr std::size_t kPayloadColumns = 6;
constexpr std::size_t kVectorFileBytes = std::size_t{16} << 20;

/// Selects the vector to search for `--id` and `--vector`. Without `--using`, that is the unnamed
/// vector, or else the only one of the matching kind (dense or sparse).
Result<std::string> select_vector(RestClient& server, const QueryOptions& options) {
    if (!options.using_vector.empty()) return options.using_vector;
    QD_ASSIGN(const auto info, server.get(collection_path(options.collection)));
    const auto params = info["result"]["config"]["params"];
    const auto sparse = params["sparse_vectors"].members();
    const auto dense = params["vectors"].members();
    const bool for_sparse = options.vector.starts_with('{');
    if (params["vectors"]["size"].integer() > 0 && !for_sparse) return std::string();
    const auto& candidates = for_sparse || dense.empty() ? sparse : dense;
    if (candidates.empty()) return std::string();  // the server reports the error
    if (candidates.size() == 1) return candidates.front().first;
    std::vector<std::string> names;
    for (const auto& [name, config] : candidates)
        names.push_back(name);
    return Error{ErrorCode::kBadInput,
                 fmt::format("the collection has several vectors; name one with --using: {}",
                             fmt::join(names, ", "))};
}

/// Selects the vector to search for `--text`.
Result<std::string> select_text_vector(RestClient& server, const QueryOptions& options) {
    if (!options.using_vector.empty() || options.model != "qdrant/bm25")
        return options.using_vector;
    QD_ASSIGN(const auto info, server.get(collection_path(options.collection)));
    const auto sparse = info["result"]["config"]["params"]["sparse_vectors"].members();
    if (sparse.size() == 1) return sparse.front().first;
    return Error{ErrorCode::kBadInput,
                 sparse.empty()
                     ? "qdrant/bm25 produces sparse vectors, but the collection has none; select "
                       "the collection's model with --model"
                     : "the collection has several sparse vectors; name one with --using"};
}

Result<std::string> request_of(RestClient& server, const QueryOptions& options) {
    const int query_inputs = !options.id.empty() + !options.vector.empty() + !options.text.empty();
    if (query_inputs > 1)
        return Error{ErrorCode::kBadInput, "pass only one of --id, --vector and --text"};
    std::string query, filter;
    auto name = options.using_vector;
    if (!options.id.empty()) {
        QD_ASSIGN(name, select_vector(server, options));
        query = imported_id(options.id).json;
    } else if (!options.vector.empty()) {
        QD_ASSIGN(name, select_vector(server, options));
        QD_ASSIGN(query, vector_json(options.vector));
    } else if (!options.text.empty()) {
        QD_ASSIGN(name, select_text_vector(server, options));
        query = document_json(options.text, options.model);
    }
    if (!options.filter.empty()) {
        QD_ASSIGN(filter, filter_json(fmt::format("{}", fmt::join(options.filter, " "))));
    }
    return json_text({{"query", raw_unless_empty(query)},
                      {"using", unless_empty(name)},
                      {"filter", raw_unless_empty(filter)},
                      {"limit", options.limit},
                      {"with_payload", true},
                      {"with_vector", only_if(options.with_vectors, true)},
                      {"explain", only_if(options.explain, true)}});
}

std::string cell_of(const Json& value) {
    return truncate_to_width(sanitize(value.is_string() ? value.text() : value.dump()),
                             kCellColumns);
}

std::string hits_text(const std::vector<Json>& hits, bool scored, std::size_t columns) {
    if (hits.empty()) return "no points\n";
    std::vector<std::string> keys;
    std::size_t hidden_fields = 0;
    for (const auto& hit : hits) {
        for (const auto& [key, value] : hit["payload"].members()) {
            if (std::find(keys.begin(), keys.end(), key) != keys.end()) continue;
            if (keys.size() < kPayloadColumns) {
                keys.push_back(key);
            } else {
                ++hidden_fields;
            }
        }
    }
    std::vector<std::string> titles{"id"};
    if (scored) titles.insert(titles.begin(), ">score");
    for (const auto& key : keys)
        titles.push_back(truncate_to_width(sanitize(key), kCellColumns));
    Table table(std::move(titles));
    for (const auto& hit : hits) {
        std::vector<std::string> row;
        if (scored) row.push_back(fmt::format("{:.4f}", hit["score"].number()));
        row.push_back(cell_of(hit["id"]));
        for (const auto& key : keys) {
            const auto value = hit["payload"][key];
            row.push_back(value.given() ? cell_of(value) : "");
        }
        if (hit["vector"].given())
            row.back() += "  " + truncate_to_width(hit["vector"].dump(), kCellColumns);
        table.add(std::move(row));
    }
    auto text = table.text(columns);
    if (hidden_fields > 0) text += "  … more fields: use --json to see all\n";
    return text;
}

std::string explain_text(const Json& explain) {
    std::string text = "\n";
    for (const auto& advice : explain["advice"].items())
        text += fmt::format("advice: {}\n", advice.text());
    Table table(
        {"stage", ">shard", "strategy", ">matching", ">vectors scored", ">payloads read", ">time"});
    for (const auto& stage : explain["stages"].items()) {
        for (const auto& shard : stage["shards"].items()) {
            const auto count_cell = [&](const char* name) {
                return format_count(shard[name].count());
            };
            const auto found = shard["matches"]["found"];
            table.add({stage["name"].text(), count_cell("shard_id"),
                       shard["strategy"].text("unknown"),
                       found.given() ? format_count(found.count()) : "",
                       count_cell("points_scored"), count_cell("payloads_read"),
                       fmt::format("{:.1f} ms", shard["time"].number() * 1000)});
        }
    }
    return text + table.text(terminal_columns());
}

}  // namespace

Result<std::string> vector_json(const std::string& text) {
    std::string json;
    std::error_code code;
    const bool file = text == "-" || std::filesystem::is_regular_file(text, code);
    if (!file) {
        // Sparse vectors and multivectors are passed through as JSON.
        if (text.starts_with('{') || text.starts_with("[[")) return text;
        const auto count = append_vector(json, text);
        if (count.ok()) return json;
        return Error{ErrorCode::kBadInput,
                     fmt::format("--vector is neither a file nor a list of numbers: {}",
                                 count.error().message)};
    }
    QD_ASSIGN(auto input, InputFile::open(text));
    std::string content;
    for (bool more = true; more && content.size() < kVectorFileBytes;) {
        QD_ASSIGN(more, input.read(content, kVectorFileBytes));
    }
    if (content.starts_with(kNpyMagic)) {
        bool consumed = false;
        QD_ASSIGN(auto reader, NpyReader::open([&](std::string& out) -> Result<bool> {
                      if (std::exchange(consumed, true)) return false;
                      out = std::move(content);
                      return true;
                  }));
        QD_TRY(reader.next(json));
        return json;
    }
    const auto count = append_vector(json, content);
    if (count.ok()) return json;
    return Error{ErrorCode::kBadInput, fmt::format("{}: {}", text, count.error().message)};
}

Result<int> run_query(const Context& context, const QueryOptions& options) {
    RestClient server(context.server);
    QD_ASSIGN(const auto body, request_of(server, options));
    QD_ASSIGN(const auto response,
              server.post(collection_path(options.collection) + "/points/query", body));
    if (context.json) {
        print(json_line({{"points", RawJson{response["result"]["points"].dump()}},
                         {"explain", RawJson{response["explain"].dump()}}}));
        return kDone;
    }
    const bool scored = !options.id.empty() || !options.vector.empty() || !options.text.empty();
    print(hits_text(response["result"]["points"].items(), scored, terminal_columns()));
    if (options.explain) print(sanitize(explain_text(response["explain"]), true));
    return kDone;
}

}  // namespace qdrantd::cli
