// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/routing/unloaded_shard.hpp>

#include <array>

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
    void update(model::WriteBatch, collection::WriteOptions,
                Reply<model::UpdateResult> reply) override {
        if (!has_others_()) return reply(rejection("Update Points"));
        const shard::WriteFailure failure{shard::WriteFailure::Kind::kRejected, PeerId(), text_};
        reply(failure.to_error());
    }
    void read(collection::SharedRequest request, collection::ReadOptions,
              Reply<collection::ShardResponse> reply) override {
        // The names of the reads in Qdrant's messages, by alternative of the request.
        constexpr std::array<std::string_view, std::variant_size_v<collection::ShardRequest>>
            kActions{"query", "query", "retrieve", "Scroll", "count", "facet", "info", "count"};
        if (!std::holds_alternative<collection::InfoRequest>(*request) || has_others_())
            return reply(rejection(kActions.at(request->index())));
        // No other replica can report more than an empty shard with the recovery message.
        shard::ShardInfo empty_info;
        empty_info.segments = 0;
        empty_info.failure = fmt::format("recovery mode: {}", text_);
        reply(collection::ShardResponse(std::move(empty_info)));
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
