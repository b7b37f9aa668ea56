// SPDX-License-Identifier: Apache-2.0
// Test helpers: random metadata changes and a temporary directory.
// Thread safety: none.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/meta/command.hpp>

namespace qdrantd::consensus {

inline model::CollectionConfig make_test_config(std::uint32_t size) {
    model::CollectionConfig config;
    config.params.vectors.single = true;
    config.params.vectors.by_name[""] = {.size = size, .distance = model::Distance::kDot};
    return config;
}

inline meta::Change random_change(Random& random) {
    const auto name = [&] { return std::string(1, static_cast<char>('a' + random.below(5))); };
    switch (random.below(6)) {
        case 0:
            return meta::CreateCollection{name(), make_test_config(4), {{ShardId(0), {PeerId(1)}}}};
        case 1:
            return meta::SetCollectionConfig{name(), 1 + random.below(3), make_test_config(8)};
        case 2:
            return meta::RemoveCollection{name()};
        case 3:
            return meta::SetFieldIndex{
                name(), *model::JsonPath::parse(name()),
                random.chance(0.5) ? std::optional(model::FieldSchema{}) : std::nullopt};
        case 4:
            return meta::ChangeAliases{
                {meta::PutAlias{name(), name()}, meta::RenameAlias{name(), name()}}};
        default:
            return meta::SetClusterKey{
                name(), random.chance(0.7) ? std::optional<std::string>("1") : std::nullopt};
    }
}

/// Returns QDRANTD_SEED or a random seed. Tests should print it through SCOPED_TRACE.
inline std::uint64_t test_seed() {
    const char* given = std::getenv("QDRANTD_SEED");
    return given != nullptr ? std::strtoull(given, nullptr, 10) : Random::entropy();
}

/// An empty directory that the destructor removes. It is in /dev/shm if that exists.
class TestDirectory {
  public:
    explicit TestDirectory(const std::string& name) {
        const std::filesystem::path shm("/dev/shm");
        const auto base =
            std::filesystem::exists(shm) ? shm : std::filesystem::temp_directory_path();
        path_ = base / ("qdrantd_" + name + "_" + std::to_string(Random::entropy()));
        std::filesystem::create_directories(path_);
    }
    ~TestDirectory() {
        std::error_code error;
        std::filesystem::remove_all(path_, error);
    }
    TestDirectory(const TestDirectory&) = delete;
    TestDirectory& operator=(const TestDirectory&) = delete;

    [[nodiscard]] std::string operator/(const std::string& name) const {
        return (path_ / name).string();
    }

  private:
    std::filesystem::path path_;
};

}  // namespace qdrantd::consensus
