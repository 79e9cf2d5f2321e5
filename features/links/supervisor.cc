// SPDX-License-Identifier: Apache-2.0
#include "features/links/supervisor.h"

#include <chrono>
#include <format>
#include <set>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/printable.h"

namespace chronik::link {
namespace {

constexpr std::chrono::seconds kRoundInterval{3};
constexpr std::chrono::milliseconds kDrainingInterval{500};
constexpr std::chrono::seconds kChangeTimeout{10};
constexpr size_t kRemarksKept = 20;
constexpr std::chrono::minutes kClockSkewMax{1};

std::string FailureLine(const std::string& subject, const std::optional<Error>& error) {
  return error ? subject + ": " + error->message : "";
}

}  // namespace

Remarks Abridged(Remarks remarks, size_t lines_max) {
  for (std::vector<std::string>* const lines : {&remarks.problems, &remarks.notes}) {
    std::erase(*lines, "");
    if (const size_t count = lines->size(); count > lines_max) {
      lines->resize(lines_max);
      lines->push_back(std::format("and {} more", count - lines_max));
    }
    for (std::string& line : *lines) line = Printable(line);
  }
  return remarks;
}

metadata::TopicSettings DefaultsOf(const controller::Context& context) {
  return context.topic_defaults.For({}, *context.state().image);
}

void CreateTopics(controller::Controller& controller, const Plan& plan, bool validate_only,
                  Callback<std::vector<std::string>> done) {
  GatherAll<std::string>(plan.topics.size(), std::move(done), [&](size_t i, Callback<std::string> slot) {
    controller.topics().CreateTopics(
        {plan.topics[i]}, validate_only, kChangeTimeout,
        [name = plan.topics[i].name, slot = std::move(slot)](const auto& outcomes) mutable {
          slot(FailureLine("topic '" + name + "'", outcomes.front().error));
        });
  });
}

void Supervisor::Tick(const metadata::Link& link, const std::vector<metadata::TopicPtr>& topics) {
  using enum metadata::LinkPhase;
  name_ = link.name;
  std::set<metadata::LinkPhase> phases;
  for (const metadata::TopicPtr& topic : topics) phases.insert(metadata::TopicLinkOf(topic->configs).phase);
  phases.erase(kPromoted);
  const bool promotes = phases.contains(kSealing) || (link.state >= metadata::LinkState::kPromoting && !phases.empty());
  if (promotes && !std::exchange(advancing_, true))
    exchange_.GatherReports(Guard([this](const Reports& reports) { AdvancePhases(reports); }));

  const Instant now = controller_.context().executor.Now();
  ended_ = link.state == metadata::LinkState::kEnded;
  if (link.marks_since < 0) return BeginMarking(link);
  if (!link.copies()) {
    session_.reset();
    remarks_ = Abridged({{}, planner_.offsets().Notes()}, kRemarksKept);
    stuck_topics_.clear();
    sound_at_ = now;
    return;
  }
  if (in_round_ || (round_ended_ && now - *round_ended_ <
                                        (phases.contains(kDraining) || hurries_ ? kDrainingInterval : kRoundInterval)))
    return;
  in_round_ = true;
  round_began_ = now;
  if (!session_) session_ = open_source_(link);
  session_->Describe(Guard([this](Result<Catalog> catalog) {
    if (!catalog.ok()) return EndRound({{catalog.error().message}, {}});
    exchange_.GatherReports(
        Guard([this, catalog = *std::move(catalog)](const Reports& reports) { OnCatalog(catalog, reports); }));
  }));
}

// For a link from before cluster version 4. Its supervisor is replaced once the change is applied.
void Supervisor::BeginMarking(const metadata::Link& link) {
  if (std::exchange(in_round_, true)) return;
  metadata::Link marking = link;
  marking.marks_since = (controller_.context().executor.WallNow() + kClockSkewMax).time_since_epoch().count();
  controller_.clients().Change({metadata::UpdateLink(link, marking)},
                               Guard([this](const Status&) { in_round_ = false; }));
}

int64_t Supervisor::lag_ms() const {
  if (ended_) return 0;
  if (!applied_as_of_) return -1;
  return std::chrono::ceil<std::chrono::milliseconds>(controller_.context().executor.Now() - *applied_as_of_).count();
}

RoundReport Supervisor::Report() const { return {lag_ms(), planner_.offsets().MovedGroups(), stuck_topics_}; }

std::optional<metadata::Link> Supervisor::CurrentLink() const {
  const metadata::ConfigMap* const values = controller_.metadata().image()->clients().links.Find(name_);
  if (values == nullptr || !controller_.metadata().leads()) return std::nullopt;
  return metadata::LinkOf(name_, *values);
}

void Supervisor::AdvancePhases(const Reports& reports) {
  std::vector<metadata::Command> commands;
  if (const auto current = CurrentLink()) commands = PlanPhases(*current, *controller_.metadata().image(), reports);
  GatherAll<std::optional<Error>>(
      commands.size(), Guard([this](const model::Errors&) { advancing_ = false; }), [&](size_t i, auto slot) {
        controller_.metadata().Propose(commands[i], kChangeTimeout, ToError<metadata::Effect>(std::move(slot)));
      });
}

void Supervisor::OnCatalog(const Catalog& catalog, const Reports& reports) {
  const auto current = CurrentLink();
  if (!current || !current->copies()) return EndRound({});
  const controller::Context& context = controller_.context();
  Plan plan = planner_.OnCatalog({*current, *context.state().image, catalog, reports, DefaultsOf(context),
                                  context.executor.Now(), group_configs_, context.settings.static_configs});
  stuck_topics_ = plan.stuck;
  hurries_ = !plan.arriving.empty() || !plan.partitions.empty();
  // During a forced recovery, a new partition would be founded on nodes that never come back.
  if (2 * context.AliveNodes().size() <= context.state().image->broker_count() &&
      plan.topics.size() + plan.partitions.size() > 0) {
    plan.topics.clear();
    plan.partitions.clear();
    plan.remarks.problems.emplace_back("new partitions wait until more than half of the nodes are up");
  }
  CarryOut(plan);
}

void Supervisor::CarryOut(const Plan& plan) {
  using Lines = std::vector<std::string>;
  const auto parts = std::make_shared<Gather<Lines>>(
      4, Guard([this, remarks = plan.remarks, whole = plan.whole](const std::vector<Lines>& failures) mutable {
        for (const Lines& lines : failures) remarks.problems.insert(remarks.problems.end(), lines.begin(), lines.end());
        EndRound(std::move(remarks), whole);
      }));
  CreateTopics(controller_, plan, false, parts->Slot(0));
  GatherAll<std::string>(plan.partitions.size(), parts->Slot(1), [&](size_t i, Callback<std::string> slot) {
    controller_.topics().CreatePartitions(
        {plan.partitions[i]}, false, kChangeTimeout,
        [name = plan.partitions[i].topic, slot = std::move(slot)](const model::Errors& errors) mutable {
          slot(FailureLine("topic '" + name + "'", errors.front()));
        });
  });
  GatherAll<std::string>(plan.commands.size(), parts->Slot(2), [&](size_t i, Callback<std::string> slot) {
    controller_.metadata().Propose(plan.commands[i], kChangeTimeout,
                                   [slot = std::move(slot)](const Result<metadata::Effect>& effect) mutable {
                                     slot(FailureLine("the metadata", ErrorOf(effect)));
                                   });
  });
  GatherAll<std::string>(plan.offsets.size(), parts->Slot(3), [&](size_t i, Callback<std::string> slot) {
    const CopyRequest request{plan.offsets[i]};
    exchange_.CopyOffsets(request,
                          Guard([this, request, slot = std::move(slot)](const Result<CopyResponse>& reply) mutable {
                            if (reply.ok()) planner_.offsets().OnCopied(request, *reply);
                            slot(FailureLine("group '" + request.group + "'", ErrorOf(reply)));
                          }));
  });
}

void Supervisor::EndRound(Remarks remarks, bool whole) {
  const std::vector<std::string> of_groups = planner_.offsets().Notes();
  remarks.notes.insert(remarks.notes.begin(), of_groups.begin(), of_groups.end());
  in_round_ = false;
  round_ended_ = controller_.context().executor.Now();
  remarks_ = Abridged(std::move(remarks), kRemarksKept);
  hurries_ &= remarks_.problems.empty();
  if (!remarks_.problems.empty()) return;
  sound_at_ = *round_ended_;
  if (whole) applied_as_of_ = round_began_;
}

}  // namespace chronik::link
