// SPDX-License-Identifier: Apache-2.0
// Records a completed request in the statistics and the audit log. The session calls
// record_request() once per request.
// Thread safety: safe from any thread.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/api/rest/server.hpp>

#include "api/rest/http/message.hpp"
#include "api/rest/route_table.hpp"

namespace qdrantd::rest {

struct RequestRecord {
    Method method = Method::kOther;
    const Route* route = nullptr;  // null: an unknown path
    access::CallerPtr caller;
    std::string collection;  // empty if the path names no collection
    std::string path;
    std::string client;                 // the client's address
    std::string rejection;              // why access was denied; empty if granted
    std::string tracing_id, forwarded;  // from the headers, for the audit log
    std::uint32_t status = 0;
    std::uint64_t response_bytes = 0;
    Duration latency{};
};

/// Returns the collection in the request's path, or an empty string if there is none.
std::string_view collection_of(const Request& request);

/// Call this before the handler runs, because the handler may move from the request.
RequestRecord begin_request_record(const Request& request, const std::string& client);
void record_request(const Options& options, const RequestRecord& record);

}  // namespace qdrantd::rest
