// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/shard_rpc_handler.hpp>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/wait_reconciled.hpp>
#include <qdrantd/cluster/calls/timed_reply.hpp>
#include <qdrantd/model/validate.hpp>
#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

/// How long a collection that is not known here yet is waited for.
constexpr auto kKnownWait = std::chrono::seconds(3);

Error too_late() { return {ErrorCode::kTimeout, "the call's deadline has passed"}; }

template <typename T>
std::string bytes_of(const T& value) {
    std::string out;
    model::append_wire(value, out);
    return out;
}

/// `reply`, given the bytes that `write` makes of the value.
template <typename T, typename Write>
Reply<T> writing(Reply<std::string> reply, const Write& write) {
    return [reply = std::move(reply), write](Result<T> result) mutable {
        if (result.ok()) {
            reply(write(*result));
        } else {
            reply(std::move(result).error());
        }
    };
}

template <typename T>
Reply<T> writing_wire(Reply<std::string> reply) {
    return writing<T>(std::move(reply), bytes_of<T>);
}

/// writing_wire() that keeps the answer's room until the bytes are handed on.
template <typename T>
Reply<T> writing_points(const std::shared_ptr<ResponseReservation>& room, Reply<std::string> reply) {
    return writing<T>(std::move(reply), [room](const T& value) { return bytes_of(value); });
}

/// `reply`, which also tells what the read did, if that is wanted.
Reply<std::string> telling(const std::shared_ptr<model::StageReport>& stage,
                           Reply<std::string> reply) {
    if (stage == nullptr) return reply;
    return [stage, reply = std::move(reply)](Result<std::string> answer) mutable {
        const auto shards = stage->shards();
        if (answer.ok() && !shards.empty() && shards.back().read)
            answer = prepend_read_report(*shards.back().read, *answer);
        reply(std::move(answer));
    };
}

/// What a read carries: how it may be answered, and the request.
template <typename Request>
struct Read {
    collection::ReadOptions options;
    Request request;
};

template <typename Request>
Result<Read<Request>> read_of(std::string_view bytes, Deadline deadline,
                              std::shared_ptr<ResponseReservation> room = {}) {
    QD_ASSIGN(auto options, consume_read_options(bytes, deadline));
    options.room = std::move(room);
    QD_ASSIGN(auto request, model::read_wire<Request>(bytes));
    return Read<Request>{options, std::move(request)};
}

}  // namespace

Result<ShardRpcHandler::ResolvedShard> ShardRpcHandler::find(const ShardAddress& address) const {
    ResolvedShard found;
    found.uid = address.uid;
    found.number = address.shard;
    found.collection = deps_.registry->find(address.uid, address.incarnation);
    if (found.collection) found.shard = found.collection->here(address.shard);
    if (found.shard) return found;
    return make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer,
                      fmt::format("shard {} of collection {} is not on peer {}",
                                  address.shard.value, address.uid, deps_.self.value));
}

/// The coordinator may have applied the creation of a collection before this peer does.
void ShardRpcHandler::find_or_wait(const ShardAddress& address, Deadline deadline, ResolveCallback then) const {
    auto found = find(address);
    if (found.ok()) return then(std::move(found));
    const auto limit = Deadline::at(std::min(deadline.when(), Deadline::after(kKnownWait).when()));
    deps_.when_reconciled(
        address.uid, 0, limit,
        TimedReply<bool>::make([this, address, then = std::move(then)](
                                   const Result<bool>& /*known*/) mutable { then(find(address)); },
                               limit, false));
}

/// `work(found, bytes, deadline, reply)` gets the bytes behind the address; its error is the
/// answer.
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
                   reply = std::move(reply)](Result<ResolvedShard> found) mutable {
                      if (!found.ok()) return reply(std::move(found).error());
                      if (deadline.passed()) return reply(too_late());  // nobody waits for it
                      work(*found, std::string_view(body).substr(offset), deadline,
                           std::move(reply));
                  });
    });
}

template <typename Request, typename Check, typename Work>
void ShardRpcHandler::when_valid(const ResolvedShard& to, Request request, Deadline deadline, Check check,
                           Work work, Reply<std::string> reply) const {
    if (check(to.collection->config()->params, request).ok())
        return work(std::move(request), std::move(reply));
    const auto limit = Deadline::at(std::min(deadline.when(), Deadline::after(kKnownWait).when()));
    auto again = [collection = to.collection, request = std::move(request), check,
                  work = std::move(work),
                  reply = std::move(reply)](const Result<bool>& /*settled*/) mutable {
        auto valid = check(collection->config()->params, request);
        if (!valid.ok()) return reply(std::move(valid).error());
        work(std::move(request), std::move(reply));
    };
    deps_.when_reconciled(to.uid, 0, limit, TimedReply<bool>::make(std::move(again), limit, false));
}

void ShardRpcHandler::register_handlers(CallTable& table) const {
    using Answer = Reply<std::string>;
    serve(table, CallKind::kUpdate,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto options = consume_write_options(bytes, deadline);
              if (!options.ok()) return reply(std::move(options).error());
              auto operation = model::read_wire<model::UpdateOperation>(bytes);
              if (!operation.ok()) return reply(std::move(operation).error());
              auto update = [shard = to.shard, options = *options](model::UpdateOperation valid,
                                                                   Answer answer) mutable {
                  shard->update(std::move(valid), options,
                                writing_wire<model::UpdateResult>(std::move(answer)));
              };
              when_valid(to, std::move(*operation), deadline, model::validate_update,
                         std::move(update), std::move(reply));
          });
    const auto serve_query = [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline,
                                    Answer reply) {
        auto read = read_of<model::QueryRequest>(bytes, deadline, response_budgets_.make());
        if (!read.ok()) return reply(std::move(read).error());
        auto query = [shard = to.shard, options = read->options](model::QueryRequest valid,
                                                                 Answer answer) mutable {
            auto written = writing_points<std::vector<model::ScoredPoint>>(
                options.room, telling(options.report, std::move(answer)));
            shard->query(std::move(valid), options, std::move(written));
        };
        when_valid(to, std::move(read->request), deadline, model::validate_query, std::move(query),
                   std::move(reply));
    };
    serve(table, CallKind::kQuery, serve_query);
    serve(table, CallKind::kQueryWithStatistics, serve_query);
    serve(table, CallKind::kTermStatistics,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto read = read_of<model::QueryRequest>(bytes, deadline);
              if (!read.ok()) return reply(std::move(read).error());
              auto count = [shard = to.shard, options = read->options](model::QueryRequest valid,
                                                                       Answer answer) {
                  shard->term_statistics(std::move(valid), options,
                                         writing_wire<model::TermStatistics>(std::move(answer)));
              };
              when_valid(to, std::move(read->request), deadline, model::validate_query,
                         std::move(count), std::move(reply));
          });
    serve(table, CallKind::kRetrieve,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto read = read_of<model::RetrieveRequest>(bytes, deadline, response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto written = writing_points<std::vector<model::Record>>(
                  read->options.room, telling(read->options.report, std::move(reply)));
              to.shard->retrieve(std::move(read->request), read->options, std::move(written));
          });
    serve(table, CallKind::kScroll,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto read = read_of<model::ScrollRequest>(bytes, deadline, response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto written = writing_points<model::ScrollPage>(
                  read->options.room, telling(read->options.report, std::move(reply)));
              to.shard->scroll(std::move(read->request), read->options, std::move(written));
          });
    serve(table, CallKind::kCount,
          [](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto read = read_of<model::CountRequest>(bytes, deadline);
              if (!read.ok()) return reply(std::move(read).error());
              auto written = writing<std::uint64_t>(telling(read->options.report, std::move(reply)),
                                                    encode_number_response);
              to.shard->count(std::move(read->request), read->options, std::move(written));
          });
    serve(table, CallKind::kFacet,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto read = read_of<model::FacetRequest>(bytes, deadline, response_budgets_.make());
              if (!read.ok()) return reply(std::move(read).error());
              auto written = writing_points<std::vector<model::FacetHit>>(
                  read->options.room, telling(read->options.report, std::move(reply)));
              to.shard->facet(std::move(read->request), read->options, std::move(written));
          });
    serve(table, CallKind::kShardInfo,
          [](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto options = consume_read_options(bytes, deadline);
              if (!options.ok()) return reply(std::move(options).error());
              to.shard->info(*options, writing<shard::ShardInfo>(std::move(reply), encode_shard_info));
          });
    serve(table, CallKind::kSizes,
          [](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto options = consume_read_options(bytes, deadline);
              if (!options.ok()) return reply(std::move(options).error());
              to.shard->sizes(*options, writing_wire<model::StoredSizes>(std::move(reply)));
          });
    serve(table, CallKind::kWritesDrained,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              const auto asked = decode_writes_drained_request(bytes);
              if (!asked.ok()) return reply(asked.error());
              deps_.when_reconciled(to.uid, asked->applied, deadline,
                                  [to, version = asked->keys_version,
                                   reply = std::move(reply)](const Result<bool>& settled) mutable {
                                      if (!settled.ok()) return reply(settled.error());
                                      const bool clear =
                                          to.collection->stale_writes_drained(to.number, version);
                                      reply(encode_number_response(clear ? 1 : 0));
                                  });
          });
    table.serve(CallKind::kWaitReconciled, [this](PeerId /*from*/, const std::string& body,
                                           Deadline deadline, Answer reply) {
        const auto question = decode_wait_reconciled_request(body);
        if (!question.ok()) return reply(question.error());
        deps_.when_reconciled(question->uid, question->index, deadline,
                            [reply = std::move(reply)](const Result<bool>& settled) mutable {
                                if (!settled.ok()) return reply(settled.error());
                                reply(std::string());
                            });
    });
    serve(table, CallKind::kWhenIndexed,
          [this](const ResolvedShard& to, std::string_view bytes, Deadline deadline, Answer reply) {
              auto index = decode_wait_indexed_request(bytes);
              if (!index.ok()) return reply(index.error());
              // The shard answers once it is built, which may be long after the caller has gone.
              reply = TimedReply<std::string>::make(std::move(reply), deadline, too_late());
              // The shard may not have been told of the index yet, nor this peer.
              const auto applied = index->applied;
              deps_.when_reconciled(to.uid, applied, deadline,
                                  [to, index = std::move(*index), deadline,
                                   reply = std::move(reply)](const Result<bool>& settled) mutable {
                                      if (!settled.ok()) return reply(settled.error());
                                      to.shard->when_indexed(
                                          index.path, index.schema, deadline,
                                          writing<OpSeq>(std::move(reply), [](OpSeq built) {
                                              return encode_number_response(built.value);
                                          }));
                                  });
          });
}

}  // namespace qdrantd::cluster
