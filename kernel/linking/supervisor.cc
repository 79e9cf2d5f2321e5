// SPDX-License-Identifier: Apache-2.0
#include "kernel/linking/supervisor.h"

#include <chrono>
#include <set>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/printable.h"

namespace chronik::linking {
namespace {

constexpr std::chrono::seconds kRoundInterval{3};
constexpr std::chrono::milliseconds kDrainingInterval{500};
constexpr std::chrono::seconds kChangeTimeout{10};
constexpr size_t kRemarksKept = 20;

std::string FailureLine(const std::string& subject, const std::optional<Error>& error) {
  return error ? subject + ": " + error->message : "";
}

}  // namespace

link::Remarks Abridged(link::Remarks remarks, size_t lines_max) {
  for (std::vector<std::string>* const lines : {&remarks.problems, &remarks.notes}) {
    std::erase(*lines, "");
    if (const size_t count = lines->size(); count > lines_max) {
      lines->resize(lines_max);
      lines->push_back("and " + std::to_string(count - lines_max) + " more");
    }
    for (std::string& line : *lines) line = Printable(line);
  }
  return remarks;
}

void CreateTopics(controller::Controller& controller, const link::Plan& plan, bool validate_only,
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
    exchange_.GatherReports(Guard([this](const link::Reports& reports) { AdvancePhases(reports); }));

  const Instant now = controller_.context().executor.Now();
  if (!link.copies()) {
    session_.reset();
    remarks_ = {};
    sound_at_ = now;
    return;
  }
  if (in_round_ ||
      (round_ended_ && now - *round_ended_ < (phases.contains(kDraining) ? kDrainingInterval : kRoundInterval)))
    return;
  in_round_ = true;
  if (!session_) session_ = controller_.context().environment.open_source(link);
  session_->Describe(Guard([this](Result<link::Catalog> catalog) {
    if (!catalog.ok()) return EndRound({{catalog.error().message}, {}});
    exchange_.GatherReports(
        Guard([this, catalog = *std::move(catalog)](const link::Reports& reports) { OnCatalog(catalog, reports); }));
  }));
}

std::optional<metadata::Link> Supervisor::CurrentLink() const {
  const metadata::ConfigMap* const values = controller_.metadata().image()->clients().links.Find(name_);
  if (values == nullptr || !controller_.metadata().leads()) return std::nullopt;
  return metadata::LinkOf(name_, *values);
}

void Supervisor::AdvancePhases(const link::Reports& reports) {
  std::vector<metadata::Command> commands;
  if (const auto current = CurrentLink())
    commands = link::PlanPhases(*current, *controller_.metadata().image(), reports);
  GatherAll<std::optional<Error>>(
      commands.size(), Guard([this](const model::Errors&) { advancing_ = false; }), [&](size_t i, auto slot) {
        controller_.metadata().Propose(commands[i], kChangeTimeout, ToError<metadata::Effect>(std::move(slot)));
      });
}

void Supervisor::OnCatalog(const link::Catalog& catalog, const link::Reports& reports) {
  const auto current = CurrentLink();
  if (!current || !current->copies()) return EndRound({});
  const controller::Context& context = controller_.context();
  link::Plan plan = planner_.OnCatalog(*current, *context.state().image, catalog, reports, context.executor.Now());
  // During a forced recovery, a new partition would be founded on nodes that never come back.
  if (2 * context.AliveNodes().size() <= context.state().image->broker_count() &&
      plan.topics.size() + plan.partitions.size() > 0) {
    plan.topics.clear();
    plan.partitions.clear();
    plan.remarks.problems.emplace_back("new partitions wait until more than half of the nodes are up");
  }
  CarryOut(plan);
}

void Supervisor::CarryOut(const link::Plan& plan) {
  using Lines = std::vector<std::string>;
  const auto parts = std::make_shared<Gather<Lines>>(
      4, Guard([this, remarks = plan.remarks](const std::vector<Lines>& failures) mutable {
        for (const Lines& lines : failures) remarks.problems.insert(remarks.problems.end(), lines.begin(), lines.end());
        EndRound(std::move(remarks));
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
  auto next = plan.offsets.begin();
  GatherAll<std::string>(plan.offsets.size(), parts->Slot(3), [&](size_t, Callback<std::string> slot) {
    const OffsetsRequest request{next->first, next->second};
    ++next;
    exchange_.CommitOffsets(request, Guard([this, request, slot = std::move(slot)](const Status& status) mutable {
                              if (status.ok()) planner_.OnCommitted(request.group, request.offsets);
                              slot(FailureLine("group '" + request.group + "'", ErrorOf(status)));
                            }));
  });
}

void Supervisor::EndRound(link::Remarks remarks) {
  in_round_ = false;
  round_ended_ = controller_.context().executor.Now();
  remarks_ = Abridged(std::move(remarks), kRemarksKept);
  if (remarks_.problems.empty()) sound_at_ = *round_ended_;
}

}  // namespace chronik::linking
