// SPDX-License-Identifier: Apache-2.0
#include "plugins/metrics_prometheus/http_session.h"

#include <boost/asio/ssl/error.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/write.hpp>
#include <exception>

namespace chronik_metrics_prometheus {

namespace http = boost::beast::http;
using boost::system::error_code;

namespace {

constexpr std::chrono::seconds kLinger{2};
constexpr size_t kDiscardBytesMax = 1 << 18;

HttpResponse PlainText(unsigned status, std::string text) {
  return {status, "text/plain; charset=utf-8", std::move(text)};
}

// What a request that cannot be read deserves; 0: nothing, the connection is gone.
unsigned StatusOf(error_code ec) {
  if (ec == http::error::header_limit) return 431;
  if (ec == http::error::body_limit || ec == http::error::unexpected_body) return 413;
  if (ec == http::error::end_of_stream || ec == http::error::partial_message) return 0;
  return ec.category() == http::make_error_code(http::error::bad_method).category() ? 400 : 0;
}

}  // namespace

void HttpSession::Start() {
  if (security_.tls) tls_.emplace(stream_, *security_.tls());
  place_ = sessions_.insert(sessions_.end(), shared_from_this());
  if (!tls_) return Read();
  stream_.expires_after(limits_.idle_timeout);
  tls_->async_handshake(boost::asio::ssl::stream_base::server,
                        [self = shared_from_this()](error_code ec) { self->OnHandshake(ec); });
}

void HttpSession::OnHandshake(error_code ec) {
  if (!place_) return;  // closed meanwhile
  encrypted_ = !ec;
  if (encrypted_) return Read();
  const bool plain_http = ec.category() == boost::asio::error::get_ssl_category() &&
                          ERR_GET_REASON(static_cast<unsigned long>(ec.value())) == SSL_R_HTTP_REQUEST;
  plain_http ? Send(PlainText(400, "this port uses TLS: use https://\n"), true, false) : Close();
}

void HttpSession::Close() {
  if (!place_) return;
  const auto place = *place_;
  place_.reset();
  error_code ignored;
  stream_.socket().shutdown(boost::asio::ip::tcp::socket::shutdown_both, ignored);
  stream_.close();
  sessions_.erase(place);  // the caller, or a pending operation, holds this still
}

void HttpSession::Read() {
  parser_.emplace();
  parser_->header_limit(limits_.header_bytes);
  parser_->body_limit(0);
  stream_.expires_after(limits_.idle_timeout);
  WithStream([this](auto& stream) {
    http::async_read(stream, buffer_, *parser_,
                     [self = shared_from_this()](error_code ec, size_t) { self->OnRead(ec); });
  });
}

void HttpSession::OnRead(error_code ec) {
  if (!place_) return;  // closed meanwhile
  if (ec) {
    const unsigned status = StatusOf(ec);
    return status == 0 ? Close() : Send(PlainText(status, ec.message() + "\n"), true, false);
  }
  sessions_.splice(sessions_.end(), sessions_, *place_);
  Answer(parser_->get());
}

void HttpSession::Answer(const Request& request) {
  const bool keep_alive = request.keep_alive();
  const bool head = request.method() == http::verb::head;
  if (!head && request.method() != http::verb::get) {
    // A body that was announced is not read: the next request would be looked for inside it.
    return Send(PlainText(405, "only GET and HEAD\n"), true, false);
  }
  const std::string_view target = request.target();
  Send(Handle({.path = target.substr(0, target.find('?')),
               .authorization = request[http::field::authorization],
               .host = request[http::field::host],
               .origin = request[http::field::origin]}),
       !head, keep_alive);
}

HttpResponse HttpSession::Handle(const RequestHead& head) const noexcept {
  try {
    if (auto refusal = security_.refusal ? security_.refusal(head) : std::nullopt) return *std::move(refusal);
    return handler_(head.path);
  } catch (const std::exception& e) {
    return PlainText(500, std::string(e.what()) + "\n");
  }
}

void HttpSession::Send(HttpResponse response, bool with_body, bool keep_alive) {
  const auto fill = [&](auto& out) {
    out = {};
    out.result(response.status);
    out.set(http::field::content_type, response.content_type);
    out.set(http::field::cache_control, "no-store");
    if (response.status == 401) out.set(http::field::www_authenticate, R"(Basic realm="chronik", charset="UTF-8")");
    if (response.status == 405) out.set(http::field::allow, "GET, HEAD");
    out.keep_alive(keep_alive);
    out.content_length(response.body.size());
  };
  stream_.expires_after(limits_.idle_timeout);
  const auto sent = [self = shared_from_this(), keep_alive](error_code ec, size_t) { self->OnSent(ec, keep_alive); };
  if (with_body) {
    fill(response_);
    response_.body() = std::move(response.body);
    WithStream([&](auto& stream) { http::async_write(stream, response_, sent); });
  } else {
    fill(head_response_);
    WithStream([&](auto& stream) { http::async_write(stream, head_response_, sent); });
  }
}

void HttpSession::OnSent(error_code ec, bool keep_alive) {
  if (!place_) return;  // closed meanwhile
  response_ = {};       // may be large
  if (ec) return Close();
  if (!keep_alive) return encrypted_ ? EndTls() : Linger();
  Read();
}

// Clients report an end without close_notify as a truncated response.
void HttpSession::EndTls() {
  stream_.expires_after(kLinger);
  tls_->async_shutdown([self = shared_from_this()](error_code) {
    if (self->place_) self->Linger();
  });
}

// Closing a socket with unread bytes resets the connection, and the reset may overtake the response.
void HttpSession::Linger() {
  error_code ec;
  stream_.socket().shutdown(boost::asio::ip::tcp::socket::shutdown_send, ec);
  if (ec) return Close();
  stream_.expires_after(kLinger);
  Discard();
}

void HttpSession::Discard() {
  buffer_.clear();
  stream_.async_read_some(buffer_.prepare(4096), [self = shared_from_this()](error_code ec, size_t bytes) {
    if (!self->place_) return;  // closed meanwhile
    self->discarded_bytes_ += bytes;
    if (ec || self->discarded_bytes_ > kDiscardBytesMax) return self->Close();
    self->Discard();
  });
}

}  // namespace chronik_metrics_prometheus
