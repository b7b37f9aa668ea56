// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/inference_client.hpp"

#include <algorithm>
#include <unordered_map>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kEmbeddersMax = 64;  // kept for requests with the same options
constexpr unsigned kInferenceRedirectsMax = 5;
constexpr std::size_t kErrorTextMax = 1024;  // bytes of what the service says

struct ObjectHash {
    std::size_t operator()(const model::InferenceObject* object) const {
        const std::hash<std::string_view> hash;
        return hash(object->input_json) * 31 + hash(object->model);
    }
};
struct SameObject {
    bool operator()(const model::InferenceObject* a, const model::InferenceObject* b) const {
        return *a == *b;
    }
};

Error service_error(const net::HttpResponse& answer) {
    auto text = answer.body.substr(0, kErrorTextMax);
    if (text.empty()) text = fmt::format("the inference service answered {}", answer.status);
    if (answer.status == 429) {
        Error error{ErrorCode::kRateLimited, std::move(text)};
        if (answer.retry_after.count() > 0)
            error.retry_after_sec = static_cast<std::uint32_t>(answer.retry_after.count());
        return error;
    }
    // As in Qdrant, a client error is blamed on the input unless it concerns authentication.
    if (answer.status / 100 == 4 && answer.status != 401 && answer.status != 403)
        return {ErrorCode::kBadInput, std::move(text)};
    if (answer.status / 100 == 3)
        text =
            "the redirect leaves its origin or does not end; set inference.address to the final "
            "URL";
    return {ErrorCode::kInternal,
            fmt::format("the inference service answered {}: {}", answer.status, text)};
}

Error late() { return {ErrorCode::kTimeout, "Timeout error: Operation 'Inference' timed out"}; }

}  // namespace

/// Each distinct object of one request, and the places that wait for it.
struct InferenceClient::Work {
    struct One {
        model::PendingVector object;
        Places places;
    };
    Request request;
    Reply<void> reply;
    std::vector<One> built_in;
    std::vector<One> remote;

    static void put(const One& one, const model::VectorValue& vector) {
        for (auto* place : one.places)
            *place = vector;
    }
};

InferenceClient::InferenceClient(InferenceOptions options, Executor& workers)
    : options_(std::move(options)), workers_(workers) {
    if (options_.address.empty()) return;
    callers_.emplace(ThreadPool::Options{
        .name = "inference", .threads = options_.concurrent_requests_max, .queue_capacity = 1000});
}

void InferenceClient::stop() {
    stopping_ = true;
    if (callers_) callers_->stop();
}

void InferenceClient::fill(Request request, Reply<void> reply) {
    if (request.places.empty()) return reply({});
    auto work = std::make_shared<Work>();
    std::unordered_map<const model::InferenceObject*, std::pair<bool, std::size_t>, ObjectHash,
                       SameObject>
        known;
    for (auto* place : request.places) {
        const auto& object = std::get<model::PendingVector>(*place);
        const bool here = text::is_bm25_model(object->model);
        auto& list = here ? work->built_in : work->remote;
        const auto [found, fresh] = known.try_emplace(object.get(), here, list.size());
        if (fresh) list.push_back({object, {}});
        list[found->second.second].places.push_back(place);
    }
    if (!work->remote.empty() && !callers_) {
        return reply(Error{ErrorCode::kInternal,
                           "InferenceService URL not configured - please provide valid address in "
                           "config"});
    }
    work->request = std::move(request);
    work->reply = std::move(reply);
    // Texts may be long, and the caller must not wait for them.
    const auto posted = workers_.post([this, work] { embed_locally(work); });
    if (!posted.ok()) work->reply(posted.error());
}

void InferenceClient::embed_locally(const std::shared_ptr<Work>& work) {
    auto embedded = embed_texts(*work);
    if (!embedded.ok() || work->remote.empty()) return work->reply(std::move(embedded));
    const auto posted = callers_->post([this, work] { work->reply(call_service(*work)); });
    if (!posted.ok()) work->reply(posted.error());
}

Status InferenceClient::embed_texts(Work& work) {
    for (const auto& one : work.built_in) {
        if (work.request.deadline.passed()) return late();
        const auto& object = *one.object;
        if (object.kind != model::InferenceObject::Kind::kText)
            return Error{ErrorCode::kBadInput, "Only text input is supported for qdrant/bm25."};
        QD_ASSIGN(const auto embedder, embedder_of(object.options_json));
        auto weights = work.request.use == model::InferencePurpose::kSearch
                           ? embedder->query(object.text)
                           : embedder->document(object.text);
        Work::put(one, model::SparseVector{std::move(weights.indices), std::move(weights.values)});
    }
    return {};
}

Result<InferenceClient::Embedder> InferenceClient::embedder_of(const std::string& options_json) {
    {
        const auto known = embedders_.lock();
        const auto found = known->find(options_json);
        if (found != known->end()) return found->second;
    }
    QD_ASSIGN(auto options, model::parse_bm25_options(options_json));
    QD_ASSIGN(auto made, text::Bm25Embedder::make(std::move(options)));
    auto embedder = std::make_shared<const text::Bm25Embedder>(std::move(made));
    const auto known = embedders_.lock();
    if (known->size() >= kEmbeddersMax) known->clear();
    known->emplace(options_json, embedder);
    return embedder;
}

Status InferenceClient::call_service(Work& work) const {
    const auto& request = work.request;
    const auto left = std::min<Duration>(options_.timeout, request.deadline.left());
    if (left <= Duration::zero()) return late();
    net::HttpRequestOptions options;
    options.trust = options_.trust;
    options.redirects_max = kInferenceRedirectsMax;
    options.timeout = std::chrono::ceil<std::chrono::milliseconds>(left);
    options.check_cancelled = [this]() -> Status {
        if (!stopping_) return {};
        return Error{ErrorCode::kUnavailable, "the server is stopping"};
    };
    QD_TRY(options.check_cancelled());
    auto token = options_.token;
    if (request.models) {
        options.headers = request.models->headers;
        if (!request.models->token.empty()) token = request.models->token;
    }
    std::vector<model::PendingVector> objects;
    for (const auto& one : work.remote)
        objects.push_back(one.object);
    const auto body = model::inference_request_json(objects, request.use, token);
    QD_ASSIGN(const auto answer, session_.send({"POST", options_.address, body}, options));
    if (answer.status < 200 || answer.status > 299) return service_error(answer);
    QD_ASSIGN(const auto made, model::parse_inference_response(answer.body));
    if (made.vectors.size() != objects.size()) {
        return Error{ErrorCode::kInternal,
                     fmt::format("the inference service made {} vectors of {} objects",
                                 made.vectors.size(), objects.size())};
    }
    for (std::size_t i = 0; i < objects.size(); ++i)
        Work::put(work.remote[i], made.vectors[i]);
    if (request.models) request.models->tokens = made.tokens;
    return {};
}

}  // namespace qdrantd::cluster
