// SPDX-License-Identifier: Apache-2.0
#include "kernel/linking/link_service.h"

#include <chrono>
#include <optional>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/health/conditions.h"
#include "kernel/partition/linked_log.h"

namespace chronik::linking {
namespace {

constexpr std::chrono::milliseconds kLinkTick{200};
constexpr std::chrono::seconds kOperationTimeout{10};
constexpr std::chrono::minutes kRoundTimeMax{1};
constexpr size_t kSurveyRemarks = 1000;

}  // namespace

LinkService::LinkService(controller::Controller& controller, Coordinators coordinators)
    : controller_(controller),
      context_(controller.context()),
      exchange_(context_, std::move(coordinators), [this] { return OwnReports(); }),
      timer_(context_.executor) {
  context_.on_image.emplace_back([this](const metadata::MetadataImage& image) {
    outdated_ = true;
    if (image.clients().links.size() > 0 && !timer_.pending()) timer_.Start(Duration(0), [this] { Tick(); });
  });
}

void LinkService::Stop() {
  timer_.Cancel();
  links_.clear();
  for (std::unique_ptr<link::Session>& session : surveys_) session.reset();
}

void LinkService::FollowImage() {
  const metadata::MetadataImage& image = *context_.state().image;
  std::erase_if(links_, [&](const auto& one) { return image.clients().links.Find(one.first) == nullptr; });
  image.clients().links.ForEach([&](const std::string& name, const metadata::ConfigMap& values) {
    const metadata::Link link = metadata::LinkOf(name, values);
    Running& running = links_[name];
    running.link.state = link.state;
    running.link.bytes_per_second = link.bytes_per_second;
    if (running.link != link)
      running = {link, {}, std::make_shared<Copier>(context_), nullptr, std::move(running.gauges)};
    running.topics = link::TopicsOf(image, name);
    if (!running.gauges && context_.environment.metrics != nullptr)
      running.gauges = std::make_unique<LinkGauges>(*context_.environment.metrics, name);
  });
}

void LinkService::Tick() {
  if (std::exchange(outdated_, false)) FollowImage();
  if (!links_.empty()) timer_.Start(kLinkTick, [this] { Tick(); });
  for (auto& [name, running] : links_) {
    running.copier->Tick(running.link, running.topics, context_.environment.link_bytes / links_.size());
    if (controller_.metadata().leads()) {
      if (!running.supervisor) running.supervisor = std::make_shared<Supervisor>(controller_, exchange_);
      running.supervisor->Tick(running.link, running.topics);
    } else {
      running.supervisor.reset();
    }
    if (!running.gauges) continue;
    link::Reports reports;
    running.copier->Report(reports);
    running.gauges->Set(reports, Stuck(running).size());
  }
}

// The link may be long gone when a forced recovery loses a seal.
void LinkService::OnReady(GroupId group) {
  const partition::ShardState& shard = context_.shards.of(group);
  if (shard.Find(group) == nullptr || !partition::HasOnlyCopies(shard.Find(group)->context())) return;
  shard.executor.Post([&shard, group] {
    if (partition::Partition* const local = shard.Find(group))
      partition::SealIfDue(local->context(), [](const Status&) {});
  });
}

// --- reports

std::vector<std::string> LinkService::Stuck(const Running& running) const {
  std::vector<std::string> lines = running.copier->Stuck();
  if (!running.supervisor) return lines;
  const Duration failing = context_.executor.Now() - running.supervisor->sound_at();
  const std::vector<std::string>& problems = running.supervisor->remarks().problems;
  if (failing >= kStuckAfter) lines.insert(lines.end(), problems.begin(), problems.end());
  if (failing >= kRoundTimeMax && problems.empty())
    lines.emplace_back("its topics and groups have not been read for a minute");
  return lines;
}

std::vector<model::Finding> LinkService::Findings() const {
  std::vector<model::Finding> findings;
  for (const auto& [name, running] : links_) {
    if (const auto lines = Stuck(running); !lines.empty())
      findings.push_back(health::Found("link_stuck", "link '" + name + "': " + lines.front()));
    if (running.supervisor && running.link.state == metadata::LinkState::kPaused)
      findings.push_back(health::Found("link_paused", "link '" + name + "' is paused"));
  }
  return findings;
}

link::Reports LinkService::OwnReports() const {
  link::Reports reports;
  for (const auto& [name, running] : links_) {
    running.copier->Report(reports);
    if (running.supervisor) reports.remarks[name] = running.supervisor->remarks();
  }
  return reports;
}

// --- operators

void LinkService::Describe(Callback<Result<link::Overview>> done) {
  context_.executor.Post([this, done = std::move(done)]() mutable {
    if (!context_.serving()) return done(controller::ShuttingDown());
    exchange_.GatherReports([this, done = std::move(done)](link::Reports reports) mutable {
      done(link::Overview{context_.state().image, std::move(reports)});
    });
  });
}

void LinkService::WithCurrentImage(Callback<Status> work) {
  context_.executor.Post([this, work = std::move(work)]() mutable {
    context_.serving() ? controller_.metadata().CatchUp(std::move(work)) : work(controller::ShuttingDown());
  });
}

void LinkService::Operate(link::Operation operation, Callback<Status> done) {
  WithCurrentImage([this, operation = std::move(operation), done = std::move(done)](const Status& current) mutable {
    const auto commands = link::PlanOperation(operation, *context_.state().image);
    if (!current.ok() || !commands.ok()) return done(current.ok() ? commands.error() : current);
    auto finish = [done = std::move(done)](const model::Errors& errors) mutable {
      for (const std::optional<Error>& error : errors) {
        if (error) return done(*error);
      }
      done({});
    };
    GatherAll<std::optional<Error>>(commands->size(), std::move(finish), [&](size_t i, auto slot) {
      controller_.metadata().Propose((*commands)[i], kOperationTimeout, ToError<metadata::Effect>(std::move(slot)));
    });
  });
}

void LinkService::Create(metadata::Link link, bool only_check, Callback<Result<link::Survey>> done) {
  auto create = [this, link, only_check, done = std::move(done)](const Result<link::Survey>& survey) mutable {
    if (!survey.ok() || only_check || !survey->remarks.problems.empty()) return done(survey);
    link.source_cluster = survey->source_cluster;
    controller_.clients().Change({metadata::CreateLink(link)},
                                 [survey, done = std::move(done)](const Status& created) mutable {
                                   created.ok() ? done(survey) : done(created.error());
                                 });
  };
  WithCurrentImage([this, link = std::move(link), create = std::move(create)](Status usable) mutable {
    if (usable.ok())
      usable = context_.serving() ? link::CheckNewLink(link, *context_.state().image) : controller::ShuttingDown();
    if (usable.ok() && surveys_.size() >= link::kLinksMax)
      usable = Error{ErrorCode::kOverloaded, "too many sources are being checked"};
    if (!usable.ok()) return create(usable.error());
    const auto session = surveys_.insert(surveys_.end(), context_.environment.open_source(link));
    (*session)->Describe(
        [this, session, link, create = std::move(create)](const Result<link::Catalog>& catalog) mutable {
          surveys_.erase(session);
          if (catalog.ok()) return Survey(link, *catalog, std::move(create));
          create(link::Survey{"", {}, {}, Abridged({{catalog.error().message}, {}}, 1)});
        });
  });
}

void LinkService::Survey(const metadata::Link& link, const link::Catalog& catalog,
                         Callback<Result<link::Survey>> done) {
  const metadata::MetadataImage& image = *context_.state().image;
  const link::Plan plan = link::Planner().OnCatalog(link, image, catalog, {}, context_.executor.Now());
  link::Survey survey{catalog.cluster_id, {}, {}, plan.remarks};
  for (const model::NewTopic& topic : plan.topics) survey.topics.push_back(topic.name);
  for (const auto& [group, offsets] : catalog.groups) survey.groups.push_back(group);
  for (const metadata::TopicPtr& topic : link::TopicsOf(image, link.name)) {
    if (catalog.topics.contains(topic->name))
      survey.remarks.problems.push_back("topic '" + topic->name +
                                        "' is left from an earlier link; delete or exclude it");
  }
  if (catalog.topics.empty())
    survey.remarks.notes.emplace_back("no topic matches yet, or the source hides them from this user");
  if (catalog.cluster_id == image.cluster_id()) survey.remarks = {{"the source is this cluster itself"}, {}};
  CreateTopics(controller_, plan, true,
               [survey, done = std::move(done)](const std::vector<std::string>& failures) mutable {
                 survey.remarks.problems.insert(survey.remarks.problems.end(), failures.begin(), failures.end());
                 survey.remarks = Abridged(survey.remarks, kSurveyRemarks);
                 done(survey);
               });
}

}  // namespace chronik::linking
