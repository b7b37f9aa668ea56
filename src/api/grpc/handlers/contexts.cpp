// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/handlers/contexts.hpp"

#include <fmt/core.h>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

constexpr std::chrono::seconds kDefaultUpdateTimeout{60};
constexpr std::chrono::seconds kDefaultAdminTimeout{10};
/// Timeouts are capped at a year, so that they cannot overflow the clock.
constexpr std::uint64_t kTimeoutSecondsMax = 366ULL * 24 * 3600;

Deadline earlier(Deadline a, Deadline b) { return a.when() < b.when() ? a : b; }

/// Applies the request's timeout, or else `fallback`. The result is never later than the client's
/// deadline.
Deadline deadline_of(const CallContext& call, std::optional<std::uint64_t> timeout_sec,
                     Duration fallback) {
    const Duration time =
        timeout_sec ? Duration(std::chrono::seconds(std::min(*timeout_sec, kTimeoutSecondsMax)))
                    : fallback;
    return earlier(call.deadline, Deadline::after(time));
}

Error zero_timeout_error() { return invalid("timeout", "value 0 invalid, must be 1 or larger"); }

/// Every in-sync replica has all acknowledged writes, so any consistency level needs only one
/// replica that can prove that it is current.
Result<bool> stale_allowed(const qdrant::ReadConsistency& consistency) {
    using Kind = qdrant::ReadConsistency;
    switch (consistency.value_case()) {
        case Kind::kFactor:
            if (consistency.factor() == 0) {
                return Error{ErrorCode::kBadRequest, "read consistency factor can't be zero"};
            }
            return consistency.factor() == 1;
        case Kind::kType:
            if (qdrant::ReadConsistencyType_IsValid(consistency.type())) return false;
            return Error{ErrorCode::kBadRequest,
                         fmt::format("invalid read consistency type value {}",
                                     static_cast<int>(consistency.type()))};
        case Kind::VALUE_NOT_SET:
            return Error{ErrorCode::kBadRequest,
                         "invalid read consistency message: `ReadConsistency::value` field is "
                         "`None`"};
    }
    return true;
}

}  // namespace

void write_hardware(const model::HardwareUsage& usage, qdrant::HardwareUsage& out) {
    out.set_cpu(usage.cpu);
    out.set_payload_io_read(usage.payload_io_read);
    out.set_payload_io_write(usage.payload_io_write);
    out.set_payload_index_io_read(usage.payload_index_io_read);
    out.set_payload_index_io_write(usage.payload_index_io_write);
    out.set_vector_io_read(usage.vector_io_read);
    out.set_vector_io_write(usage.vector_io_write);
}

Result<cluster::ReadContext> make_read_context(const Services& services, const CallContext& call,
                                               const ReadFields& fields) {
    if (fields.timeout_sec == 0U) return zero_timeout_error();
    cluster::ReadContext context;
    context.deadline = deadline_of(call, fields.timeout_sec, services.options.read_timeout)
                           .cancelled_by(call.cancelled);
    context.timeout_sec = fields.timeout_sec;
    context.affinity = call.affinity;
    context.caller = call.caller;
    if (fields.consistency != nullptr) {
        QD_ASSIGN(context.stale_allowed, stale_allowed(*fields.consistency));
    }
    return context;
}

Result<cluster::WriteContext> make_write_context(const CallContext& call, bool wait,
                                                 std::optional<std::uint64_t> timeout_sec,
                                                 const qdrant::WriteOrdering* ordering) {
    if (ordering != nullptr && !qdrant::WriteOrderingType_IsValid(ordering->type())) {
        return Error{ErrorCode::kBadRequest, fmt::format("invalid write ordering type value {}",
                                                         static_cast<int>(ordering->type()))};
    }
    cluster::WriteContext context;
    context.wait = wait;
    // The timeout bounds the wait until the update is applied, so it matters only with `wait`.
    context.deadline = deadline_of(call, wait ? timeout_sec : std::nullopt, kDefaultUpdateTimeout);
    context.timeout_sec = timeout_sec;
    return context;
}

Result<Deadline> admin_deadline(const CallContext& call, std::optional<std::uint64_t> timeout_sec) {
    if (timeout_sec == 0U) return zero_timeout_error();
    return deadline_of(call, timeout_sec, kDefaultAdminTimeout);
}

Result<model::ShardKey> decode_shard_key(const qdrant::ShardKey& key) {
    if (key.has_number()) return model::ShardKey(key.number());
    if (key.has_keyword()) return model::ShardKey(key.keyword());
    return Error{ErrorCode::kBadRequest, "Malformed shard key: it is empty"};
}

Result<model::ShardKeySelector> decode_shard_keys(const qdrant::ShardKeySelector& selector) {
    model::ShardKeySelector decoded;
    for (const auto& key : selector.shard_keys()) {
        QD_ASSIGN(auto shard_key, decode_shard_key(key));
        decoded.keys.push_back(std::move(shard_key));
    }
    if (!selector.has_fallback()) return decoded;
    if (decoded.keys.size() != 1) {
        return Error{ErrorCode::kBadRequest,
                     "a fallback shard key needs exactly one shard key beside it"};
    }
    QD_ASSIGN(decoded.fallback, decode_shard_key(selector.fallback()));
    return decoded;
}

}  // namespace qdrantd::grpc_api
