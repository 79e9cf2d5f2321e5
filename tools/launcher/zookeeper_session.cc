// SPDX-License-Identifier: Apache-2.0
#include "tools/launcher/zookeeper_session.h"

#include <array>
#include <boost/asio/impl/src.hpp>
#include <chrono>
#include <cstdint>

#include "kernel/base/record_wire.h"

namespace chronik::launcher {
namespace {

constexpr std::chrono::seconds kRequestTimeout{3};
constexpr int32_t kSessionTimeoutMs = 6000;
constexpr int32_t kCreate = 1;
constexpr int32_t kGetChildren = 8;
constexpr int32_t kNodeExists = -110;

// ZooKeeper's numbers, strings and arrays are Kafka's classic numbers, bytes and arrays.
class JuteWriter {
 public:
  template <std::integral T>
  JuteWriter& operator<<(T number) {
    writer_.Put(number);
    return *this;
  }
  JuteWriter& operator<<(const std::string& text) {
    *this << static_cast<int32_t>(text.size());
    for (const char c : text) writer_.Put(c);
    return *this;
  }
  std::string Take() { return writer_.Take(); }

 private:
  RecordWriter writer_;
};

template <class... Fields>
std::string Jute(const Fields&... fields) {
  JuteWriter writer;
  return (writer << ... << fields).Take();
}

}  // namespace

ZooKeeperSession::ZooKeeperSession(const config::HostPort& server) {
  constexpr size_t kPasswordBytes = 16;
  stream_.expires_after(kRequestTimeout);
  stream_.connect(server.host, std::to_string(server.port));
  Exchange(Jute(/*protocol*/ 0, /*last zxid*/ int64_t{0}, kSessionTimeoutMs, /*session*/ int64_t{0},
                std::string(kPasswordBytes, '\0'), /*read only*/ int8_t{0}));
}

void ZooKeeperSession::Post(const std::string& parent, const std::string& child) {
  Create(parent, false);
  Create(parent + '/' + child, true);
}

std::vector<std::string> ZooKeeperSession::Children(const std::string& parent) {
  const std::string response = Call(kGetChildren, Jute(parent, /*watch*/ int8_t{0}));
  RecordReader reader(AsBytes(response));
  auto children = reader.TakeArray<std::string>([&reader] { return reader.TakeBytes(); });
  if (!reader.ok()) stream_.setstate(std::ios::failbit);
  return children;
}

void ZooKeeperSession::Create(const std::string& path, bool ephemeral) {
  constexpr int32_t kAllRights = 31;
  Call(kCreate, Jute(path, /*data*/ std::string(), /*ACLs*/ 1, kAllRights, std::string("world"), std::string("anyone"),
                     int32_t{ephemeral}));
}

std::string ZooKeeperSession::Call(int32_t operation, const std::string& arguments) {
  constexpr size_t kErrorAt = 12;  // after the request's number and the zxid
  constexpr size_t kHeaderBytes = 16;
  const std::string response = Exchange(Jute(/*number*/ 1, operation) + arguments);
  const int32_t error = response.size() >= kHeaderBytes ? LoadBig<int32_t>(AsBytes(response).data() + kErrorAt) : -1;
  if (error == 0 || error == kNodeExists) return response.substr(kHeaderBytes);
  stream_.setstate(std::ios::failbit);
  return "";
}

std::string ZooKeeperSession::Exchange(const std::string& frame) {
  constexpr uint32_t kFrameBytesMax = 1 << 20;
  stream_.expires_after(kRequestTimeout);
  stream_ << Jute(frame) << std::flush;
  std::array<char, sizeof(uint32_t)> prefix{};
  stream_.read(prefix.data(), prefix.size());
  const auto size = LoadBig<uint32_t>(AsBytes(std::string_view(prefix.data(), prefix.size())).data());
  if (size > kFrameBytesMax) stream_.setstate(std::ios::failbit);
  std::string response(ok() ? size : 0, '\0');
  stream_.read(response.data(), static_cast<std::streamsize>(response.size()));
  return ok() ? response : "";
}

}  // namespace chronik::launcher
