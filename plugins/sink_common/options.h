// SPDX-License-Identifier: Apache-2.0
// The options that all sinks of this library have.
#pragma once

#include <string_view>

#include <chronik/sdk/blocking_sink.h>

namespace chronik_sink_common {

inline constexpr chr_option kPrefixOption = {
    "prefix", "string", "", nullptr, "Put in front of every key, like chronik/prod/; one for each cluster.", 0};
inline constexpr chr_option kCaFileOption = {
    "ca_file", "path", "", nullptr, "Certificates that a TLS server is checked against. Empty: the system's.", 0};
inline constexpr chr_option kPartBytesOption = {
    "part_bytes",
    "bytes",
    "8MiB",
    "5MiB..1GiB",
    "Larger objects are uploaded in parts of this size; 10000 of them are the largest object, and every open put may "
    "hold one in memory.",
    0};
inline constexpr chr_option kUploadMemoryOption = {
    "upload_memory",
    "bytes",
    "64MiB",
    "0..1GiB",
    "For parts that are sent in the background, each on a connection of its own; limited to an eighth of the memory "
    "budget. Below part_bytes, an object's parts are sent in sequence.",
    0};
inline constexpr chr_option kReadBytesOption = {
    "read_bytes",
    "bytes",
    "8MiB",
    "64KiB..256MiB",
    "Asked for at a time when an object is read; every open get may hold so much in memory.",
    0};
inline constexpr chr_option kOpenPutsOption = {
    "open_puts", "int", "16", "1..1000", "Objects that may be written at a time.", 0};
inline constexpr chr_option kConnectTimeoutOption = {
    "connect_timeout", "duration", "5s", "10ms..5m", "For a connection, with TLS.", 0};
inline constexpr chr_option kStallTimeoutOption = {
    "stall_timeout", "duration", "30s", "1s..1h", "A request on which nothing moves for so long has failed.", 0};
inline constexpr chr_option kRetryTimeoutOption = {
    "retry_timeout",
    "duration",
    "60s",
    "0s..24h",
    "How long a request is tried again while the server is away or asks to slow down.",
    0};

chronik::sdk::ObjectStore::Limits LimitsOf(const chronik::sdk::Host& host);

// Throws Error(CHR_E_CONFIG). A valid prefix needs no escaping in a URL or in XML.
void ValidatePrefix(std::string_view prefix);

}  // namespace chronik_sink_common
