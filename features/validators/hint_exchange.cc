// SPDX-License-Identifier: Apache-2.0
#include "features/validators/hint_exchange.h"

#include <utility>

#include "kernel/base/wire.h"

namespace chronik::validators {

HintExchange::HintExchange(controller::Context& context, std::map<std::string, Validator*> validators)
    : context_(context), validators_(std::move(validators)) {
  context_.calls.Handle(cluster::Topic::kValidatorHint, [this](NodeId /*from*/, ByteView notice) { Receive(notice); });
}

void HintExchange::Share(std::string validator, std::vector<std::string> hints) {
  context_.executor.Post([this, validator = std::move(validator), hints = std::move(hints)] {
    if (!context_.serving()) return;
    for (const std::string& hint : hints) Send(validator, hint);
  });
}

// The notice is the validator's name and the hint, each with a length of four bytes.
void HintExchange::Send(const std::string& validator, const std::string& hint) {
  WireWriter notice;
  notice.Put(std::string_view(validator));
  notice.Put(std::string_view(hint));
  for (const NodeId peer : context_.state().connected) {
    if (peer != context_.self()) context_.calls.Notify(peer, cluster::Topic::kValidatorHint, notice.bytes());
  }
}

void HintExchange::Receive(ByteView notice) {
  WireReader in(notice);
  const auto validator = validators_.find(in.TakeString(notice.size()));
  const std::string hint = in.TakeString(notice.size());
  if (in.ok() && validator != validators_.end() && !context_.stopping()) validator->second->Prepare(hint);
}

}  // namespace chronik::validators
