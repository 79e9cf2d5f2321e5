// SPDX-License-Identifier: Apache-2.0
// The decoders of what a sink or a peer returns. The first byte selects one; checksums are computed here, so that the
// fuzzer gets behind them.
#include "kernel/archive/block.h"
#include "kernel/archive/keys.h"
#include "kernel/base/crc32c.h"

namespace chronik::archive {
namespace {

void FuzzManifest(ByteView input) {
  WireWriter out;
  out.PutRaw(input);
  out.Put(Crc32c(input));
  const auto manifest = DecodeManifest(out.bytes());
  if (manifest.ok()) CHRONIK_CHECK(*DecodeManifest(EncodeManifest(*manifest)) == *manifest) << "it changes when stored";
}

void FuzzChanges(ByteView input) {
  Manifest manifest;
  for (WireReader in(input); in.ok() && in.left() > 0;) {
    const auto change = DecodeChange(in.TakeRaw(in.Take<uint8_t>()));
    if (change.ok() && manifest.Apply(*change, Term(1)))
      CHRONIK_CHECK(DecodeManifest(EncodeManifest(manifest)).ok()) << "a change has broken the manifest";
  }
}

// A chunk's description, then its object.
void FuzzChunk(ByteView input) {
  constexpr uint64_t kPlainBytesMax = 1 << 20;
  WireReader in(input);
  Chunk chunk = TakeChunk(in);
  const Bytes object = Bytes::Copy(in.TakeRaw(chunk.object_bytes));
  if (!in.ok()) return;
  chunk.index_crc = Crc32c(object.view().last(chunk.index_bytes));
  const auto index = DecodeBlockIndex(object.view().last(chunk.index_bytes), chunk);
  for (BlockInfo block : index.ok() ? *index : BlockIndex()) {
    const Bytes stored = object.Slice(block.position, block.stored_bytes);
    block.crc = Crc32c(stored);
    if (block.plain_bytes <= kPlainBytesMax) static_cast<void>(DecodeBlock(stored, block));
  }
}

}  // namespace
}  // namespace chronik::archive

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const chronik::ByteView input(data + 1, size - 1);
  switch (data[0] % 4) {
    case 0: chronik::archive::FuzzManifest(input); break;
    case 1: chronik::archive::FuzzChanges(input); break;
    case 2: chronik::archive::FuzzChunk(input); break;
    default: static_cast<void>(chronik::archive::ParseKey(chronik::AsText(input))); break;
  }
  return 0;
}
