// SPDX-License-Identifier: Apache-2.0
#include "plugins/transport_tcp/offloaded_socket.h"

#include <string>
#include <utility>

namespace chronik_transport_tcp {
namespace {

// A completion owns the connection, and so this object. It stays here, so that it is also destroyed on the loop.
class OffloadedSocket final : public Socket {
 public:
  OffloadedSocket(Env& env, std::shared_ptr<boost::asio::io_context> worker, std::unique_ptr<Socket> inner)
      : env_(env), worker_(std::move(worker)), inner_(std::move(inner)) {
    remote_ = inner_->remote();
  }

  void Handshake(bool dialled, IoDone done) override {
    Run(read_done_, std::move(done), [this, dialled](const IoDone& finish) {
      inner_->Handshake(dialled, [this, finish](error_code ec, size_t) {
        if (ec) {
          failure_ = inner_->HandshakeFailure(ec);
        } else {
          identity_ = inner_->Identity();
        }
        finish(ec, 0);
      });
    });
  }
  void ReadSome(std::array<boost::asio::mutable_buffer, 2> into, IoDone done) override {
    Run(read_done_, std::move(done), [this, into](IoDone finish) { inner_->ReadSome(into, std::move(finish)); });
  }
  void WriteSome(std::span<const boost::asio::const_buffer> from, IoDone done) override {
    Run(write_done_, std::move(done), [this, from](IoDone finish) { inner_->WriteSome(from, std::move(finish)); });
  }
  std::string Identity() const override { return identity_; }
  std::string HandshakeFailure(error_code /*ec*/) const override { return failure_; }
  tcp::socket& tcp_socket() override { return inner_->tcp_socket(); }
  size_t turn_bytes() const override { return 1 << 20; }  // each turn wakes two threads
  void Close() override {
    boost::asio::post(*worker_, [inner = inner_] { inner->Close(); });
  }

 private:
  template <class Begin>
  void Run(IoDone& slot, IoDone done, Begin begin) {
    // The guard keeps the loop running until the completion is back.
    IoDone finish = [&env = env_, &slot, inner = inner_, guard = boost::asio::make_work_guard(env_.loop)](
                        error_code ec, size_t bytes) {
      env.Post([&slot, ec, bytes] { std::exchange(slot, nullptr)(ec, bytes); });
    };
    boost::asio::post(*worker_, [begin, finish = std::move(finish)]() mutable { begin(std::move(finish)); });
    slot = std::move(done);
  }

  Env& env_;
  const std::shared_ptr<boost::asio::io_context> worker_;
  const std::shared_ptr<Socket> inner_;  // used on the worker only
  std::string identity_;
  std::string failure_;
  IoDone read_done_;
  IoDone write_done_;
};

}  // namespace

// A socket that cannot be moved stays on the loop.
std::unique_ptr<Socket> Offload(Env& env, tcp::socket socket,
                                const std::function<std::unique_ptr<Socket>(tcp::socket)>& make) {
  const auto worker = env.io_threads.LeastUsed();
  error_code ec;
  const tcp protocol = socket.local_endpoint(ec).protocol();
  if (!worker || ec) return make(std::move(socket));
  tcp::socket moved(*worker);
  moved.assign(protocol, socket.native_handle(), ec);
  if (ec) return make(std::move(socket));
  static_cast<void>(socket.release());
  return std::make_unique<OffloadedSocket>(env, worker, make(std::move(moved)));
}

}  // namespace chronik_transport_tcp
