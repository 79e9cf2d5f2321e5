// SPDX-License-Identifier: Apache-2.0
#include "features/links/link_service.h"

#include <algorithm>
#include <chrono>
#include <format>
#include <optional>
#include <utility>

#include "kernel/base/gather.h"
#include "kernel/base/printable.h"
#include "kernel/partition/linked_log.h"

namespace chronik::link {
namespace {

constexpr std::chrono::milliseconds kLinkTick{200};
constexpr std::chrono::seconds kOperationTimeout{10};
constexpr std::chrono::minutes kRoundTimeMax{1};
constexpr int kStoreAttempts = 2;
constexpr size_t kSurveyRemarks = 1000;
constexpr size_t kFirstClaimsMax = 1000;  // keeps the command small

bool HaveSameSource(const metadata::Link& a, const metadata::Link& b) {
  return a.source == b.source && a.credentials_file == b.credentials_file && a.source_cluster == b.source_cluster;
}

}  // namespace

LinkService::LinkService(broker::BrokerNode& node, OpenSession open_source, uint64_t bytes_max,
                         const GroupConfigTable& group_configs)
    : controller_(node.controller()),
      context_(controller_.context()),
      open_source_(std::move(open_source)),
      bytes_max_(bytes_max),
      group_configs_(group_configs),
      exchange_(context_, node.on(ShardId(0)).groups, [this] { return OwnReports(); }),
      timer_(context_.executor) {}

void LinkService::OnImage(const metadata::MetadataImage& image, const metadata::Effect* /*effect*/) {
  outdated_ = true;
  if (image.clients().links.size() > 0 && !timer_.pending()) timer_.Start(Duration(0), [this] { Tick(); });
}

void LinkService::Stop() {
  timer_.Cancel();
  links_.clear();
  for (std::unique_ptr<Session>& session : surveys_) session.reset();
}

void LinkService::FollowImage() {
  const metadata::MetadataImage& image = *context_.state().image;
  std::erase_if(links_, [&](const auto& one) { return image.clients().links.Find(one.first) == nullptr; });
  image.clients().links.ForEach([&](const std::string& name, const metadata::ConfigMap& values) {
    const metadata::Link link = metadata::LinkOf(name, values);
    Running& running = links_[name];
    if (!HaveSameSource(running.link, link)) {
      running.copier = std::make_shared<Copier>(context_, open_source_);
      running.trimmer = std::make_shared<SeedTrimmer>(context_, exchange_);
    }
    running.link.state = link.state;
    running.link.bytes_per_second = link.bytes_per_second;
    running.link.releases = link.releases;
    if (std::exchange(running.link, link) != link) running.supervisor.reset();
    running.topics = TopicsOf(image, name);
    running.left_behind = LeftBehindBy(image, name);
    running.seeds = SeedsOf(running.topics, running.left_behind);
    if (!running.gauges && context_.environment.metrics != nullptr)
      running.gauges = std::make_unique<LinkGauges>(*context_.environment.metrics, name);
  });
}

void LinkService::Tick() {
  if (std::exchange(outdated_, false)) FollowImage();
  if (!links_.empty()) timer_.Start(kLinkTick, [this] { Tick(); });
  for (auto& [name, running] : links_) {
    running.trimmer->Tick(running.left_behind, running.seeds);
    running.copier->Tick(running.link, running.topics, running.seeds, bytes_max_ / links_.size());
    if (controller_.metadata().leads()) {
      if (!running.supervisor)
        running.supervisor = std::make_shared<Supervisor>(controller_, exchange_, open_source_, group_configs_);
      running.supervisor->Tick(running.link, running.topics);
    } else {
      running.supervisor.reset();
    }
    if (!running.gauges) continue;
    Reports reports;
    running.copier->Report(reports);
    running.gauges->Set(reports, running.supervisor ? running.supervisor->lag_ms() : 0, Stuck(running).size());
  }
}

// The link may be long gone when a forced recovery loses a seal.
void LinkService::OnReady(GroupId group) {
  const partition::ShardState& shard = context_.shards.of(group);
  if (shard.Find(group) == nullptr || !partition::HasOnlyCopies(shard.Find(group)->context())) return;
  shard.executor.Post([&shard, group] {
    if (partition::Partition* const local = shard.Find(group)) partition::ReplaceLostSeal(local->context());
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
      findings.push_back({kLinkStuck.kind, std::format("link '{}': {}", name, lines.front())});
    if (running.supervisor && running.link.state == metadata::LinkState::kPaused)
      findings.push_back({kLinkPaused.kind, "link '" + name + "' is paused"});
    Reports reports;
    running.copier->Report(reports);
    const auto keeping =
        std::ranges::count_if(reports.copies, [](const auto& copy) { return copy.second.kept_before >= Offset(0); });
    if (keeping > 0)
      findings.push_back(
          {kLinkKeepsRecords.kind, std::format("link '{}' keeps old records in {} partitions", name, keeping)});
    int64_t missed = 0;
    for (const auto& [group, copy] : reports.copies) missed += copy.missed;
    if (missed > 0)
      findings.push_back(
          {kLinkMissedRecords.kind,
           std::format("link '{}' has missed {} offsets, which the source deleted before their copy", name, missed)});
  }
  return findings;
}

Reports LinkService::OwnReports() const {
  Reports reports;
  for (const auto& [name, running] : links_) {
    running.copier->Report(reports);
    running.trimmer->Report(reports);
    if (!running.supervisor) continue;
    reports.remarks[name] = running.supervisor->remarks();
    reports.rounds[name] = running.supervisor->Report();
  }
  return reports;
}

// --- operators

void LinkService::Describe(Callback<Result<Overview>> done) {
  context_.executor.Post([this, done = std::move(done)]() mutable {
    if (!context_.serving()) return done(controller::ShuttingDown());
    exchange_.GatherReports([this, done = std::move(done)](Reports reports) mutable {
      done(Overview{context_.state().image, std::move(reports)});
    });
  });
}

void LinkService::WithCurrentImage(Callback<Status> work) {
  context_.executor.Post([this, work = std::move(work)]() mutable {
    context_.serving() ? controller_.metadata().CatchUp(std::move(work)) : work(controller::ShuttingDown());
  });
}

void LinkService::Operate(Operation operation, Callback<Status> done) {
  WithCurrentImage([this, operation = std::move(operation), done = std::move(done)](const Status& current) mutable {
    const auto commands = PlanOperation(operation, *context_.state().image);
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

// Whether a local administrator has already sent these credentials to this address.
bool LinkService::IsVouchedFor(const metadata::Link& link) const {
  return std::ranges::any_of(links_, [&link](const auto& running) {
    const metadata::Link& other = running.second.link;
    return !other.untrusted_address && other.source == link.source && other.credentials_file == link.credentials_file;
  });
}

void LinkService::ReadSource(const metadata::Link& link, Reading reading, Callback<Result<Catalog>> done) {
  if (surveys_.size() >= kLinksMax) return done(Error{ErrorCode::kOverloaded, "too many sources are being checked"});
  const auto session = surveys_.insert(surveys_.end(), open_source_(link));
  (**session.*reading)([this, session, done = std::move(done)](Result<Catalog> catalog) mutable {
    surveys_.erase(session);
    done(std::move(catalog));
  });
}

// Problems that only the check finds become notes: the link can copy the other topics, and a right may be granted
// later.
void LinkService::ReadSourceOfNewLink(const metadata::Link& link, Callback<Result<Catalog>> done) {
  ReadSource(link, &Session::Check, [this, link, done = std::move(done)](Result<Catalog> checked) mutable {
    if (!checked.ok() || checked->problems.empty()) return done(std::move(checked));
    ReadSource(link, &Session::Describe,
               [problems = std::move(checked->problems), done = std::move(done)](Result<Catalog> catalog) mutable {
                 if (catalog.ok()) catalog->notes.insert(catalog->notes.begin(), problems.begin(), problems.end());
                 done(std::move(catalog));
               });
  });
}

void LinkService::Create(metadata::Link link, bool only_check, Callback<Result<Survey>> done) {
  WithCurrentImage([this, link = std::move(link), only_check, done = std::move(done)](Status usable) mutable {
    if (usable.ok())
      usable = context_.serving() ? CheckNewLink(link, *context_.state().image) : controller::ShuttingDown();
    if (!usable.ok()) return done(usable.error());
    link.marks_since = 0;
    link.untrusted_address &= !IsVouchedFor(link);
    auto create = [this, link, only_check, done = std::move(done)](const Result<Survey>& survey) mutable {
      if (!survey.ok() || only_check || !survey->remarks.problems.empty()) return done(survey);
      link.source_cluster = survey->source_cluster;
      Store(link, *survey, kStoreAttempts, [survey, done = std::move(done)](const Status& stored) mutable {
        stored.ok() ? done(survey) : done(stored.error());
      });
    };
    auto examine = [this, link, create = std::move(create)](const Result<Catalog>& catalog) mutable {
      if (catalog.ok()) return Examine(link, *catalog, std::move(create));
      if (catalog.error().code == ErrorCode::kOverloaded) return create(catalog.error());
      create(Survey{"", {}, {}, Abridged({{catalog.error().message}, {}}, 1)});
    };
    only_check ? ReadSource(link, &Session::Check, std::move(examine)) : ReadSourceOfNewLink(link, std::move(examine));
  });
}

// The names are claimed with the link, so that no client can create them before its first round.
void LinkService::Store(const metadata::Link& link, const Survey& survey, int attempts, Callback<Status> done) {
  std::vector<metadata::ClientCommand> commands{metadata::CreateLink(link)};
  metadata::ChangeClaims claims{link.name};
  for (const std::string& topic : survey.topics) {
    if (claims.topics.size() < kFirstClaimsMax) claims.topics[topic] = metadata::Owner::kLink;
  }
  commands.emplace_back(std::move(claims));
  controller_.clients().Change(std::move(commands), [=, this, done = std::move(done)](const Status& stored) mutable {
    if (stored.ok() || stored.error().code != ErrorCode::kTimedOut) return done(stored);
    // The outcome is unknown, as after an election, and the new leader's metadata tells it.
    WithCurrentImage([=, this, done = std::move(done)](const Status& current) mutable {
      const metadata::ConfigMap* const values = context_.state().image->clients().links.Find(link.name);
      if (values != nullptr && metadata::LinkOf(link.name, *values) == link) return done({});
      current.ok() && attempts > 1 ? Store(link, survey, attempts - 1, std::move(done)) : done(stored);
    });
  });
}

void LinkService::Update(std::string name, std::function<void(metadata::Link&)> edit, Callback<Status> done) {
  WithCurrentImage(
      [this, name = std::move(name), edit = std::move(edit), done = std::move(done)](const Status& current) mutable {
        if (!current.ok() || !context_.serving()) return done(current.ok() ? controller::ShuttingDown() : current);
        const Result<metadata::Link> before = LinkToUpdate(name, *context_.state().image);
        if (!before.ok()) return done(before.error());
        metadata::Link after = *before;
        edit(after);
        after.untrusted_address &= !IsVouchedFor(after);
        if (HaveSameSource(*before, after)) after.untrusted_address = before->untrusted_address;
        if (const Status valid = CheckLinkSettings(after); !valid.ok()) return done(valid);
        const metadata::ChangeLink change = metadata::UpdateLink(*before, after);
        if (HaveSameSource(*before, after)) return controller_.clients().Change({change}, std::move(done));
        ReadSource(after, &Session::Describe,
                   [this, change, done = std::move(done)](const Result<Catalog>& catalog) mutable {
                     if (!catalog.ok())
                       return done(Error{ErrorCode::kPolicyViolation, Printable(catalog.error().message)});
                     controller_.clients().Change({change}, std::move(done));
                   });
      });
}

void LinkService::Examine(const metadata::Link& link, const Catalog& catalog, Callback<Result<Survey>> done) {
  const metadata::MetadataImage& image = *context_.state().image;
  const Plan plan = Planner().OnCatalog({link, image, catalog, {}, DefaultsOf(context_)});
  Survey survey{catalog.cluster_id, {plan.arriving.begin(), plan.arriving.end()}, {}, plan.remarks};
  for (const auto& [group, offsets] : catalog.groups) survey.groups.push_back(group);
  for (const metadata::TopicPtr& topic : TopicsOf(image, link.name)) {
    if (catalog.topics.contains(topic->name) && !plan.arriving.contains(topic->name))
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

}  // namespace chronik::link
