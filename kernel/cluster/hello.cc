// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/hello.h"

#include <algorithm>

#include "kernel/base/wire.h"

namespace chronik::cluster {
namespace {

constexpr uint32_t kMagic = 0x484b4843;  // "CHKH"
constexpr size_t kTextBytesMax = 255;
constexpr uint16_t kRevision = 3;  // of the messages between nodes; release 0.5.0 is the first that has it

std::string Range(const Hello& hello) {
  return std::to_string(hello.version_min) + " to " + std::to_string(hello.version_max);
}

// Whoever reaches the port writes it, and it ends up in a log.
std::string TakeText(WireReader& in) {
  std::string text = in.TakeString(kTextBytesMax);
  std::replace_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }, '?');
  return text;
}

}  // namespace

std::vector<uint8_t> EncodeHello(const Hello& hello) {
  WireWriter out;
  out.Put(kMagic);
  out.Put(hello.version_min);
  out.Put(hello.version_max);
  out.Put(hello.incarnation);
  out.Put(std::string_view(hello.cluster_id).substr(0, kTextBytesMax));
  out.Put(std::string_view(hello.software).substr(0, kTextBytesMax));
  out.Put(std::string_view(hello.rpc_address).substr(0, kTextBytesMax));
  out.Put(hello.generation ? *hello.generation + 1 : 0);
  out.Put(kRevision);
  out.Put(hello.cluster_version);
  out.Put(hello.highest_cluster_version);
  return {out.bytes().begin(), out.bytes().end()};
}

Result<Hello> DecodeHello(ByteView bytes) {
  WireReader in(bytes);
  Hello hello;
  const bool ours = in.Take<uint32_t>() == kMagic;
  hello.version_min = in.Take<uint16_t>();
  hello.version_max = in.Take<uint16_t>();
  hello.incarnation = in.Take<uint64_t>();
  hello.cluster_id = TakeText(in);
  hello.software = TakeText(in);
  hello.rpc_address = TakeText(in);
  if (const auto generation = in.Take<uint32_t>(); generation > 0) hello.generation = generation - 1;
  if (ours && in.ok() && (in.left() == 0 || in.Take<uint16_t>() < kRevision)) {
    return Error{ErrorCode::kUnsupportedVersion,
                 "it runs " + hello.software + ", and this node works only with release 0.5.0 or later; upgrade all " +
                     "nodes to 0.5.0 and finalize that upgrade first"};
  }
  hello.cluster_version = in.Take<uint16_t>();
  hello.highest_cluster_version = in.Take<uint16_t>();
  if (!ours || !in.ok() || hello.version_min > hello.version_max)
    return Error{ErrorCode::kCorrupt, "the other end's hello is not one of a chronik node"};
  return hello;
}

Status CheckHello(const Hello& mine, const Hello& theirs) {
  if (!mine.cluster_id.empty() && !theirs.cluster_id.empty() && mine.cluster_id != theirs.cluster_id) {
    return Error{ErrorCode::kConfig, "it belongs to cluster " + theirs.cluster_id + ", this node to cluster " +
                                         mine.cluster_id + "; check the addresses in cluster.peers"};
  }
  if (mine.version_max < theirs.version_min || theirs.version_max < mine.version_min) {
    return Error{ErrorCode::kUnsupportedVersion, "it speaks message versions " + Range(theirs) + " (" +
                                                     theirs.software + "), this node " + Range(mine) + " (" +
                                                     mine.software + "); upgrade one release at a time"};
  }
  // An empty node passes, so that the response to its JoinRequest can tell it the reason.
  if (theirs.generation && theirs.highest_cluster_version < mine.cluster_version) {
    return Error{ErrorCode::kUnsupportedVersion, "it supports cluster versions up to " +
                                                     std::to_string(theirs.highest_cluster_version) +
                                                     ", and the cluster runs " + std::to_string(mine.cluster_version)};
  }
  return {};
}

}  // namespace chronik::cluster
