// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/search.hpp>

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <qdrantd/audit/event.hpp>

#include "audit/file_names.hpp"
#include "audit/reverse_line_reader.hpp"

namespace qdrantd::audit {

namespace {

/// So far lines may stand behind later ones, where the clock was set back.
constexpr std::int64_t kDisorder = 60 * kSecond;
/// Lines between two looks at the clock.
constexpr std::size_t kLookEvery = 1024;

/// The conditions, as texts that can be compared with those of lines.
class Condition {
  public:
    explicit Condition(const Query& query) {
        if (query.from) from_ = format_time(*query.from);
        if (query.to) to_ = format_time(*query.to);
        if (query.from) oldest_ = format_time(std::max<std::int64_t>(0, *query.from - kDisorder));
        for (const auto& [name, value] : query.filters)
            fields_.push_back(format_field(name, value));
    }

    [[nodiscard]] bool holds(std::string_view line) const {
        const auto time = line_timestamp(line);
        if (time.empty() || time < from_ || (!to_.empty() && time >= to_)) return false;
        const bool has_all = std::all_of(fields_.begin(), fields_.end(), [&](const auto& field) {
            return line.find(field) != std::string_view::npos;
        });
        // Half a line, of a process that was killed, would spoil the answer.
        return has_all && nlohmann::json::accept(line);
    }
    /// Whether no line in front of this one can be late enough.
    [[nodiscard]] bool ends_at(std::string_view line) const {
        const auto time = line_timestamp(line);
        return !time.empty() && time < oldest_;
    }

  private:
    std::string from_, to_, oldest_;
    std::vector<std::string> fields_;
};

bool may_have(const LogFile& file, const Query& query) {
    if (query.from && file.end * kSecond <= *query.from) return false;
    return !query.to || file.begin * kSecond < *query.to;
}

/// What was found so far.
struct Found {
    std::vector<std::string> lines;
    std::size_t bytes = 0;
};

Status search_file(const std::string& path, const Query& query, const Condition& condition,
                   Deadline deadline, Found& found) {
    QD_ASSIGN(auto lines, ReverseLineReader::open(path));
    for (std::size_t seen = 0; found.lines.size() < query.limit; ++seen) {
        if (seen % kLookEvery == 0 && deadline.passed())
            return Error{ErrorCode::kTimeout, "the audit log could not be searched in time"};
        QD_ASSIGN(const auto line, lines.next());
        if (!line || condition.ends_at(*line)) break;
        if (!condition.holds(*line)) continue;
        found.bytes += line->size() + 1;
        if (found.bytes > kResultBytesMax) {
            return Error{ErrorCode::kBadRequest,
                         fmt::format("the entries found take more than {} bytes: ask for fewer "
                                     "by `limit`",
                                     kResultBytesMax)};
        }
        found.lines.emplace_back(*line);
    }
    return {};
}

}  // namespace

Result<std::vector<std::string>> search(const std::string& directory, const Query& query,
                                        Deadline deadline) {
    QD_ASSIGN(const auto files, find_files(directory));
    const Condition condition(query);
    Found found;
    for (const auto& file : files) {
        if (found.lines.size() >= query.limit) break;
        if (!may_have(file, query)) continue;
        auto searched = search_file(directory + "/" + file.name, query, condition, deadline, found);
        // Removed since the folder was read: it was too old to be kept.
        if (!searched.ok() && searched.error().code != ErrorCode::kNotFound)
            return std::move(searched).error();
    }
    return std::move(found.lines);
}

std::vector<std::string> merge(std::vector<std::vector<std::string>> found, std::size_t limit) {
    std::vector<std::string> all;
    for (auto& lines : found)
        std::move(lines.begin(), lines.end(), std::back_inserter(all));
    std::stable_sort(all.begin(), all.end(), [](const std::string& a, const std::string& b) {
        return line_timestamp(a) > line_timestamp(b);
    });
    if (all.size() > limit) all.resize(limit);
    return all;
}

std::string encode(const Query& query) {
    nlohmann::json json{{"limit", query.limit}, {"filters", query.filters}};
    if (query.from) json["from"] = *query.from;
    if (query.to) json["to"] = *query.to;
    return json.dump();
}

Result<Query> decode_query(std::string_view bytes) {
    try {
        const auto json = nlohmann::json::parse(bytes);
        Query query;
        query.limit = json.at("limit").get<std::size_t>();
        query.filters = json.at("filters").get<std::map<std::string, std::string>>();
        if (json.contains("from")) query.from = json["from"].get<std::int64_t>();
        if (json.contains("to")) query.to = json["to"].get<std::int64_t>();
        return query;
    } catch (const nlohmann::json::exception& error) {
        return Error{ErrorCode::kFormat, fmt::format("no audit query: {}", error.what())};
    }
}

std::string encode(const std::vector<std::string>& lines) {
    return fmt::format("{}", fmt::join(lines, "\n"));
}

std::vector<std::string> decode_lines(std::string_view bytes) {
    std::vector<std::string> lines;
    while (!bytes.empty()) {
        const auto end = std::min(bytes.find('\n'), bytes.size());
        if (!line_timestamp(bytes.substr(0, end)).empty()) lines.emplace_back(bytes.substr(0, end));
        bytes.remove_prefix(std::min(end + 1, bytes.size()));
    }
    return lines;
}

}  // namespace qdrantd::audit
