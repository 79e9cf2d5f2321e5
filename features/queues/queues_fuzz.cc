// SPDX-License-Identifier: Apache-2.0
// Goal: no share entry, checkpoint or request of another node crashes this one, and what is accepted can be encoded.
// Method: the first byte chooses a decoder for the rest.
#include <string>

#include "features/queues/messages.h"
#include "features/queues/pure/delivery.h"
#include "kernel/base/log.h"
#include "kernel/partition/entries/progress_table.h"

namespace chronik::queues {
namespace {

template <class Message>
void TryMessage(WireReader in) {
  Message message;
  Read(in, message);
  if (!in.ok()) return;
  WireWriter out;
  Write(out, message);
  WireReader again(out.bytes());
  Read(again, message);
  CHRONIK_CHECK(again.ok()) << "a message does not survive its encoding";
}

void TryTable(ByteView input, bool as_entry) {
  share::ProgressTable table;
  WireReader in(input);
  if (!(as_entry ? table.Apply(LogIndex(1), input) : table.Decode(in)).ok()) return;
  for (const share::ProgressTable::Row& row : table.rows()) {
    const std::string again = share::EncodeProgress(share::Delivery(row.progress()).progress());
    CHRONIK_CHECK(share::DecodeProgress(AsBytes(again)).ok()) << "progress does not survive a new leader";
  }
}

void Try(uint8_t choice, ByteView input) {
  switch (choice % 6) {
    case 0: return TryMessage<OrdersRequest>(WireReader(input));
    case 1: return TryMessage<OrdersResponse>(WireReader(input));
    case 2: return TryMessage<LettersRequest>(WireReader(input));
    case 5: return TryMessage<HeldResponse>(WireReader(input));
    default: return TryTable(input, choice % 6 == 3);
  }
}

}  // namespace
}  // namespace chronik::queues

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) chronik::queues::Try(data[0], {data + 1, size - 1});
  return 0;
}
