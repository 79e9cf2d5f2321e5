// SPDX-License-Identifier: Apache-2.0
#include "kernel/admin/inventory.h"

#include <string>
#include <utility>

#include "kernel/admin/errors.h"
#include "kernel/admin/json.h"
#include "kernel/admin/store_routes.h"
#include "kernel/base/utc_time.h"
#include "kernel/security/quota_rules.h"

namespace chronik::admin {
namespace {

Json::Value CountSettings(const metadata::MetadataImage& image) {
  Json::Value out;
  Json::Value& row = out["rows"][0];
  row["users"] = Json::UInt64{image.clients().users.size()};
  row["acls"] = Json::UInt64{image.clients().acls.size()};
  row["quotas"] = Json::UInt64{image.clients().quotas.size()};
  uint64_t configs = 0;
  for (const auto& [node, values] : image.broker_configs()) configs += values.size();
  row["configs"] = Json::UInt64{configs};
  return out;
}

Json::Value NameKeptTopics(const metadata::MetadataImage& image) {
  Json::Value out;
  image.kept_topics().ForEach([&out](const TopicId&, const metadata::KeptTopicPtr& topic) {
    Json::Value& row = out["rows"].append(Json::Value());
    row["name"] = topic->name;
    row["expires_at"] = FormatUtc(topic->expires_at.time_since_epoch().count());
  });
  return out;
}

Json::Value RenderDynamicConfig(const metadata::MetadataImage& image) {
  Json::Value out;
  out["quotas"] = out["brokers"] = Json::arrayValue;
  image.clients().quotas.ForEach([&out](const metadata::QuotaEntity& entity, const auto& rates) {
    Json::Value& row = out["quotas"].append(Json::Value());
    for (const auto& [key, name] :
         {std::pair("user", &entity.user), {"client_id", &entity.client}, {"ip", &entity.ip}}) {
      if (!name->absent()) row[key] = name->match == metadata::QuotaName::Match::kExact ? name->name : Json::Value();
    }
    for (const auto& [kind, rate] : rates) row[std::string(security::QuotaKey(kind))] = rate;
  });
  for (const auto& [node, values] : image.broker_configs()) {
    Json::Value& row = out["brokers"].append(Json::Value());
    row["id"] = node == NodeId(0) ? Json::Value() : Number(node);
    for (const auto& [key, value] : values) row["configs"][key] = value;
  }
  return out;
}

}  // namespace

std::vector<FeatureRoute> KernelListings(broker::Admin& broker, const LocalMetadata& metadata) {
  const auto from_image = [&metadata](Json::Value (*render)(const metadata::MetadataImage&)) {
    return [metadata, render](const Request&, Respond respond) {
      metadata([render, respond = std::move(respond)](const metadata::ImagePtr& image) mutable {
        respond({200, Text(render(*image))});
      });
    };
  };
  const Listing stores{.title = "Stores of this node",
                       .rows = "stores",
                       .columns = {{"Store", "name"},
                                   {"Class", "class"},
                                   {"State", "state"},
                                   {"Draining", "draining"},
                                   {"Replicas, without internal", "replicas"},
                                   {"Logs", "log_bytes"},
                                   {"Available", "available_bytes"},
                                   {"Size", "total_bytes"}},
                       .is_public = true};
  const Listing deleted{.title = "Deleted topics",
                        .rows = "rows",
                        .columns = {{"Topic", "name"}, {"Restorable until", "expires_at"}},
                        .is_public = true};
  const Listing settings{
      .title = "Access and settings",
      .rows = "rows",
      .columns = {{"Users", "users"}, {"ACLs", "acls"}, {"Quotas", "quotas"}, {"Broker configs", "configs"}},
      .is_public = true};
  return {{"GET", "", std::bind_front(ListStores, std::ref(broker)), stores},
          {"GET", "", from_image(&NameKeptTopics), deleted},
          {"GET", "", from_image(&CountSettings), settings}};
}

// The lag is left out: it needs rights on the group and its topics.
void ListGroups(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.DescribeGroups(true, [respond = std::move(respond)](const model::GroupsReport& report) mutable {
    Json::Value out;
    out["complete"] = report.complete;
    out["groups"] = Json::arrayValue;
    for (const model::GroupReport& group : report.groups) {
      Json::Value& row = out["groups"].append(Json::Value());
      row["id"] = group.id;
      row["type"] = group.type;
      row["state"] = group.state;
      row["coordinator"] = Number(group.coordinator);
    }
    respond({200, Text(out)});
  });
}

void ListDynamicConfig(broker::Admin& broker, const Request& /*request*/, Respond respond) {
  broker.ReadMetadata([respond = std::move(respond)](const Result<metadata::ImagePtr>& image) mutable {
    respond(image.ok() ? Response{200, Text(RenderDynamicConfig(**image))} : Failed(image.error()));
  });
}

}  // namespace chronik::admin
