// SPDX-License-Identifier: Apache-2.0
#include "cluster/foreign_data.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <system_error>

#include <fmt/format.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kLoggedNamesMax = 20;

struct Writer {
    std::string_view name;
    std::string_view file;  // a file in the directory of each collection
};
constexpr std::array kWriters{Writer{"a Qdrant server", "version.info"},
                              Writer{"a client's local mode", "storage.sqlite"}};
constexpr std::array<std::string_view, 2> kRoots{"/collections", "/collection"};

}  // namespace

std::vector<ForeignData> find_foreign_data(const std::string& storage_path) {
    std::vector<ForeignData> found;
    for (const auto& writer : kWriters) {
        ForeignData data{std::string(writer.name), {}};
        for (const auto& root : kRoots) {
            std::error_code error;
            std::filesystem::directory_iterator entries(storage_path + std::string(root), error);
            for (; !error && entries != std::filesystem::directory_iterator();
                 entries.increment(error)) {
                const auto& directory = entries->path();
                if (storage::file_exists((directory / writer.file).string()))
                    data.collections.push_back(directory.filename().string());
            }
        }
        std::sort(data.collections.begin(), data.collections.end());
        if (!data.collections.empty()) found.push_back(std::move(data));
    }
    return found;
}

void warn_of_foreign_data(const std::string& storage_path) {
    for (const auto& data : find_foreign_data(storage_path)) {
        const auto count = data.collections.size();
        const auto listed = static_cast<std::ptrdiff_t>(std::min(count, kLoggedNamesMax));
        const auto begin = data.collections.begin();
        log_warn(
            "cluster", "foreign_data",
            "directory={} written_by=\"{}\" collections={} names=\"{}\" remedy=\"these collections "
            "are ignored and left untouched: start the program that wrote them and copy their "
            "points over the API, for example with migrate() of the Python client\"",
            storage_path, data.writer, count, fmt::join(begin, begin + listed, ", "));
    }
}

Status reject_legacy_storage(const std::string& directory) {
    std::error_code error;
    if (!std::filesystem::exists(directory + "/catalog", error)) return {};
    return Error{ErrorCode::kFormat,
                 fmt::format("{} contains a `catalog` directory, so it was written by a version "
                             "whose format this one cannot read. Use another storage directory",
                             directory)};
}

}  // namespace qdrantd::cluster
