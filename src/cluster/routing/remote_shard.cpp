// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/remote_shard.hpp>

#include <fmt/core.h>

#include <qdrantd/model/wire.hpp>

namespace qdrantd::cluster {

namespace {

/// Adapts `reply` to a raw response, which `decode` turns into a T.
template <typename T, typename Decode>
Reply<std::string> decoding_reply(Reply<T> reply, Decode decode) {
    return [reply = std::move(reply), decode](Result<std::string> response) mutable {
        if (response.ok()) {
            reply(decode(*response));
        } else {
            reply(std::move(response).error());
        }
    };
}

template <typename T>
Reply<std::string> wire_decoding_reply(Reply<T> reply) {
    return decoding_reply<T>(std::move(reply),
                             [](const std::string& bytes) { return model::read_wire<T>(bytes); });
}

/// Reserves memory for the decoded response before passing it to `reply`.
Reply<std::string> reserving_reply(std::shared_ptr<ResponseReservation> reservation,
                                   Reply<std::string> reply) {
    if (reservation == nullptr) return reply;
    return [reservation = std::move(reservation),
            reply = std::move(reply)](Result<std::string> response) mutable {
        auto reserved = response.ok() ? reservation->take(response->size()) : Status();
        if (reserved.ok()) {
            reply(std::move(response));
        } else {
            reply(std::move(reserved).error());
        }
    };
}

/// Moves the peer's read report into `stage` and passes the rest of the response to `reply`.
Reply<std::string> report_collecting_reply(std::shared_ptr<model::StageReport> stage, PeerId peer,
                                           ShardId shard, Reply<std::string> reply) {
    if (stage == nullptr) return reply;
    return [stage = std::move(stage), peer, shard,
            reply = std::move(reply)](Result<std::string> response) mutable {
        if (!response.ok()) return reply(std::move(response));
        auto report = consume_read_report(*response);
        if (!report.ok()) return reply(std::move(report).error());
        stage->add({peer, shard, std::move(*report)});
        reply(std::move(response));
    };
}

class RemoteShard final : public collection::ShardClient {
  public:
    RemoteShard(PeerCalls& calls, PeerId peer, const ShardAddress& address,
                AppliedIndexGetter applied)
        : calls_(calls), peer_(peer), address_(address), applied_(std::move(applied)) {}

    [[nodiscard]] Status usable() const override {
        if (!calls_.connection_refused(peer_)) return {};
        return Error{ErrorCode::kUnavailable,
                     fmt::format("shard {} is on peer {}, which is not running",
                                 address_.shard.value, peer_.value)};
    }

    void update(model::UpdateOperation operation, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        auto body = new_body();
        append_write_options(options, body);
        model::append_wire(operation, body);
        const auto deadline = options.deadline.is_never()
                                  ? options.deadline
                                  : Deadline::at(options.deadline.when() + kWriteGrace);
        calls_.call(peer_, CallKind::kUpdate, std::move(body), deadline,
                    wire_decoding_reply(std::move(reply)));
    }
    void query(model::QueryRequest request, collection::ReadOptions options,
               Reply<std::vector<model::ScoredPoint>> reply) override {
        // An older peer rejects the unknown kind as unsupported, whereas it would mistake the
        // statistics in an ordinary query for a corrupt message.
        const auto kind = request.statistics ? CallKind::kQueryWithStatistics : CallKind::kQuery;
        read(kind, request, options, wire_decoding_reply(std::move(reply)));
    }
    void term_statistics(model::QueryRequest request, collection::ReadOptions options,
                         Reply<model::TermStatistics> reply) override {
        read(CallKind::kTermStatistics, request, options, wire_decoding_reply(std::move(reply)));
    }
    void retrieve(model::RetrieveRequest request, collection::ReadOptions options,
                  Reply<std::vector<model::Record>> reply) override {
        read(CallKind::kRetrieve, request, options, wire_decoding_reply(std::move(reply)));
    }
    void scroll(model::ScrollRequest request, collection::ReadOptions options,
                Reply<model::ScrollPage> reply) override {
        read(CallKind::kScroll, request, options, wire_decoding_reply(std::move(reply)));
    }
    void count(model::CountRequest request, collection::ReadOptions options,
               Reply<std::uint64_t> reply) override {
        read(CallKind::kCount, request, options,
             decoding_reply<std::uint64_t>(std::move(reply), decode_number_response));
    }
    void facet(model::FacetRequest request, collection::ReadOptions options,
               Reply<std::vector<model::FacetHit>> reply) override {
        auto translate_unsupported = [peer = peer_, reply = std::move(reply)](
                                         Result<std::vector<model::FacetHit>> hits) mutable {
            // Another replica may be on a peer that is already upgraded, so let the router try it.
            if (!hits.ok() && hits.error().code == ErrorCode::kUnsupported)
                hits = Error{ErrorCode::kUnavailable,
                             fmt::format("peer {} runs a version without facets", peer.value)};
            reply(std::move(hits));
        };
        read(CallKind::kFacet, request, options,
             wire_decoding_reply<std::vector<model::FacetHit>>(std::move(translate_unsupported)));
    }
    void info(collection::ReadOptions options, Reply<shard::ShardInfo> reply) override {
        auto body = new_body();
        append_read_options(options, body);
        calls_.call(peer_, CallKind::kShardInfo, std::move(body), options.deadline,
                    decoding_reply<shard::ShardInfo>(std::move(reply), decode_shard_info));
    }
    void sizes(collection::ReadOptions options, Reply<model::StoredSizes> reply) override {
        auto body = new_body();
        append_read_options(options, body);
        calls_.call(peer_, CallKind::kSizes, std::move(body), options.deadline,
                    wire_decoding_reply(std::move(reply)));
    }
    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override {
        auto body = new_body();
        append_wait_indexed_request({applied_(), path, schema}, body);
        calls_.call(
            peer_, CallKind::kWhenIndexed, std::move(body), deadline,
            decoding_reply<OpSeq>(std::move(reply), [](const std::string& bytes) -> Result<OpSeq> {
                QD_ASSIGN(const auto number, decode_number_response(bytes));
                return OpSeq(number);
            }));
    }

  private:
    [[nodiscard]] std::string new_body() const {
        std::string body;
        append_address(address_, body);
        return body;
    }
    template <typename Request>
    void read(CallKind kind, const Request& request, const collection::ReadOptions& options,
              Reply<std::string> reply) {
        auto body = new_body();
        append_read_options(options, body);
        model::append_wire(request, body);
        calls_.call(peer_, kind, std::move(body), options.deadline,
                    report_collecting_reply(options.report, peer_, address_.shard,
                                            reserving_reply(options.room, std::move(reply))));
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
