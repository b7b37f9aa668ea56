// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/cluster/calls/wait_reconciled.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

/// How long a call waits for metadata that this peer has not applied yet.
constexpr auto kMetadataWaitMax = std::chrono::seconds(3);

Error call_deadline_error() { return {ErrorCode::kTimeout, "the call's deadline has passed"}; }

Status validate_read(const model::CollectionParams& params,
                     const collection::ShardRequest& request) {
    if (const auto* statistics = std::get_if<collection::TermStatisticsRequest>(&request))
        return model::validate_query(params, statistics->query);
    const auto* query = std::get_if<model::QueryRequest>(&request);
    return query != nullptr ? model::validate_query(params, *query) : Status();
}

/// Also holds the memory reservation until the bytes are sent on.
Reply<collection::ShardResponse> encoding_reply(const collection::ReadOptions& options,
                                                Reply<std::string> reply) {
    return [stage = options.report, reservation = options.reservation,
            reply = std::move(reply)](Result<collection::ShardResponse> response) mutable {
        if (!response.ok()) return reply(std::move(response).error());
        if (!stage) return reply(encode_read_response(*response, nullptr));
        const auto shards = stage->shards();
        const bool has_report = !shards.empty() && shards.back().read;
        reply(encode_read_response(*response, has_report ? &*shards.back().read : nullptr));
    };
}

}  // namespace

void ShardRpcHandler::register_handlers(CallTable& table) const {
    using enum CallKind;
    for (const auto kind : {kUpdate, kQuery, kQueryWithStatistics, kTermStatistics, kRetrieve,
                            kScroll, kCount, kFacet, kShardInfo, kSizes}) {
        table.serve(kind, [this, kind](PeerId, std::string body, Deadline deadline, auto reply) {
            handle(kind, std::move(body), deadline, std::move(reply));
        });
    }
    kWaitIndexedMethod.serve(table, [this](PeerId, auto request, Deadline deadline, auto reply) {
        wait_indexed(std::move(request), deadline, std::move(reply));
    });
    kWritesDrainedMethod.serve(table, [this](PeerId, auto request, Deadline deadline, auto reply) {
        writes_drained(request, deadline, std::move(reply));
    });
    kWaitReconciledMethod.serve(table, [this](PeerId, auto request, Deadline deadline, auto reply) {
        deps_.when_reconciled(request.uid, request.index, deadline,
                              [reply = std::move(reply)](const Result<bool>& reconciled) mutable {
                                  if (!reconciled.ok()) return reply(reconciled.error());
                                  reply(NoFields());
                              });
    });
}

void ShardRpcHandler::handle(CallKind kind, std::string body, Deadline deadline,
                             Reply<std::string> reply) const {
    std::string_view rest = body;
    const auto address = consume_address(rest);
    if (!address.ok()) return reply(address.error());
    const auto offset = body.size() - rest.size();
    find_or_wait(*address, deadline,
                 [this, kind, body = std::move(body), offset, deadline,
                  reply = std::move(reply)](const Result<Target>& target) mutable {
                     if (!target.ok()) return reply(target.error());
                     const auto bytes = std::string_view(body).substr(offset);
                     if (kind == CallKind::kUpdate)
                         return update(*target, bytes, deadline, std::move(reply));
                     read(*target, kind, bytes, deadline, std::move(reply));
                 });
}

void ShardRpcHandler::update(const Target& target, std::string_view bytes, Deadline deadline,
                             Reply<std::string> reply) const {
    const auto options = consume_write_options(bytes, deadline);
    if (!options.ok()) return reply(options.error());
    auto operation = model::read_wire<model::UpdateOperation>(bytes);
    if (!operation.ok()) return reply(std::move(operation).error());
    const model::WriteBatch batch = *std::move(operation);
    auto on_done = [reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (!result.ok()) return reply(std::move(result).error());
        std::string response;
        model::append_wire(*result, response);
        reply(std::move(response));
    };
    validate(
        target,
        [batch](const auto& params) { return model::validate_update(params, batch.operation()); },
        deadline,
        [shard = target.shard, batch, options = *options,
         on_done = std::move(on_done)](Status valid) mutable {
            if (!valid.ok()) return on_done(std::move(valid).error());
            shard->update(batch, options, std::move(on_done));
        });
}

void ShardRpcHandler::read(const Target& target, CallKind kind, std::string_view bytes,
                           Deadline deadline, Reply<std::string> reply) const {
    auto options = consume_read_options(bytes, deadline);
    if (!options.ok()) return reply(std::move(options).error());
    auto decoded = decode_read_request(kind, bytes);
    if (!decoded.ok()) return reply(std::move(decoded).error());
    options->reservation = response_budgets_.make();
    const auto request = collection::share_request(*std::move(decoded));
    auto on_done = encoding_reply(*options, std::move(reply));
    validate(
        target, [request](const auto& params) { return validate_read(params, *request); }, deadline,
        [shard = target.shard, request, options = *std::move(options),
         on_done = std::move(on_done)](Status valid) mutable {
            if (!valid.ok()) return on_done(std::move(valid).error());
            shard->read(request, std::move(options), std::move(on_done));
        });
}

void ShardRpcHandler::wait_indexed(WaitIndexedRequest request, Deadline deadline,
                                   Reply<NumberResponse> reply) const {
    // The shard replies once the index is built, which may be long after the deadline.
    reply = TimedReply<NumberResponse>::make(std::move(reply), deadline, call_deadline_error());
    auto on_built = [reply = std::move(reply)](Result<OpSeq> built) mutable {
        if (!built.ok()) return reply(std::move(built).error());
        reply(NumberResponse{built->value});
    };
    // This peer or its shard may not know of the index yet.
    find_reconciled(request.address, request.applied, deadline,
                    [path = std::move(request.path), schema = std::move(request.schema), deadline,
                     on_built = std::move(on_built)](const Result<Target>& target) mutable {
                        if (!target.ok()) return on_built(target.error());
                        target->shard->when_indexed(path, schema, deadline, std::move(on_built));
                    });
}

void ShardRpcHandler::writes_drained(const WritesDrainedRequest& request, Deadline deadline,
                                     Reply<NumberResponse> reply) const {
    find_reconciled(request.address, request.applied, deadline,
                    [request, reply = std::move(reply)](const Result<Target>& target) mutable {
                        if (!target.ok()) return reply(target.error());
                        const bool drained = target->collection->stale_writes_drained(
                            request.address.shard, request.keys_version);
                        reply(NumberResponse{drained ? 1U : 0U});
                    });
}

Result<ShardRpcHandler::Target> ShardRpcHandler::find(const ShardAddress& address,
                                                      Deadline deadline) const {
    Target target{address, deps_.registry->find(address.uid, address.incarnation), nullptr};
    if (target.collection) target.shard = target.collection->here(address.shard);
    if (!target.shard) {
        return make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer,
                          fmt::format("shard {} of collection {} is not on peer {}",
                                      address.shard.value, address.uid, deps_.self.value));
    }
    if (deadline.passed()) return call_deadline_error();  // the caller gave up
    return target;
}

/// The coordinator may have applied the creation of a collection before this peer does.
void ShardRpcHandler::find_or_wait(const ShardAddress& address, Deadline deadline,
                                   Reply<Target> reply) const {
    auto target = find(address, deadline);
    if (target.ok() || target.error().reason != ErrorReason::kShardNotOnPeer)
        return reply(std::move(target));
    wait_for_metadata(address.uid, deadline,
                      [this, address, deadline, reply = std::move(reply)]() mutable {
                          reply(find(address, deadline));
                      });
}

void ShardRpcHandler::find_reconciled(const ShardAddress& address, std::uint64_t index,
                                      Deadline deadline, Reply<Target> reply) const {
    find_or_wait(address, deadline,
                 [this, index, deadline, reply = std::move(reply)](Result<Target> target) mutable {
                     if (!target.ok()) return reply(std::move(target));
                     deps_.when_reconciled(
                         target->address.uid, index, deadline,
                         [target, reply = std::move(reply)](const Result<bool>& done) mutable {
                             reply(done.ok() ? target : done.error());
                         });
                 });
}

void ShardRpcHandler::validate(const Target& target, Check check, Deadline deadline,
                               Reply<void> reply) const {
    if (check(target.collection->config()->params).ok()) return reply({});
    wait_for_metadata(target.address.uid, deadline,
                      [target, check = std::move(check), reply = std::move(reply)]() mutable {
                          reply(check(target.collection->config()->params));
                      });
}

void ShardRpcHandler::wait_for_metadata(std::uint64_t uid, Deadline deadline, Task then) const {
    const auto limit =
        Deadline::at(std::min(deadline.when(), Deadline::after(kMetadataWaitMax).when()));
    auto reply = [then = std::move(then)](const Result<bool>& /*reconciled*/) mutable { then(); };
    deps_.when_reconciled(uid, 0, limit, TimedReply<bool>::make(std::move(reply), limit, false));
}

}  // namespace qdrantd::cluster
