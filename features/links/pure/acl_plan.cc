// SPDX-License-Identifier: Apache-2.0
#include "features/links/pure/acl_plan.h"

#include <format>
#include <utility>

#include "kernel/metadata/link_claims.h"
#include "kernel/metadata/long_names.h"

namespace chronik::link {
namespace {

using Acls = std::vector<metadata::Acl>;

constexpr size_t kAclsPerCommand = 200;

bool IsAboutCluster(const metadata::Acl& acl) { return acl.resource.type == metadata::ResourceType::kCluster; }

std::string SubjectOf(const metadata::Acl& acl) {
  return std::format("an ACL of {} on '{}'", acl.principal, acl.resource.name);
}

// The ACLs of `all` that are not in `except`, in portions that fit a command.
std::vector<Acls> PortionsOf(const std::set<metadata::Acl>& all, const std::set<metadata::Acl>& except) {
  std::vector<Acls> portions;
  for (const metadata::Acl& acl : all) {
    if (except.contains(acl)) continue;
    if (portions.empty() || portions.back().size() == kAclsPerCommand) portions.emplace_back();
    portions.back().push_back(acl);
  }
  return portions;
}

}  // namespace

bool PlanAcls(const Round& round, Plan& plan) {
  std::vector<std::string>& notes = plan.remarks.notes;
  std::set<metadata::Acl> wanted = round.catalog.acls;
  if (const size_t count = std::erase_if(wanted, IsAboutCluster))
    notes.push_back(std::format("{} ACLs on the cluster itself are not copied", count));
  std::erase_if(wanted, [&](const metadata::Acl& acl) {
    const Status fits = metadata::CheckLongNames(metadata::ChangeAcls{{acl}, {}});
    if (!fits.ok()) plan.remarks.problems.push_back(SubjectOf(acl) + " is not copied: " + fits.error().message);
    return !fits.ok();
  });
  std::set<metadata::Acl> here;
  round.image.clients().acls.ForEach([&](const metadata::Acl& acl) {
    here.insert(acl);
    if (!wanted.contains(acl) && !IsAboutCluster(acl)) notes.push_back(SubjectOf(acl) + " exists only here");
  });
  const std::set<std::string> moved = metadata::MovedTopics(round.image, round.link.name);
  for (const metadata::Acl& acl : round.catalog.acls) {
    if (!CoversAny(acl, moved)) continue;
    wanted.erase(acl);
    if (!here.contains(acl)) notes.push_back(SubjectOf(acl) + " is not copied, because it covers a promoted topic");
  }

  const auto propose = [&plan](metadata::ClientCommand command) {
    plan.commands.emplace_back(metadata::ChangeClients{{std::move(command)}});
  };
  const std::set<metadata::Acl>& claimed = metadata::ClaimsOf(round.image, round.link.name).acls;
  for (const Acls& acls : PortionsOf(wanted, claimed)) propose(metadata::ChangeClaims{round.link.name, {}, {acls, {}}});
  for (const Acls& acls : PortionsOf(claimed, wanted)) {
    if (round.catalog.problems.empty()) propose(metadata::ChangeClaims{round.link.name, {}, {{}, acls}});
  }
  const std::vector<Acls> missing = PortionsOf(wanted, here);
  for (const Acls& acls : missing) propose(metadata::ChangeAcls{acls, {}});
  return !missing.empty();
}

}  // namespace chronik::link
