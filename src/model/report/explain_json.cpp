// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/explain_json.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

namespace {

/// Below this number of vectors, a scan costs about as much as a graph search.
constexpr std::uint64_t kManyVectors = 10'000;
/// The bytes reserved for the fields that the object always has.
constexpr std::size_t kFrameBytes = 64;

/// Formats a number with thousands separators.
std::string with_separators(std::uint64_t number) {
    auto text = std::to_string(number);
    for (auto at = text.size(); at > 3;) {
        at -= 3;
        text.insert(at, 1, ',');
    }
    return text;
}

void write_read(JsonWriter& out, const ReadReport& read) {
    out.members({{"strategy", name_of(read.strategy)}, {"points", read.points}});
    if (read.estimated) {
        out.member("matches", {{"estimated", read.estimated},
                               {"found", read.matched},
                               {"complete", read.matched_all}});
    }
    out.key("indexes").begin_array();
    for (const auto& index : read.indexes)
        out.value({{"field", index.field}, {"type", index.type}});
    out.end_array();
    out.key("without_index").array(read.missing);
    out.members({{"hnsw_ef", only_if(read.hnsw_ef != 0, read.hnsw_ef)},
                 {"points_scored", read.points_scored},
                 {"vectors_read", read.vectors_read},
                 {"payloads_read", read.payloads_read}});
    out.key("time").real(static_cast<double>(read.microseconds) / 1e6);
}

std::string shard_json(const ShardReport& shard) {
    JsonWriter out;
    out.begin_object({{"peer_id", shard.peer}, {"shard_id", shard.shard}});
    if (shard.read) {
        write_read(out, *shard.read);
    } else {
        out.member("strategy", nullptr);
    }
    out.end_object();
    return out.take();
}

/// Returns a stage with an empty shard list. The caller inserts shards before the last two bytes.
std::string stage_json(const StageReport& stage) {
    JsonWriter out;
    out.begin_object({{"name", stage.name()}, {"query", stage.query()}});
    out.key("time").real(std::chrono::duration<double>(stage.elapsed()).count());
    out.member("shards", RawJson{"[]"});
    out.end_object();
    return out.take();
}

/// Appends items to JSON lists within a byte budget.
class BoundedListWriter {
  public:
    explicit BoundedListWriter(std::size_t bytes) : remaining_(bytes) {}

    /// Returns whether the item was added.
    bool add(std::string& list, std::string_view item) {
        if (item.size() + 1 > remaining_) {
            ++left_out_;
            return false;
        }
        remaining_ -= item.size() + 1;
        if (list.back() != '[') list.push_back(',');
        list += item;
        return true;
    }
    [[nodiscard]] std::uint64_t left_out() const { return left_out_; }

  private:
    std::size_t remaining_;
    std::uint64_t left_out_ = 0;
};

/// The combined work of the shards of one stage.
struct StageSum {
    std::set<std::string> missing;
    std::uint64_t checked = 0;  // Payloads read because a field had no index.
    std::uint64_t compared = 0;
    std::set<std::uint64_t> unreported;  // Peers that sent no report.

    explicit StageSum(const StageReport& stage) {
        for (const auto& shard : stage.shards()) {
            if (!shard.read) {
                if (shard.peer) unreported.insert(shard.peer->value);
                continue;
            }
            const auto& read = *shard.read;
            if (!read.missing.empty()) checked += read.payloads_checked;
            missing.insert(read.missing.begin(), read.missing.end());
            if (read.strategy == ReadStrategy::kScan) compared += read.vectors_read;
        }
    }
};

}  // namespace

std::vector<std::string> explain_advice(const RequestReport& report) {
    std::vector<std::string> advice;
    const auto advise = [&advice](std::string sentence) {
        if (std::find(advice.begin(), advice.end(), sentence) == advice.end())
            advice.push_back(std::move(sentence));
    };
    for (const auto& stage : report.stages()) {
        const StageSum sum(*stage);
        if (sum.checked > 0) {
            advise(fmt::format("no index on `{}`: {} payloads were read",
                               fmt::join(sum.missing, "`, `"), with_separators(sum.checked)));
        }
        if (sum.compared >= kManyVectors) {
            advise(fmt::format("no graph was used: {} vectors were compared one by one",
                               with_separators(sum.compared)));
        }
        for (const auto peer : sum.unreported)
            advise(fmt::format(
                "peer {} runs an older version, which does not report query profiles", peer));
    }
    return advice;
}

std::string explain_json(const RequestReport& report, std::size_t bytes_max) {
    BoundedListWriter writer(bytes_max - kFrameBytes);
    std::string out = R"({"advice":[)";
    for (const auto& sentence : explain_advice(report))
        writer.add(out, json_text(sentence));
    out += R"(],"stages":[)";
    for (const auto& stage : report.stages()) {
        if (!writer.add(out, stage_json(*stage))) continue;
        const auto end = out.substr(out.size() - 2);
        out.resize(out.size() - end.size());
        for (const auto& shard : stage->shards())
            writer.add(out, shard_json(shard));
        out += end;
    }
    out.push_back(']');
    if (writer.left_out() > 0) out += fmt::format(R"(,"left_out":{})", writer.left_out());
    out.push_back('}');
    return out;
}

}  // namespace qdrantd::model
