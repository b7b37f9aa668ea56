// SPDX-License-Identifier: Apache-2.0
// Handlers for /logger, /debugger and /stacktrace.
#include <filesystem>
#include <fstream>
#include <system_error>

#include <fmt/format.h>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

void append_member(std::string& out, std::string_view name,
                   const std::optional<std::string>& value) {
    out += fmt::format(R"("{}":)", name);
    if (value) {
        append_json_string(out, *value);
    } else {
        out += "null";
    }
}

void append_log_config(std::string& out, const LogConfig& config) {
    out.push_back('{');
    append_member(out, "log_level", config.log_level);
    out += R"(,"span_events":[],)";
    append_member(out, "format", config.format);
    out += config.color == "auto" ? R"(,"color":"auto")"
                                  : fmt::format(R"(,"color":{})", config.color.value_or("null"));
    const auto& file = config.on_disk;
    out += fmt::format(R"(,"on_disk":{{"enabled":{},)", file.enabled.value_or(false));
    append_member(out, "log_file", file.log_file);
    out.push_back(',');
    append_member(out, "log_level", file.log_level);
    out += R"(,"span_events":[],)";
    append_member(out, "format", file.format);
    out += fmt::format(R"(,"buffer_size_bytes":{}}}}})", file.buffer_size_bytes.value_or(0));
}

Result<std::optional<std::string>> optional_log_setting(const JsonValue* value) {
    if (value == nullptr) return std::optional<std::string>();
    QD_ASSIGN(auto text, decode_string(*value));
    return std::optional(std::move(text));
}

/// Accepts `auto` or a boolean.
Result<std::optional<std::string>> optional_color(const JsonValue* value) {
    if (value == nullptr || !value->is(JsonValue::Kind::kBool)) return optional_log_setting(value);
    QD_ASSIGN(const bool colored, value->boolean());
    return std::optional<std::string>(colored ? "true" : "false");
}

/// qdrantd logs no spans. It accepts only the empty list that GET /logger returns.
Status reject_span_events(const JsonValue* value) {
    if (value == nullptr) return {};
    if (!value->is(JsonValue::Kind::kArray)) return value->wrong_type("a sequence");
    return value->size() == 0 ? Status() : Status(unsupported("`span_events`"));
}

Result<LogConfig::File> decode_log_file(const JsonValue& value) {
    constexpr std::array<Field, 5> kNames{
        {{"enabled"}, {"log_level"}, {"format"}, {"buffer_size_bytes"}, {"span_events"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kNames, "struct OnDiskLoggerConfig"));
    LogConfig::File file;
    QD_ASSIGN(file.enabled, optional_bool(fields[0]));
    QD_ASSIGN(file.log_level, optional_log_setting(fields[1]));
    QD_ASSIGN(file.format, optional_log_setting(fields[2]));
    QD_ASSIGN(file.buffer_size_bytes, optional_u64(fields[3]));
    QD_TRY(reject_span_events(fields[4]));
    return file;
}

Result<LogConfig> decode_log_config(const JsonValue& root) {
    constexpr std::array<Field, 5> kNames{
        {{"log_level"}, {"format"}, {"color"}, {"on_disk"}, {"span_events"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kNames, "struct LoggerConfig"));
    LogConfig config;
    QD_ASSIGN(config.log_level, optional_log_setting(fields[0]));
    QD_ASSIGN(config.format, optional_log_setting(fields[1]));
    QD_ASSIGN(config.color, optional_color(fields[2]));
    if (fields[3] != nullptr) {
        QD_ASSIGN(config.on_disk, decode_log_file(*fields[3]));
    }
    QD_TRY(reject_span_events(fields[4]));
    return config;
}

void get_logger(const Services& services, Request& /*request*/, Responder responder) {
    responder.ok([&](std::string& out) { append_log_config(out, services.options.log->config()); });
}

void update_logger(const Services& services, Request& request, Responder responder) {
    const auto decoded = decode_body(request, decode_log_config);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto changed = services.options.log->change(*decoded);
    if (!changed.ok()) return responder.error(changed.error());
    responder.ok([](std::string& out) { out += "true"; });
}

/// qdrantd has no continuous profiler.
void get_debugger(const Services& /*services*/, Request& /*request*/, Responder responder) {
    responder.ok([](std::string& out) { out += R"({"pyroscope":null})"; });
}

Result<bool> decode_debugger(const JsonValue& root) {
    constexpr std::array<Field, 1> kNames{{{"pyroscope"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kNames, "struct DebuggerConfig"));
    if (fields[0] != nullptr) return unsupported("continuous profiling by `pyroscope`");
    return true;
}

void update_debugger(const Services& /*services*/, Request& request, Responder responder) {
    const auto decoded = decode_body(request, decode_debugger);
    if (!decoded.ok()) return responder.reject(decoded.error());
    responder.ok([](std::string& out) { out += "true"; });
}

/// Lists the threads by name, without frames, because unwinding would have to pause each thread.
void get_stacktrace(const Services& /*services*/, Request& /*request*/, Responder responder) {
    responder.ok([](std::string& out) {
        out += R"({"threads":[)";
        std::error_code error;
        std::filesystem::directory_iterator at("/proc/self/task", error);
        for (bool first = true; !error && at != std::filesystem::directory_iterator();
             at.increment(error)) {
            std::string name;
            std::ifstream file(at->path() / "comm");
            std::getline(file, name);
            if (!std::exchange(first, false)) out.push_back(',');
            out += fmt::format(R"({{"id":{},"name":)", at->path().filename().string());
            append_json_string(out, name);
            out += R"(,"frames":[]})";
        }
        out += "]}";
    });
}

}  // namespace

void add_diagnostics_routes(Router& router, const Services& services) {
    if (services.options.log) {
        add_route(router, services, Method::kGet, "/logger", get_logger);
        add_route(router, services, Method::kPost, "/logger", update_logger);
    }
    add_route(router, services, Method::kGet, "/debugger", get_debugger);
    add_route(router, services, Method::kPatch, "/debugger", update_debugger);
    add_route(router, services, Method::kGet, "/stacktrace", get_stacktrace);
}

}  // namespace qdrantd::rest
