// SPDX-License-Identifier: Apache-2.0
// The TLS options of a transport, and which connections each value of `tls` makes and admits.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <chronik/plugin.h>
#include <chronik/sdk/host.h>

CHRONIK_SDK_BEGIN

// Entries for the transport's option table. NodeTlsSettings::Read needs all five.
inline constexpr chr_option kTlsOption{
    "tls",
    "enum:off,accept,prefer,required",
    "off",
    nullptr,
    "required: only TLS, with secret_file or with certificates of both ends. accept and prefer also admit clear text, "
    "and "
    "dial clear text and TLS respectively; a running cluster goes through both, one rolling restart each.",
    0};
inline constexpr chr_option kSecretFileOption{"secret_file",
                                              "path",
                                              "",
                                              nullptr,
                                              "A secret that all nodes share, instead of certificates: at least 16 "
                                              "bytes, from `openssl rand -base64 32`. A second "
                                              "line holds another secret that is accepted too.",
                                              0};
inline constexpr chr_option kTlsCertFileOption{
    "tls_cert_file", "path", "", nullptr, "This node's certificate and the chain to its authority.", 0};
inline constexpr chr_option kTlsKeyFileOption{
    "tls_key_file", "path", "", nullptr, "The private key of tls_cert_file; it may be the same file.", 0};
inline constexpr chr_option kTlsCaFileOption{
    "tls_ca_file", "path", "", nullptr, "The authorities whose certificates other nodes may present.", 0};
// NodeTlsSettings::ReadAll also needs these.
inline constexpr chr_option kTlsKeyPasswordFileOption{
    "tls_key_password_file", "path", "", nullptr, "The password of an encrypted key or of PKCS#12 files.", 0};
inline constexpr chr_option kTlsCrlFileOption{
    "tls_crl_file", "path", "", nullptr, "Revocation lists; a node whose certificate is on one cannot connect.", 0};

// Nodes whose modes are neighbours in this order can talk to each other.
enum class TlsMode { kOff, kAccept, kPrefer, kRequired };

// Whether a connection that begins with this byte is TLS. A transport's own protocol must begin with another one.
constexpr bool BeginsTls(uint8_t first_byte) { return first_byte == 0x16; }

struct NodeTlsSettings {
  TlsMode mode = TlsMode::kOff;
  std::string secret_file;
  std::string cert_file;
  std::string key_file;
  std::string ca_file;
  std::string key_password_file = {};
  std::string crl_file = {};

  // Throws Error(CHR_E_CONFIG) if the options do not go together. Reads no file.
  static NodeTlsSettings Read(const Host& host) {
    const std::string mode(host.GetString("tls"));
    NodeTlsSettings out{.mode = ParseMode(mode),
                        .secret_file = std::string(host.GetString("secret_file")),
                        .cert_file = std::string(host.GetString("tls_cert_file")),
                        .key_file = std::string(host.GetString("tls_key_file")),
                        .ca_file = std::string(host.GetString("tls_ca_file"))};
    if (out.secret_file.empty()) {
      if (out.enabled() && (out.cert_file.empty() || out.key_file.empty() || out.ca_file.empty())) {
        throw Error(CHR_E_CONFIG,
                    "tls = " + mode + " needs tls_cert_file, tls_key_file and tls_ca_file, or secret_file");
      }
    } else if (!out.enabled()) {
      throw Error(CHR_E_CONFIG,
                  "secret_file has no effect with tls = off; set tls = required, or tls = accept as the "
                  "first step in a running cluster");
    } else if (!out.cert_file.empty() || !out.key_file.empty() || !out.ca_file.empty()) {
      throw Error(CHR_E_CONFIG, "set either secret_file or tls_cert_file, tls_key_file and tls_ca_file, not both");
    }
    return out;
  }

  static NodeTlsSettings ReadAll(const Host& host) {
    NodeTlsSettings out = Read(host);
    out.key_password_file = host.GetString("tls_key_password_file");
    out.crl_file = host.GetString("tls_crl_file");
    if (out.cert_file.empty() && !(out.key_password_file + out.crl_file).empty())
      throw Error(CHR_E_CONFIG, "tls_key_password_file and tls_crl_file need tls_cert_file");
    return out;
  }

  bool enabled() const { return mode != TlsMode::kOff; }
  bool dials_tls() const { return mode >= TlsMode::kPrefer; }
  bool required() const { return mode == TlsMode::kRequired; }

  // The files to watch for replacement.
  std::vector<std::string> Files() const {
    if (!secret_file.empty()) return {secret_file};
    std::vector<std::string> files{cert_file, key_file, ca_file, key_password_file, crl_file};
    files.erase(std::remove(files.begin() + 3, files.end(), ""), files.end());
    return files;
  }

  // Why an accepted connection that begins with this byte is refused; empty if it is admitted.
  std::string Refusal(uint8_t first_byte) const {
    if (BeginsTls(first_byte)) return enabled() ? "" : "the peer uses TLS, but this node has tls = off";
    return required() ? "the peer does not use TLS, but this node has tls = required" : "";
  }

  void WarnIfTransitional(const Host& host) const {
    if (!enabled() || required()) return;
    host.Warn(std::string("tls = ") + (dials_tls() ? "prefer" : "accept") +
              " still admits clear text, so anybody who reaches this port can pose as a node; when all nodes have it, "
              "go on to tls = " +
              (dials_tls() ? "required" : "prefer"));
  }

 private:
  static TlsMode ParseMode(std::string_view text) {
    if (text == "off") return TlsMode::kOff;
    if (text == "accept") return TlsMode::kAccept;
    return text == "prefer" ? TlsMode::kPrefer : TlsMode::kRequired;
  }
};

CHRONIK_SDK_END
