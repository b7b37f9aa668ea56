// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <ctime>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/handlers/snapshots_request.hpp"
#include "api/rest/http/error_response.hpp"
#include "api/rest/http/query_params.hpp"

namespace qdrantd::rest {

namespace {

using cluster::SnapshotScope;

/// Returns the snapshot's name, which is the last path parameter.
const std::string& name_of(const Request& request) { return request.params.back(); }

void append_description(JsonWriter& out, const cluster::SnapshotDescription& snapshot) {
    out.value({{"name", snapshot.name},
               {"creation_time", or_null(snapshot.creation_time)},
               {"size", snapshot.size},
               {"checksum", snapshot.checksum}});
}

void append_descriptions(JsonWriter& out, const std::vector<cluster::SnapshotDescription>& all) {
    out.array(all, append_description);
}

/// Responds with the result if `wait` is set. Otherwise it responds with 202 immediately and only
/// logs a failure.
template <typename T>
Reply<T> reply_or_accept(bool wait, Responder responder,
                         void (*append)(JsonWriter&, const T& result),
                         std::shared_ptr<std::vector<std::string>> warnings = nullptr) {
    if (!wait) return accept<T>(responder);
    return [responder = std::move(responder), append,
            warnings = std::move(warnings)](Result<T> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        if (warnings) responder.warn(std::move(*warnings));
        responder.ok([&](JsonWriter& out) { append(out, *result); });
    };
}

void append_true(JsonWriter& out, const bool& /*result*/) { out.value(true); }
void append_null(JsonWriter& out, const bool& /*result*/) { out.value(nullptr); }

void create_snapshot(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    if (!*wait)
        return services.snapshots->create(*subject,
                                          accept<cluster::SnapshotDescription>(responder));
    services.snapshots->create(*subject, [responder = std::move(responder)](
                                             Result<cluster::SnapshotDescription> created) mutable {
        if (!created.ok()) return responder.error(created.error());
        responder.warn(std::move(created->warnings));
        responder.ok([&](JsonWriter& out) { append_description(out, *created); });
    });
}

void list_snapshots(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    services.snapshots->list(*subject, reply_with(std::move(responder), append_descriptions));
}

void delete_snapshot(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    services.snapshots->remove(*subject, name_of(request),
                               reply_or_accept<bool>(*wait, std::move(responder), append_true));
}

// Downloads.

std::string http_date(std::int64_t seconds) {
    const auto time = static_cast<std::time_t>(seconds);
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[64];
    return {text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &parts)};
}

struct ByteRange {
    std::uint64_t offset = 0, bytes = 0;
    bool entire_file = true;
};

std::optional<std::uint64_t> number_in(std::string_view text) {
    std::uint64_t number = 0;
    const auto* end = text.data() + text.size();
    const auto [at, failed] = std::from_chars(text.data(), end, number);
    if (failed != std::errc() || at != end) return std::nullopt;
    return number;
}

/// Parses a single byte range (RFC 9110 §14.2). Any other header selects the whole file. Returns
/// nullopt if the range is not satisfiable.
std::optional<ByteRange> parse_range(std::string_view range, std::uint64_t size) {
    const ByteRange entire_file{0, size, true};
    constexpr std::string_view kUnit = "bytes=";
    if (!range.starts_with(kUnit) || range.find(',') != std::string_view::npos) return entire_file;
    range.remove_prefix(kUnit.size());
    const auto dash = range.find('-');
    if (dash == std::string_view::npos) return entire_file;
    const auto first = number_in(range.substr(0, dash));
    const auto last = number_in(range.substr(dash + 1));
    if (dash == 0) {
        if (!last) return entire_file;
        if (*last == 0 || size == 0) return std::nullopt;
        const auto bytes = std::min(*last, size);
        return ByteRange{size - bytes, bytes, false};
    }
    const bool open_end = dash + 1 == range.size();
    if (!first || (!last && !open_end) || (last && *last < *first)) return entire_file;
    if (*first >= size) return std::nullopt;
    const auto end = last ? std::min(*last, size - 1) : size - 1;
    return ByteRange{*first, end - *first + 1, false};
}

/// The range and conditional headers of a download.
struct Conditions {
    std::string range, if_range, none_match, modified_since;
};

/// Evaluates If-Range (RFC 9110 §13.1.5). A range is useful only if the client's partial download
/// came from this same file.
bool is_same_file(const std::string& if_range, const std::string& tag,
                  const std::string& modified) {
    return if_range.empty() || if_range == tag || if_range == modified;
}

Response file_response(const cluster::StoredSnapshot& file, const Conditions& conditions) {
    Response response;
    const auto tag = '"' + file.tag + '"';
    const auto modified = http_date(file.modified_sec);
    response.headers = fmt::format("accept-ranges: bytes\r\netag: {}\r\nlast-modified: {}\r\n{}",
                                   tag, modified, content_disposition(file));
    const bool not_modified =
        conditions.none_match.empty()
            ? conditions.modified_since == modified
            : conditions.none_match == "*" || conditions.none_match.find(tag) != std::string::npos;
    if (not_modified) {
        response.status = 304;
        response.content_type = {};
        return response;
    }
    const auto byte_range = parse_range(
        is_same_file(conditions.if_range, tag, modified) ? conditions.range : "", file.size);
    if (!byte_range) {
        response.status = 416;
        response.content_type = {};
        response.headers += fmt::format("content-range: bytes */{}\r\n", file.size);
        return response;
    }
    if (!byte_range->entire_file) {
        response.status = 206;
        response.headers += fmt::format("content-range: bytes {}-{}/{}\r\n", byte_range->offset,
                                        byte_range->offset + byte_range->bytes - 1, file.size);
    }
    response.content_type = "application/octet-stream";
    response.file =
        FileBody{file.path, byte_range->offset, byte_range->bytes, file.temp_file_guard, file.read};
    return response;
}

void download_snapshot(const Services& services, Scope scope, Request& request,
                       Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    services.snapshots->find(
        *subject, name_of(request),
        [conditions = Conditions{request.range, request.if_range, request.if_none_match,
                                 request.if_modified_since},
         responder = std::move(responder)](Result<cluster::StoredSnapshot> found) mutable {
            if (!found.ok()) return responder.send(plain_error(found.error()));
            responder.send(file_response(*found, conditions));
        });
}

/// Streams a new shard snapshot, and does not keep it.
void stream_shard_snapshot(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    services.snapshots->create_temporary(
        *subject,
        [responder = std::move(responder)](Result<cluster::StoredSnapshot> created) mutable {
            if (!created.ok()) return responder.send(plain_error(created.error()));
            responder.send(temp_file_response(*created));
        });
}

// Recovery.

struct RecoverRequest {
    std::string location;
    cluster::SnapshotRecoveryOptions options;
};

Result<cluster::SnapshotPriority> decode_priority(const JsonValue& value) {
    QD_ASSIGN(const auto word, value.string());
    auto priority = parse_snapshot_priority(word);
    if (!priority.ok()) return value.fail(priority.error().message);
    return priority;
}

Result<std::string> decode_checksum(const JsonValue& value) {
    QD_ASSIGN(const auto checksum, value.string());
    if (!is_sha256(checksum)) value.issue("invalid SHA-256 checksum");
    return std::string(checksum);
}

Result<RecoverRequest> decode_recover(const JsonValue& root) {
    RecoverRequest request;
    QD_TRY(read_object(root, "struct SnapshotRecover",
                       {{"location", request.location, kRequired},
                        {"priority", request.options.priority, decode_priority},
                        {"checksum", request.options.checksum, decode_checksum},
                        {"api_key", request.options.api_key}}));
    return request;
}

void recover_snapshot(const Services& services, Scope scope, Request& request,
                      Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    auto decoded = decode_body(request, decode_recover);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto warnings = decoded->options.warnings = std::make_shared<std::vector<std::string>>();
    services.snapshots->recover(
        *subject, std::move(decoded->location), std::move(decoded->options),
        reply_or_accept<bool>(*wait, std::move(responder), append_true, warnings));
}

void upload_snapshot(const Services& services, Scope scope, Request& request, Responder responder) {
    auto decoded = decode_upload(scope, request);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto name = request.upload->name();
    const auto warnings = decoded->options.warnings = std::make_shared<std::vector<std::string>>();
    services.snapshots->recover_upload(
        decoded->subject, {request.upload->take(), name}, std::move(decoded->options),
        reply_or_accept<bool>(decoded->wait, std::move(responder),
                              scope == Scope::kShard ? append_null : append_true, warnings));
}

using ScopeHandler = void (*)(const Services&, Scope, Request&, Responder);

}  // namespace

void add_snapshot_routes(Router& router, const Services& services) {
    struct ScopeRoute {
        Scope scope;
        std::string prefix;
    };
    const std::string collection = "/collections/{collection_name}";
    router.add(Method::kGet, collection + "/shards/{shard_id}/snapshot",
               [&services](Request& request, Responder responder) {
                   stream_shard_snapshot(services, request, std::move(responder));
               });
    for (const auto& [scope, prefix] :
         {ScopeRoute{Scope::kStorage, "/snapshots"},
          ScopeRoute{Scope::kCollection, collection + "/snapshots"},
          ScopeRoute{Scope::kShard, collection + "/shards/{shard_id}/snapshots"}}) {
        const auto bind_scope = [&services, scope = scope](ScopeHandler handler) -> Handler {
            return [&services, scope, handler](Request& request, Responder responder) {
                handler(services, scope, request, std::move(responder));
            };
        };
        const auto named = prefix + "/{snapshot_name}";
        router.add(Method::kGet, prefix, bind_scope(list_snapshots));
        router.add(Method::kPost, prefix, bind_scope(create_snapshot));
        router.add(Method::kGet, named, bind_scope(download_snapshot));
        router.add(Method::kHead, named, bind_scope(download_snapshot));
        router.add(Method::kDelete, named, bind_scope(delete_snapshot));
        if (scope == Scope::kStorage) continue;
        router.add(Method::kPut, prefix + "/recover", bind_scope(recover_snapshot));
        UploadTarget target;
        target.check = [scope = scope](const Request& request) -> Status {
            QD_TRY(decode_upload(scope, request));
            return {};
        };
        target.path = [&services] { return services.snapshots->new_upload_path(); };
        router.add_upload(prefix + "/upload", std::move(target), bind_scope(upload_snapshot));
    }
}

}  // namespace qdrantd::rest
