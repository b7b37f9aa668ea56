// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/monitoring/encode_usage.hpp"

#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

void append_report_number(std::string& out, std::string_view name, std::uint64_t value) {
    if (out.back() != '{') out.push_back(',');
    append_json_string(out, name);
    out.push_back(':');
    append_int(out, value);
}

}  // namespace

void append_hardware(std::string& out, const model::HardwareUsage& usage) {
    out.push_back('{');
    append_report_number(out, "cpu", usage.cpu);
    append_report_number(out, "payload_io_read", usage.payload_io_read);
    append_report_number(out, "payload_io_write", usage.payload_io_write);
    append_report_number(out, "payload_index_io_read", usage.payload_index_io_read);
    append_report_number(out, "payload_index_io_write", usage.payload_index_io_write);
    append_report_number(out, "vector_io_read", usage.vector_io_read);
    append_report_number(out, "vector_io_write", usage.vector_io_write);
    out.push_back('}');
}

}  // namespace qdrantd::rest
