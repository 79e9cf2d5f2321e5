// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/loss.h"

#include <iostream>

#include "tools/ctl/output.h"

namespace chronik::ctl {

// Released brokers mark such a refusal only by its text.
std::optional<std::string> LossIn(const std::string& refusal) {
  if (refusal.contains("(--accept-loss). But ")) return std::nullopt;  // accepting the loss would not help
  if (const size_t advice = refusal.find("say accept_loss"); advice != std::string::npos)
    return refusal.substr(0, refusal.rfind(". ", advice));
  // A replica whose removal is not committed can be recovered, although the preview does not count it.
  if (const size_t absent = refusal.find("; this node is not among them"); absent != std::string::npos)
    return refusal.substr(0, absent) + ". If this node can go on alone, what only the others have is lost for good";
  return std::nullopt;
}

void AnnounceLoss(const std::string& loss) {
  std::println(std::cerr, "accepting this loss: {}", Text(Json::Value(loss)));
}

AdminAnswer PostWithLoss(const Globals& globals, const std::string& target, Json::Value body, bool accept_loss,
                         const std::string& prefix) {
  body["accept_loss"] = false;
  AdminAnswer preview = AskAdmin(globals, "POST", target, body.toStyledString());
  if (!accept_loss || preview.status == 200) return preview;
  const std::optional<std::string> loss = LossIn(preview.body["message"].asString());
  if (!loss) return preview;
  AnnounceLoss(prefix + *loss);
  body["accept_loss"] = true;
  return AskAdmin(globals, "POST", target, body.toStyledString());
}

}  // namespace chronik::ctl
