// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/tls_socket.h"

#include <openssl/err.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cstring>
#include <new>
#include <utility>

#include "plugins/transport_tcp/tls.h"

namespace chronik_transport_tcp {

namespace asio = boost::asio;

namespace {

constexpr size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// Both buffers fill from their start, so an idle connection touches one page of each.
constexpr size_t kSendBufferBytes = 120 << 10;
constexpr size_t kReceiveBufferBytes = 64 << 10;

// Cuts a sequence of buffers into full records. Only a record that spans buffers is copied.
class RecordCutter {
 public:
  explicit RecordCutter(std::span<const asio::const_buffer> from) : rest_(from) {}

  // Empty at the end. Valid until the next call.
  asio::const_buffer Next() {
    size_t joined = 0;
    while (joined < kRecordBytes && !rest_.empty()) {
      const asio::const_buffer part = Take(kRecordBytes - joined);
      if (joined == 0 && (part.size() == kRecordBytes || rest_.empty())) return part;
      std::memcpy(joined_.data() + joined, part.data(), part.size());
      joined += part.size();
    }
    return {joined_.data(), joined};
  }

 private:
  asio::const_buffer Take(size_t bytes_max) {
    const asio::const_buffer part = asio::buffer(rest_.front() + offset_, bytes_max);
    offset_ += part.size();
    if (offset_ == rest_.front().size()) {
      rest_ = rest_.subspan(1);
      offset_ = 0;
    }
    return part;
  }

  std::span<const asio::const_buffer> rest_;
  size_t offset_ = 0;  // in the first of rest_
  std::array<std::byte, kRecordBytes> joined_;
};

}  // namespace

TlsSocket::TlsSocket(tcp::socket socket, std::shared_ptr<Tls> tls, std::string remote)
    : tls_(std::move(tls)), socket_(std::move(socket)), ssl_(SSL_new(tls_->context.native_handle()), &SSL_free) {
  remote_ = std::move(remote);
  BIO* inner = nullptr;
  BIO* outer = nullptr;
  if (ssl_ == nullptr || BIO_new_bio_pair(&inner, kSendBufferBytes, &outer, kReceiveBufferBytes) != 1) {
    throw std::bad_alloc();
  }
  network_.reset(outer);
  SSL_set_bio(ssl_.get(), inner, inner);
}

template <class Then>
void TlsSocket::Receive(Then then) {
  char* space = nullptr;
  auto bytes_max = static_cast<size_t>(std::max(0, BIO_nwrite0(network_.get(), &space)));
  if (SSL_is_init_finished(ssl_.get()) == 0) bytes_max = std::min(bytes_max, kRecordBytes);  // a stranger gets less
  socket_.async_read_some(asio::buffer(space, bytes_max),
                          [this, then = std::move(then)](error_code ec, size_t bytes) mutable {
                            char* filled = nullptr;
                            if (!ec) BIO_nwrite(network_.get(), &filled, static_cast<int>(bytes));
                            then(ec);
                          });
}

void TlsSocket::Flush(size_t clear_bytes, IoDone done) {
  if (BIO_ctrl_pending(network_.get()) == 0) return done({}, clear_bytes);
  char* pending = nullptr;
  const auto pending_bytes = static_cast<size_t>(BIO_nread0(network_.get(), &pending));
  socket_.async_write_some(asio::buffer(pending, pending_bytes),
                           [this, clear_bytes, done = std::move(done)](error_code ec, size_t bytes) mutable {
                             if (ec) return done(ec, 0);
                             char* sent = nullptr;
                             BIO_nread(network_.get(), &sent, static_cast<int>(bytes));
                             Flush(clear_bytes, std::move(done));
                           });
}

// Bytes that came before a failure are reported first.
void TlsSocket::CompleteLater(IoDone done, size_t bytes) {
  asio::post(socket_.get_executor(),
             [done = std::move(done), ec = bytes > 0 ? error_code() : failure_, bytes] { done(ec, bytes); });
}

void TlsSocket::NoteResult(int result) {
  const int error = SSL_get_error(ssl_.get(), result);
  if (error == SSL_ERROR_NONE || error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return;
  if (error == SSL_ERROR_ZERO_RETURN) {
    failure_ = asio::error::eof;
  } else if (const auto code = ERR_get_error(); code != 0) {
    failure_ = {static_cast<int>(code), asio::error::get_ssl_category()};
  } else {
    failure_ = asio::ssl::error::unexpected_result;
  }
}

void TlsSocket::Handshake(bool dialled, IoDone done) {
  dialled ? SSL_set_connect_state(ssl_.get()) : SSL_set_accept_state(ssl_.get());
  ContinueHandshake(std::move(done));
}

// A failed step is flushed too: its alert tells the peer why.
void TlsSocket::ContinueHandshake(IoDone done) {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  NoteResult(result);
  Flush(0, [this, finished = result == 1, done = std::move(done)](error_code ec, size_t) {
    if (failure_ || ec) return done(failure_ ? failure_ : ec, 0);
    if (finished) return done(tls_->node.Authenticated(ssl_.get()) ? error_code() : asio::error::access_denied, 0);
    if (SSL_want_write(ssl_.get())) return ContinueHandshake(done);
    Receive([this, done](error_code failed) { failed ? done(failed, 0) : ContinueHandshake(done); });
  });
}

void TlsSocket::ReadSome(Buffers into, IoDone done) {
  read_cancelled_ = false;
  const size_t bytes = Decrypt(into);
  if (bytes > 0 || failure_) return CompleteLater(std::move(done), bytes);
  ReceiveAndDecrypt(into, std::move(done));
}

void TlsSocket::ReceiveAndDecrypt(Buffers into, IoDone done) {
  Receive([this, into, done = std::move(done)](error_code ec) mutable {
    if (ec) return done(ec, 0);
    if (const size_t bytes = Decrypt(into); bytes > 0) return done({}, bytes);
    if (failure_) return done(failure_, 0);
    if (read_cancelled_) return done(asio::error::operation_aborted, 0);
    ReceiveAndDecrypt(into, std::move(done));
  });
}

// The socket may have completed with a part of a record already, and the read must not go on to wait for the rest.
void TlsSocket::CancelRead() {
  read_cancelled_ = true;
  Socket::CancelRead();
}

size_t TlsSocket::Decrypt(Buffers into) {
  size_t total = 0;
  for (asio::mutable_buffer space : into) {
    while (space.size() > 0) {
      if (failure_ || (SSL_has_pending(ssl_.get()) == 0 && BIO_ctrl_wpending(network_.get()) == 0)) return total;
      ERR_clear_error();
      size_t bytes = 0;
      if (const int result = SSL_read_ex(ssl_.get(), space.data(), space.size(), &bytes); result != 1) {
        NoteResult(result);
        // Only a peer that provokes messages and does not read them makes a read wait for a write.
        if (!failure_ && SSL_want_write(ssl_.get())) failure_ = asio::error::no_buffer_space;
        return total;
      }
      space += bytes;
      total += bytes;
    }
  }
  return total;
}

void TlsSocket::WriteSome(std::span<const asio::const_buffer> from, IoDone done) {
  const size_t bytes = Encrypt(from);
  if (failure_) return CompleteLater(std::move(done), 0);
  Flush(bytes, std::move(done));
}

size_t TlsSocket::Encrypt(std::span<const asio::const_buffer> from) {
  RecordCutter records(from);
  size_t total = 0;
  while (!failure_ && BIO_ctrl_get_write_guarantee(SSL_get_wbio(ssl_.get())) >= SSL3_RT_MAX_PACKET_SIZE) {
    const asio::const_buffer record = records.Next();
    if (record.size() == 0) break;
    ERR_clear_error();
    size_t bytes = 0;
    if (const int result = SSL_write_ex(ssl_.get(), record.data(), record.size(), &bytes); result != 1) {
      NoteResult(result);
      if (!failure_) failure_ = asio::error::no_buffer_space;  // the record cannot be offered again
    }
    total += bytes;
  }
  return total;
}

std::string TlsSocket::Identity() const { return tls_->node.Identity(ssl_.get()); }

std::string TlsSocket::HandshakeFailure(error_code ec) const {
  return "TLS: " + tls_->node.Failure(ssl_.get(), ec.message());
}

}  // namespace chronik_transport_tcp
