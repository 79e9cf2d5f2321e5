// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/admin_client.h"

#include <chronik/sdk/curl_transfer.h>
#include <fcntl.h>
#include <json/reader.h>
#include <json/writer.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <thread>

#include "kernel/protocol/chronik_admin.h"
#include "kernel/protocol/generated/metadata.h"
#include "tools/client/kafka_login.h"
#include "tools/ctl/kafka_request.h"
#include "tools/ctl/where.h"

namespace chronik::ctl {
namespace {

constexpr size_t kAnswerBytesMax = 256 << 20;

// A short name of a socket in a deep directory: addresses of unix sockets hold 107 bytes.
std::string ShortPath(const std::string& path, int* directory) {
  const std::filesystem::path whole(path);
  *directory = ::open(whole.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (*directory < 0) return path;
  return "/proc/self/fd/" + std::to_string(*directory) + "/" + whole.filename().string();
}

// Whose the socket is, or else its directory: brokers answer their own user only.
std::string OwnerOf(const std::filesystem::path& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0 && ::stat(path.parent_path().c_str(), &found) != 0) return "another user";
  const passwd* const user = ::getpwuid(found.st_uid);
  return "user " + (user != nullptr ? std::string(user->pw_name) : std::to_string(found.st_uid));
}

Json::Value Parse(const std::string& text, const std::string& where) {
  Json::Value out;
  const std::unique_ptr<Json::CharReader> reader(Json::CharReaderBuilder().newCharReader());
  if (!reader->parse(text.data(), text.data() + text.size(), &out, nullptr) || !out.isObject())
    throw Failure(kFailed, where + " does not speak the admin API");
  return out;
}

// A change must not be repeated at another broker, so a harmless request finds one that answers and accepts the login.
AdminAnswer AskRemotely(const Globals& globals, const protocol::ChronikAdminRequest& request) {
  std::string server;
  AskBroker(globals, [&server](client::KafkaConnection& connection) {
    protocol::MetadataRequest probe;
    probe.topics.emplace();
    connection.Call<protocol::MetadataResponse>(probe);
    server = connection.server();
  });
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(globals.timeout_s);
  try {
    client::KafkaConnection connection(server, globals.client, deadline);
    auto login_due =
        globals.client.sasl() ? LogIn(connection, globals.client) : client::KafkaConnection::Deadline::max();
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
      if (std::chrono::steady_clock::now() >= login_due) login_due = LogIn(connection, globals.client);
      const auto response = connection.Call<protocol::ChronikAdminResponse>(request);
      const AdminAnswer answer{response.status, Parse(std::string(response.body.text()), server)};
      if (answer.status == 403) ThrowRefused(answer);
      if (answer.status != 429 || std::chrono::steady_clock::now() + std::chrono::seconds(1) > deadline) return answer;
    }
  } catch (const Failure& failure) {
    if (failure.code != kNotReachable) throw;
    throw Failure(kNotReachable, server + ": " + failure.what());
  }
}

// Status and body from `where`, the path of a socket or host:port. Failure(kNotReachable) if nobody answers.
std::pair<long, std::string> AskHttp(const Globals& globals, const std::string& where, const std::string& method,
                                     const std::string& target, const std::string& body) {
  const bool is_path = where.starts_with('/');
  sdk::CurlTransfer curl("http://" + (is_path ? "localhost" : where) + target);
  std::string text;
  curl.CollectBody(&text, kAnswerBytesMax);
  int directory = -1;
  if (is_path) curl.Set(CURLOPT_UNIX_SOCKET_PATH, ShortPath(where, &directory).c_str());
  curl.Set(CURLOPT_NOPROXY, "*");
  curl.Set(CURLOPT_TIMEOUT_MS, globals.timeout_s * 1000L);
  if (method != "GET") {
    curl.Set(CURLOPT_CUSTOMREQUEST, method.c_str());
    curl.Set(CURLOPT_POSTFIELDS, body.c_str());
  }
  const CURLcode code = curl_easy_perform(curl.get());
  if (directory >= 0) ::close(directory);
  if (code == CURLE_OPERATION_TIMEDOUT)
    throw Failure(kNotReachable, where + ": no answer within " + std::to_string(globals.timeout_s) + " s");
  long error = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_OS_ERRNO, &error);
  if (code == CURLE_COULDNT_CONNECT && error == EACCES)
    throw Failure(kNotReachable, where + " belongs to " + OwnerOf(where) + ": run chronikctl as that user, or as root");
  if (code != CURLE_OK) {
    throw Failure(kNotReachable, "no broker answers at " + where + ": " + curl_easy_strerror(code) +
                                     "; is it running, and is --data-dir, --config or --admin right?");
  }
  return {curl.status(), std::move(text)};
}

}  // namespace

AdminAnswer AskAdmin(const Globals& globals, const std::string& method, const std::string& target,
                     const std::string& body) {
  if (globals.remote) return AskRemotely(globals, {method, target, Bytes::Copy(std::string_view(body))});
  const std::string where = AdminAddress(globals);
  const auto [status, text] = AskHttp(globals, where, method, target, body);
  return {status, Parse(text, where)};
}

void ThrowRefused(const AdminAnswer& answer) {
  const bool missing = answer.status == 404;
  throw Failure(missing ? kNotFound : kFailed, answer.body["message"].asString());
}

void ThrowInvalidOrRefused(const AdminAnswer& answer) {
  if (answer.status == 400) throw Failure(kUsage, answer.body["message"].asString());
  ThrowRefused(answer);
}

Json::Value GetAdmin(const Globals& globals, const std::string& target) {
  AdminAnswer answer = AskAdmin(globals, "GET", target);
  if (answer.status != 200) ThrowRefused(answer);
  return std::move(answer.body);
}

Json::Value PostAdmin(const Globals& globals, const std::string& target, const std::string& body) {
  AdminAnswer answer = AskAdmin(globals, "POST", target, body);
  if (answer.status != 200) ThrowRefused(answer);
  return std::move(answer.body);
}

Json::Value PostAdminJson(const Globals& globals, const std::string& target, const Json::Value& body) {
  Json::StreamWriterBuilder builder;
  builder["indentation"] = "";
  builder["emitUTF8"] = true;  // keeps the bytes of a name or a password that is not valid UTF-8
  AdminAnswer answer = AskAdmin(globals, "POST", target, Json::writeString(builder, body));
  if (answer.status != 200) ThrowInvalidOrRefused(answer);
  return std::move(answer.body);
}

std::string Escape(const std::string& text) { return sdk::PercentEncode(text); }

}  // namespace chronik::ctl
