// SPDX-License-Identifier: Apache-2.0
// A request and its answer as handlers of the admin endpoint see them: no sockets, no parsing.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kernel/base/function.h"

namespace chronik::admin {

struct Request {
  std::string method;                        // "GET"
  std::string path;                          // decoded, without the query: "/v1/cluster"
  std::map<std::string, std::string> query;  // decoded
  std::string body;
  std::string principal = {};  // "uid:1000" on the Unix socket; unknown over TCP
  std::string address = {};    // the client's IP address, or "unix"
  std::string listener = "admin";
};

struct Response {
  unsigned status = 200;
  std::string body;         // JSON
  std::string allow = {};   // of 405: the methods that the path has
  std::string change = {};  // the requested change, for the audit log; not sent
};

// Called at most once, on any thread; if never, the session answers 504 when its patience ends.
using Respond = UniqueFunction<void(Response)>;
// Called on the endpoint's thread; must not block.
using Handler = UniqueFunction<void(Request, Respond)>;

// Puts the response of a GET route into the support bundle, and onto the status page as a table unless it has no rows.
// The page calls the route without parameters, up to once a second, so the route must be cheap and must not write.
struct Listing {
  struct Column {
    const char* title;
    const char* field;  // of a row; a number is shown as a size if the name ends in "bytes" or "bytes_per_second"
  };
  const char* title;
  const char* rows;  // the response's array of objects, the most important first
  std::vector<Column> columns;
  // The page knows no ACLs. On a node with TLS, SASL or ACLs it shows only the number of rows, unless this is set.
  bool is_public = false;
};

// A path that a feature serves. Like those of the kernel, it is audited unless it is a GET.
struct FeatureRoute {
  const char* method;
  const char* path;
  std::function<void(const Request&, Respond)> handle;  // called as a Handler is
  std::optional<Listing> listing = {};
};

// {"error": code, "message": ...}
Response ErrorResponse(unsigned status, const std::string& code, const std::string& message);

}  // namespace chronik::admin
