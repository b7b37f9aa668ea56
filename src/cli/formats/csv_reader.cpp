// SPDX-License-Identifier: Apache-2.0
#include "cli/formats/csv_reader.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace qdrantd::cli {

namespace {

/// This bounds the effect of an unclosed quote. A vector of 65,536 dimensions needs 5 % of it.
constexpr std::size_t kCellBytesMax = std::size_t{32} << 20;
constexpr std::size_t kCellsMax = 100'000;
constexpr char kQuote = '"';

bool ends_line(char c) { return c == '\n' || c == '\r'; }

}  // namespace

bool needs_quotes(std::string_view text) {
    return text.find_first_of("\",;|\t\r\n") != std::string_view::npos || text.starts_with(' ') ||
           text.ends_with(' ');
}

bool CsvRow::blank() const {
    return std::all_of(cells().begin(), cells().end(), [](const std::string& cell) {
        return cell.find_first_not_of(" \t") == std::string::npos;
    });
}

std::string& CsvRow::next_cell() {
    if (size_ == cells_.size()) {
        cells_.emplace_back();
        quotes_.emplace_back();
    }
    cells_[size_].clear();
    quotes_[size_] = Quotes::kNone;
    return cells_[size_++];
}

bool CsvReader::has_more() {
    while (at_ == buffer_.size() && !ended_) {
        buffer_.clear();
        at_ = 0;
        const auto more = text_(buffer_);
        if (!more.ok()) failure_ = more.error();
        ended_ = !more.ok() || !*more;
    }
    return at_ < buffer_.size();
}

void CsvReader::skip_line() {
    while (has_more() && !ends_line(buffer_[at_]))
        ++at_;
    if (has_more()) static_cast<void>(take_end());
}

/// Consumes the end of a cell: a separator, a line ending or the end of the text.
CsvReader::End CsvReader::take_end() {
    if (!has_more()) return End::kText;
    const char c = buffer_[at_++];
    if (c == separator_) return End::kCell;
    if (c == '\r' && has_more() && buffer_[at_] == '\n') ++at_;
    ++line_;
    return End::kRow;
}

void CsvReader::read_plain(std::string& cell) {
    while (has_more()) {
        auto end = at_;
        while (end < buffer_.size() && buffer_[end] != separator_ && !ends_line(buffer_[end]))
            ++end;
        cell.append(buffer_, at_, end - at_);
        at_ = end;
        if (end < buffer_.size() || cell.size() > kCellBytesMax) return;
    }
}

Status CsvReader::read_quoted(std::string& cell) {
    const auto opened = line_;
    ++at_;  // the quote
    while (has_more()) {
        const char c = buffer_[at_++];
        if (c == kQuote) {
            if (!has_more() || buffer_[at_] != kQuote) return {};
            ++at_;
        }
        if (c == '\n') ++line_;
        cell.push_back(c);
        if (cell.size() > kCellBytesMax) break;
    }
    return Error{ErrorCode::kBadInput,
                 fmt::format("the quote that opens a cell in line {} is never closed", opened)};
}

Result<CsvReader::End> CsvReader::read_cell(std::string& cell, Quotes& quotes) {
    while (space_after_separator_ && has_more() && buffer_[at_] == ' ')
        ++at_;
    if (has_more() && buffer_[at_] == kQuote) {
        QD_TRY(read_quoted(cell));
        quotes = needs_quotes(cell) ? Quotes::kNeeded : Quotes::kExplicit;
        while (has_more() && buffer_[at_] == ' ' && separator_ != ' ')
            ++at_;
        if (has_more() && buffer_[at_] != separator_ && !ends_line(buffer_[at_])) {
            return Error{
                ErrorCode::kFormat,
                "text follows the closing quote of a cell; double any quote inside a cell"};
        }
    } else {
        read_plain(cell);
    }
    if (cell.size() > kCellBytesMax)
        return Error{ErrorCode::kBadInput,
                     fmt::format("line {} has a cell larger than 32 MiB", line_)};
    return take_end();
}

Result<bool> CsvReader::next(CsvRow& row) {
    row.size_ = 0;
    row.line_ = line_;
    while (has_more() || row.size_ > 0) {
        auto& cell = row.next_cell();
        auto end = read_cell(cell, row.quotes_[row.size_ - 1]);
        if (failure_) break;
        if (!end.ok()) {
            if (end.error().code == ErrorCode::kFormat) skip_line();
            return std::move(end).error();
        }
        if (*end != End::kCell) return true;
        if (row.size_ == kCellsMax)
            return Error{ErrorCode::kBadInput, fmt::format("line {} has too many cells", line_)};
    }
    if (failure_) return *failure_;
    return false;
}

}  // namespace qdrantd::cli
