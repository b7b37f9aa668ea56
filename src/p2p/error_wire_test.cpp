// SPDX-License-Identifier: Apache-2.0
// The legacy texts in this file are what released versions send and search for. Never reword them.
#include "p2p/error_wire.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "p2p/status_map.hpp"

namespace qdrantd::p2p {
namespace {

struct LegacyCase {
    ErrorCode code;
    ErrorReason reason;
    std::string searched;  // what a released peer looks for
    std::string sent;      // a text that a released peer sends
};

std::vector<LegacyCase> phrase_cases() {
    return {
        {ErrorCode::kUnavailable, ErrorReason::kNotSent, "cannot be reached",
         "peer 2 at http://b:6335/ cannot be reached: peer 1 is not known as a member of the "
         "cluster"},
        {ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer, "is not on peer",
         "shard 3 of collection 1 is not on peer 2"},
        {ErrorCode::kUnavailable, ErrorReason::kCollectionClosing, "the collection is being closed",
         "the collection is being closed"},
        {ErrorCode::kUnavailable, ErrorReason::kCallerUnknown,
         "is not known as a member of the cluster",
         "peer 1 is not known as a member of the cluster"},
        {ErrorCode::kPreconditionFailed, ErrorReason::kCallerRemoved,
         "was removed from the cluster", "peer 1 was removed from the cluster"},
        {ErrorCode::kPreconditionFailed, ErrorReason::kShardKeysChanged,
         "the shard keys of the collection have changed meanwhile",
         "the shard keys of the collection have changed meanwhile"},
    };
}

constexpr std::string_view kWriteCause = "cause: the collection is being closed";

std::vector<LegacyCase> write_cases() {
    const auto row = [](ErrorCode code, ErrorReason reason, const std::string& label) {
        const auto searched = label + ", primary=18446744073709551615: ";
        return LegacyCase{code, reason, searched, searched + std::string(kWriteCause)};
    };
    return {
        row(ErrorCode::kUnavailable, ErrorReason::kWriteRejected, "write refused"),
        row(ErrorCode::kUnavailable, ErrorReason::kWriteOutcomeUnknown, "write not confirmed"),
        row(ErrorCode::kUnavailable, ErrorReason::kWriteWithoutQuorum,
            "write not confirmed without a majority of peers"),
        row(ErrorCode::kIo, ErrorReason::kWriteNotLogged, "write not logged"),
        row(ErrorCode::kUnavailable, ErrorReason::kWriteBackpressure, "write put off"),
        row(ErrorCode::kInsufficientStorage, ErrorReason::kWriteOverQuota, "write over quota"),
    };
}

Error round_trip(const Error& error) {
    const auto wire = encode_error(error);
    return decode_error(error.code, wire.text, wire.reason);
}

/// The details of a released peer's status: version, error code, and no retry delay.
std::string legacy_details(ErrorCode code) {
    return {1, static_cast<char>(error_code_to_wire(code)), 0, 0, 0, 0, 0};
}

TEST(ErrorWire, EveryReasonSurvivesWithAnyWording) {
    const ErrorCode codes[] = {ErrorCode::kUnavailable, ErrorCode::kPreconditionFailed,
                               ErrorCode::kIo, ErrorCode::kInsufficientStorage};
    // Messages that contain the legacy text of another reason must not mislead the receiver.
    const std::string messages[] = {"", "new wording", "it cannot be reached",
                                    "write refused, primary=1: x"};
    for (int value = 0; value <= static_cast<int>(ErrorReason::kInvalidField); ++value) {
        for (const auto code : codes) {
            for (const auto& message : messages) {
                auto error = make_error(code, static_cast<ErrorReason>(value), message);
                EXPECT_EQ(round_trip(error), error) << value << " " << message;
                error.message.insert(0, "label: ");
                error.cause_offset = 7;
                error.primary = PeerId(UINT64_MAX);
                EXPECT_EQ(round_trip(error), error) << value << " " << message;
                error.retry_after_sec = 2;
                EXPECT_EQ(from_grpc(to_grpc(error)), error) << value << " " << message;
            }
        }
    }
}

TEST(ErrorWire, EncodingIsStable) {
    auto error = make_error(ErrorCode::kIo, ErrorReason::kWriteNotLogged, "ab: disk full");
    error.cause_offset = 4;
    error.primary = PeerId(7);
    const auto wire = encode_error(error);
    EXPECT_EQ(wire.text, "write not logged, primary=7: disk full");
    EXPECT_EQ(wire.reason, (std::string{12, 7, 29, 4, 'a', 'b', ':', ' '}));
    EXPECT_EQ(decode_error(error.code, wire.text, wire.reason + "later details"), error);
}

TEST(ErrorWire, DerivesReasonsFromLegacyPhrases) {
    for (const auto& legacy : phrase_cases()) {
        const auto expected = make_error(legacy.code, legacy.reason, legacy.sent);
        EXPECT_EQ(decode_error(legacy.code, legacy.sent, ""), expected);
        EXPECT_EQ(from_grpc({grpc::StatusCode::UNKNOWN, legacy.sent, legacy_details(legacy.code)}),
                  expected);
        EXPECT_EQ(decode_error(ErrorCode::kInternal, legacy.sent, "").reason, ErrorReason::kNone);
    }
}

TEST(ErrorWire, DerivesWriteFailuresFromLegacyLabels) {
    for (const auto& legacy : write_cases()) {
        const auto error = decode_error(legacy.code, legacy.sent, "");
        EXPECT_EQ(error.reason, legacy.reason) << legacy.sent;
        EXPECT_EQ(error.message, legacy.sent);
        EXPECT_EQ(error.primary, PeerId(UINT64_MAX));
        EXPECT_EQ(cause_of(error), kWriteCause);
        EXPECT_EQ(decode_error(ErrorCode::kInternal, legacy.sent, "").reason, ErrorReason::kNone);
    }
    for (const auto* text : {"", "write refused, primary=x: x", "write refused, primary=1",
                             "shard 3: write refused, primary=1: x"})
        EXPECT_EQ(decode_error(ErrorCode::kUnavailable, text, ""),
                  (Error{ErrorCode::kUnavailable, text}));
}

TEST(ErrorWire, ReleasedPeersFindTheirPhrases) {
    for (const auto& legacy : phrase_cases()) {
        auto error = make_error(legacy.code, legacy.reason, legacy.sent);
        EXPECT_EQ(encode_error(error).text, legacy.sent);
        error.message = "new wording";
        EXPECT_EQ(encode_error(error).text, legacy.searched + ": new wording");
        // A status truncates long messages.
        error.message = std::string(5000, 'x') + legacy.searched;
        const auto status = to_grpc(error);
        EXPECT_TRUE(status.error_message().starts_with(legacy.searched));
        EXPECT_LT(status.error_message().size(), 2200U);
        EXPECT_TRUE(status.error_details().starts_with(legacy_details(legacy.code)));
    }
}

TEST(ErrorWire, ReleasedPeersFindTheirLabels) {
    for (const auto& legacy : write_cases()) {
        auto error =
            make_error(legacy.code, legacy.reason, "new label: " + std::string(kWriteCause));
        error.cause_offset = 11;
        error.primary = PeerId(UINT64_MAX);
        EXPECT_EQ(encode_error(error).text, legacy.sent);
    }
}

TEST(ErrorWire, FallsBackToTheTextIfTheReasonIsUnknownOrMalformed) {
    const std::string text = "shard 1 is not on peer 2";
    const auto expected = make_error(ErrorCode::kUnavailable, ErrorReason::kShardNotOnPeer, text);
    const std::string unknown_number{127, 0, 0, 0};
    const std::string truncated{2, 0};
    const std::string edit_beyond_text{2, 0, 100, 0};
    for (const auto& reason : {unknown_number, truncated, edit_beyond_text})
        EXPECT_EQ(decode_error(ErrorCode::kUnavailable, text, reason), expected);
}

TEST(ErrorWire, OnlyTheTransportReportsARefusedConnection) {
    const std::string text = "failed to connect to all addresses; last error: Connection refused";
    EXPECT_EQ(from_grpc({grpc::StatusCode::UNAVAILABLE, text}),
              make_error(ErrorCode::kUnavailable, ErrorReason::kConnectionRefused, text));
    EXPECT_EQ(from_grpc({grpc::StatusCode::UNAVAILABLE, "timed out"}).reason, ErrorReason::kNone);
    EXPECT_EQ(from_grpc(to_grpc({ErrorCode::kUnavailable, text})).reason, ErrorReason::kNone);
}

}  // namespace
}  // namespace qdrantd::p2p
