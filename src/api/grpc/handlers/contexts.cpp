// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/handlers/contexts.hpp"

#include <fmt/core.h>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

constexpr std::chrono::seconds kUpdateWait{60};
constexpr std::chrono::seconds kAdminWait{10};
/// More would overflow the clock; nobody waits longer.
constexpr std::uint64_t kSecondsMax = 366ULL * 24 * 3600;

Deadline earlier(Deadline a, Deadline b) { return a.when() < b.when() ? a : b; }

/// The request's own limit, or else the one of the server; never later than the client's.
Deadline deadline_of(const CallContext& head, std::optional<std::uint64_t> timeout_sec,
                     Duration otherwise) {
    const Duration time = timeout_sec
                              ? Duration(std::chrono::seconds(std::min(*timeout_sec, kSecondsMax)))
                              : otherwise;
    return earlier(head.deadline, Deadline::after(time));
}

Error no_time() { return invalid("timeout", "value 0 invalid, must be 1 or larger"); }

/// All copies that count have every acknowledged write: one that can show it is enough.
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

Result<cluster::ReadContext> make_read_context(const Services& services, const CallContext& head,
                                               const ReadFields& fields) {
    if (fields.timeout_sec == 0U) return no_time();
    cluster::ReadContext context;
    context.deadline = deadline_of(head, fields.timeout_sec, services.options.read_timeout)
                           .cancelled_by(head.cancelled);
    context.timeout_sec = fields.timeout_sec;
    context.affinity = head.affinity;
    context.caller = head.caller;
    if (fields.consistency != nullptr) {
        QD_ASSIGN(context.stale_allowed, stale_allowed(*fields.consistency));
    }
    return context;
}

Result<cluster::WriteContext> make_write_context(const CallContext& head, bool wait,
                                                 std::optional<std::uint64_t> timeout_sec,
                                                 const qdrant::WriteOrdering* ordering) {
    if (ordering != nullptr && !qdrant::WriteOrderingType_IsValid(ordering->type())) {
        return Error{ErrorCode::kBadRequest, fmt::format("invalid write ordering type value {}",
                                                         static_cast<int>(ordering->type()))};
    }
    cluster::WriteContext context;
    context.wait = wait;
    // It bounds the wait for the application, which others do not ask for.
    context.deadline = deadline_of(head, wait ? timeout_sec : std::nullopt, kUpdateWait);
    context.timeout_sec = timeout_sec;
    return context;
}

Result<Deadline> admin_deadline(const CallContext& head, std::optional<std::uint64_t> timeout_sec) {
    if (timeout_sec == 0U) return no_time();
    return deadline_of(head, timeout_sec, kAdminWait);
}

Result<model::ShardKey> decode_shard_key(const qdrant::ShardKey& key) {
    if (key.has_number()) return model::ShardKey(key.number());
    if (key.has_keyword()) return model::ShardKey(key.keyword());
    return Error{ErrorCode::kBadRequest, "Malformed shard key: it is empty"};
}

Result<model::ShardKeySelector> decode_shard_keys(const qdrant::ShardKeySelector& selector) {
    model::ShardKeySelector decoded;
    for (const auto& key : selector.shard_keys()) {
        QD_ASSIGN(auto one, decode_shard_key(key));
        decoded.keys.push_back(std::move(one));
    }
    if (!selector.has_fallback()) return decoded;
    if (decoded.keys.size() != 1) {
        return Error{ErrorCode::kBadRequest,
                     "a fallback shard key needs exactly one shard key beside it"};
    }
    QD_ASSIGN(decoded.fallback, decode_shard_key(selector.fallback()));
    return decoded;
}

}  // namespace qdrantd::rpc
