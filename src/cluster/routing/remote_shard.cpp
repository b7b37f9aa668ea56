// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/remote_shard.hpp>

#include <fmt/core.h>

#include <qdrantd/model/wire.hpp>
#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::cluster {

namespace {

/// What is needed to process the response to a read.
struct RemoteRead {
    PeerId peer;
    ShardId shard;
    CallKind kind;
    std::shared_ptr<model::StageReport> stage;         // may be null
    std::shared_ptr<ResponseReservation> reservation;  // may be null

    [[nodiscard]] Result<collection::ShardResponse> decode(const Result<std::string>& body) const {
        // Another replica may be on a peer that is already upgraded, so let the router try it.
        if (kind == CallKind::kFacet && !body.ok() &&
            body.error().code == ErrorCode::kUnsupported) {
            return Error{ErrorCode::kUnavailable,
                         fmt::format("peer {} runs a version without facets", peer.value)};
        }
        QD_TRY(body);
        std::string_view bytes = *body;
        if (stage) {
            QD_ASSIGN(auto report, consume_read_report(bytes));
            stage->add({peer, shard, std::move(report)});
        }
        if (reservation) QD_TRY(reservation->take(bytes.size()));
        return decode_read_response(kind, bytes);
    }
};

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

    /// The vectors are copied once, into a body of sufficient size, which is then moved to gRPC.
    void update(model::WriteBatch batch, collection::WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        std::string body;
        body.reserve(shard::update_bytes(batch.operation()));
        append_address(address_, body);
        append_write_options(options, body);
        model::append_wire(batch.operation(), body);
        const auto deadline = options.deadline.is_never()
                                  ? options.deadline
                                  : Deadline::at(options.deadline.when() + kWriteGrace);
        calls_.call(peer_, CallKind::kUpdate, std::move(body), deadline,
                    [reply = std::move(reply)](Result<std::string> response) mutable {
                        if (!response.ok()) return reply(std::move(response).error());
                        reply(model::read_wire<model::UpdateResult>(*response));
                    });
    }

    void read(collection::SharedRequest request, collection::ReadOptions options,
              Reply<collection::ShardResponse> reply) override {
        const auto kind = read_kind_of(*request);
        std::string body;
        append_address(address_, body);
        append_read_options(options, body);
        append_read_request(*request, body);
        RemoteRead pending{peer_, address_.shard, kind, std::move(options.report),
                           std::move(options.reservation)};
        calls_.call(
            peer_, kind, std::move(body), options.deadline,
            [pending = std::move(pending), reply = std::move(reply)](
                const Result<std::string>& response) mutable { reply(pending.decode(response)); });
    }

    void when_indexed(const model::JsonPath& path, const model::FieldSchema& schema,
                      Deadline deadline, Reply<OpSeq> reply) override {
        kWaitIndexedMethod.call(calls_, peer_, {address_, applied_(), path, schema}, deadline,
                                [reply = std::move(reply)](Result<NumberResponse> built) mutable {
                                    if (!built.ok()) return reply(std::move(built).error());
                                    reply(OpSeq(built->value));
                                });
    }

  private:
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
