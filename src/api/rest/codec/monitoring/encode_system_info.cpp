// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_system_info.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::rest {

namespace {

bool path_exists(const char* path) {
    std::error_code ignored;
    return std::filesystem::exists(path, ignored);
}

std::string_view container_runtime() {
    if (std::getenv("KUBERNETES_SERVICE_HOST") != nullptr) return "kubernetes";
    if (path_exists("/.dockerenv")) return "docker";
    const bool other = path_exists("/run/.containerenv") || std::getenv("container") != nullptr;
    return other ? "other" : "none";
}

/// Lists the instruction set extensions that the distance kernels can use.
std::string cpu_flags() {
    std::string flags;
    const auto add = [&flags](std::string_view name, bool supported) {
        if (!supported) return;
        if (!flags.empty()) flags.push_back(',');
        flags += name;
    };
#if defined(__x86_64__)
    add("sse4.2", __builtin_cpu_supports("sse4.2") != 0);
    add("avx", __builtin_cpu_supports("avx") != 0);
    add("avx2", __builtin_cpu_supports("avx2") != 0);
    add("fma", __builtin_cpu_supports("fma") != 0);
    add("avx512f", __builtin_cpu_supports("avx512f") != 0);
    add("avx512bw", __builtin_cpu_supports("avx512bw") != 0);
    add("avx512vl", __builtin_cpu_supports("avx512vl") != 0);
    add("avx512vnni", __builtin_cpu_supports("avx512vnni") != 0);
#endif
    return flags;
}

}  // namespace

std::string os_release_value(std::string_view os_release, std::string_view name) {
    while (!os_release.empty()) {
        const auto line = os_release.substr(0, os_release.find('\n'));
        os_release.remove_prefix(std::min(os_release.size(), line.size() + 1));
        const auto equals = line.find('=');
        if (equals == std::string_view::npos || line.substr(0, equals) != name) continue;
        auto value = line.substr(equals + 1);
        const bool quoted = value.size() >= 2 && (value.front() == '"' || value.front() == '\'') &&
                            value.back() == value.front();
        return std::string(quoted ? value.substr(1, value.size() - 2) : value);
    }
    return {};
}

void append_system_info(JsonWriter& out, const std::string& storage_path) {
    constexpr std::uint64_t kKib = 1024;
    std::ifstream file("/etc/os-release");
    const std::string release{std::istreambuf_iterator<char>(file), {}};
    const auto runtime = container_runtime();
    std::error_code error;
    const auto disk = std::filesystem::space(storage_path, error);
    out.value({{"distribution", unless_empty(os_release_value(release, "ID"))},
               {"distribution_version", unless_empty(os_release_value(release, "VERSION_ID"))},
               {"is_docker", runtime == "docker"},
               {"container_runtime", runtime},
               {"cores", std::thread::hardware_concurrency()},
               {"ram_size", memory_limit() / kKib},
               {"disk_size", only_if(!error, disk.capacity / kKib)},
               {"cpu_flags", cpu_flags()},
               {"cpu_endian", "little"}});
}

}  // namespace qdrantd::rest
