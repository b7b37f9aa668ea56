// SPDX-License-Identifier: Apache-2.0
// What is known of a request once it was answered, for statistics and logs: one place for all of
// them, called once for each request. Thread safety: any thread. Ownership: values.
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
    std::string collection;  // as the path names it; empty: it names none
    std::string path;
    std::string client;                 // its address
    std::string rejection;                // why the caller was not let in; empty: he was
    std::string tracing_id, forwarded;  // of headers, for the audit log
    std::uint32_t status = 0;
    std::uint64_t response_bytes = 0;
    Duration latency{};
};

/// As the path names it; empty where it names none.
std::string_view collection_of(const Request& request);

/// Before the request is handled, which may take its parts away.
RequestRecord begin_request_record(const Request& request, const std::string& client);
void record_request(const Options& options, const RequestRecord& served);

}  // namespace qdrantd::rest
