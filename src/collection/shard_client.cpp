// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

namespace {

class PassThroughPermit final : public shard::UpdatePermit {
  public:
    explicit PassThroughPermit(ShardClient& client) : client_(client) {}
    void update(model::UpdateOperation operation, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        client_.update(std::move(operation), options, std::move(reply));
    }

  private:
    ShardClient& client_;
};

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep the request.
void ShardClient::term_statistics(model::QueryRequest /*request*/, ReadOptions /*options*/,
                                  Reply<model::TermStatistics> reply) {
    reply(Error{ErrorCode::kUnsupported, "this replica does not report term statistics"});
}

void ShardClient::reserve(const model::UpdateOperation& /*operation*/, Deadline /*deadline*/,
                          Reply<std::unique_ptr<shard::UpdatePermit>> reply) {
    reply(std::unique_ptr<shard::UpdatePermit>(std::make_unique<PassThroughPermit>(*this)));
}

}  // namespace qdrantd::collection
