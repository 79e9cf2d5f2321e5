// SPDX-License-Identifier: Apache-2.0
#include "features/archive/horizon_keeper.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "kernel/archive/horizon.h"

namespace chronik::undelete {
namespace {

constexpr int kSurveysPerUploadDelay = 4;
constexpr std::chrono::seconds kSurveyIntervalMin{1};

}  // namespace

HorizonKeeper::HorizonKeeper(controller::Controller& controller, LeaderAgent& agent)
    : controller_(controller), context_(controller.context()), options_(context_.settings.archive), agent_(agent) {
  context_.archive_monitor.SetHorizon(WallTime());
}

void HorizonKeeper::Start() {
  if (controller_.archiver() == nullptr) return;
  office_ = {context_.executor.Now()};
  Tick();
}

bool HorizonKeeper::InCharge() const {
  return context_.serving() && controller_.metadata().leads() && controller_.archiver()->access().uploads &&
         context_.state().image->cluster_version() >= archive::kHorizonVersion;
}

WallTime HorizonKeeper::AgreedNow() const { return context_.shards.at(ShardId(0)).agreed_clock.Now(context_.executor); }

void HorizonKeeper::Tick() {
  if (InCharge()) return office_.stored && context_.executor.Now() < office_.list_at ? Survey(*office_.stored) : List();
  office_ = {context_.executor.Now()};
  Rest();
}

// The listing is repeated, to find the keys that failed or late requests have left. Without a first horizon, a restore
// could not tell a partition that has failed from the start.
void HorizonKeeper::List() {
  const auto keys = std::make_shared<std::vector<std::string>>();
  const std::string cluster_id = context_.state().image->cluster_id();
  auto note = [keys, cluster_id](const archive::Object& object) {
    if (archive::ParseHorizonKey(cluster_id, object.key)) keys->push_back(object.key);
  };
  auto go_on = [this, keys, cluster_id](const Status& listed) {
    office_.error = listed.ok() ? "" : listed.error().message;
    if (!listed.ok()) return Rest();
    office_.keys = *keys;
    office_.list_at = context_.executor.Now() + options_.full_sweep_interval;
    if (office_.stored) return Tick();
    if (keys->empty()) return Store(AgreedNow() - std::chrono::ceil<WallTime::duration>(2 * options_.max_delay));
    office_.stored = archive::ParseHorizonKey(cluster_id, std::ranges::max(*keys));
    Tick();
  };
  controller_.archiver()->client().List(archive::HorizonPrefix(cluster_id), std::move(note), std::move(go_on));
}

void HorizonKeeper::Survey(WallTime stored) {
  agent_.AskLeaders(
      {.kind = Order::Kind::kHorizon, .horizon = stored}, [this, asked = AgreedNow()](const Reports& reports) {
        const uint64_t published = controller_.archiver()->published_changes();
        const std::optional<WallTime> reached =
            InCharge() ? office_.search.Update(asked, *context_.state().image, published, reports) : std::nullopt;
        reached ? Store(*reached) : Rest();
      });
}

void HorizonKeeper::Store(WallTime horizon) {
  if (!InCharge()) return Rest();
  const std::string key = archive::HorizonKey(context_.state().image->cluster_id(), horizon);
  if (std::ranges::count(office_.keys, key) != 0) return Rest();
  controller_.archiver()->client().Store(key, Bytes::Copy(AsBytes(key)), [this, horizon, key](const Status& stored) {
    office_.error = stored.ok() ? "" : stored.error().message;
    const bool is_first = !office_.stored;
    if (stored.ok()) OnStored(horizon, key);
    stored.ok() && is_first ? Tick() : Rest();
  });
}

void HorizonKeeper::OnStored(WallTime horizon, const std::string& key) {
  office_.stored = horizon;
  office_.advanced_at = context_.executor.Now();
  if (controller_.archiver()->access().deletes)
    controller_.archiver()->client().Remove(std::exchange(office_.keys, {}), [](const Status&) {});
  office_.keys.push_back(key);
}

void HorizonKeeper::Rest() {
  if (context_.stopping()) return;
  context_.archive_monitor.Report(sink::ArchiveMonitor::kHorizonSource, {.error = Problem()});
  const Duration interval = InCharge() ? options_.max_delay / kSurveysPerUploadDelay : Duration(0);
  timer_.Start(std::max<Duration>(interval, kSurveyIntervalMin), [this] { Tick(); });
}

std::string HorizonKeeper::Problem() const {
  if (context_.executor.Now() - office_.advanced_at <= archive::HorizonPatience(options_)) return "";
  const std::string cause =
      office_.error.empty() ? office_.search.Awaited(*context_.state().image) + " is not archived" : office_.error;
  return cause + "; until that ends, no topic's new transactions are compacted";
}

}  // namespace chronik::undelete
