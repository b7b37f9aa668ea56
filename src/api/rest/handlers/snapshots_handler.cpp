// SPDX-License-Identifier: Apache-2.0
#include <charconv>
#include <ctime>

#include "api/rest/http/error_response.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/http/query_params.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/handlers/snapshots_request.hpp"

namespace qdrantd::rest {

namespace {

using cluster::SnapshotScope;

/// `name` is the last parameter of the path.
const std::string& name_of(const Request& request) { return request.params.back(); }

void append_description(std::string& out, const cluster::SnapshotDescription& snapshot) {
    out += R"({"name":)";
    append_json_string(out, snapshot.name);
    out += R"(,"creation_time":)";
    if (snapshot.creation_time) {
        append_json_string(out, *snapshot.creation_time);
    } else {
        out += "null";
    }
    out += R"(,"size":)";
    append_int(out, snapshot.size);
    if (snapshot.checksum) {
        out += R"(,"checksum":)";
        append_json_string(out, *snapshot.checksum);
    }
    out.push_back('}');
}

/// Answers with what comes, or at once where the client does not wait; then errors are logged.
template <typename T>
Reply<T> reply_or_accept(bool wait, Responder responder,
                         void (*append)(std::string&, const T& result),
                         std::shared_ptr<std::vector<std::string>> warnings = nullptr) {
    if (!wait) return accept<T>(responder);
    return [responder = std::move(responder), append,
            warnings = std::move(warnings)](Result<T> result) mutable {
        if (!result.ok()) return responder.error(result.error());
        if (warnings) responder.warn(std::move(*warnings));
        responder.ok([&](std::string& out) { append(out, *result); });
    };
}

void append_true(std::string& out, const bool& /*result*/) { out += "true"; }
void append_null(std::string& out, const bool& /*result*/) { out += "null"; }

void create(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    if (!*wait)
        return services.snapshots->create(*subject,
                                          accept<cluster::SnapshotDescription>(responder));
    services.snapshots->create(*subject, [responder = std::move(responder)](
                                             Result<cluster::SnapshotDescription> made) mutable {
        if (!made.ok()) return responder.error(made.error());
        responder.warn(std::move(made->warnings));
        responder.ok([&](std::string& out) { append_description(out, *made); });
    });
}

void list(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    services.snapshots->list(*subject,
                             [responder = std::move(responder)](
                                 Result<std::vector<cluster::SnapshotDescription>> found) mutable {
                                 if (!found.ok()) return responder.error(found.error());
                                 responder.ok([&](std::string& out) {
                                     out.push_back('[');
                                     for (std::size_t i = 0; i < found->size(); ++i) {
                                         if (i > 0) out.push_back(',');
                                         append_description(out, (*found)[i]);
                                     }
                                     out.push_back(']');
                                 });
                             });
}

void remove(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    services.snapshots->remove(*subject, name_of(request),
                               reply_or_accept<bool>(*wait, std::move(responder), append_true));
}

// --- downloads ---

std::string http_date(std::int64_t seconds) {
    const auto time = static_cast<std::time_t>(seconds);
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[64];
    return {text, std::strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &parts)};
}

struct Part {
    std::uint64_t offset = 0, bytes = 0;
    bool whole = true;
};

std::optional<std::uint64_t> number_in(std::string_view text) {
    std::uint64_t number = 0;
    const auto* end = text.data() + text.size();
    const auto [at, failed] = std::from_chars(text.data(), end, number);
    if (failed != std::errc() || at != end) return std::nullopt;
    return number;
}

/// One range of bytes (RFC 9110 §14.2); what is no such header asks for everything. Nothing where
/// the range is beyond the end.
std::optional<Part> part_of(std::string_view range, std::uint64_t size) {
    const Part whole{0, size, true};
    constexpr std::string_view kUnit = "bytes=";
    if (!range.starts_with(kUnit) || range.find(',') != std::string_view::npos) return whole;
    range.remove_prefix(kUnit.size());
    const auto dash = range.find('-');
    if (dash == std::string_view::npos) return whole;
    const auto first = number_in(range.substr(0, dash));
    const auto last = number_in(range.substr(dash + 1));
    if (dash == 0) {
        if (!last) return whole;
        if (*last == 0 || size == 0) return std::nullopt;
        const auto bytes = std::min(*last, size);
        return Part{size - bytes, bytes, false};
    }
    const bool open_end = dash + 1 == range.size();
    if (!first || (!last && !open_end) || (last && *last < *first)) return whole;
    if (*first >= size) return std::nullopt;
    const auto end = last ? std::min(*last, size - 1) : size - 1;
    return Part{*first, end - *first + 1, false};
}

/// The headers of a download that bear on what is sent.
struct Conditions {
    std::string range, if_range, none_match, modified_since;
};

/// Whether the client has the beginning of this very file (RFC 9110 §13.1.5): a part of another one
/// would be of no use to it.
bool is_same_file(const std::string& if_range, const std::string& tag,
                  const std::string& modified) {
    return if_range.empty() || if_range == tag || if_range == modified;
}

Response file_response(const cluster::StoredSnapshot& file, const Conditions& asked) {
    Response response;
    const auto tag = '"' + file.tag + '"';
    const auto modified = http_date(file.modified_sec);
    response.headers = fmt::format("accept-ranges: bytes\r\netag: {}\r\nlast-modified: {}\r\n{}",
                                   tag, modified, content_disposition(file));
    const bool same =
        asked.none_match.empty()
            ? asked.modified_since == modified
            : asked.none_match == "*" || asked.none_match.find(tag) != std::string::npos;
    if (same) {
        response.status = 304;
        response.content_type = {};
        return response;
    }
    const auto part =
        part_of(is_same_file(asked.if_range, tag, modified) ? asked.range : "", file.size);
    if (!part) {
        response.status = 416;
        response.content_type = {};
        response.headers += fmt::format("content-range: bytes */{}\r\n", file.size);
        return response;
    }
    if (!part->whole) {
        response.status = 206;
        response.headers += fmt::format("content-range: bytes {}-{}/{}\r\n", part->offset,
                                        part->offset + part->bytes - 1, file.size);
    }
    response.content_type = "application/octet-stream";
    response.file = FileBody{file.path, part->offset, part->bytes, file.temp_file_guard};
    return response;
}

void download(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    services.snapshots->find(
        *subject, name_of(request),
        [asked = Conditions{request.range, request.if_range, request.if_none_match,
                            request.if_modified_since},
         responder = std::move(responder)](Result<cluster::StoredSnapshot> found) mutable {
            if (!found.ok()) return responder.send(plain_error(found.error()));
            responder.send(file_response(*found, asked));
        });
}

/// A new snapshot of a shard, of which nothing stays here.
void stream(const Services& services, Request& request, Responder responder) {
    const auto subject = snapshot_subject(Scope::kShard, request);
    if (!subject.ok()) return responder.send(plain_error(subject.error()));
    services.snapshots->create_temporary(
        *subject, [responder = std::move(responder)](Result<cluster::StoredSnapshot> made) mutable {
            if (!made.ok()) return responder.send(plain_error(made.error()));
            responder.send(temp_file_response(*made));
        });
}

// --- recovery ---

struct RecoverRequest {
    std::string location;
    cluster::SnapshotRecoveryOptions how;
};

Result<RecoverRequest> decode_recover(const JsonValue& root) {
    constexpr std::array<Field, 4> kNames{{{"location"}, {"priority"}, {"checksum"}, {"api_key"}}};
    QD_ASSIGN(const auto fields, read_fields(root, kNames, "struct SnapshotRecover"));
    RecoverRequest request;
    if (fields[0] == nullptr) return missing_field(root, kNames[0].name);
    QD_ASSIGN(request.location, decode_string(*fields[0]));
    if (fields[1] != nullptr) {
        QD_ASSIGN(const auto word, decode_string(*fields[1]));
        auto priority = parse_snapshot_priority(word);
        if (!priority.ok()) return fields[1]->fail(priority.error().message);
        request.how.priority = *priority;
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(request.how.checksum, decode_string(*fields[2]));
        if (!is_sha256(*request.how.checksum)) fields[2]->issue("invalid SHA-256 checksum");
    }
    if (fields[3] != nullptr) {
        QD_ASSIGN(request.how.api_key, decode_string(*fields[3]));
    }
    return request;
}

void recover(const Services& services, Scope scope, Request& request, Responder responder) {
    const auto subject = snapshot_subject(scope, request);
    if (!subject.ok()) return responder.reject(subject.error());
    const auto wait = wait_param(request);
    if (!wait.ok()) return responder.reject(wait.error());
    auto decoded = decode_body(request, decode_recover);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto warnings = decoded->how.warnings = std::make_shared<std::vector<std::string>>();
    services.snapshots->recover(
        *subject, std::move(decoded->location), std::move(decoded->how),
        reply_or_accept<bool>(*wait, std::move(responder), append_true, warnings));
}

void upload(const Services& services, Scope scope, Request& request, Responder responder) {
    auto decoded = decode_upload(scope, request);
    if (!decoded.ok()) return responder.reject(decoded.error());
    const auto name = request.upload->name();
    const auto warnings = decoded->how.warnings = std::make_shared<std::vector<std::string>>();
    services.snapshots->recover_upload(
        decoded->subject, {request.upload->take(), name}, std::move(decoded->how),
        reply_or_accept<bool>(decoded->wait, std::move(responder),
                              scope == Scope::kShard ? append_null : append_true, warnings));
}

using ScopeHandler = void (*)(const Services&, Scope, Request&, Responder);

}  // namespace

void add_snapshot_routes(Router& router, const Services& services) {
    struct Place {
        Scope scope;
        std::string prefix;
    };
    const std::string collection = "/collections/{collection_name}";
    router.add(Method::kGet, collection + "/shards/{shard_id}/snapshot",
               [&services](Request& request, Responder responder) {
                   stream(services, request, std::move(responder));
               });
    for (const auto& [scope, prefix] :
         {Place{Scope::kEverything, "/snapshots"},
          Place{Scope::kCollection, collection + "/snapshots"},
          Place{Scope::kShard, collection + "/shards/{shard_id}/snapshots"}}) {
        const auto handled = [&services, scope = scope](ScopeHandler handler) -> Handler {
            return [&services, scope, handler](Request& request, Responder responder) {
                handler(services, scope, request, std::move(responder));
            };
        };
        const auto named = prefix + "/{snapshot_name}";
        router.add(Method::kGet, prefix, handled(list));
        router.add(Method::kPost, prefix, handled(create));
        router.add(Method::kGet, named, handled(download));
        router.add(Method::kHead, named, handled(download));
        router.add(Method::kDelete, named, handled(remove));
        if (scope == Scope::kEverything) continue;
        router.add(Method::kPut, prefix + "/recover", handled(recover));
        UploadTarget target;
        target.check = [scope = scope](const Request& request) -> Status {
            QD_TRY(decode_upload(scope, request));
            return {};
        };
        target.path = [&services] { return services.snapshots->new_upload_path(); };
        router.add_upload(prefix + "/upload", std::move(target), handled(upload));
    }
}

}  // namespace qdrantd::rest
