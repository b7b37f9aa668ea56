// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/unloaded_shard.hpp>

#include <fmt/core.h>

#include <qdrantd/shard/write_failure.hpp>

namespace qdrantd::cluster {

namespace {

class UnloadedShard final : public collection::ShardClient {
  public:
    UnloadedShard(std::string text, std::function<bool()> has_others)
        : text_(std::move(text)), has_others_(std::move(has_others)) {}

    [[nodiscard]] Status usable() const override {
        return has_others_() ? Status() : Status(rejection("Update Points"));
    }
    void update(model::UpdateOperation, collection::WriteOptions,
                Reply<model::UpdateResult> reply) override {
        if (!has_others_()) return reply(rejection("Update Points"));
        const shard::WriteFailure failure{shard::WriteFailure::Kind::kRejected, PeerId(), text_};
        reply(failure.to_error());
    }
    void query(model::QueryRequest, collection::ReadOptions,
               Reply<std::vector<model::ScoredPoint>> reply) override {
        reply(rejection("query"));
    }
    void retrieve(model::RetrieveRequest, collection::ReadOptions,
                  Reply<std::vector<model::Record>> reply) override {
        reply(rejection("retrieve"));
    }
    void scroll(model::ScrollRequest, collection::ReadOptions,
                Reply<model::ScrollPage> reply) override {
        reply(rejection("Scroll"));
    }
    void count(model::CountRequest, collection::ReadOptions, Reply<std::uint64_t> reply) override {
        reply(rejection("count"));
    }
    void facet(model::FacetRequest, collection::ReadOptions,
               Reply<std::vector<model::FacetHit>> reply) override {
        reply(rejection("facet"));
    }
    /// Reports an empty shard with the recovery message, unless another replica can report more.
    void info(collection::ReadOptions, Reply<shard::ShardInfo> reply) override {
        if (has_others_()) return reply(rejection("info"));
        shard::ShardInfo empty_info;
        empty_info.segments = 0;
        empty_info.failure = fmt::format("recovery mode: {}", text_);
        reply(std::move(empty_info));
    }
    void sizes(collection::ReadOptions, Reply<model::StoredSizes> reply) override {
        reply(rejection("count"));
    }
    /// The index is recorded in the metadata and is built when the shard is next opened.
    void when_indexed(const model::JsonPath&, const model::FieldSchema&, Deadline,
                      Reply<OpSeq> reply) override {
        reply(OpSeq());
    }

  private:
    [[nodiscard]] Error rejection(std::string_view action) const {
        return {ErrorCode::kInternal, fmt::format("Failed to {},  {}", action, text_)};
    }

    const std::string text_;
    const std::function<bool()> has_others_;
};

}  // namespace

std::shared_ptr<collection::ShardClient> make_unloaded_shard(std::string text,
                                                             std::function<bool()> has_others) {
    return std::make_shared<UnloadedShard>(std::move(text), std::move(has_others));
}

}  // namespace qdrantd::cluster
