// SPDX-License-Identifier: Apache-2.0
// The [[acls]] of a cluster file. An entry has one principal, one resource and several operations.
#include <algorithm>
#include <format>

#include "kernel/metadata/owners.h"
#include "kernel/security/acl_filter.h"
#include "kernel/security/acl_names.h"
#include "kernel/security/principal_groups.h"
#include "tools/ctl/admin_client.h"
#include "tools/ctl/apply/object_kind.h"

namespace chronik::ctl {
namespace {

using metadata::Acl;
using metadata::AclOperation;
using metadata::AclPermission;
using metadata::PatternType;
using metadata::ResourceType;

template <class Enum>
Enum AclPart(const std::string& name) {
  const Result<Enum> part = security::ParseName<Enum>(name);
  if (!part.ok()) throw Failure(kUsage, part.error().message);
  return *part;
}

std::string PartName(auto part) { return std::string(security::NameOf(part)); }

std::set<Acl> AclsOfResponse(const Json::Value& response) {
  std::set<Acl> acls;
  for (const Json::Value& acl : response["acls"]) {
    const auto field = [&acl](const char* name) { return acl[name].asString(); };
    acls.insert(
        {field("principal"),
         {AclPart<ResourceType>(field("resource_type")), AclPart<PatternType>(field("pattern_type")),
          field("resource_name")},
         {field("host"), AclPart<AclOperation>(field("operation")), AclPart<AclPermission>(field("permission"))}});
  }
  return acls;
}

// The prefix "kafka" must not cover the cluster, whose resource name is kafka-cluster.
std::string ScopedName(const Acl& acl) { return acl.resource.type == ResourceType::kCluster ? "" : acl.resource.name; }

std::vector<std::string> ExportAcls(const Globals& globals, const NameScope& scope) {
  std::map<std::string, std::vector<std::string>> operations;  // by the other lines of the entry
  for (const Acl& acl : AclsOfResponse(GetAdmin(globals, "/v1/acls"))) {
    if (!scope.Covers(ScopedName(acl))) continue;
    std::string lines = TomlLine("principal", acl.principal);
    lines += acl.resource.type == ResourceType::kCluster ? "cluster = true\n"
                                                         : TomlLine(PartName(acl.resource.type), acl.resource.name);
    if (acl.resource.pattern == PatternType::kPrefixed) lines += "prefixed = true\n";
    if (acl.grant.host != metadata::kWildcard) lines += TomlLine("host", acl.grant.host);
    if (acl.grant.permission == AclPermission::kDeny) lines += "permission = \"deny\"\n";
    operations[lines].push_back(PartName(acl.grant.operation));
  }
  std::vector<std::string> entries;
  for (const auto& [lines, names] : operations) entries.push_back(lines + TomlLine("operations", names));
  return entries;
}

metadata::AclResource DeclaredResource(const Entry& entry) {
  const PatternType pattern = entry.Flag("prefixed") ? PatternType::kPrefixed : PatternType::kLiteral;
  std::vector<metadata::AclResource> named;
  if (entry.Flag("cluster"))
    named.push_back({ResourceType::kCluster, pattern, std::string(metadata::kClusterResource)});
  for (const char* type : {"topic", "group", "transactional_id", "delegation_token", "user"}) {
    if (entry.Has(type)) named.push_back({AclPart<ResourceType>(type), pattern, entry.String(type)});
  }
  if (named.size() != 1)
    entry.Refuse(
        "", std::format("an ACL needs one of topic, group, transactional_id and cluster, but has {}", named.size()));
  return named.front();
}

std::vector<Acl> DeclaredAcls(const Entry& entry) {
  entry.AllowOnly({"principal", "operations", "topic", "group", "transactional_id", "cluster", "delegation_token",
                   "user", "prefixed", "host", "permission"});
  Acl acl{entry.String("principal"), DeclaredResource(entry), {entry.Has("host") ? entry.String("host") : "*"}};
  if (const Status valid = security::CheckPrincipal(acl.principal); !valid.ok())
    entry.Refuse("principal", valid.error().message);
  const std::string permission = entry.Has("permission") ? entry.String("permission") : "allow";
  entry.Blame("permission", [&] { acl.grant.permission = AclPart<AclPermission>(permission); });
  std::vector<Acl> acls;
  for (const std::string& operation : entry.Strings("operations")) {
    entry.Blame("operations", [&] { acl.grant.operation = AclPart<AclOperation>(operation); });
    if (const Status valid = security::CheckAcl(acl); !valid.ok()) entry.Refuse("", valid.error().message);
    acls.push_back(acl);
  }
  if (acls.empty()) entry.Refuse("operations", "the ACL has no operations");
  return acls;
}

// Only the broker knows the principal of a certificate or a token. For such a caller, every ACL on the cluster may be
// its own; they suffice to restore the others. Likewise, only the broker knows a caller's groups.
bool MayBeOfCaller(const Acl& acl, const Globals& globals) {
  const client::ClientConfig& client = globals.client;
  if (!globals.remote && !client.sasl()) return false;
  const bool unknown = client.sasl() ? client.tokens != nullptr || acl.principal.starts_with(security::kGroupPrefix)
                                     : !client.certificate_location.empty();
  return acl.principal == "User:" + (client.sasl() ? client.username : "ANONYMOUS") ||
         (acl.resource.type == ResourceType::kCluster && (unknown || acl.principal == metadata::kEveryUser));
}

void AddAclStep(Plan::Verb verb, const Acl& acl, Plan& plan) {
  const bool creates = verb == Plan::Verb::kCreate;
  Json::Value body;
  Json::Value& one = body[creates ? "acls" : "filters"].append(Json::Value());
  one["principal"] = acl.principal;
  one["host"] = acl.grant.host;
  one["permission"] = PartName(acl.grant.permission);
  one["operation"] = PartName(acl.grant.operation);
  one["resource_type"] = PartName(acl.resource.type);
  one["pattern_type"] = PartName(acl.resource.pattern);
  one["resource_name"] = acl.resource.name;
  plan.RequireAlterCluster("ACLs");
  plan.Add(verb, "ACL", security::Describe(acl), [&plan, creates, body] {
    plan.NoteRevocation(PostAdminJson(plan.globals(), creates ? "/v1/acls/create" : "/v1/acls/delete", body));
  });
}

ManagedObject ManagedAcl(const Acl& acl) {
  return {"the ACL (" + security::Describe(acl) + ")", metadata::OwnerKey(acl), ScopedName(acl)};
}

// An ACL without an owner may be one that the file has granted before the cluster recorded owners.
bool MayBeDropped(const Acl& acl, const std::set<std::string>& principals, Plan& plan) {
  const ManagedObject object = ManagedAcl(acl);
  const Ownership::Holder holder = plan.ownership().Of(object.key).holder;
  if (holder == Ownership::Holder::kThisFile || holder == Ownership::Holder::kOtherFile) return false;
  if (plan.scope().Excludes(object.name)) return false;
  return plan.scope().Covers(object.name) ||
         (principals.contains(acl.principal) && !plan.ownership().OwnsAny(metadata::kOwnedAcl));
}

// `principals` are those that the file has ACLs for.
void PlanSurplusAcl(const Acl& acl, const std::set<std::string>& principals, Plan& plan) {
  const ManagedObject object = ManagedAcl(acl);
  if (!plan.Prunes(object)) {
    if (!MayBeDropped(acl, principals, plan) || plan.Concerns(object)) return;
    const bool covered = plan.scope().Covers(object.name);
    plan.NoteDrift(object.label + " is not in the file, but stays; " +
                   (covered ? "--prune deletes it" : "it is outside the prefixes, so list, exclude or delete it"));
  } else if (MayBeOfCaller(acl, plan.globals())) {
    plan.NoteKeptRight(object, "an ACL is kept, because it may apply to this command: " + security::Describe(acl));
  } else if (principals.contains(acl.principal) || !plan.SparesForClients(object, acl.principal)) {
    AddAclStep(Plan::Verb::kDeleteAcl, acl, plan);
  }
}

// `listed` is the response of /v1/acls.
void CheckNewAcl(const std::string& place, const Acl& acl, const Json::Value& listed) {
  const Status binds =
      security::CheckDenyBinds(acl, listed["authorization"].asBool(), listed["clients_have_groups"].asBool());
  if (!binds.ok()) throw Failure(kUsage, place + ": " + binds.error().message);
}

void PlanAcls(const std::vector<Entry>& entries, Plan& plan) {
  std::set<Acl> wanted;
  std::set<std::string> principals;
  std::vector<std::pair<std::string, Acl>> declared;  // with its place in the file
  plan.ForEach(entries, [&](const Entry& entry) {
    for (const Acl& acl : DeclaredAcls(entry)) {
      wanted.insert(acl);
      principals.insert(acl.principal);
      plan.Claim(ManagedAcl(acl));
      declared.emplace_back(entry.Place(), acl);
    }
  });
  const Json::Value listed = GetAdmin(plan.globals(), "/v1/acls");
  const std::set<Acl> live = AclsOfResponse(listed);
  if (listed.isMember("refusal") && !std::ranges::includes(live, wanted))
    throw Failure(kFailed, "ACLs: " + listed["refusal"].asString());
  for (const auto& [place, acl] : declared) {
    if (!live.contains(acl)) plan.Attempt([&] { CheckNewAcl(place, acl, listed); });
    const std::string warning = security::WarningOf(acl, listed["clients_have_groups"].asBool());
    if (!warning.empty()) plan.Note(place + ": " + warning);
  }
  // Denials are created first and deleted last, so an interrupted run allows nothing that both states forbid.
  for (const AclPermission permission : {AclPermission::kDeny, AclPermission::kAllow}) {
    for (const Acl& acl : wanted) {
      if (acl.grant.permission == permission && !live.contains(acl)) AddAclStep(Plan::Verb::kCreate, acl, plan);
    }
    for (const Acl& acl : live) {
      if (acl.grant.permission == permission && !wanted.contains(acl)) PlanSurplusAcl(acl, principals, plan);
    }
  }
}

}  // namespace

const ObjectKind kAclKind{"acls", metadata::kOwnedAcl, &ExportAcls, &PlanAcls};

}  // namespace chronik::ctl
