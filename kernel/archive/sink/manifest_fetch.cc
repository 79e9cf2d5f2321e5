// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/manifest_fetch.h"

#include <memory>
#include <utility>

#include "kernel/archive/manifest_keys.h"

namespace chronik::sink {
namespace {

void GetManifest(SinkClient& client, const archive::ManifestKeys& keys, Callback<Result<archive::Manifest>> done) {
  if (keys.any.empty()) return done(archive::Manifest{});
  if (keys.whole.empty())
    return done(Error{ErrorCode::kNotFound, "it has objects, such as " + keys.any + ", but its manifest is missing"});
  client.Get(keys.whole, 0, 0, [&client, keys, done = std::move(done)](const Result<Bytes>& whole) mutable {
    auto base = whole.ok() ? archive::DecodeManifest(*whole) : whole.error();
    if (!base.ok() || keys.tail.empty()) return done(std::move(base));
    client.Get(keys.tail, 0, 0, [base = *std::move(base), done = std::move(done)](const Result<Bytes>& tail) mutable {
      done(tail.ok() ? archive::DecodeTail(*tail, base) : tail.error());
    });
  });
}

}  // namespace

void FetchManifest(SinkClient& client, const std::string& prefix, Term floor,
                   Callback<Result<archive::Manifest>> done) {
  const auto keys = std::make_shared<archive::ManifestKeys>(archive::ManifestKeys{floor});
  client.List(
      prefix, [keys](const archive::Object& object) { keys->Add(object.key); },
      [&client, keys, done = std::move(done)](const Status& listed) mutable {
        listed.ok() ? GetManifest(client, *keys, std::move(done)) : done(listed.error());
      });
}

}  // namespace chronik::sink
