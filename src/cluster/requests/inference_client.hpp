// SPDX-License-Identifier: Apache-2.0
// Replaces the inference objects in a request with vectors before the request is processed. Texts
// for the built-in model `qdrant/bm25` are embedded locally, and all other objects by the
// configured service. Each distinct object is embedded once.
// How to use: call fill() with pointers to the values that hold objects.
// Thread safety: all methods; replies are called on any thread.
// Ownership: borrows the workers.
// Errors: kBadInput if a model rejects its input; kInternal if there is no service or its response
// is unusable; kRateLimited; kTimeout.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/model/query/inference_json.hpp>
#include <qdrantd/net/http_session.hpp>

namespace qdrantd::cluster {

class InferenceClient {
  public:
    InferenceClient(InferenceOptions options, Executor& workers);
    ~InferenceClient() { stop(); }

    /// The values of a request that hold inference objects.
    using PendingValues = std::vector<model::VectorValue*>;
    struct Request {
        PendingValues values;  // each holds a PendingVector and must live until the reply
        model::InferencePurpose use = model::InferencePurpose::kSearch;
        Deadline deadline = Deadline::never();
        std::shared_ptr<InferenceContext> models;  // may be null
    };
    /// Replies immediately if there is nothing to embed.
    void fill(Request request, Reply<void> reply);
    /// Cancels running requests. May be called more than once.
    void stop();

  private:
    using Embedder = std::shared_ptr<const text::Bm25Embedder>;
    struct Work;

    void embed_locally(const std::shared_ptr<Work>& work);
    Status embed_texts(Work& work);
    Result<Embedder> embedder_of(const std::string& options_json);
    Status call_service(Work& work) const;

    const InferenceOptions options_;
    Executor& workers_;
    const net::HttpSession session_;
    std::atomic<bool> stopping_ = false;
    Guarded<std::map<std::string, Embedder>> embedders_;  // cached by their options
    std::optional<TaskQueue> callers_;                    // set if a service is configured
};

}  // namespace qdrantd::cluster
