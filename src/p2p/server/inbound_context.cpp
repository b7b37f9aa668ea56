// SPDX-License-Identifier: Apache-2.0
#include "p2p/server/inbound_context.hpp"

#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

Status check_protocol(std::uint32_t protocol) {
    if (protocol == kProtocolVersion) return {};
    return Error{ErrorCode::kUnsupported,
                 fmt::format("this peer speaks protocol {} between peers, not {}", kProtocolVersion,
                             protocol)};
}

Status check_key(const InboundContext& incoming, const grpc::ServerContextBase& context) {
    const auto& authenticator = incoming.options.authenticator;
    if (!authenticator) return {};
    const auto& metadata = context.client_metadata();
    const auto found = metadata.find("api-key");
    const auto key = found == metadata.end()
                         ? std::string_view()
                         : std::string_view(found->second.data(), found->second.size());
    const auto caller = authenticator->admit({key, {}});
    const bool authorized = caller.ok() && (*caller)->auth_method == access::AuthMethod::kApiKey &&
                            (*caller)->global_access == access::GlobalAccess::kManage;
    if (authorized) return {};
    return Error{ErrorCode::kUnauthenticated,
                 "peers of this cluster need its `service.api_key` or `service.alt_api_key`"};
}

Status check_recipient(const InboundContext& incoming, const internal::Address& address) {
    const auto& self = incoming.options;
    if (address.from() == 0) return bad_input_error("the sender names no peer id");
    if (address.cluster() != self.cluster_id) {
        return precondition_failed_error(
            fmt::format("this peer belongs to another cluster than peer {}", address.from()));
    }
    if (PeerId(address.to()) != self.self) {
        return precondition_failed_error(
            fmt::format("this is peer {}, not peer {}", self.self.value, address.to()));
    }
    if (address.from() == address.to()) return bad_input_error("a peer does not call itself");
    return {};
}

Status check_address(const InboundContext& incoming, const internal::Address& address) {
    QD_TRY(check_recipient(incoming, address));
    const PeerId sender(address.from());
    if (incoming.handler.membership_status(sender) == MembershipStatus::kRemoved)
        return caller_removed_error(sender);
    return {};
}

}  // namespace qdrantd::p2p
