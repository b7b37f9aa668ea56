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

template <typename T>
std::string to_wire(const T& value) {
    std::string out;
    model::append_wire(value, out);
    return out;
}

/// Adapts `reply` to a value of type T, which `encode` turns into the raw response.
template <typename T, typename Encode>
Reply<T> encoding_reply(Reply<std::string> reply, const Encode& encode) {
    return [reply = std::move(reply), encode](Result<T> result) mutable {
        if (result.ok()) {
            reply(encode(*result));
        } else {
            reply(std::move(result).error());
        }
    };
}

template <typename T>
Reply<T> wire_encoding_reply(Reply<std::string> reply) {
    return encoding_reply<T>(std::move(reply), to_wire<T>);
}

/// Like wire_encoding_reply(), but holds the memory reservation until the bytes are sent on.
template <typename T>
Reply<T> points_encoding_reply(const std::shared_ptr<ResponseReservation>& reservation,
                               Reply<std::string> reply) {
    return encoding_reply<T>(std::move(reply),
                             [reservation](const T& value) { return to_wire(value); });
}

/// Prepends the read report to the response, if the caller asked for one.
Reply<std::string> report_prepending_reply(const std::shared_ptr<model::StageReport>& stage,
                                           Reply<std::string> reply) {
    if (stage == nullptr) return reply;
    return [stage, reply = std::move(reply)](Result<std::string> response) mutable {
        const auto shards = stage->shards();
        if (response.ok() && !shards.empty() && shards.back().read)
            response = prepend_read_report(*shards.back().read, *response);
        reply(std::move(response));
    };
}

template <typename Request>
struct DecodedRead {
    collection::ReadOptions options;
    Request request;
};

template <typename Request>
Result<DecodedRead<Request>> decode_read_call(
    std::string_view bytes, Deadline deadline,
    std::shared_ptr<ResponseReservation> reservation = {}) {
    QD_ASSIGN(auto options, consume_read_options(bytes, deadline));
    options.room = std::move(reservation);
    QD_ASSIGN(auto request, model::read_wire<Request>(bytes));
    return DecodedRead<Request>{options, std::move(request)};
}

}  // namespace

Result<ShardRpcHandler::ResolvedShard> ShardRpcHandler::find(const ShardAddress& address) const {
    ResolvedShard resolved;
    resolved.uid = address.uid;
    resolved.number = address.shard;
    resolved.collection = deps_.registry->find(address.uid, address.incarnation);
    if (resolved.collection) resolved.shard = resolved.collection->here(address.shard);
    if (resolved.shard) return resolved;
    return make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer,
                      fmt::format("shard {} of collection {} is not on peer {}",
                                  address.shard.value, address.uid, deps_.self.value));
}

/// The coordinator may have applied the creation of a collection before this peer does.
void ShardRpcHandler::find_or_wait(const ShardAddress& address, Deadline deadline,
                                   ResolveCallback callback) const {
    auto resolved = find(address);
    if (resolved.ok()) return callback(std::move(resolved));
    const auto limit =
        Deadline::at(std::min(deadline.when(), Deadline::after(kMetadataWaitMax).when()));
    deps_.when_reconciled(
        address.uid, 0, limit,
        TimedReply<bool>::make(
            [this, address, callback = std::move(callback)](const Result<bool>& /*known*/) mutable {
                callback(find(address));
            },
            limit, false));
}

/// Registers `work(resolved, bytes, deadline, reply)`, which receives the bytes that follow the
/// shard address.
template <typename Work>
void ShardRpcHandler::serve(CallTable& table, CallKind kind, Work work) const {
    table.serve(kind, [this, work](PeerId /*from*/, std::string body, Deadline deadline,
                                   Reply<std::string> reply) {
        std::string_view bytes = body;
        const auto address = consume_address(bytes);
        if (!address.ok()) return reply(address.error());
        const auto offset = body.size() - bytes.size();
        find_or_wait(*address, deadline,
                     [work, body = std::move(body), offset, deadline,
                      reply = std::move(reply)](Result<ResolvedShard> resolved) mutable {
                         if (!resolved.ok()) return reply(std::move(resolved).error());
                         if (deadline.passed())
                             return reply(call_deadline_error());  // the caller gave up
                         work(*resolved, std::string_view(body).substr(offset), deadline,
                              std::move(reply));
                     });
    });
}

template <typename Request, typename Check, typename Work>
void ShardRpcHandler::when_valid(const ResolvedShard& target, Request request, Deadline deadline,
                                 Check check, Work work, Reply<std::string> reply) const {
    if (check(target.collection->config()->params, request).ok())
        return work(std::move(request), std::move(reply));
    const auto limit =
        Deadline::at(std::min(deadline.when(), Deadline::after(kMetadataWaitMax).when()));
    auto recheck = [collection = target.collection, request = std::move(request), check,
                    work = std::move(work),
                    reply = std::move(reply)](const Result<bool>& /*reconciled*/) mutable {
        auto valid = check(collection->config()->params, request);
        if (!valid.ok()) return reply(std::move(valid).error());
        work(std::move(request), std::move(reply));
    };
    deps_.when_reconciled(target.uid, 0, limit,
                          TimedReply<bool>::make(std::move(recheck), limit, false));
}

void ShardRpcHandler::register_handlers(CallTable& table) const {
    using RawReply = Reply<std::string>;
    serve(table, CallKind::kUpdate,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto options = consume_write_options(bytes, deadline);
              if (!options.ok()) return reply(std::move(options).error());
              auto operation = model::read_wire<model::UpdateOperation>(bytes);
              if (!operation.ok()) return reply(std::move(operation).error());
              auto update = [shard = target.shard, options = *options](model::UpdateOperation valid,
                                                                       RawReply raw_reply) mutable {
                  shard->update(std::move(valid), options,
                                wire_encoding_reply<model::UpdateResult>(std::move(raw_reply)));
              };
              when_valid(target, std::move(*operation), deadline, model::validate_update,
                         std::move(update), std::move(reply));
          });
    const auto serve_query = [this](const ResolvedShard& target, std::string_view bytes,
                                    Deadline deadline, RawReply reply) {
        auto read =
            decode_read_call<model::QueryRequest>(bytes, deadline, response_budgets_.make());
        if (!read.ok()) return reply(std::move(read).error());
        auto query = [shard = target.shard, options = read->options](model::QueryRequest valid,
                                                                     RawReply raw_reply) mutable {
            auto on_result = points_encoding_reply<std::vector<model::ScoredPoint>>(
                options.room, report_prepending_reply(options.report, std::move(raw_reply)));
            shard->query(std::move(valid), options, std::move(on_result));
        };
        when_valid(target, std::move(read->request), deadline, model::validate_query,
                   std::move(query), std::move(reply));
    };
    serve(table, CallKind::kQuery, serve_query);
    serve(table, CallKind::kQueryWithStatistics, serve_query);
    serve(table, CallKind::kTermStatistics,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto read = decode_read_call<model::QueryRequest>(bytes, deadline);
              if (!read.ok()) return reply(std::move(read).error());
              auto count = [shard = target.shard, options = read->options](
                               model::QueryRequest valid, RawReply raw_reply) {
                  shard->term_statistics(
                      std::move(valid), options,
                      wire_encoding_reply<model::TermStatistics>(std::move(raw_reply)));
              };
              when_valid(target, std::move(read->request), deadline, model::validate_query,
                         std::move(count), std::move(reply));
          });
    serve(table, CallKind::kRetrieve,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto read = decode_read_call<model::RetrieveRequest>(bytes, deadline,
                                                                   response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto on_result = points_encoding_reply<std::vector<model::Record>>(
                  read->options.room,
                  report_prepending_reply(read->options.report, std::move(reply)));
              target.shard->retrieve(std::move(read->request), read->options, std::move(on_result));
          });
    serve(table, CallKind::kScroll,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto read =
                  decode_read_call<model::ScrollRequest>(bytes, deadline, response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto on_result = points_encoding_reply<model::ScrollPage>(
                  read->options.room,
                  report_prepending_reply(read->options.report, std::move(reply)));
              target.shard->scroll(std::move(read->request), read->options, std::move(on_result));
          });
    serve(
        table, CallKind::kCount,
        [](const ResolvedShard& target, std::string_view bytes, Deadline deadline, RawReply reply) {
            auto read = decode_read_call<model::CountRequest>(bytes, deadline);
            if (!read.ok()) return reply(std::move(read).error());
            auto on_result = encoding_reply<std::uint64_t>(
                report_prepending_reply(read->options.report, std::move(reply)),
                encode_number_response);
            target.shard->count(std::move(read->request), read->options, std::move(on_result));
        });
    serve(table, CallKind::kFacet,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto read =
                  decode_read_call<model::FacetRequest>(bytes, deadline, response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto on_result = points_encoding_reply<std::vector<model::FacetHit>>(
                  read->options.room,
                  report_prepending_reply(read->options.report, std::move(reply)));
              target.shard->facet(std::move(read->request), read->options, std::move(on_result));
          });
    serve(
        table, CallKind::kShardInfo,
        [](const ResolvedShard& target, std::string_view bytes, Deadline deadline, RawReply reply) {
            auto options = consume_read_options(bytes, deadline);
            if (!options.ok()) return reply(std::move(options).error());
            target.shard->info(
                *options, encoding_reply<shard::ShardInfo>(std::move(reply), encode_shard_info));
        });
    serve(
        table, CallKind::kSizes,
        [](const ResolvedShard& target, std::string_view bytes, Deadline deadline, RawReply reply) {
            auto options = consume_read_options(bytes, deadline);
            if (!options.ok()) return reply(std::move(options).error());
            target.shard->sizes(*options,
                                wire_encoding_reply<model::StoredSizes>(std::move(reply)));
        });
    serve(table, CallKind::kWritesDrained,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              const auto request = decode_writes_drained_request(bytes);
              if (!request.ok()) return reply(request.error());
              deps_.when_reconciled(
                  target.uid, request->applied, deadline,
                  [target, version = request->keys_version,
                   reply = std::move(reply)](const Result<bool>& reconciled) mutable {
                      if (!reconciled.ok()) return reply(reconciled.error());
                      const bool drained =
                          target.collection->stale_writes_drained(target.number, version);
                      reply(encode_number_response(drained ? 1 : 0));
                  });
          });
    table.serve(CallKind::kWaitReconciled, [this](PeerId /*from*/, const std::string& body,
                                                  Deadline deadline, RawReply reply) {
        const auto request = decode_wait_reconciled_request(body);
        if (!request.ok()) return reply(request.error());
        deps_.when_reconciled(request->uid, request->index, deadline,
                              [reply = std::move(reply)](const Result<bool>& reconciled) mutable {
                                  if (!reconciled.ok()) return reply(reconciled.error());
                                  reply(std::string());
                              });
    });
    serve(table, CallKind::kWhenIndexed,
          [this](const ResolvedShard& target, std::string_view bytes, Deadline deadline,
                 RawReply reply) {
              auto index = decode_wait_indexed_request(bytes);
              if (!index.ok()) return reply(index.error());
              // The shard replies once the index is built, which may be long after the deadline.
              reply =
                  TimedReply<std::string>::make(std::move(reply), deadline, call_deadline_error());
              // This peer or its shard may not know of the index yet.
              const auto applied = index->applied;
              deps_.when_reconciled(
                  target.uid, applied, deadline,
                  [target, index = std::move(*index), deadline,
                   reply = std::move(reply)](const Result<bool>& reconciled) mutable {
                      if (!reconciled.ok()) return reply(reconciled.error());
                      target.shard->when_indexed(
                          index.path, index.schema, deadline,
                          encoding_reply<OpSeq>(std::move(reply), [](OpSeq built) {
                              return encode_number_response(built.value);
                          }));
                  });
          });
}

}  // namespace qdrantd::cluster
