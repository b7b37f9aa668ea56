// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/search.hpp>

#include <algorithm>

#include <fmt/format.h>

#include <qdrantd/audit/event.hpp>
#include <qdrantd/model/json/json_fields.hpp>

#include "audit/file_names.hpp"
#include "audit/reverse_line_reader.hpp"

namespace qdrantd::audit {

namespace {

/// How far timestamps may be out of order in a file after the clock was set back.
constexpr std::int64_t kClockStepMax = 60 * kSecond;
/// The number of lines between two deadline checks.
constexpr std::size_t kDeadlineCheckInterval = 1024;

/// The conditions of a query, formatted so that they can be compared with unparsed lines.
class LineMatcher {
  public:
    explicit LineMatcher(const Query& query) {
        if (query.from) from_ = format_time(*query.from);
        if (query.to) to_ = format_time(*query.to);
        if (query.from)
            oldest_ = format_time(std::max<std::int64_t>(0, *query.from - kClockStepMax));
        for (const auto& [name, value] : query.filters)
            fields_.push_back(format_field(name, value));
    }

    [[nodiscard]] bool matches(std::string_view line) const {
        const auto time = line_timestamp(line);
        if (time.empty() || time < from_ || (!to_.empty() && time >= to_)) return false;
        const bool has_all = std::all_of(fields_.begin(), fields_.end(), [&](const auto& field) {
            return line.find(field) != std::string_view::npos;
        });
        // An incomplete line from a killed process would make the response invalid JSON.
        return has_all && parser_.parse_stored(line).ok();
    }
    /// Whether this line is so old that no earlier line can match.
    [[nodiscard]] bool is_before_range(std::string_view line) const {
        const auto time = line_timestamp(line);
        return !time.empty() && time < oldest_;
    }

  private:
    std::string from_, to_, oldest_;
    std::vector<std::string> fields_;
    mutable model::JsonParser parser_;
};

bool overlaps(const LogFile& file, const Query& query) {
    if (query.from && file.end * kSecond <= *query.from) return false;
    return !query.to || file.begin * kSecond < *query.to;
}

struct SearchResult {
    std::vector<std::string> lines;
    std::size_t bytes = 0;
};

Status search_file(const std::string& path, const Query& query, const LineMatcher& matcher,
                   Deadline deadline, SearchResult& result) {
    QD_ASSIGN(auto lines, ReverseLineReader::open(path));
    for (std::size_t seen = 0; result.lines.size() < query.limit; ++seen) {
        if (seen % kDeadlineCheckInterval == 0 && deadline.passed())
            return Error{ErrorCode::kTimeout, "timed out searching the audit log"};
        QD_ASSIGN(const auto line, lines.next());
        if (!line || matcher.is_before_range(*line)) break;
        if (!matcher.matches(*line)) continue;
        result.bytes += line->size() + 1;
        if (result.bytes > kResultBytesMax) {
            return Error{
                ErrorCode::kBadRequest,
                fmt::format("the matching audit log entries exceed {} bytes; lower `limit`",
                            kResultBytesMax)};
        }
        result.lines.emplace_back(*line);
    }
    return {};
}

Result<std::map<std::string, std::string>> decode_filters(const model::JsonValue& value) {
    return decode_map(value, "a map", model::decode_value<std::string>);
}

Result<Query> decode_query_object(const model::JsonValue& value) {
    Query query;
    QD_TRY(read_object(value, "a query",
                       {{"filters", query.filters, decode_filters, model::Presence::kRequired},
                        {"from", query.from},
                        {"limit", query.limit, model::Presence::kRequired},
                        {"to", query.to}}));
    return query;
}

}  // namespace

Result<std::vector<std::string>> search(const std::string& directory, const Query& query,
                                        Deadline deadline) {
    QD_ASSIGN(const auto files, find_files(directory));
    const LineMatcher matcher(query);
    SearchResult result;
    for (const auto& file : files) {
        if (result.lines.size() >= query.limit) break;
        if (!overlaps(file, query)) continue;
        auto status = search_file(directory + "/" + file.name, query, matcher, deadline, result);
        // A file may have expired and been removed since the directory was listed.
        if (!status.ok() && status.error().code != ErrorCode::kNotFound)
            return std::move(status).error();
    }
    return std::move(result.lines);
}

std::vector<std::string> merge(std::vector<std::vector<std::string>> results, std::size_t limit) {
    std::vector<std::string> merged;
    for (auto& lines : results)
        std::move(lines.begin(), lines.end(), std::back_inserter(merged));
    std::stable_sort(merged.begin(), merged.end(), [](const std::string& a, const std::string& b) {
        return line_timestamp(a) > line_timestamp(b);
    });
    if (merged.size() > limit) merged.resize(limit);
    return merged;
}

std::string encode(const Query& query) {
    model::JsonWriter out;
    out.begin_object();
    out.key("filters").begin_object();
    for (const auto& [name, value] : query.filters)
        out.member(name, value);
    out.end_object();
    out.members({{"from", query.from}, {"limit", query.limit}, {"to", query.to}});
    out.end_object();
    return out.take();
}

Result<Query> decode_query(std::string_view bytes) {
    auto query = model::decode_stored(bytes, decode_query_object);
    if (!query.ok()) return with_context("malformed audit query", std::move(query).error());
    return query;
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
