// SPDX-License-Identifier: Apache-2.0
// One connection of the HTTP server. Internal to http_server.cc.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <list>
#include <memory>
#include <optional>

#include "plugins/metrics_prometheus/http_server.h"

namespace chronik_metrics_prometheus {

class HttpSession;
// The open connections, the one that was quiet for longest first.
using HttpSessions = std::list<std::shared_ptr<HttpSession>>;

// On the server's thread throughout. Lives as long as one of its operations is pending.
class HttpSession : public std::enable_shared_from_this<HttpSession> {
 public:
  HttpSession(boost::asio::ip::tcp::socket socket, const HttpLimits& limits, const HttpSecurity& security,
              const HttpHandler& handler, HttpSessions& sessions)
      : stream_(std::move(socket)), limits_(limits), security_(security), handler_(handler), sessions_(sessions) {}

  void Start();  // joins `sessions`
  void Close();  // leaves `sessions`

 private:
  using Request = boost::beast::http::request<boost::beast::http::empty_body>;

  // Calls `use` with the stream that carries HTTP.
  template <class Use>
  void WithStream(Use use) {
    encrypted_ ? use(*tls_) : use(stream_);
  }

  void OnHandshake(boost::system::error_code ec);
  void Read();
  void OnRead(boost::system::error_code ec);
  void Answer(const Request& request);
  HttpResponse Handle(const RequestHead& head) const noexcept;
  void Send(HttpResponse response, bool with_body, bool keep_alive);
  void OnSent(boost::system::error_code ec, bool keep_alive);
  void EndTls();
  void Linger();
  void Discard();

  boost::beast::tcp_stream stream_;
  std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls_;  // over stream_, whose timeouts apply
  bool encrypted_ = false;                                                  // the handshake has succeeded
  const HttpLimits& limits_;
  const HttpSecurity& security_;
  const HttpHandler& handler_;
  HttpSessions& sessions_;
  std::optional<HttpSessions::iterator> place_;
  boost::beast::flat_buffer buffer_;
  size_t discarded_bytes_ = 0;
  std::optional<boost::beast::http::request_parser<boost::beast::http::empty_body>> parser_;
  boost::beast::http::response<boost::beast::http::string_body> response_;
  boost::beast::http::response<boost::beast::http::empty_body> head_response_;
};

}  // namespace chronik_metrics_prometheus
