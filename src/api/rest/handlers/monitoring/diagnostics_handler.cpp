// SPDX-License-Identifier: Apache-2.0
// Handlers for /logger, /debugger and /stacktrace.
#include <filesystem>
#include <fstream>
#include <system_error>

#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

void append_log_config(JsonWriter& out, const LogConfig& config) {
    const auto& file = config.on_disk;
    const auto color = config.color == "auto" ? R"("auto")" : config.color.value_or("null");
    out.value({{"log_level", or_null(config.log_level)},
               {"span_events", RawJson{"[]"}},
               {"format", or_null(config.format)},
               {"color", RawJson{color}},
               {"on_disk",
                {{"enabled", file.enabled.value_or(false)},
                 {"log_file", or_null(file.log_file)},
                 {"log_level", or_null(file.log_level)},
                 {"span_events", RawJson{"[]"}},
                 {"format", or_null(file.format)},
                 {"buffer_size_bytes", file.buffer_size_bytes.value_or(0)}}}});
}

/// Accepts `auto` or a boolean.
Result<std::string> decode_color(const JsonValue& value) {
    return value.is(JsonKind::kBool) ? value.text() : decode_value<std::string>(value);
}

/// qdrantd logs no spans. It accepts only the empty list that GET /logger returns.
Status reject_span_events(const JsonValue& value, LogConfig& /*config*/) {
    if (!value.is(JsonKind::kArray)) return value.wrong_type("a sequence");
    return value.size() == 0 ? Status() : Status(unsupported("`span_events`"));
}

Status read_log_file(const JsonValue& value, LogConfig& config) {
    auto& file = config.on_disk;
    return read_object(value, "struct OnDiskLoggerConfig",
                       {{"enabled", file.enabled},
                        {"log_level", file.log_level},
                        {"format", file.format},
                        {"buffer_size_bytes", file.buffer_size_bytes},
                        {"span_events", config, reject_span_events}});
}

Result<LogConfig> decode_log_config(const JsonValue& root) {
    LogConfig config;
    QD_TRY(read_object(root, "struct LoggerConfig",
                       {{"log_level", config.log_level},
                        {"format", config.format},
                        {"color", config.color, decode_color},
                        {"on_disk", config, read_log_file},
                        {"span_events", config, reject_span_events}}));
    return config;
}

void get_logger(const Services& services, Request& /*request*/, Responder responder) {
    responder.ok([&](JsonWriter& out) { append_log_config(out, services.options.log->config()); });
}

void update_logger(const Services& services, Request& request, Responder responder) {
    const auto decoded = decode_body(request, decode_log_config);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto changed = services.options.log->change(*decoded);
    if (!changed.ok()) return responder.error(changed.error());
    responder.ok_with(true);
}

/// qdrantd has no continuous profiler.
void get_debugger(const Services& /*services*/, Request& /*request*/, Responder responder) {
    responder.ok_with({{"pyroscope", nullptr}});
}

Result<bool> decode_debugger(const JsonValue& root) {
    std::optional<JsonValue> profiler;
    QD_TRY(read_object(root, "struct DebuggerConfig", {{"pyroscope", profiler}}));
    if (profiler) return unsupported("continuous profiling by `pyroscope`");
    return true;
}

void update_debugger(const Services& /*services*/, Request& request, Responder responder) {
    const auto decoded = decode_body(request, decode_debugger);
    if (!decoded.ok()) return responder.reject(decoded.error());
    responder.ok_with(true);
}

/// Lists the threads by name, without frames, because unwinding would have to pause each thread.
void get_stacktrace(const Services& /*services*/, Request& /*request*/, Responder responder) {
    responder.ok([](JsonWriter& out) {
        out.begin_list_object("threads");
        std::error_code error;
        std::filesystem::directory_iterator at("/proc/self/task", error);
        for (; !error && at != std::filesystem::directory_iterator(); at.increment(error)) {
            std::string name;
            std::ifstream file(at->path() / "comm");
            std::getline(file, name);
            out.value({{"id", RawJson{at->path().filename().native()}},
                       {"name", name},
                       {"frames", RawJson{"[]"}}});
        }
        out.end_list_object();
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
