// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/remote_shard.hpp>

#include <fmt/core.h>

#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

/// `reply`, given the value that `read` makes of the bytes.
template <typename T, typename Read>
Reply<std::string> reading(Reply<T> reply, Read read) {
    return [reply = std::move(reply), read](Result<std::string> answer) mutable {
        if (answer.ok()) {
            reply(read(*answer));
        } else {
            reply(std::move(answer).error());
        }
    };
}

template <typename T>
Reply<std::string> reading_wire(Reply<T> reply) {
    return reading<T>(std::move(reply),
                      [](const std::string& bytes) { return model::read_wire<T>(bytes); });
}

/// `reply`, given the bytes if there is room for what is read from them.
Reply<std::string> taking_room(std::shared_ptr<ResponseReservation> room, Reply<std::string> reply) {
    if (room == nullptr) return reply;
    return [room = std::move(room), reply = std::move(reply)](Result<std::string> answer) mutable {
        auto taken = answer.ok() ? room->take(answer->size()) : Status();
        if (taken.ok()) {
            reply(std::move(answer));
        } else {
            reply(std::move(taken).error());
        }
    };
}

/// `reply`, given the answer alone; what the peer did for it goes into `stage`.
Reply<std::string> taking_report(std::shared_ptr<model::StageReport> stage, PeerId peer,
                                 ShardId shard, Reply<std::string> reply) {
    if (stage == nullptr) return reply;
    return [stage = std::move(stage), peer, shard,
            reply = std::move(reply)](Result<std::string> answer) mutable {
        if (!answer.ok()) return reply(std::move(answer));
        auto report = consume_read_report(*answer);
        if (!report.ok()) return reply(std::move(report).error());
        stage->add({peer, shard, std::move(*report)});
        reply(std::move(answer));
    };
}

class RemoteShard final : public collection::ShardClient {
  public:
    RemoteShard(PeerCalls& calls, PeerId peer, const ShardAddress& address, AppliedIndexGetter applied)
        : calls_(calls), peer_(peer), address_(address), applied_(std::move(applied)) {}

    [[nodiscard]] Status usable() const override {
        if (!calls_.connection_refused(peer_)) return {};
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {} is on peer {}, which does not run", address_.shard.value,
                                 peer_.value)};
    }

    void update(model::UpdateOperation operation, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        auto body = begin();
        append_write_options(options, body);
        model::append_wire(operation, body);
        const auto deadline = options.deadline.is_never()
                                  ? options.deadline
                                  : Deadline::at(options.deadline.when() + kWriteGrace);
        calls_.call(peer_, CallKind::kUpdate, std::move(body), deadline,
                    reading_wire(std::move(reply)));
    }
    void query(model::QueryRequest request, collection::ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) override {
        // An older peer rejects the unknown kind as unsupported, but would take the statistics in
        // an ordinary query for a corrupt message.
        const auto kind = request.statistics ? CallKind::kQueryWithStatistics : CallKind::kQuery;
        read(kind, request, options, reading_wire(std::move(reply)));
    }
    void term_statistics(model::QueryRequest request, collection::ReadOptions options,
                         Reply<model::TermStatistics> reply) override {
        read(CallKind::kTermStatistics, request, options, reading_wire(std::move(reply)));
    }
    void retrieve(model::RetrieveRequest request, collection::ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override {
        read(CallKind::kRetrieve, request, options, reading_wire(std::move(reply)));
    }
    void scroll(model::ScrollRequest request, collection::ReadOptions options,
                Reply<model::ScrollPage> reply) override {
        read(CallKind::kScroll, request, options, reading_wire(std::move(reply)));
    }
    void count(model::CountRequest request, collection::ReadOptions options,
               Reply<std::uint64_t> reply) override {
        read(CallKind::kCount, request, options,
             reading<std::uint64_t>(std::move(reply), decode_number_response));
    }
    void facet(model::FacetRequest request, collection::ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override {
        auto known = [peer = peer_,
                      reply = std::move(reply)](Result<std::vector<model::FacetHit>> hits) mutable {
            // Another copy may be on a peer that was upgraded already.
            if (!hits.ok() && hits.error().code == ErrorCode::kUnsupported)
                hits = Error{ErrorCode::kUnavailable,
                             fmt::format("peer {} runs a version without facets", peer.value)};
            reply(std::move(hits));
        };
        read(CallKind::kFacet, request, options,
             reading_wire<std::vector<model::FacetHit>>(std::move(known)));
    }
    void info(collection::ReadOptions options, Reply<shard::ShardInfo> reply) override {
        auto body = begin();
        append_read_options(options, body);
        calls_.call(peer_, CallKind::kShardInfo, std::move(body), options.deadline,
                    reading<shard::ShardInfo>(std::move(reply), decode_shard_info));
    }
    void sizes(collection::ReadOptions options, Reply<model::StoredSizes> reply) override {
        auto body = begin();
        append_read_options(options, body);
        calls_.call(peer_, CallKind::kSizes, std::move(body), options.deadline,
                    reading_wire(std::move(reply)));
    }
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override {
        auto body = begin();
        append_wait_indexed_request({applied_(), path, schema}, body);
        calls_.call(peer_, CallKind::kWhenIndexed, std::move(body), deadline,
                    reading<OpSeq>(std::move(reply), [](const std::string& bytes) -> Result<OpSeq> {
                        QD_ASSIGN(const auto number, decode_number_response(bytes));
                        return OpSeq(number);
                    }));
    }

  private:
    [[nodiscard]] std::string begin() const {
        std::string body;
        append_address(address_, body);
        return body;
    }
    template <typename Request>
    void read(CallKind kind, const Request& request, const collection::ReadOptions& options,
              Reply<std::string> reply) {
        auto body = begin();
        append_read_options(options, body);
        model::append_wire(request, body);
        calls_.call(peer_, kind, std::move(body), options.deadline,
                    taking_report(options.report, peer_, address_.shard,
                                  taking_room(options.room, std::move(reply))));
    }

    PeerCalls& calls_;
    const PeerId peer_;
    const ShardAddress address_;
    const AppliedIndexGetter applied_;
};

}  // namespace

std::shared_ptr<collection::ShardClient> make_remote_shard(PeerCalls& calls, PeerId peer,
                                                           const ShardAddress& address,
                                                           AppliedIndexGetter applied) {
    return std::make_shared<RemoteShard>(calls, peer, address, std::move(applied));
}

}  // namespace qdrantd::cluster
