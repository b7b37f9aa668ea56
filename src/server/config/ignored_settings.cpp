// SPDX-License-Identifier: Apache-2.0
#include "server/config/ignored_settings.hpp"

#include <algorithm>
#include <array>

namespace qdrantd {

namespace {

struct IdleSetting {
    std::string_view key;    // or what keys begin with, up to a dot
    std::string_view usual;  // the value that asks for nothing, beside null and false
    std::string_view why;
};

constexpr std::string_view kInMaps = "vectors on disk are read through memory maps";
constexpr std::string_view kOneSegment = "a shard is one segment";
constexpr std::string_view kOneLog = "the log of a shard has no files of its own";
constexpr std::string_view kGraphs = "graphs are in memory, and grow in place";

constexpr std::array kIdleSettings{
    IdleSetting{"storage.mmap_advice", "random", kInMaps},
    IdleSetting{"storage.wal.wal_segments_ahead", "0", kOneLog},
    IdleSetting{"storage.wal.wal_retain_closed", "1", kOneLog},
    IdleSetting{"storage.performance.optimizer_io_budget", "0",
                "storage.performance.optimizer_cpu_budget bounds all work in the background"},
    IdleSetting{"storage.performance.async_scorer", "", kInMaps},
    IdleSetting{"storage.performance.io_uring", "disabled", kInMaps},
    IdleSetting{"storage.performance.max_concurrent_segment_loads", "8", kOneSegment},
    IdleSetting{"storage.hnsw_index.memory", "pinned", kGraphs},
    IdleSetting{"storage.hnsw_index.inline_storage", "", kGraphs},
    IdleSetting{"storage.hnsw_global_config.", "0.3", kGraphs},
    IdleSetting{"debugger.", "", "profiles are taken with the tools of the system"},
    IdleSetting{"gpu.", "", "graphs are built by processors"},
    IdleSetting{"feature_flags.", "true", "they choose among formats that are not used here"},
};

}  // namespace

std::optional<std::string_view> reason_ignored(std::string_view key, const ConfigValue& value) {
    const auto* found =
        std::find_if(kIdleSettings.begin(), kIdleSettings.end(), [key](const auto& idle) {
            return idle.key.ends_with('.') ? key.starts_with(idle.key) : key == idle.key;
        });
    if (found == kIdleSettings.end()) return std::nullopt;
    const bool asks = value.kind != ConfigValue::Kind::kNull && value.text != "false" &&
                      !value.text.empty() && value.text != found->usual;
    return asks ? found->why : std::string_view();
}

}  // namespace qdrantd
