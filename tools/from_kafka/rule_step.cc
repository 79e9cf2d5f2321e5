// SPDX-License-Identifier: Apache-2.0
// Applies the table of rules, and reports the settings that no step has taken.
#include <algorithm>
#include <limits>

#include "kernel/base/shell_word.h"
#include "kernel/config/text.h"
#include "tools/from_kafka/draft.h"
#include "tools/from_kafka/rules.h"

namespace chronik::from_kafka {
namespace {

// The factor from Kafka's unit to that of chronik's key: nanoseconds for a duration, otherwise milliseconds.
int64_t Factor(RuleKind kind, const config::OptionSpec& spec) {
  const int64_t millisecond = spec.type == config::OptionType::kDuration ? 1'000'000 : 1;
  switch (kind) {
    case RuleKind::kMilliseconds: return millisecond;
    case RuleKind::kSeconds: return millisecond * 1000;
    case RuleKind::kMinutes: return millisecond * 60'000;
    case RuleKind::kHours: return millisecond * 3'600'000;
    default: return 1;
  }
}

// Files often say "as much as possible" with a huge number, so one beyond chronik's range becomes its bound.
void ApplyNumber(Draft& draft, const Rule& rule, const Setting& setting) {
  const config::OptionSpec& spec = SpecOf(rule.key);
  const auto bound = [&spec](const std::string& text) { return std::get<int64_t>(*config::ParseValue(spec, text)); };
  const size_t dots = spec.range.find("..");
  const int64_t least = bound(spec.range.substr(0, dots));
  const int64_t most = bound(spec.range.substr(dots + 2));
  const std::optional<int64_t> number = WholeNumber(setting.value);
  if (!number || (*number < 0 && least >= 0)) {
    draft.Refuse(&setting, Quoted(setting.value) + " is not a whole number" + (least >= 0 ? " of 0 or more" : ""));
    return;
  }
  const int64_t factor = Factor(rule.kind, spec);
  constexpr int64_t kLargest = std::numeric_limits<int64_t>::max();
  const int64_t wanted =
      *number > kLargest / factor ? kLargest : std::max<int64_t>(std::max<int64_t>(*number, -1) * factor, -1);
  const int64_t value = std::clamp(wanted, least, most);
  draft.values[spec.name()] = value;
  if (value == wanted) {
    draft.Note(Outcome::kTranslated, &setting, spec.name());
  } else {
    draft.Note(Outcome::kDiffers, &setting,
               setting.value + " is out of range, so " + spec.name() + " is " + config::FormatValue(spec, value));
  }
}

void ApplyChoice(Draft& draft, const Rule& rule, const Setting& setting) {
  std::string known;
  for (const std::string& choice : Items(rule.detail)) {
    const std::vector<std::string> pair = Items(choice, '=');
    if (config::ToLower(pair[0]) == config::ToLower(setting.value)) {
      draft.Set(&setting, std::string(rule.key), pair[1]);
      return;
    }
    known += (known.empty() ? "" : ", ") + pair[0];
  }
  draft.Refuse(&setting, Quoted(setting.value) + " is not one of " + known);
}

void ApplyFixed(Draft& draft, const Rule& rule, const Setting& setting) {
  if (config::ToLower(setting.value) == config::ToLower(rule.detail)) {
    draft.Note(Outcome::kNeedless, &setting);
    return;
  }
  std::string text = Quoted(setting.value) + " is not applied: the value is " + std::string(rule.detail);
  if (rule.kind == RuleKind::kDynamic)
    text += " until `chronikctl broker config set " + ShellWord(setting.name + '=' + setting.value) + '`';
  draft.Note(Outcome::kDiffers, &setting, text);
}

void Apply(Draft& draft, const Rule& rule, const Setting& setting) {
  if (draft.values.contains(std::string(rule.key))) {
    draft.Note(Outcome::kNeedless, &setting);
    return;
  }
  switch (rule.kind) {
    case RuleKind::kText: draft.Set(&setting, std::string(rule.key), setting.value); break;
    case RuleKind::kChoice: ApplyChoice(draft, rule, setting); break;
    case RuleKind::kFixed:
    case RuleKind::kDynamic: ApplyFixed(draft, rule, setting); break;
    default: ApplyNumber(draft, rule, setting);
  }
}

bool IsNeedless(const std::string& name) {
  return std::ranges::any_of(Rules(), [&name](const Rule& rule) {
    if (rule.kind != RuleKind::kNeedless) return false;
    return rule.name.ends_with('*') ? name.starts_with(rule.name.substr(0, rule.name.size() - 1)) : name == rule.name;
  });
}

bool HasWord(std::string name, std::initializer_list<std::string_view> words) {
  std::ranges::replace_if(name, [](char c) { return c == '_' || c == '-'; }, '.');
  return std::ranges::any_of(Items(name, '.'),
                             [&](const std::string& word) { return std::ranges::count(words, word) != 0; });
}

// Kafka ignores such a setting too. But without a list of listeners, a plain one would open that nobody has asked for.
void ReportUnusedProtocol(Draft& draft, const Setting& setting, bool tls) {
  const std::string text = std::string("no listener of clients uses ") + (tls ? "TLS" : "SASL");
  if (draft.settings.Find("listeners") == nullptr && draft.settings.Find("advertised.listeners") == nullptr &&
      HasWord(setting.name, {"sasl", "ssl"})) {
    draft.Refuse(&setting, "protects nothing, because " + text + "; name one in `listeners`, or remove the setting");
  } else {
    draft.Note(Outcome::kDiffers, &setting, "is not applied: " + text);
  }
}

// An unknown setting stops the start if its name is about security, unless no listener has the protocol that it is
// for. Its value is never printed, because it may be a secret.
void ReportUnknown(Draft& draft, const Setting& setting) {
  const auto used = [&draft](bool (config::Listener::*has)() const) {
    return std::ranges::any_of(draft.listeners, has);
  };
  const bool sasl = HasWord(setting.name, {"sasl", "jaas", "user", "password", "passwords", "users"});
  const bool tls = HasWord(setting.name, {"ssl", "tls", "certificate"});
  if (HasWord(setting.name, {"authorizer", "acl", "acls", "principal", "security", "policy", "super", "delegation"}) ||
      (sasl && !tls && used(&config::Listener::sasl)) || (tls && used(&config::Listener::tls))) {
    draft.Refuse(&setting, std::string("is a security setting that chronik cannot honour") +
                               (sasl && !tls ? "; add users with `chronikctl user create`" : ""));
  } else if (sasl || tls) {
    ReportUnusedProtocol(draft, setting, tls);
  } else {
    draft.Note(Outcome::kDiffers, &setting, "is not applied: chronik has no such setting");
  }
}

}  // namespace

void TranslateByRules(Draft& draft) {
  for (const Rule& rule : Rules()) {
    if (rule.kind == RuleKind::kNeedless) continue;
    if (const Setting* setting = draft.settings.Take(std::string(rule.name))) Apply(draft, rule, *setting);
  }
}

void ReportRemaining(Draft& draft) {
  for (const Setting* setting : draft.settings.Remaining()) {
    const bool asks_for_no_security = setting->name == "security.protocol" && setting->value == "PLAINTEXT";
    if (asks_for_no_security || IsNeedless(setting->name)) {
      draft.Note(Outcome::kNeedless, setting);
    } else {
      ReportUnknown(draft, *setting);
    }
  }
}

}  // namespace chronik::from_kafka
