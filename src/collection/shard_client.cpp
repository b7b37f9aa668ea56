// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

namespace {

class PassThroughPermit final : public shard::UpdatePermit {
  public:
    explicit PassThroughPermit(ShardClient& client) : client_(client) {}
    void update(model::WriteBatch batch, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        client_.update(std::move(batch), options, std::move(reply));
    }

  private:
    ShardClient& client_;
};

class UnusableShard final : public ShardClient {
  public:
    explicit UnusableShard(Error reason) : reason_(std::move(reason)) {}

    Status usable() const override { return reason_; }
    void update(model::WriteBatch, WriteOptions, Reply<model::UpdateResult> reply) override {
        reply(reason_);
    }
    void read(SharedRequest, ReadOptions, Reply<ShardResponse> reply) override { reply(reason_); }
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq> reply) override {
        reply(reason_);
    }

  private:
    const Error reason_;
};

}  // namespace

void ShardClient::reserve(const model::WriteBatch& /*batch*/, Deadline /*deadline*/,
                          Reply<std::unique_ptr<shard::UpdatePermit>> reply) {
    reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<PassThroughPermit>(*this)));
}

void ShardClient::retrieve(model::RetrieveRequest request, ReadOptions options,
                           Reply<std::vector<model::Record>> reply) {
    read(share_request(std::move(request)), std::move(options), typed_reply(std::move(reply)));
}

void ShardClient::scroll(model::ScrollRequest request, ReadOptions options,
                         Reply<model::ScrollPage> reply) {
    read(share_request(std::move(request)), std::move(options), typed_reply(std::move(reply)));
}

void ShardClient::count(model::CountRequest request, ReadOptions options,
                        Reply<std::uint64_t> reply) {
    read(share_request(std::move(request)), std::move(options), typed_reply(std::move(reply)));
}

void ShardClient::info(ReadOptions options, Reply<shard::ShardInfo> reply) {
    read(share_request(InfoRequest()), std::move(options), typed_reply(std::move(reply)));
}

void ShardClient::sizes(ReadOptions options, Reply<model::StoredSizes> reply) {
    read(share_request(SizesRequest()), std::move(options), typed_reply(std::move(reply)));
}

std::shared_ptr<ShardClient> make_unusable_shard(Error reason) {
    return std::make_shared<UnusableShard>(std::move(reason));
}

}  // namespace qdrantd::collection
