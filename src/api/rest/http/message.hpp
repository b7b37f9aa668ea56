// SPDX-License-Identifier: Apache-2.0
// The request and response types of the handlers, independent of the HTTP library.
// Thread safety: these are value types. A Responder may be used from any thread, exactly once.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <qdrantd/access/caller.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/cluster/services/point_service.hpp>

#include "api/rest/codec/json.hpp"
#include "api/rest/http/uploaded_file.hpp"

namespace qdrantd::rest {

enum class Method : std::uint8_t { kGet, kPost, kPut, kPatch, kDelete, kHead, kOptions, kOther };

struct Route;

struct Request {
    Method method = Method::kOther;
    std::string path;   // as sent, without the query string
    std::string query;  // as sent, without the question mark
    std::string body;   // decompressed; decoders may rewrite it
    /// The percent-decoded path parameters.
    std::vector<std::string> params;
    /// The parser of the current thread. REQUIRES: it is not used after the handler returns.
    JsonParser* parser = nullptr;
    TimePoint start{};
    std::stop_token disconnected;  // stopped once the client has closed the connection
    const Route* route = nullptr;  // null: an unlisted route
    access::CallerPtr caller = access::unrestricted_caller();
    /// Header values as sent, or empty if absent.
    std::string range, if_range, if_none_match, if_modified_since, route_affinity;
    /// The `…-api-key` headers, which are forwarded to remote inference providers.
    std::vector<std::pair<std::string, std::string>> inference_api_keys;
    /// The uploaded file, on upload routes.
    std::shared_ptr<UploadedFile> upload;
};

/// A byte range of a file that serves as a response body.
struct FileBody {
    std::string path;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::shared_ptr<const void> temp_file_guard;  // deletes the file when released; may be null
    /// If set, it replaces the file at `path`. It fills `part` from `offset`, and may block.
    std::function<Status(std::uint64_t offset, std::string& part)> read = nullptr;
};

struct Response {
    std::uint32_t status = 200;
    std::string_view content_type = "application/json";
    std::string body;
    std::optional<std::uint32_t> retry_after_sec;
    std::string_view content_encoding;                 // the coding already applied to `body`
    std::string headers;                               // extra header lines, each ending in CRLF
    std::optional<FileBody> file;                      // the body; not sent for HEAD
    std::shared_ptr<ResponseReservation> reservation;  // held as long as the body; may be null
    std::string rejection;                             // why access was denied; empty if granted

    [[nodiscard]] std::uint64_t bytes() const { return file ? file->bytes : body.size(); }
};

/// Sends the response to one request. If it is destroyed unused, it responds with an internal
/// error. If an exception destroys it, which can only be std::bad_alloc, it responds with
/// kUnavailable.
class Responder {
  public:
    using Send = UniqueFunction<void(Response)>;

    Responder(Send send, TimePoint start)
        : send_(std::move(send)), start_(start), exceptions_(std::uncaught_exceptions()) {}
    Responder(Responder&&) noexcept = default;
    Responder& operator=(Responder&&) = delete;
    ~Responder();

    /// Holds the response's memory reservation until the response has been sent.
    void attach(std::shared_ptr<ResponseReservation> reservation) {
        reservation_ = std::move(reservation);
    }
    /// Reports the inference usage of the request in the response.
    void attach(std::shared_ptr<const cluster::InferenceContext> models) {
        models_ = std::move(models);
    }
    /// Reports the cost of the request: as `explain` if the report is detailed, and as
    /// `usage.hardware` if `report_hardware` is set.
    void attach(std::shared_ptr<const model::RequestReport> report, bool report_hardware) {
        report_ = std::move(report);
        report_hardware_ = report_hardware;
    }
    /// Adds `warnings` beside the result of a successful response, unless the list is empty.
    void warn(std::vector<std::string> warnings) { warnings_ = std::move(warnings); }
    void send(Response response);
    /// Sends a successful response. `append` writes the result.
    void ok(const std::function<void(JsonWriter&)>& append, std::uint32_t status = 200);
    void ok_with(const model::JsonLiteral& result);
    void send_text(std::uint32_t status, std::string text);
    void error(const Error& error);
    /// Sends an error that was found during decoding, with a `time` of 0.0.
    void reject(const Error& error);

  private:
    [[nodiscard]] double seconds() const;

    Send send_;
    TimePoint start_;
    int exceptions_;
    std::shared_ptr<ResponseReservation> reservation_;
    std::shared_ptr<const cluster::InferenceContext> models_;
    std::shared_ptr<const model::RequestReport> report_;
    bool report_hardware_ = false;
    std::vector<std::string> warnings_;
};

/// Adds `"warnings":[{"message":…}]` to the open object, unless the list is empty.
void append_warnings(JsonWriter& out, const std::vector<std::string>& warnings);
/// Appends the counters of `usage.hardware`.
void append_hardware(JsonWriter& out, const model::HardwareUsage& usage);

/// Collects the request's credentials for inference. The response reports the tokens used.
std::shared_ptr<cluster::InferenceContext> make_inference_context(const Request& request,
                                                                  Responder& responder);

}  // namespace qdrantd::rest
