// SPDX-License-Identifier: Apache-2.0
// Turns objects in requests into vectors before anything else is done with them (spec search.md
// §3.4, §5): texts for the built-in model `qdrant/bm25` here, all others by the configured service,
// each distinct object once. How to use: fill() the places that hold objects. Thread safety: all
// methods; replies come on any thread. Ownership: borrows the workers; owns the threads that wait
// for the service. Errors: kBadInput for what a model refuses; kInternal without a service or a
// usable answer of it; kRateLimited; kTimeout.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <qdrantd/cluster/node.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/model/query/inference_json.hpp>
#include <qdrantd/net/http_session.hpp>

namespace qdrantd::cluster {

class InferenceClient {
  public:
    InferenceClient(InferenceOptions options, Executor& workers);
    ~InferenceClient() { stop(); }

    /// Where a request has objects.
    using Places = std::vector<model::VectorValue*>;
    struct Request {
        Places places;  // live until the reply; each holds a PendingVector
        model::InferencePurpose use = model::InferencePurpose::kSearch;
        Deadline deadline = Deadline::never();
        std::shared_ptr<InferenceContext> models;  // may be null
    };
    /// Replies at once where there is nothing to do.
    void fill(Request request, Reply<void> reply);
    /// Ends what is under way. May be called more than once.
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
    Guarded<std::map<std::string, Embedder>> embedders_;  // by their options
    std::optional<ThreadPool> callers_;                   // where there is a service
};

}  // namespace qdrantd::cluster
