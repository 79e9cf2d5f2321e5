// SPDX-License-Identifier: Apache-2.0
#include "features/validators/validator_service.h"

#include <algorithm>
#include <format>
#include <utility>

#include "kernel/base/event.h"
#include "kernel/base/invariant.h"
#include "kernel/base/joined.h"
#include "kernel/base/size_text.h"
#include "kernel/controller/main/controller.h"
#include "kernel/metadata/config_value.h"

namespace chronik::validators {
namespace {

using Verdict = partition::WriteRule::Verdict;
using Write = partition::WriteRule::Write;

// A validator runs on the shard, which also sends Raft's heartbeats. A higher max.message.bytes raises this.
constexpr size_t kValidatedBytesMax = 8 << 20;

}  // namespace

// It points into the topic's configs.
struct ValidatorService::Choice {
  bool only_warns() const { return mode == "warn"; }
  bool passes_unchecked() const { return mode == "warn" || mode == "lenient"; }

  std::string_view name;
  std::string_view argument;
  std::string_view mode;
};

ValidatorService::ValidatorService(broker::BrokerNode& node, const std::map<std::string, Validator*>& validators)
    : context_(node.controller().context()),
      hints_(context_, validators),
      counters_(context_.environment.metrics),
      patience_(context_.shards.size()) {
  for (const auto& [name, validator] : validators) instances_[name].validator = validator;
  context_.topic_rules.Add(*this);
}

Verdict ValidatorService::Check(const Write& write) {
  const partition::PartitionContext& partition = write.partition;
  CHRONIK_CHECK_THREAD(partition.executor);
  const size_t shard = context_.shards.of(partition.ref.group).id.value;
  const metadata::TopicPtr topic = context_.states[shard].image->FindTopic(partition.ref.topic);
  const Choice choice = topic ? ChoiceOf(topic->configs) : Choice();
  // A shard gets a new image and its partitions' new settings in separate tasks.
  if (choice.name.empty())
    return write.waited < Patience::kWait ? Verdict{.wait = true} : Undecided(write, choice, "the topic is changing");
  const auto found = instances_.find(choice.name);
  if (found == instances_.end()) return Undecided(write, choice, "this node lacks the validator");
  Instance& instance = found->second;

  const size_t bytes_max = std::max(kValidatedBytesMax, static_cast<size_t>(partition.settings.max_message_bytes));
  if (write.records == nullptr || write.records->bytes_left() > bytes_max) {
    return Uncheckable(write, choice, instance,
                       {ErrorCode::kRecordTooLarge, "a decompressed batch may have " + SizeText(bytes_max)});
  }
  Judgement judgement = instance.validator->Judge(topic->name, choice.argument, *write.records);
  if (!judgement.hints.empty()) hints_.Share(found->first, std::move(judgement.hints));
  if (judgement.undecided) {
    // A validator that works will decide soon, as about an id that its registry does not know. So the producer retries.
    const bool decides_soon = choice.mode == "lenient" && instance.validator->Trouble().empty();
    const Choice applied = decides_soon ? Choice{choice.name, choice.argument, "reject"} : choice;
    const bool lost_if_refused = write.acks == model::Acks::kNone && !applied.passes_unchecked();
    if (patience_[shard].Waits(topic->id, write.waited, lost_if_refused, partition.executor.Now()))
      return {.wait = true};
    ++instance.unchecked;
    return Undecided(write, applied, *judgement.undecided);
  }
  if (!judgement.bad_records.empty()) {
    ++instance.invalid;
    return Invalid(write, choice, std::move(judgement.bad_records));
  }
  if (judgement.uncheckable)
    return Uncheckable(write, choice, instance, {ErrorCode::kPolicyViolation, *judgement.uncheckable});
  ++instance.valid;
  return {};
}

ValidatorService::Choice ValidatorService::ChoiceOf(const metadata::ConfigMap& configs) {
  Choice choice;
  for (auto at = configs.lower_bound(metadata::kValidatorConfig); at != configs.end(); ++at) {
    const std::string_view value = metadata::TrimConfigValue(at->second);
    if (at->first == metadata::kValidatorConfig) choice.name = value;
    if (at->first == "validator.argument") choice.argument = value;
    if (at->first == "validator.mode") choice.mode = value;
  }
  return choice;
}

// The event has neither port nor index, so that the repetitions of one mistake take one entry.
Verdict ValidatorService::Object(const Write& write, const Choice& choice, const char* event, bool passes,
                                 const Error& why) {
  const model::Sender& sender = write.sender;
  RecordEvent({{"record", event},
               write.partition.topic,
               std::format("client '{}', {} at {}: {}", sender.client_id, sender.principal,
                           sender.peer.substr(0, sender.peer.rfind(':')), why.message)});
  counters_.Count(write.partition.topic, event);
  if (passes) return {};
  return {.refusal = Error{why.code, std::format("validator '{}': {}", choice.name, why.message)}};
}

Verdict ValidatorService::Invalid(const Write& write, const Choice& choice,
                                  std::vector<records::BadRecord> bad_records) {
  CHRONIK_CHECK(!bad_records.empty()) << "a batch is invalid without a bad record";
  const bool passes = choice.only_warns();
  Verdict verdict = Object(write, choice, passes ? "warned" : "refused", passes,
                           {ErrorCode::kInvalidRecord, bad_records.front().why});
  if (!verdict.refusal) return verdict;
  verdict.refusal->message += std::format(" (record {} of its batch)", bad_records.front().index);
  verdict.bad_records = std::move(bad_records);
  return verdict;
}

// All clients retry after NOT_ENOUGH_REPLICAS, and know that nothing was written. With acks=0 a refusal loses the
// batch, a risk that its producer has accepted. The topic's consumers have not accepted a wrong record.
Verdict ValidatorService::Undecided(const Write& write, const Choice& choice, const std::string& why) {
  const bool passes = choice.passes_unchecked();
  const char* const refused = write.acks != model::Acks::kNone ? "postponed" : "dropped";
  return Object(write, choice, passes ? "unchecked" : refused, passes, {ErrorCode::kNotEnoughReplicas, why});
}

// The error is not retriable: each retry would cost the shard the same time, and hold up the producer's other records.
Verdict ValidatorService::Uncheckable(const Write& write, const Choice& choice, Instance& instance, const Error& why) {
  ++instance.unchecked;
  {
    const std::scoped_lock lock(instance.mutex);
    instance.uncheckable.Add(write.partition.topic, why.message, write.partition.executor.Now());
  }
  const bool passes = choice.passes_unchecked();
  return Object(write, choice, passes ? "unchecked" : "uncheckable", passes, why);
}

Status ValidatorService::Check(const controller::TopicChange& change) {
  if (change.after == nullptr || change.principal.empty()) return {};
  const Choice after = ChoiceOf(change.after->configs);
  const Choice before = change.before != nullptr ? ChoiceOf(change.before->configs) : Choice();
  if (after.name.empty() || (after.name == before.name && after.argument == before.argument)) return {};
  if (context_.stopping()) return controller::ShuttingDown();
  const auto found = instances_.find(after.name);
  if (found == instances_.end()) {
    const std::string names = Joined(std::views::keys(instances_));
    return Error{ErrorCode::kInvalidConfig,
                 std::format("there is no validator '{}'; the [[validators]] of node {} are: {}", after.name,
                             context_.self().value, names.empty() ? "none" : names)};
  }
  const Status valid = found->second.validator->CheckArgument(after.argument);
  if (valid.ok()) return {};
  return Error{ErrorCode::kInvalidConfig,
               std::format("invalid value '{}' for validator.argument: {}", after.argument, valid.error().message)};
}

const ValidatorService::Users& ValidatorService::TopicsByValidator() const {
  const metadata::MetadataImage& image = *context_.state().image;
  if (std::exchange(users_version_, image.version()) == image.version()) return users_;
  users_.clear();
  image.ForEachTopic([this](const metadata::TopicPtr& topic) {
    if (const Choice choice = ChoiceOf(topic->configs); !choice.name.empty())
      users_[std::string(choice.name)].push_back(topic->name);
  });
  return users_;
}

std::string ValidatorService::TroubleOf(const Instance& instance) const {
  if (context_.stopping()) return "";
  const std::string of_plugin = instance.validator->Trouble();
  const std::scoped_lock lock(instance.mutex);
  const std::string of_topics = instance.uncheckable.Describe(context_.executor.Now());
  return of_plugin + (of_plugin.empty() || of_topics.empty() ? "" : "; ") + of_topics;
}

std::vector<model::Finding> ValidatorService::Findings() const {
  std::vector<model::Finding> findings;
  for (const auto& [name, instance] : instances_) {
    if (const std::string trouble = TroubleOf(instance); !trouble.empty())
      findings.push_back({kValidatorTrouble.kind, std::format("validator '{}': {}", name, trouble)});
  }
  for (const auto& [name, topics] : TopicsByValidator()) {
    if (!instances_.contains(name))
      findings.push_back(
          {kValidatorTrouble.kind, std::format("it lacks the validator '{}' of topic '{}'", name, topics.front())});
  }
  return findings;
}

}  // namespace chronik::validators
