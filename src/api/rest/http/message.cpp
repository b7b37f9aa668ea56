// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/message.hpp"

#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/model/report/explain_json.hpp>

#include "api/rest/codec/monitoring/encode_usage.hpp"
#include "api/rest/http/error_response.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

/// An estimate of the response envelope around the result.
constexpr std::size_t kEnvelopeBytes = 128;

void append_inference(std::string& out, const cluster::InferenceContext& models) {
    out += R"("inference":{"models":{)";
    for (bool first = true; const auto& [name, tokens] : models.tokens) {
        if (!std::exchange(first, false)) out.push_back(',');
        append_json_string(out, name);
        out += R"(:{"tokens":)";
        append_int(out, tokens);
        out.push_back('}');
    }
    out += "}}";
}

/// `hardware` is null if it is not reported. `usage` is omitted if there is nothing to report.
void append_usage(std::string& out, const model::RequestReport* hardware,
                  const cluster::InferenceContext* models) {
    const bool used = models != nullptr && !models->tokens.empty();
    if (hardware == nullptr && !used) return;
    out += R"(,"usage":{)";
    if (hardware != nullptr) {
        out += R"("hardware":)";
        append_hardware(out, hardware->usage());
        out.push_back(',');
    }
    if (used) {
        append_inference(out, *models);
    } else {
        out += R"("inference":null)";
    }
    out.push_back('}');
}

}  // namespace

void append_warnings(std::string& out, const std::vector<std::string>& warnings) {
    if (warnings.empty()) return;
    out += R"(,"warnings":[)";
    for (std::size_t i = 0; i < warnings.size(); ++i) {
        out += i > 0 ? R"(,{"message":)" : R"({"message":)";
        append_json_string(out, warnings[i]);
        out.push_back('}');
    }
    out.push_back(']');
}

Responder::~Responder() {
    if (!send_) return;
    if (std::uncaught_exceptions() > exceptions_) {
        error(out_of_memory());
    } else {
        error({ErrorCode::kInternal, "the request was dropped without a response"});
    }
}

std::shared_ptr<cluster::InferenceContext> make_inference_context(const Request& request,
                                                                  Responder& responder) {
    auto models = std::make_shared<cluster::InferenceContext>();
    models->headers = request.inference_api_keys;
    models->token = request.caller->inference_user;
    responder.attach(models);
    return models;
}

void Responder::send(Response response) {
    auto once = std::move(send_);
    if (once) once(std::move(response));
}

void Responder::ok(const std::function<void(std::string&)>& append, std::uint32_t status) {
    Response response;
    response.status = status;
    try {
        // The reserved bytes approximate the size of the response.
        if (reservation_) response.body.reserve(reservation_->bytes() + kEnvelopeBytes);
        response.body += R"({"result":)";
        append(response.body);
        response.body += R"(,"status":"ok","time":)";
        append_f64(response.body, seconds());
        append_warnings(response.body, warnings_);
        append_usage(response.body, report_hardware_ ? report_.get() : nullptr, models_.get());
        if (report_ && report_->detailed()) {
            response.body += R"(,"explain":)";
            response.body += model::explain_json(*report_);
        }
        response.body.push_back('}');
    } catch (const std::bad_alloc&) {
        response = Response();
        return error(out_of_memory());
    }
    response.reservation = std::move(reservation_);
    send(std::move(response));
}

void Responder::error(const Error& error) { send(error_response(error, seconds())); }

void Responder::reject(const Error& error) { send(error_response(error, 0.0)); }

double Responder::seconds() const {
    const auto elapsed = SystemClock::instance().now() - start_;
    return std::chrono::duration<double>(elapsed).count();
}

}  // namespace qdrantd::rest
