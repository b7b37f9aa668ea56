// SPDX-License-Identifier: Apache-2.0
#include "server/config/ignored_settings.hpp"

#include <algorithm>
#include <array>

namespace qdrantd {

namespace {

struct IgnoredSetting {
    std::string_view key;            // the full key, or a prefix that ends with a dot
    std::string_view default_value;  // like null and false, this value causes no warning
    std::string_view reason;
};

constexpr std::string_view kMemoryMapped = "on-disk vectors are always memory-mapped";
constexpr std::string_view kOneSegment = "each shard has a single segment";
constexpr std::string_view kNoWalSegments = "a shard's log is not stored in separate WAL segments";
constexpr std::string_view kGraphsInRam = "HNSW graphs are kept in RAM and grow in place";

constexpr std::array kIgnoredSettings{
    IgnoredSetting{"storage.mmap_advice", "random", kMemoryMapped},
    IgnoredSetting{"storage.wal.wal_segments_ahead", "0", kNoWalSegments},
    IgnoredSetting{"storage.wal.wal_retain_closed", "1", kNoWalSegments},
    IgnoredSetting{"storage.performance.optimizer_io_budget", "0",
                   "storage.performance.optimizer_cpu_budget limits all background work"},
    IgnoredSetting{"storage.performance.async_scorer", "", kMemoryMapped},
    IgnoredSetting{"storage.performance.io_uring", "disabled", kMemoryMapped},
    IgnoredSetting{"storage.performance.max_concurrent_segment_loads", "8", kOneSegment},
    IgnoredSetting{"storage.hnsw_index.memory", "pinned", kGraphsInRam},
    IgnoredSetting{"storage.hnsw_index.inline_storage", "", kGraphsInRam},
    IgnoredSetting{"storage.hnsw_global_config.", "0.3", kGraphsInRam},
    IgnoredSetting{"debugger.", "", "use the operating system's profiling tools instead"},
    IgnoredSetting{"gpu.", "", "HNSW graphs are built on the CPU"},
    IgnoredSetting{"feature_flags.", "true",
                   "these flags select storage formats that qdrantd does not use"},
};

}  // namespace

std::optional<std::string_view> reason_ignored(std::string_view key, const ConfigValue& value) {
    const auto* found =
        std::find_if(kIgnoredSettings.begin(), kIgnoredSettings.end(), [key](const auto& setting) {
            return setting.key.ends_with('.') ? key.starts_with(setting.key) : key == setting.key;
        });
    if (found == kIgnoredSettings.end()) return std::nullopt;
    const bool is_customized = value.kind != ConfigValue::Kind::kNull && value.text != "false" &&
                               !value.text.empty() && value.text != found->default_value;
    return is_customized ? found->reason : std::string_view();
}

}  // namespace qdrantd
