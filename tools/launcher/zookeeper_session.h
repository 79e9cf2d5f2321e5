// SPDX-License-Identifier: Apache-2.0
// The two requests of ZooKeeper's protocol that brokers need to meet. conda-forge has no client library.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

#include "kernel/config/host_port.h"

namespace chronik::launcher {

// After any failure the session is not `ok()`, and its requests do nothing.
class ZooKeeperSession {
 public:
  explicit ZooKeeperSession(const config::HostPort& server);

  bool ok() const { return stream_.good(); }

  // Creates `parent` and the ephemeral `child`, unless they exist. The child lasts until 6 s after the last request.
  void Post(const std::string& parent, const std::string& child);
  std::vector<std::string> Children(const std::string& parent);

 private:
  void Create(const std::string& path, bool ephemeral);
  // Returns the response after its header.
  std::string Call(int32_t operation, const std::string& arguments);
  std::string Exchange(const std::string& frame);

  boost::asio::ip::tcp::iostream stream_;
};

}  // namespace chronik::launcher
