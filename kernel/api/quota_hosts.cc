// SPDX-License-Identifier: Apache-2.0
#include "kernel/api/quota_hosts.h"

#include "kernel/security/address.h"

namespace chronik::api {
namespace {

// The entities of addresses sort before all others.
bool HasAddressQuotas(const metadata::MetadataImage& image) {
  const metadata::QuotaEntity last{.ip = {metadata::QuotaName::Match::kExact, "\xff"}};
  return image.clients().quotas.FindFloor(last) != nullptr;
}

}  // namespace

void QuotaHosts::FindUnknown(Names hosts, Callback<Names> done) {
  post_([this, hosts = std::move(hosts), done = std::move(done)]() mutable {
    std::erase_if(hosts, [this](const std::string& host) { return lookup_(host).has_value(); });
    done(std::move(hosts));
  });
}

std::vector<std::string> QuotaHosts::NamesOf(const metadata::ImagePtr& image, const std::string& address) {
  std::unique_lock lock(mutex_);
  if (names_.empty() && !HasAddressQuotas(*image)) return {};
  const auto found = names_.find(address);
  std::vector<std::string> names = found != names_.end() ? found->second : std::vector<std::string>();
  if (refreshing_ || image->version() <= seen_version_) return names;
  refreshing_ = true;
  seen_version_ = image->version();
  lock.unlock();
  post_([this, image] { Refresh(*image); });
  return names;
}

// A name without an address is looked up again for the next image.
void QuotaHosts::Refresh(const metadata::MetadataImage& image) {
  const Addresses before = std::exchange(addresses_, {});
  std::map<std::string, std::vector<std::string>> names;
  image.clients().quotas.ForEach([&](const metadata::QuotaEntity& entity, const auto&) {
    const std::string& host = entity.ip.name;
    if (host.empty() || security::CanonicalAddress(host)) return;
    const std::optional<std::string> address = before.contains(host) ? before.at(host) : lookup_(host);
    if (!address) return;
    addresses_[host] = *address;
    names[*address].push_back(host);
  });
  const std::scoped_lock lock(mutex_);
  names_ = std::move(names);
  refreshing_ = false;
}

}  // namespace chronik::api
