// SPDX-License-Identifier: Apache-2.0
#include "plugins/metrics_prometheus/security.h"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/beast/core/string.hpp>
#include <memory>
#include <vector>

#include <chronik/sdk/reloadable.h>
#include <chronik/sdk/tls_files.h>

#include "plugins/metrics_prometheus/basic_auth.h"

namespace chronik_metrics_prometheus {
namespace {

using chronik::sdk::Reloadable;
using TlsContext = boost::asio::ssl::context;

chronik::sdk::TlsFiles FilesOf(const SecuritySettings& settings) {
  return {settings.tls_cert_file, settings.tls_key_file, settings.tls_key_password_file};
}

std::shared_ptr<TlsContext> MakeTlsContext(const SecuritySettings& settings) {
  auto context = std::make_shared<TlsContext>(TlsContext::tls_server);
  chronik::sdk::SetTlsDefaults(context->native_handle());
  chronik::sdk::LoadTlsFiles(context->native_handle(), FilesOf(settings));
  return context;
}

// Supervisors send no credentials.
bool IsProbe(std::string_view path) { return path == "/livez" || path == "/readyz"; }

bool IsLoopback(std::string_view host) {
  boost::system::error_code no_address;
  return boost::beast::iequals(host, "localhost") ||
         boost::asio::ip::make_address(std::string(host), no_address).is_loopback();
}

// A web page can read from loopback through a name of its own that it points there ("DNS rebinding"). The browser then
// sends that name as the Host header.
bool NamesAnotherMachine(std::string_view header) {
  const std::string_view host =
      header.starts_with('[') ? header.substr(1, header.find(']') - 1) : header.substr(0, header.find(':'));
  return !header.empty() && !IsLoopback(host);
}

HttpResponse Refusal(unsigned status, std::string why) { return {status, "text/plain; charset=utf-8", std::move(why)}; }

}  // namespace

SecuritySettings ReadSecuritySettings(const chronik::sdk::Host& host) {
  SecuritySettings settings{.tls_cert_file = std::string(host.GetString("tls_cert_file")),
                            .tls_key_file = std::string(host.GetString("tls_key_file")),
                            .tls_key_password_file = std::string(host.GetString("tls_key_password_file")),
                            .username = std::string(host.GetString("username")),
                            .password_file = std::string(host.GetString("password_file"))};
  if (settings.tls_cert_file.empty() != settings.tls_key_file.empty()) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "set both tls_cert_file and tls_key_file, or neither");
  }
  if (settings.tls_key_file.empty() && !settings.tls_key_password_file.empty())
    throw chronik::sdk::Error(CHR_E_CONFIG, "tls_key_password_file needs tls_key_file");
  if (settings.username.empty() || settings.username.find(':') != std::string::npos) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "username must not be empty or contain a colon");
  }
  if (settings.username != kDefaultUsername && settings.password_file.empty()) {
    throw chronik::sdk::Error(CHR_E_CONFIG, "username = \"" + settings.username + "\" needs password_file");
  }
  return settings;
}

HttpSecurity LoadSecurity(const chronik::sdk::Host& host, const SecuritySettings& settings) {
  HttpSecurity security;
  if (!settings.tls_cert_file.empty()) {
    const auto context = std::make_shared<Reloadable<TlsContext>>(host, FilesOf(settings).Paths(),
                                                                  [settings] { return MakeTlsContext(settings); });
    security.tls = [context] { return context->Get(); };
  }
  std::shared_ptr<Reloadable<BasicAuth>> auth;
  if (!settings.password_file.empty()) {
    auth = std::make_shared<Reloadable<BasicAuth>>(host, std::vector{settings.password_file}, [settings] {
      return std::make_shared<BasicAuth>(settings.username, settings.password_file);
    });
    if (!security.tls)
      host.Warn("password_file is set without tls_cert_file, so clients send the password in clear text");
  }
  // Without a password, only the address keeps strangers out.
  const bool checks_host = !auth && IsLoopback(chronik::sdk::ParseAddress("listen", host.GetString("listen")).host);
  security.refusal = [auth, checks_host](const RequestHead& head) -> std::optional<HttpResponse> {
    if (IsProbe(head.path)) return std::nullopt;
    if (!head.origin.empty()) return Refusal(403, "a request from a web page, with an Origin header, is refused\n");
    if (checks_host && NamesAnotherMachine(head.host))
      return Refusal(403, "the Host header must be localhost or a loopback address, unless password_file is set\n");
    if (auth && !auth->Get()->Admits(head.authorization))
      return Refusal(401, "this path needs a username and password\n");
    return std::nullopt;
  };
  return security;
}

}  // namespace chronik_metrics_prometheus
