// SPDX-License-Identifier: Apache-2.0
#include "kernel/server/tls_channel.h"

#include <chronik/sdk/tls_files.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <cstring>
#include <utility>

#include "kernel/base/invariant.h"
#include "kernel/server/certificate_subject.h"

namespace chronik::server {
namespace {

namespace asio = boost::asio;

constexpr size_t kRecordBytes = SSL3_RT_MAX_PLAIN_LENGTH;
// The limit of one system call. A stalled client holds this much beside its charged memory.
constexpr size_t kTlsBatchBytes = 4 * kRecordBytes;
constexpr size_t kBatchOverheadBytes = 256;

}  // namespace

BIO_METHOD* TlsChannel::MakeBioMethod() {
  BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "chronik");
  BIO_meth_set_read(method, [](BIO* bio, char* data, int size) {
    const int bytes = static_cast<TlsChannel*>(BIO_get_data(bio))->Receive(data, size);
    BIO_clear_retry_flags(bio);
    if (bytes < 0) BIO_set_retry_read(bio);
    return bytes;
  });
  BIO_meth_set_write(method, [](BIO* bio, const char* data, int size) {
    static_cast<TlsChannel*>(BIO_get_data(bio))->outgoing_.append(data, static_cast<size_t>(size));
    return size;
  });
  BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH ? 1 : 0; });
  return method;
}

TlsChannel::TlsChannel(asio::ip::tcp::socket& socket, const TlsContext& context)
    : socket_(socket),
      context_(context),
      checked_generation_(context.generation()),
      ssl_(SSL_new(context.current().get())) {
  static const BIO_METHOD* const kMethod = MakeBioMethod();
  BIO* const bio = BIO_new(kMethod);
  CHRONIK_CHECK(ssl_ != nullptr && bio != nullptr) << "out of memory";
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_accept_state(ssl_);
}

TlsChannel::~TlsChannel() { SSL_free(ssl_); }

// OpenSSL is told to retry whatever happened; ErrorOf then reports the socket's error.
int TlsChannel::Receive(char* data, int size) {
  if (const size_t bytes = incoming_.copy(data, static_cast<size_t>(size))) {
    incoming_.substr(bytes).swap(incoming_);
    return static_cast<int>(bytes);
  }
  if (on_worker_ || socket_error_ || drained_) return -1;
  SocketError error;
  const size_t bytes = socket_.read_some(asio::buffer(data, static_cast<size_t>(size)), error);
  drained_ = bytes < static_cast<size_t>(size);
  if (error != asio::error::would_block) socket_error_ = error;
  return error ? -1 : static_cast<int>(bytes);
}

TlsChannel::SocketError TlsChannel::ErrorOf(int result) {
  const int reason = SSL_get_error(ssl_, result);
  if (reason == SSL_ERROR_WANT_READ) return socket_error_ ? socket_error_ : asio::error::would_block;
  if (reason == SSL_ERROR_ZERO_RETURN) return asio::error::eof;
  broken_ = true;
  const bool not_tls = ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER;
  failure_ = "TLS: " + sdk::TakeOpenSslError() + (not_tls ? "; the client probably does not use TLS" : "");
  if (const long verified = SSL_get_verify_result(ssl_); verified != X509_V_OK)
    failure_ = std::string("TLS: the client's certificate: ") + X509_verify_cert_error_string(verified);
  return asio::error::connection_aborted;
}

TlsChannel::SocketError TlsChannel::Flush() {
  SocketError error;
  while (sent_ < outgoing_.size() && !error) sent_ += socket_.write_some(asio::buffer(outgoing_) + sent_, error);
  if (error) return error;
  std::string().swap(outgoing_);  // an idle connection keeps no buffer
  sent_ = 0;
  return {};
}

template <class Retry>
void TlsChannel::Await(asio::socket_base::wait_type what, Handler done, Retry retry) {
  socket_.async_wait(what, [this, what, done = std::move(done), retry](const SocketError& error) mutable {
    if (what == asio::socket_base::wait_read) drained_ = false;
    error ? done(error, 0) : retry(std::move(done));
  });
}

void TlsChannel::Complete(Handler done, const SocketError& error, size_t bytes) {
  asio::post(socket_.get_executor(), [done = std::move(done), error, bytes]() mutable { done(error, bytes); });
}

void TlsChannel::Handshake(Executor& worker, Handler done) {
  std::array<char, kRecordBytes> block;
  SocketError error;
  incoming_.append(block.data(), socket_.read_some(asio::buffer(block), error));
  if (!error) return Compute(worker, std::move(done));
  OnComputed(worker, error, std::move(done));
}

void TlsChannel::Compute(Executor& worker, Handler done) {
  on_worker_ = true;
  worker.Post([this, &worker, home = socket_.get_executor(), done = std::move(done)]() mutable {
    SocketError error = asio::error::operation_aborted;
    if (!abandoned_.load()) {
      ERR_clear_error();
      const int result = SSL_do_handshake(ssl_);
      error = result == 1 ? SocketError() : ErrorOf(result);
    }
    asio::post(home, [this, &worker, error, done = std::move(done)]() mutable {
      on_worker_ = false;
      progressed_ = progressed_ || !outgoing_.empty();
      OnComputed(worker, error, std::move(done));
    });
  });
}

void TlsChannel::OnComputed(Executor& worker, const SocketError& error, Handler done) {
  const SocketError flushed = Flush();  // also the alert of a failure
  if (error && error != asio::error::would_block) return Complete(std::move(done), error, 0);
  if (flushed == asio::error::would_block) {
    return Await(asio::socket_base::wait_write, std::move(done),
                 [this, &worker, error](Handler next) { OnComputed(worker, error, std::move(next)); });
  }
  if (!flushed && error) {
    return Await(asio::socket_base::wait_read, std::move(done),
                 [this, &worker](Handler next) { Handshake(worker, std::move(next)); });
  }
  SSL_set_default_read_buffer_len(ssl_, kTlsBatchBytes + kBatchOverheadBytes);
  Complete(std::move(done), flushed, 0);
}

std::optional<std::string> TlsChannel::PeerSubject() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_);
  return certificate != nullptr ? std::optional(SubjectOf(certificate)) : std::nullopt;
}

bool TlsChannel::IsRevoked() {
  const uint64_t generation = context_.generation();
  if (generation == checked_generation_) return false;
  const std::shared_ptr<SSL_CTX> current = context_.current();
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_);
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    if (sdk::IsRevoked(SSL_CTX_get_cert_store(current.get()), sk_X509_value(chain, i))) return true;
  }
  checked_generation_ = generation;
  return false;
}

void TlsChannel::AsyncReadSome(asio::mutable_buffer buffer, Handler done) {
  SocketError error = broken_ ? asio::error::connection_aborted : SocketError();
  size_t total = 0;
  ERR_clear_error();
  while (!error && total < buffer.size()) {
    size_t bytes = 0;
    const int result = SSL_read_ex(ssl_, static_cast<char*>(buffer.data()) + total, buffer.size() - total, &bytes);
    total += bytes;
    if (result != 1) error = ErrorOf(result);
  }
  // An error behind some bytes comes again with the next read.
  if (total > 0) return Complete(std::move(done), {}, total);
  if (error != asio::error::would_block) return Complete(std::move(done), error, 0);
  Await(asio::socket_base::wait_read, std::move(done),
        [this, buffer](Handler next) { AsyncReadSome(buffer, std::move(next)); });
}

// Small parts are gathered, so that each record is full.
size_t TlsChannel::Encrypt(Parts parts) {
  std::array<char, kRecordBytes> gathered;
  size_t filled = 0;
  size_t taken = 0;
  const auto seal = [this](const void* data, size_t size) {
    broken_ = broken_ || SSL_write(ssl_, data, static_cast<int>(size)) <= 0;
  };
  for (auto next = parts.begin(); next != parts.end() && taken < kTlsBatchBytes; ++next) {
    for (asio::const_buffer part = *next; part.size() > 0 && taken < kTlsBatchBytes;) {
      const size_t bytes = std::min(part.size(), kRecordBytes - filled);
      if (filled + bytes == kRecordBytes) outgoing_.reserve(kTlsBatchBytes + kBatchOverheadBytes);
      if (bytes == kRecordBytes) {
        seal(part.data(), bytes);
      } else {
        std::memcpy(&gathered[filled], part.data(), bytes);
        filled += bytes;
        if (filled == kRecordBytes) seal(gathered.data(), std::exchange(filled, 0));
      }
      part += bytes;
      taken += bytes;
    }
  }
  if (filled > 0) seal(gathered.data(), filled);
  return taken;
}

// Bytes count as written only once their records have left, so no caller has to flush.
size_t TlsChannel::WriteSome(Parts parts, SocketError& error) {
  if (encrypted_ == 0) encrypted_ = Encrypt(parts);
  error = broken_ ? asio::error::connection_aborted : Flush();
  return error ? 0 : std::exchange(encrypted_, 0);
}

void TlsChannel::AsyncWriteSome(Parts parts, Handler done) {
  SocketError error;
  const size_t bytes = WriteSome(parts, error);
  if (error != asio::error::would_block) return Complete(std::move(done), error, bytes);
  Await(asio::socket_base::wait_write, std::move(done),
        [this, parts](Handler next) { AsyncWriteSome(parts, std::move(next)); });
}

void TlsChannel::Shutdown() {
  abandoned_.store(true);
  if (on_worker_ || broken_ || SSL_is_init_finished(ssl_) != 1 || !outgoing_.empty()) return;
  SSL_shutdown(ssl_);
  ERR_clear_error();
  static_cast<void>(Flush());
}

}  // namespace chronik::server
