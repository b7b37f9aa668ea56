// SPDX-License-Identifier: Apache-2.0
// A request as handlers see it and the answer they give, free of the HTTP library.
// Thread safety: values; a Responder may be answered on any thread, once.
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
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/base/memory/response_budget.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/base/unique_function.hpp>

#include "api/rest/json/json_value.hpp"
#include "api/rest/http/uploaded_file.hpp"

namespace qdrantd::rest {

enum class Method : std::uint8_t { kGet, kPost, kPut, kPatch, kDelete, kHead, kOptions, kOther };

struct Route;

struct Request {
    Method method = Method::kOther;
    std::string path;   // as sent, without the query string
    std::string query;  // as sent, without the question mark
    std::string body;   // decompressed; decoders may rewrite it
    /// Values of the path's parameters, percent-decoded.
    std::vector<std::string> params;
    /// Of the connection's thread. REQUIRES: used only until the handler returns.
    JsonParser* parser = nullptr;
    TimePoint start{};
    std::stop_token disconnected;  // stopped once the client has closed the connection
    const Route* route = nullptr;  // null: one that the table of routes lacks
    access::CallerPtr caller = access::unrestricted_caller();
    /// Headers, as sent; empty when absent.
    std::string range, if_range, if_none_match, if_modified_since, route_affinity;
    /// Names and values of those that models elsewhere may need: `…-api-key`.
    std::vector<std::pair<std::string, std::string>> inference_api_keys;
    /// What the body brought, on routes of uploads.
    std::shared_ptr<UploadedFile> upload;
};

/// A part of a file, as a body.
struct FileBody {
    std::string path;
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
    std::shared_ptr<const void> temp_file_guard;  // removes the file at its end; may be null
};

struct Response {
    std::uint32_t status = 200;
    std::string_view content_type = "application/json";
    std::string body;
    std::optional<std::uint32_t> retry_after_sec;
    std::string_view content_encoding;  // of the body as it is
    std::string headers;                // more of them, each with its line end
    std::optional<FileBody> file;       // the body; not sent for HEAD
    std::shared_ptr<ResponseReservation> room;   // of the body, to be kept as long; may be null
    std::string rejection;                // why the caller may not; empty: he may

    [[nodiscard]] std::uint64_t bytes() const { return file ? file->bytes : body.size(); }
};

/// Answers one request. Left unanswered, it answers with an internal error itself; dropped by an
/// exception, which can only be a failed allocation, with kUnavailable.
class Responder {
  public:
    using Send = UniqueFunction<void(Response)>;

    Responder(Send send, TimePoint start)
        : send_(std::move(send)), start_(start), exceptions_(std::uncaught_exceptions()) {}
    Responder(Responder&&) noexcept = default;
    Responder& operator=(Responder&&) = delete;
    ~Responder();

    /// Where the answer takes its room; it is kept until the answer was sent.
    void keep(std::shared_ptr<ResponseReservation> room) { room_ = std::move(room); }
    /// What models use for this request; told in the answer.
    void keep(std::shared_ptr<const cluster::InferenceContext> models) { models_ = std::move(models); }
    /// What the request costs, told in the answer: in detail where the report has that, and as
    /// `usage.hardware` with `report_hardware`.
    void keep(std::shared_ptr<const model::RequestReport> report, bool report_hardware) {
        report_ = std::move(report);
        report_hardware_ = report_hardware;
    }
    /// Adds `warnings` beside the result of a successful response, unless the list is empty.
    void warn(std::vector<std::string> warnings) { warnings_ = std::move(warnings); }
    void send(Response response);
    /// `append` writes the result's JSON into the string it is given.
    void ok(const std::function<void(std::string&)>& append, std::uint32_t status = 200);
    void error(const Error& error);
    /// For errors found while decoding, whose `time` is 0.0.
    void reject(const Error& error);

  private:
    [[nodiscard]] double seconds() const;

    Send send_;
    TimePoint start_;
    int exceptions_;
    std::shared_ptr<ResponseReservation> room_;
    std::shared_ptr<const cluster::InferenceContext> models_;
    std::shared_ptr<const model::RequestReport> report_;
    bool report_hardware_ = false;
    std::vector<std::string> warnings_;
};

/// Appends `,"warnings":[{"message":…}]` to the fields of an object, unless the list is empty.
void append_warnings(std::string& out, const std::vector<std::string>& warnings);

/// For the context of a request that may have objects for models.
std::shared_ptr<cluster::InferenceContext> make_inference_context(const Request& request, Responder& responder);

}  // namespace qdrantd::rest
