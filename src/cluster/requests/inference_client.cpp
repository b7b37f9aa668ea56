// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/inference_client.hpp"

#include <algorithm>
#include <unordered_map>

#include <fmt/core.h>

namespace qdrantd::cluster {

namespace {

constexpr std::size_t kEmbeddersMax = 64;  // cached for requests with the same options
constexpr unsigned kInferenceRedirectsMax = 5;
constexpr std::size_t kErrorTextMax = 1024;  // bytes of the service's error message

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

Error service_error(const net::HttpResponse& response) {
    auto text = response.body.substr(0, kErrorTextMax);
    if (text.empty()) text = fmt::format("the inference service answered {}", response.status);
    if (response.status == 429) {
        Error error{ErrorCode::kRateLimited, std::move(text)};
        if (response.retry_after.count() > 0)
            error.retry_after_sec = static_cast<std::uint32_t>(response.retry_after.count());
        return error;
    }
    // As in Qdrant, a client error is blamed on the input unless it concerns authentication.
    if (response.status / 100 == 4 && response.status != 401 && response.status != 403)
        return {ErrorCode::kBadInput, std::move(text)};
    if (response.status / 100 == 3)
        text =
            "the redirect leads to another origin or does not end; set inference.address to the "
            "final URL";
    return {ErrorCode::kInternal,
            fmt::format("the inference service answered {}: {}", response.status, text)};
}

Error inference_timeout_error() {
    return {ErrorCode::kTimeout, "Timeout error: Operation 'Inference' timed out"};
}

}  // namespace

/// The distinct objects of one request, each with the values that wait for its vector.
struct InferenceClient::Work {
    struct Item {
        model::PendingVector object;
        PendingValues values;
    };
    Request request;
    Reply<void> reply;
    std::vector<Item> built_in;
    std::vector<Item> remote;

    static void put(const Item& item, const model::VectorValue& vector) {
        for (auto* value : item.values)
            *value = vector;
    }
};

InferenceClient::InferenceClient(InferenceOptions options, Executor& workers)
    : options_(std::move(options)), workers_(workers) {
    if (options_.address.empty()) return;
    callers_.emplace(TaskQueue::Options{.name = "inference",
                                        .concurrency = options_.concurrent_requests_max,
                                        .queue_capacity = 1000});
}

void InferenceClient::stop() {
    stopping_ = true;
    if (callers_) callers_->stop();
}

void InferenceClient::fill(Request request, Reply<void> reply) {
    if (request.values.empty()) return reply({});
    auto work = std::make_shared<Work>();
    std::unordered_map<const model::InferenceObject*, std::pair<bool, std::size_t>, ObjectHash,
                       SameObject>
        seen;
    for (auto* value : request.values) {
        const auto& object = std::get<model::PendingVector>(*value);
        const bool is_built_in = text::is_bm25_model(object->model);
        auto& list = is_built_in ? work->built_in : work->remote;
        const auto [found, inserted] = seen.try_emplace(object.get(), is_built_in, list.size());
        if (inserted) list.push_back({object, {}});
        list[found->second.second].values.push_back(value);
    }
    if (!work->remote.empty() && !callers_) {
        return reply(Error{ErrorCode::kInternal,
                           "InferenceService URL not configured - please provide valid address in "
                           "config"});
    }
    work->request = std::move(request);
    work->reply = std::move(reply);
    // Texts may be long, so they are not embedded on the caller's thread.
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
    for (const auto& item : work.built_in) {
        if (work.request.deadline.passed()) return inference_timeout_error();
        const auto& object = *item.object;
        if (object.kind != model::InferenceObject::Kind::kText)
            return Error{ErrorCode::kBadInput, "Only text input is supported for qdrant/bm25."};
        QD_ASSIGN(const auto embedder, embedder_of(object.options_json));
        auto weights = work.request.use == model::InferencePurpose::kSearch
                           ? embedder->query(object.text)
                           : embedder->document(object.text);
        Work::put(item, model::SparseVector{std::move(weights.indices), std::move(weights.values)});
    }
    return {};
}

Result<InferenceClient::Embedder> InferenceClient::embedder_of(const std::string& options_json) {
    {
        const auto cache = embedders_.lock();
        const auto found = cache->find(options_json);
        if (found != cache->end()) return found->second;
    }
    QD_ASSIGN(auto options, model::parse_bm25_options(options_json));
    QD_ASSIGN(auto created, text::Bm25Embedder::make(std::move(options)));
    auto embedder = std::make_shared<const text::Bm25Embedder>(std::move(created));
    const auto cache = embedders_.lock();
    if (cache->size() >= kEmbeddersMax) cache->clear();
    cache->emplace(options_json, embedder);
    return embedder;
}

Status InferenceClient::call_service(Work& work) const {
    const auto& request = work.request;
    const auto timeout = std::min<Duration>(options_.timeout, request.deadline.left());
    if (timeout <= Duration::zero()) return inference_timeout_error();
    net::HttpRequestOptions options;
    options.trust = options_.trust;
    options.redirects_max = kInferenceRedirectsMax;
    options.timeout = std::chrono::ceil<std::chrono::milliseconds>(timeout);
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
    for (const auto& item : work.remote)
        objects.push_back(item.object);
    const auto body = model::inference_request_json(objects, request.use, token);
    QD_ASSIGN(const auto response, session_.send({"POST", options_.address, body}, options));
    if (response.status < 200 || response.status > 299) return service_error(response);
    QD_ASSIGN(const auto parsed, model::parse_inference_response(response.body));
    if (parsed.vectors.size() != objects.size()) {
        return Error{ErrorCode::kInternal,
                     fmt::format("the inference service returned {} vectors for {} objects",
                                 parsed.vectors.size(), objects.size())};
    }
    for (std::size_t i = 0; i < objects.size(); ++i)
        Work::put(work.remote[i], parsed.vectors[i]);
    if (request.models) request.models->tokens = parsed.tokens;
    return {};
}

}  // namespace qdrantd::cluster
