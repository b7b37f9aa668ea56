// SPDX-License-Identifier: Apache-2.0
// The only source that includes spdlog.
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/log_buffer.hpp>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <optional>

#include <fmt/format.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

namespace qdrantd {

namespace {

spdlog::level::level_enum to_spdlog(LogLevel level) {
    switch (level) {
        case LogLevel::kTrace:
            return spdlog::level::trace;
        case LogLevel::kDebug:
            return spdlog::level::debug;
        case LogLevel::kInfo:
            return spdlog::level::info;
        case LogLevel::kWarn:
            return spdlog::level::warn;
        case LogLevel::kError:
            return spdlog::level::err;
        case LogLevel::kOff:
            return spdlog::level::off;
    }
    return spdlog::level::info;
}

std::string_view level_name(LogLevel level) {
    switch (level) {
        case LogLevel::kTrace:
            return "TRACE";
        case LogLevel::kDebug:
            return "DEBUG";
        case LogLevel::kInfo:
            return "INFO";
        case LogLevel::kWarn:
            return "WARN";
        case LogLevel::kError:
            return "ERROR";
        case LogLevel::kOff:
            break;
    }
    return "OFF";
}

/// A log destination. It does the level filtering, and its spdlog logger accepts everything.
struct Destination {
    std::shared_ptr<spdlog::logger> logger;
    bool json = false;
    LogLevel level = LogLevel::kInfo;
    TargetLevels targets;

    [[nodiscard]] bool accepts(LogLevel severity, std::string_view target) const {
        const auto entry = targets.find(target);
        return severity >= (entry == targets.end() ? level : entry->second);
    }
    [[nodiscard]] LogLevel lowest() const {
        auto result = level;
        for (const auto& entry : targets)
            result = std::min(result, entry.second);
        return result;
    }
};

/// spdlog's own console sink flushes every line, which would cost a system call per request.
class BufferedConsoleSink final : public spdlog::sinks::base_sink<std::mutex> {
  private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        std::fwrite(line.data(), 1, line.size(), stdout);
    }
    void flush_() override { std::fflush(stdout); }
};

struct Loggers {
    Destination console;
    std::optional<Destination> file;
};

std::shared_ptr<spdlog::logger> make_logger(const std::string& name, spdlog::sink_ptr sink) {
    auto logger = std::make_shared<spdlog::logger>(name, std::move(sink));
    logger->set_pattern("%v");
    logger->set_level(spdlog::level::trace);
    return logger;
}

Loggers make_default() {
    Loggers loggers;
    loggers.console.logger =
        make_logger("qdrantd", std::make_shared<spdlog::sinks::stderr_sink_mt>());
    loggers.console.level = LogLevel::kWarn;
    return loggers;
}

std::mutex loggers_mutex;
// This is leaked deliberately, because threads may log while static objects are destroyed.
std::shared_ptr<const Loggers>& current() {
    static auto* loggers =
        new std::shared_ptr<const Loggers>(std::make_shared<Loggers>(make_default()));
    return *loggers;
}
std::atomic<std::size_t> file_buffer_bytes{8192};
std::atomic<int> lowest_level{static_cast<int>(LogLevel::kWarn)};

std::shared_ptr<const Loggers> loggers() {
    const std::lock_guard lock(loggers_mutex);
    return current();
}

/// REQUIRES: the caller holds loggers_mutex.
void publish(std::shared_ptr<const Loggers> next) {
    auto lowest = next->console.lowest();
    if (next->file) lowest = std::min(lowest, next->file->lowest());
    current() = std::move(next);
    lowest_level.store(static_cast<int>(lowest));
}

/// Returns `Z` or the offset from UTC.
std::string zone_of(const std::tm& time) {
    const auto minutes = time.tm_gmtoff / 60;
    if (minutes == 0) return "Z";
    return fmt::format("{}{:02}:{:02}", minutes < 0 ? '-' : '+', std::abs(minutes) / 60,
                       std::abs(minutes) % 60);
}

/// Each thread caches the formatted date and time for the current second.
void append_timestamp(std::string& out) {
    // Timestamps are in UTC unless TZ is set, regardless of the machine's time zone.
    static const bool has_time_zone = std::getenv("TZ") != nullptr;
    static thread_local std::time_t cached_seconds = -1;
    static thread_local std::string date;
    static thread_local std::string zone;
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(
                            std::chrono::system_clock::now().time_since_epoch())
                            .count();
    const auto seconds = static_cast<std::time_t>(micros / 1'000'000);
    if (seconds != cached_seconds) {
        std::tm time{};
        if (has_time_zone) {
            localtime_r(&seconds, &time);
        } else {
            gmtime_r(&seconds, &time);
        }
        date = fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.", time.tm_year + 1900,
                           time.tm_mon + 1, time.tm_mday, time.tm_hour, time.tm_min, time.tm_sec);
        zone = zone_of(time);
        cached_seconds = seconds;
    }
    out += date;
    fmt::format_to(std::back_inserter(out), "{:06}", micros % 1'000'000);
    out += zone;
}

void append_escaped(std::string& out, std::string_view text) {
    for (const char c : text) {
        switch (c) {
            case '"':
                out += "\\\"";
                break;
            case '\\':
                out += "\\\\";
                break;
            case '\n':
                out += "\\n";
                break;
            case '\r':
                out += "\\r";
                break;
            case '\t':
                out += "\\t";
                break;
            default:
                if (static_cast<unsigned char>(c) < 0x20) {
                    out += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
                } else {
                    out.push_back(c);
                }
        }
    }
}

/// Renders a record as one line, so that a line break in its text cannot forge a second record.
std::string render(bool json, LogLevel level, std::string_view target, std::string_view message) {
    std::string line;
    line.reserve(message.size() + 128);
    if (json) {
        line += R"({"timestamp":")";
        append_timestamp(line);
        fmt::format_to(std::back_inserter(line), R"(","level":"{}","fields":{{"message":")",
                       level_name(level));
        append_escaped(line, message);
        fmt::format_to(std::back_inserter(line), R"("}},"target":"qdrantd::{}"}})", target);
        return line;
    }
    append_timestamp(line);
    fmt::format_to(std::back_inserter(line), " {:>5} qdrantd::{}: ", level_name(level), target);
    const auto begin = line.size();
    line += message;
    std::replace_if(
        line.begin() + static_cast<std::ptrdiff_t>(begin), line.end(),
        [](char c) { return c == '\n' || c == '\r'; }, ' ');
    return line;
}

/// Returns null, after a message on stderr, if the file cannot be opened. The server can run with
/// the console log alone.
std::shared_ptr<spdlog::logger> open_file(const LogOptions& options) {
    // The sink owns the handlers, and therefore the buffer, until it has closed the file.
    spdlog::file_event_handlers handlers;
    handlers.after_open = [buffer = std::make_shared<std::vector<char>>(file_buffer_bytes.load())](
                              const spdlog::filename_t&, std::FILE* file) {
        std::setvbuf(file, buffer->data(), _IOFBF, buffer->size());
    };
    try {
        auto file = make_logger("qdrantd_file", std::make_shared<spdlog::sinks::basic_file_sink_mt>(
                                                    options.file, false, handlers));
        file->flush_on(spdlog::level::warn);
        return file;
    } catch (const spdlog::spdlog_ex& e) {
        fmt::print(stderr, "The log file is off: {}\n", e.what());
        return nullptr;
    }
}

}  // namespace

void configure_log(const LogOptions& options) {
    auto next = std::make_shared<Loggers>();
    const bool color = options.color && !options.json;
    spdlog::sink_ptr console;
    if (color) {
        console = std::make_shared<spdlog::sinks::stdout_color_sink_mt>();
    } else {
        console = std::make_shared<BufferedConsoleSink>();
    }
    next->console = {make_logger("qdrantd", std::move(console)), options.json, options.level,
                     options.targets};
    if (color) next->console.logger->set_pattern("%^%v%$");
    next->console.logger->flush_on(spdlog::level::warn);
    if (auto file = options.file.empty() ? nullptr : open_file(options)) {
        next->file = Destination{std::move(file), options.file_json, options.file_level,
                                 options.file_targets};
    }
    const std::lock_guard lock(loggers_mutex);
    publish(std::move(next));
}

void set_log_file_buffer(std::size_t bytes) {
    constexpr std::size_t kBufferBytesMax = 64U << 20;
    file_buffer_bytes.store(std::clamp<std::size_t>(bytes, 1, kBufferBytesMax));
}

void set_log_level(LogLevel level) {
    const std::lock_guard lock(loggers_mutex);
    auto next = std::make_shared<Loggers>(*current());
    next->console.level = level;
    publish(std::move(next));
}

bool log_enabled(LogLevel level) {
    return static_cast<int>(level) >= lowest_level.load(std::memory_order_relaxed);
}

void vlog(LogLevel level, std::string_view target, std::string_view event, fmt::string_view format,
          fmt::format_args args, bool flush) {
    const auto active = loggers();
    const auto& console = active->console;
    const auto& file = active->file;
    const bool on_console = console.accepts(level, target);
    const bool in_file = file && file->accepts(level, target);
    if (!on_console && !in_file) return;
    // A std::string would be resized for each piece.
    fmt::memory_buffer text;
    text.append(event);
    text.push_back(' ');
    const auto event_size = text.size();
    fmt::vformat_to(fmt::appender(text), format, args);
    const std::string_view message(text.data(), text.size() - (text.size() == event_size ? 1 : 0));
    const auto severity = to_spdlog(level);
    if (on_console) {
        console.logger->log(severity, render(console.json, level, target, message));
        if (flush) console.logger->flush();
    }
    if (in_file) file->logger->log(severity, render(file->json, level, target, message));
}

void flush_log() {
    const auto active = loggers();
    active->console.logger->flush();
    if (active->file) active->file->logger->flush();
}

}  // namespace qdrantd
