// SPDX-License-Identifier: Apache-2.0
#include "plugins/discovery_dns/srv_query.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <mutex>

#include <chronik/sdk/guard.h>

namespace chronik_discovery_dns {
namespace {

using chronik::sdk::Error;
using chronik::sdk::Guard;

void InitialiseLibrary() {
  static std::once_flag once;  // never undone: the plugin is never unloaded
  std::call_once(once, [] {
    if (const int status = ares_library_init(ARES_LIB_INIT_ALL); status != ARES_SUCCESS) {
      throw Error(CHR_E_INTERNAL, std::string("c-ares: ") + ares_strerror(status));
    }
  });
}

chr_status StatusOf(int ares) {
  switch (ares) {
    case ARES_SUCCESS: return CHR_OK;
    case ARES_ENODATA:
    case ARES_ENOTFOUND: return CHR_E_NOT_FOUND;
    case ARES_ETIMEOUT: return CHR_E_TIMEOUT;
    case ARES_ENOMEM: return CHR_E_NO_MEMORY;
    case ARES_ECANCELLED:
    case ARES_EDESTRUCTION: return CHR_E_CANCELLED;
    default: return CHR_E_IO;
  }
}

}  // namespace

SrvQuery::SrvQuery(const Settings& settings) : settings_(settings) {
  InitialiseLibrary();
  ares_options options{};
  options.timeout = static_cast<int>(settings_.timeout.count());
  options.tries = settings_.tries;
  options.sock_state_cb = &OnSocketState;
  options.sock_state_cb_data = this;
  options.flags = 0;  // newer versions of c-ares default to EDNS; this sends the same query with every version
  int status = ares_init_options(&channel_, &options,
                                 ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);
  if (status == ARES_SUCCESS && !settings_.servers.empty()) {
    status = ares_set_servers_ports_csv(channel_, settings_.servers.c_str());
    if (status != ARES_SUCCESS) ares_destroy(channel_);
  }
  if (status != ARES_SUCCESS) throw Error(StatusOf(status), std::string("c-ares: ") + ares_strerror(status));
  Send();
}

SrvQuery::~SrvQuery() { ares_destroy(channel_); }

// Both variants report every outcome through the callback, also a failure to send.
#if ARES_VERSION >= 0x011c00  // 1.28 deprecates ares_query
void SrvQuery::Send() {
  // Encodes the parsed response again, as ares_query does there, so that one parser serves every version of c-ares.
  const auto on_response = [](void* self, ares_status_t status, size_t, const ares_dns_record_t* response) noexcept {
    unsigned char* message = nullptr;
    size_t size = 0;
    if (status == ARES_SUCCESS) status = ares_dns_write(response, &message, &size);
    OnAnswer(self, status, 0, message, static_cast<int>(size));
    ares_free_string(message);
  };
  ares_query_dnsrec(channel_, settings_.service.c_str(), ARES_CLASS_IN, ARES_REC_TYPE_SRV, on_response, this, nullptr);
}
#else
void SrvQuery::Send() {
  constexpr int kClassIn = 1;
  constexpr int kTypeSrv = 33;
  ares_query(channel_, settings_.service.c_str(), kClassIn, kTypeSrv, &OnAnswer, this);
}
#endif

void SrvQuery::OnSocketState(void* self, ares_socket_t socket, int readable, int writable) noexcept {
  auto& sockets = static_cast<SrvQuery*>(self)->sockets_;
  auto* slot = std::ranges::find_if(sockets, [&](const pollfd& fd) { return fd.events != 0 && fd.fd == socket; });
  if (slot == sockets.end()) slot = std::ranges::find(sockets, 0, &pollfd::events);
  if (slot == sockets.end()) return;  // the socket is not polled, so its try times out
  const int events = (readable != 0 ? POLLIN : 0) | (writable != 0 ? POLLOUT : 0);
  *slot = {socket, static_cast<short>(events), 0};  // NOLINT: poll's type
}

void SrvQuery::AddTo(std::vector<pollfd>* fds) const {
  for (const pollfd& fd : sockets_) {
    if (fd.events != 0) fds->push_back(fd);
  }
}

std::chrono::milliseconds SrvQuery::Patience(std::chrono::milliseconds at_most) const {
  timeval most{at_most.count() / 1000, (at_most.count() % 1000) * 1000};
  timeval out{};
  const timeval* patience = ares_timeout(channel_, &most, &out);
  const auto left = std::chrono::seconds(patience->tv_sec) + std::chrono::microseconds(patience->tv_usec);
  return std::chrono::ceil<std::chrono::milliseconds>(left);
}

const std::optional<SrvQuery::Answer>& SrvQuery::Process(const std::vector<pollfd>& fds) {
  for (const pollfd& fd : fds) {
    // An error condition shows when the socket is read.
    const bool readable = (fd.revents & (POLLIN | POLLERR | POLLHUP)) != 0;
    const bool writable = (fd.revents & POLLOUT) != 0;
    if (readable || writable) {
      ares_process_fd(channel_, readable ? fd.fd : ARES_SOCKET_BAD, writable ? fd.fd : ARES_SOCKET_BAD);
    }
  }
  ares_process_fd(channel_, ARES_SOCKET_BAD, ARES_SOCKET_BAD);  // what has timed out
  return answer_;
}

void SrvQuery::OnAnswer(void* self, int status, int, unsigned char* message, int size) noexcept {
  auto* me = static_cast<SrvQuery*>(self);
  Answer answer;
  chr_error err{};
  err.struct_size = sizeof(err);
  answer.status = Guard(&err, [&] {
    if (status != ARES_SUCCESS) throw Error(StatusOf(status), ares_strerror(status));
    answer.records = ParseSrvAnswer({message, static_cast<size_t>(size)});
    if (answer.records.empty()) throw Error(CHR_E_NOT_FOUND, "the answer has no SRV record");
  });
  if (answer.status < 0) answer.message = "SRV " + me->settings_.service + ": " + err.message;
  me->answer_ = std::move(answer);
}

void CheckServers(const std::string& servers) {
  for (size_t begin = 0; !servers.empty() && begin <= servers.size();) {
    const size_t end = std::min(servers.find(',', begin), servers.size());
    const std::string server = servers.substr(begin, end - begin);
    begin = end + 1;
    const size_t colon = server.rfind(':');
    const std::string host = server.substr(0, colon);
    uint16_t port = 0;
    in6_addr ignored{};
    const bool v6 = host.size() > 2 && host.front() == '[' && host.back() == ']';
    const bool address = v6 ? ::inet_pton(AF_INET6, host.substr(1, host.size() - 2).c_str(), &ignored) == 1
                            : ::inet_pton(AF_INET, host.c_str(), &ignored) == 1;
    const char* const last = server.data() + server.size();
    const bool has_port =
        colon != std::string::npos && std::from_chars(server.data() + colon + 1, last, port).ptr == last && port != 0;
    if (!address || !has_port) {
      throw Error(CHR_E_CONFIG, "servers: '" + server + "' is not an address and a port, like 10.0.0.2:53 or [::1]:53");
    }
  }
}

}  // namespace chronik_discovery_dns
