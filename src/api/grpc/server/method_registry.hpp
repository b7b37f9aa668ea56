// SPDX-License-Identifier: Apache-2.0
// Maps the path of each unary method to its handler and message types. Each group of handlers
// registers itself when the server is constructed.
// Thread safety: finish all add() calls first; find() is then safe from any thread.
// Ownership: the handlers borrow `services`.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include <google/protobuf/io/coded_stream.h>
#include <grpcpp/support/proto_buffer_reader.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/model/config/config_checks.hpp>

#include "api/grpc/method_table.hpp"
#include "api/grpc/server/call.hpp"
#include "api/grpc/server/message_arena.hpp"

namespace qdrantd::grpc_api {

/// Decodes a message and runs its handler.
using Method = std::function<void(CallContext&, grpc::ByteBuffer&, Send)>;

template <typename Request, typename Response>
using Handler = void (*)(const Services&, const CallContext&, Request&, Responder<Response>);

class MethodRegistry {
  public:
    explicit MethodRegistry(const Services& services) : services_(services) {}

    /// `path` has the form `/qdrant.Points/Upsert`.
    template <typename Request, typename Response>
    void add(std::string path, Handler<Request, Response> handler) {
        const auto* info = find_method(path);
        QD_ASSERT(info != nullptr);  // every method must be listed in method_table.cpp
        const auto permission = info->permission;
        methods_.emplace(
            std::move(path), [&services = services_, handler, permission](
                                 CallContext& call, grpc::ByteBuffer& bytes, Send send) {
                Responder<Response> responder(std::move(send), call.start);
                google::protobuf::Arena arena(message_arena_options());
                auto& request = *google::protobuf::Arena::CreateMessage<Request>(&arena);
                if (auto parsed = parse(bytes, request); !parsed.ok()) {
                    return responder.error(std::move(parsed).error());
                }
                bytes.Clear();
                if constexpr (requires { request.collection_name(); }) {
                    call.collection = request.collection_name();
                    const auto name = model::check_collection_name(request.collection_name());
                    if (!name.ok()) return responder.error(name.error());
                }
                if (auto allowed = access::check(*call.caller, permission, call.collection);
                    !allowed.ok())
                    return responder.error(std::move(allowed).error());
                handler(services, call, request, std::move(responder));
            });
    }
    /// Returns null for an unknown method.
    [[nodiscard]] const Method* find(const std::string& path) const {
        const auto found = methods_.find(path);
        return found == methods_.end() ? nullptr : &found->second;
    }

  private:
    static Status parse(grpc::ByteBuffer& bytes, google::protobuf::MessageLite& message) {
        grpc::ProtoBufferReader reader(&bytes);
        const Error parse_error{ErrorCode::kFormat, "failed to decode Protobuf message"};
        if (!reader.status().ok()) return parse_error;
        google::protobuf::io::CodedInputStream input(&reader);
        input.SetTotalBytesLimit(INT_MAX);
        input.SetRecursionLimit(kMessageDepthMax);
        try {
            const bool read = message.ParseFromCodedStream(&input) && input.ConsumedEntireMessage();
            return read ? Status() : parse_error;
        } catch (const std::bad_alloc&) {
            return Error{ErrorCode::kBadRequest,
                         "the message takes too much memory when it is decoded; split it into "
                         "smaller requests"};
        }
    }

    const Services& services_;
    std::unordered_map<std::string, Method> methods_;
};

void add_collection_methods(MethodRegistry& methods);
void add_collection_cluster_methods(MethodRegistry& methods);
void add_field_index_methods(MethodRegistry& methods);
void add_point_read_methods(MethodRegistry& methods);
void add_point_update_methods(MethodRegistry& methods);
void add_query_methods(MethodRegistry& methods);
void add_search_methods(MethodRegistry& methods);
void add_service_methods(MethodRegistry& methods);
void add_snapshot_methods(MethodRegistry& methods);

}  // namespace qdrantd::grpc_api
