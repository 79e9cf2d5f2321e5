// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/membership/client_settings.h"

#include <utility>

#include "kernel/base/log.h"
#include "kernel/metadata/client_wire.h"

namespace chronik::controller {
namespace {

constexpr std::chrono::seconds kClientChangeTimeout{10};
constexpr std::chrono::seconds kListenersRetry{1};

}  // namespace

void ClientSettings::OnImage(const metadata::MetadataImage& image) {
  const metadata::Broker* const self = image.FindBroker(context_.self());
  if (registering_ || self == nullptr || self->listeners == context_.settings.listeners) return;
  registering_ = true;
  timer_.Start(Duration(0), [this] { RegisterListeners(); });
}

bool ClientSettings::NeedsRegistration() const {
  const metadata::Broker* const self = metadata_.image()->FindBroker(context_.self());
  return self != nullptr && self->listeners != context_.settings.listeners;
}

void ClientSettings::RegisterListeners() {
  metadata_.Propose(metadata::SetBrokerListeners{context_.self(), context_.settings.listeners}, kClientChangeTimeout,
                    [this](const Result<metadata::Effect>&) {
                      if (context_.stopping()) return;
                      timer_.Start(kListenersRetry, [this] {
                        registering_ = false;
                        OnImage(*metadata_.image());
                      });
                    });
}

void ClientSettings::Change(std::vector<metadata::ClientCommand> commands, Callback<Status> done) {
  CHRONIK_CHECK_THREAD(context_.executor);
  if (commands.empty()) return done({});
  if (!context_.serving()) return done(ShuttingDown());
  for (const metadata::ClientCommand& command : commands) {
    if (const Status storable = metadata::CheckStorable(command); !storable.ok()) return done(storable);
  }
  metadata_.Propose(
      metadata::ChangeClients{std::move(commands)}, kClientChangeTimeout,
      [done = std::move(done)](const Result<metadata::Effect>& effect) mutable { done(StatusOf(effect)); });
}

}  // namespace chronik::controller
