// SPDX-License-Identifier: Apache-2.0
#include "cluster/requests/fenced_services.hpp"

#include <algorithm>
#include <functional>

#include <fmt/core.h>

#include <qdrantd/query/references.hpp>

namespace qdrantd::cluster {

namespace {

constexpr int kFencedReadAttemptsMax = 3;

bool has_lookup_from(const model::QueryStage& stage) {
    bool found = false;
    const auto visit = [&found](const model::QueryStage& nested) {
        found = found || nested.lookup_from.has_value();
        return Status();
    };
    ignore_result(query::for_each_stage(stage, visit), "the visitor does not fail");
    return found;
}

template <typename Request>
bool reads_other_collections(const Request& /*request*/) {
    return false;
}
bool reads_other_collections(const std::vector<model::Query>& queries) {
    return std::any_of(queries.begin(), queries.end(),
                       [](const model::Query& request) { return has_lookup_from(request.root); });
}
bool reads_other_collections(const model::GroupsQuery& groups) {
    return groups.lookup.has_value() || has_lookup_from(groups.query.root);
}

/// One read, from the fence to its validated response. The request is kept for another attempt.
template <typename Service, typename Request, typename T>
class FencedRead : public std::enable_shared_from_this<FencedRead<Service, Request, T>> {
  public:
    using Method = void (Service::*)(const std::string&, Request, ReadContext, Reply<T>);

    FencedRead(const FencedServices::Dependencies& deps, Service& service, Method method,
               std::string collection, Request request, ReadContext context, Reply<T> reply)
        : deps_(deps),
          service_(service),
          method_(method),
          collection_(std::move(collection)),
          request_(std::move(request)),
          context_(std::move(context)),
          reads_others_(reads_other_collections(request_)),
          reply_(std::move(reply)) {
        if (context_.deadline.is_never()) context_.deadline = Deadline::after(deps_.read_timeout);
    }

    void start() {
        ++attempts_;
        // Both are read first, so that the routes of the attempt are at least as new as `index_`.
        lapses_ = deps_.lease->lapses();
        index_ = deps_.reconciler->applied();
        if (deps_.fence->is_open(scope())) return run();
        deps_.fence->wait(scope(), fence_deadline(),
                          [self = this->shared_from_this()](Status passed) {
                              if (!passed.ok()) return self->reply_(std::move(passed).error());
                              self->run();
                          });
    }

  private:
    [[nodiscard]] std::string_view scope() const {
        return reads_others_ ? MetadataFence::kAllCollections : std::string_view(collection_);
    }
    /// A read that asks for `consistency` is rejected rather than held until a quorum is back.
    [[nodiscard]] Deadline fence_deadline() const {
        if (context_.stale_allowed) return context_.deadline;
        return Deadline::at(std::min(context_.deadline.when(),
                                     Deadline::after(replication::kLeaseDuration).when()));
    }
    [[nodiscard]] bool is_rerouted() const {
        return deps_.reconciler->sharding_changed_at() > index_;
    }

    void run() {
        (service_.*method_)(collection_, request_, context_,
                            [self = this->shared_from_this()](Result<T> result) {
                                self->validate(std::move(result));
                            });
    }

    void validate(Result<T> result) {
        const bool leased_throughout =
            deps_.lease->may_serve(deps_.reconciler->applied(), SystemClock::boot_now()) &&
            deps_.lease->lapses() == lapses_;
        if (leased_throughout) return reply_(std::move(result));
        if (!result.ok() || deps_.fence->is_open(scope())) return finish(std::move(result));
        deps_.fence->wait(
            scope(), fence_deadline(),
            [self = this->shared_from_this(), result = std::move(result)](Status passed) mutable {
                if (!passed.ok()) return self->reply_(std::move(passed).error());
                self->finish(std::move(result));
            });
    }

    void finish(Result<T> result) {
        if (!is_rerouted()) return reply_(std::move(result));
        if (attempts_ < kFencedReadAttemptsMax && !context_.deadline.passed()) return start();
        if (!result.ok()) return reply_(std::move(result));
        reply_(Error{ErrorCode::kUnavailable,
                     fmt::format("the sharding changed while this peer read from `{}` without a "
                                 "lease; retry the request",
                                 collection_),
                     1});
    }

    const FencedServices::Dependencies& deps_;
    Service& service_;
    const Method method_;
    const std::string collection_;
    const Request request_;
    ReadContext context_;
    const bool reads_others_;
    Reply<T> reply_;
    int attempts_ = 0;
    std::uint64_t lapses_ = 0;  // of the lease, when the attempt began
    std::uint64_t index_ = 0;   // of the metadata, when the attempt began
};

template <typename Service, typename Request, typename T>
void fenced_read(const FencedServices::Dependencies& deps, Service& service,
                 void (Service::*method)(const std::string&, Request, ReadContext, Reply<T>),
                 const std::string& collection, Request request, ReadContext context,
                 Reply<T> reply) {
    // Reads of one local replica and the server's own statistics promise no freshness.
    if (context.local_replica || context.is_internal) {
        return (service.*method)(collection, std::move(request), std::move(context),
                                 std::move(reply));
    }
    std::make_shared<FencedRead<Service, Request, T>>(
        deps, service, method, collection, std::move(request), std::move(context), std::move(reply))
        ->start();
}

/// Writes need no validation afterwards: a shard rejects writes that were routed by an older ring.
template <typename Request, typename T>
void fenced_write(const FencedServices::Dependencies& deps,
                  void (PointService::*method)(const std::string&, Request, WriteContext, Reply<T>),
                  const std::string& collection, Request request, WriteContext context,
                  Reply<T> reply) {
    auto* points = deps.points;
    if (deps.fence->is_open(collection)) {
        return (points->*method)(collection, std::move(request), std::move(context),
                                 std::move(reply));
    }
    const auto deadline = context.deadline;
    deps.fence->wait(
        collection, deadline,
        [points, method, collection, request = std::move(request), context = std::move(context),
         reply = std::move(reply)](Status passed) mutable {
            if (!passed.ok()) return reply(std::move(passed).error());
            (points->*method)(collection, std::move(request), std::move(context), std::move(reply));
        });
}

std::shared_ptr<MetadataFence> make_fence(const ReplicaControlLoop& control_loop,
                                          const LeaseClient& lease, const Reconciler& reconciler,
                                          consensus::MetaLog& log, Executor& executor) {
    MetadataFence::Dependencies deps;
    deps.has_lease = [&lease, &reconciler] {
        return lease.may_serve(reconciler.applied(), SystemClock::boot_now());
    };
    deps.without_quorum = std::bind_front(&ReplicaControlLoop::is_partitioned, &control_loop);
    deps.routes_current = std::bind_front(&Reconciler::routes_current, &reconciler);
    deps.barrier = std::bind_front(&consensus::MetaLog::barrier, &log);
    deps.executor = &executor;
    return std::make_shared<MetadataFence>(std::move(deps));
}

}  // namespace

FencedServices::FencedServices(PointService& points, QueryService& queries,
                               ReplicaControlLoop& control_loop, const LeaseClient& lease,
                               const Reconciler& reconciler, consensus::MetaLog& log,
                               Executor& executor, Duration read_timeout)
    : fence_(make_fence(control_loop, lease, reconciler, log, executor)),
      deps_{&points, &queries, fence_.get(), &lease, &reconciler, read_timeout} {}

void FencedServices::update(const std::string& collection,
                            std::vector<model::UpdateOperation> operations, WriteContext context,
                            Reply<std::vector<model::UpdateResult>> reply) {
    fenced_write(deps_, &PointService::update, collection, std::move(operations),
                 std::move(context), std::move(reply));
}

void FencedServices::clean_up(const std::string& collection, ShardId shard, WriteContext context,
                              Reply<model::UpdateResult> reply) {
    fenced_write(deps_, &PointService::clean_up, collection, shard, std::move(context),
                 std::move(reply));
}

void FencedServices::retrieve(const std::string& collection, model::RetrieveRequest request,
                              ReadContext context, Reply<std::vector<model::Record>> reply) {
    fenced_read(deps_, *deps_.points, &PointService::retrieve, collection, std::move(request),
                std::move(context), std::move(reply));
}

void FencedServices::scroll(const std::string& collection, model::ScrollRequest request,
                            ReadContext context, Reply<model::ScrollPage> reply) {
    fenced_read(deps_, *deps_.points, &PointService::scroll, collection, std::move(request),
                std::move(context), std::move(reply));
}

void FencedServices::count(const std::string& collection, model::CountRequest request,
                           ReadContext context, Reply<std::uint64_t> reply) {
    fenced_read(deps_, *deps_.points, &PointService::count, collection, std::move(request),
                std::move(context), std::move(reply));
}

void FencedServices::query(const std::string& collection, std::vector<model::Query> queries,
                           ReadContext context,
                           Reply<std::vector<std::vector<model::ScoredPoint>>> reply) {
    fenced_read(deps_, *deps_.queries, &QueryService::query, collection, std::move(queries),
                std::move(context), std::move(reply));
}

void FencedServices::groups(const std::string& collection, model::GroupsQuery query,
                            ReadContext context, Reply<std::vector<model::PointGroup>> reply) {
    fenced_read(deps_, *deps_.queries, &QueryService::groups, collection, std::move(query),
                std::move(context), std::move(reply));
}

void FencedServices::matrix(const std::string& collection, model::MatrixRequest request,
                            ReadContext context, Reply<model::DistanceMatrix> reply) {
    fenced_read(deps_, *deps_.queries, &QueryService::matrix, collection, std::move(request),
                std::move(context), std::move(reply));
}

void FencedServices::facet(const std::string& collection, model::FacetRequest request,
                           ReadContext context, Reply<std::vector<model::FacetHit>> reply) {
    fenced_read(deps_, *deps_.queries, &QueryService::facet, collection, std::move(request),
                std::move(context), std::move(reply));
}

}  // namespace qdrantd::cluster
