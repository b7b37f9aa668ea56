// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_system_info.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <fmt/core.h>

#include <qdrantd/base/memory/process_memory.hpp>

#include "api/rest/json/json_text.hpp"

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

void append_text_field(std::string& out, std::string_view name, const std::string& value) {
    if (value.empty()) return;
    out += fmt::format(R"("{}":)", name);
    append_json_string(out, value);
    out.push_back(',');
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

void append_system_info(std::string& out, const std::string& storage_path) {
    constexpr std::uint64_t kKib = 1024;
    std::ifstream file("/etc/os-release");
    const std::string release{std::istreambuf_iterator<char>(file), {}};
    const auto runtime = container_runtime();
    out.push_back('{');
    append_text_field(out, "distribution", os_release_value(release, "ID"));
    append_text_field(out, "distribution_version", os_release_value(release, "VERSION_ID"));
    out += fmt::format(R"("is_docker":{},"container_runtime":"{}","cores":{},"ram_size":{},)",
                       runtime == "docker", runtime, std::thread::hardware_concurrency(),
                       memory_limit() / kKib);
    std::error_code error;
    const auto disk = std::filesystem::space(storage_path, error);
    if (!error) out += fmt::format(R"("disk_size":{},)", disk.capacity / kKib);
    out += fmt::format(R"("cpu_flags":"{}","cpu_endian":"little"}})", cpu_flags());
}

}  // namespace qdrantd::rest
