// SPDX-License-Identifier: Apache-2.0
#include "collection/local/local_writer.hpp"

#include <array>

#include <fmt/core.h>

#include <qdrantd/shard/update_size.hpp>

namespace qdrantd::collection {

namespace {

using PermitPtr = std::unique_ptr<shard::UpdatePermit>;

/// Indexed by the alternative of UpdateOperation.
constexpr std::array<std::string_view, std::variant_size_v<model::UpdateOperation>> kWriteNames{
    "upsert",         "delete",       "update_vectors",
    "delete_vectors", "set_payload",  "overwrite_payload",
    "delete_payload", "clear_payload"};

/// Returns the number of points that the operation contains or names.
std::uint64_t point_count_of(const model::UpdateOperation& operation) {
    if (const auto* upsert = std::get_if<model::UpsertPoints>(&operation))
        return upsert->points.size();
    if (const auto* update = std::get_if<model::UpdateVectors>(&operation))
        return update->points.size();
    return explicit_point_count(operation).value_or(0);
}

}  // namespace

/// Holds a gate pass, so that closing the shard waits for the update.
class LocalWriter::Permit final : public shard::UpdatePermit {
  public:
    Permit(const LocalWriter& writer, Gate::Pass pass, PermitPtr permit)
        : writer_(writer), pass_(std::move(pass)), permit_(std::move(permit)) {}

    void update(model::WriteBatch batch, WriteOptions options,
                Reply<model::UpdateResult> reply) override {
        reply = writer_.metered(batch.operation(), std::move(reply));
        permit_->update(std::move(batch), options, holding(std::move(pass_), std::move(reply)));
    }

  private:
    const LocalWriter& writer_;
    Gate::Pass pass_;  // released after the permit
    PermitPtr permit_;
};

void LocalWriter::update(model::WriteBatch batch, WriteOptions options,
                         Reply<model::UpdateResult> reply) {
    admit(batch.operation(), options.deadline,
          [this, batch, options, reply = std::move(reply)](Result<PinnedShard> shard) mutable {
              if (!shard.ok()) return reply(std::move(shard).error());
              submit(*std::move(shard), std::move(batch), options, std::move(reply));
          });
}

void LocalWriter::reserve(const model::WriteBatch& batch, Deadline deadline,
                          Reply<PermitPtr> reply) {
    admit(batch.operation(), deadline,
          [this, bytes = shard::update_bytes(batch.operation()), deadline,
           reply = std::move(reply)](Result<PinnedShard> pinned) mutable {
              if (!pinned.ok()) return reply(std::move(pinned).error());
              auto on_granted = [this, pass = std::move(pinned->pass),
                                 reply = std::move(reply)](Result<PermitPtr> permit) mutable {
                  auto held = std::move(pass);
                  if (!permit.ok()) return reply(std::move(permit));
                  reply(PermitPtr(
                      std::make_unique<Permit>(*this, std::move(held), *std::move(permit))));
              };
              pinned->shard->reserve(bytes, deadline, std::move(on_granted));
          });
}

/// A write costs one token per point. The points that a filter selects are counted first.
void LocalWriter::admit(const model::UpdateOperation& operation, Deadline deadline,
                        Reply<PinnedShard> reply) {
    if (!rates_.limits_writes()) return when_serving({}, std::move(reply));
    if (const auto points = explicit_point_count(operation))
        return when_serving(rates_.charge_write(*points), std::move(reply));
    reader_.count_affected(*selector_filter(operation), deadline,
                           [this, reply = std::move(reply)](Result<std::uint64_t> points) mutable {
                               if (!points.ok()) return reply(std::move(points).error());
                               when_serving(
                                   rates_.charge_write(std::max<std::uint64_t>(*points, 1)),
                                   std::move(reply));
                           });
}

void LocalWriter::when_serving(Status charged, Reply<PinnedShard> reply) {
    if (!charged.ok()) return reply(std::move(charged).error());
    if (auto shard = handle_.if_serving()) return reply(std::move(shard));
    handle_.acquire_in_pool(Deadline::never(), std::move(reply));
}

void LocalWriter::submit(PinnedShard shard, model::WriteBatch batch, const WriteOptions& options,
                         Reply<model::UpdateResult> reply) {
    reply = metered(batch.operation(), std::move(reply));
    if (auto entered = fence_->enter(options.routing_version); !entered.ok())
        return reply(std::move(entered).error());
    reply = [fence = fence_, version = options.routing_version,
             reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        fence->leave(version);
        reply(std::move(result));
    };
    // A replicated write may wait a long time for other replicas. Closing the shard completes it.
    reply = handle_.replicated() ? handle_.blocking_eviction(std::move(reply))
                                 : holding(std::move(shard.pass), std::move(reply));
    shard->update(std::move(batch), options, std::move(reply));
}

Reply<model::UpdateResult> LocalWriter::metered(const model::UpdateOperation& operation,
                                                Reply<model::UpdateResult> reply) const {
    if (observer_ == nullptr) return reply;
    // Only a summary is captured, so that the points are freed as soon as they are written.
    return [observer = observer_, kind = operation.index(), points = point_count_of(operation),
            usage = shard::write_usage(operation, handle_.has_payload_indexes()),
            started_at = SystemClock::instance().now(),
            reply = std::move(reply)](Result<model::UpdateResult> result) mutable {
        if (result.ok()) observer->add(usage);
        const auto took = SystemClock::instance().now() - started_at;
        if (took >= observer->slow_threshold()) {
            auto body = fmt::format(R"({{"{}":{{"points":{}}}}})", kWriteNames.at(kind), points);
            observer->slow({"points-update", std::move(body), took, {}});
        }
        reply(std::move(result));
    };
}

}  // namespace qdrantd::collection
