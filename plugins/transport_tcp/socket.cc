// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/socket.h"

#include <boost/asio/post.hpp>

#include "plugins/transport_tcp/tls_socket.h"

namespace chronik_transport_tcp {

namespace asio = boost::asio;

namespace {

// What Asio takes as a sequence of buffers; copying it copies no buffer.
struct ConstBuffers {
  const asio::const_buffer* first;
  const asio::const_buffer* last;
  const asio::const_buffer* begin() const { return first; }
  const asio::const_buffer* end() const { return last; }
};
ConstBuffers AsSequence(std::span<const asio::const_buffer> from) { return {from.data(), from.data() + from.size()}; }

class PlainSocket final : public Socket {
 public:
  PlainSocket(tcp::socket socket, std::string remote) : socket_(std::move(socket)) { remote_ = std::move(remote); }

  void Handshake(bool, IoDone done) override {
    asio::post(socket_.get_executor(), [done = std::move(done)] { done({}, 0); });
  }
  void ReadSome(std::array<asio::mutable_buffer, 2> into, IoDone done) override {
    socket_.async_read_some(into, std::move(done));
  }
  void WriteSome(std::span<const asio::const_buffer> from, IoDone done) override {
    socket_.async_write_some(AsSequence(from), std::move(done));
  }
  std::string Identity() const override { return {}; }
  std::string HandshakeFailure(error_code ec) const override { return ec.message(); }
  tcp::socket& tcp_socket() override { return socket_; }

 private:
  tcp::socket socket_;
};

// Begins as a plain socket, and becomes a TLS socket if the peer's first byte is that of a TLS handshake.
class AcceptedSocket final : public Socket {
 public:
  AcceptedSocket(tcp::socket socket, const chronik::sdk::NodeTlsSettings& settings, std::shared_ptr<Tls> tls,
                 std::string remote)
      : settings_(settings), tls_(std::move(tls)), inner_(std::make_unique<PlainSocket>(std::move(socket), remote)) {
    remote_ = std::move(remote);
  }

  void Handshake(bool, IoDone done) override {
    tcp_socket().async_receive(
        asio::buffer(&first_byte_, 1), tcp::socket::message_peek,
        [this, done = std::move(done)](error_code ec, size_t) { ec ? done(ec, 0) : OnFirstByte(done); });
  }
  void ReadSome(std::array<asio::mutable_buffer, 2> into, IoDone done) override {
    inner_->ReadSome(into, std::move(done));
  }
  void WriteSome(std::span<const asio::const_buffer> from, IoDone done) override {
    inner_->WriteSome(from, std::move(done));
  }
  std::string Identity() const override { return inner_->Identity(); }
  std::string HandshakeFailure(error_code ec) const override {
    return encrypted_ ? inner_->HandshakeFailure(ec) : refusal_;
  }
  tcp::socket& tcp_socket() override { return inner_->tcp_socket(); }
  void CancelRead() override { inner_->CancelRead(); }

 private:
  void OnFirstByte(const IoDone& done) {
    refusal_ = settings_.Refusal(first_byte_);
    if (!refusal_.empty()) return done(asio::error::access_denied, 0);
    encrypted_ = chronik::sdk::BeginsTls(first_byte_);
    if (!encrypted_) return done({}, 0);
    inner_ = std::make_unique<TlsSocket>(std::move(tcp_socket()), std::move(tls_), remote_);
    inner_->Handshake(false, done);
  }

  const chronik::sdk::NodeTlsSettings& settings_;
  std::shared_ptr<Tls> tls_;
  std::unique_ptr<Socket> inner_;
  uint8_t first_byte_ = 0;
  bool encrypted_ = false;
  std::string refusal_;
};

// Sets the socket's options, and returns the peer's address.
std::string Prepare(tcp::socket& socket) {
  error_code ignored;
  socket.set_option(tcp::no_delay(true), ignored);
  socket.set_option(asio::socket_base::keep_alive(true), ignored);
  const tcp::endpoint from = socket.remote_endpoint(ignored);
  return from.address().to_string() + ":" + std::to_string(from.port());
}

}  // namespace

void Socket::Close() {
  error_code ignored;
  tcp_socket().close(ignored);
}

void Socket::CancelRead() {
  error_code ignored;
  tcp_socket().cancel(ignored);
}

bool Socket::MoveTo(asio::io_context& loop) {
  error_code ec;
  const tcp protocol = tcp_socket().local_endpoint(ec).protocol();
  tcp::socket moved(loop);
  if (!ec) moved.assign(protocol, tcp_socket().native_handle(), ec);
  if (ec) return false;
  static_cast<void>(tcp_socket().release());
  tcp_socket() = std::move(moved);
  return true;
}

std::unique_ptr<Socket> MakeDialledSocket(tcp::socket socket, std::shared_ptr<Tls> tls) {
  std::string remote = Prepare(socket);
  if (tls == nullptr) return std::make_unique<PlainSocket>(std::move(socket), std::move(remote));
  return std::make_unique<TlsSocket>(std::move(socket), std::move(tls), std::move(remote));
}

std::unique_ptr<Socket> MakeAcceptedSocket(tcp::socket socket, const chronik::sdk::NodeTlsSettings& settings,
                                           std::shared_ptr<Tls> tls) {
  std::string remote = Prepare(socket);
  return std::make_unique<AcceptedSocket>(std::move(socket), settings, std::move(tls), std::move(remote));
}

}  // namespace chronik_transport_tcp
