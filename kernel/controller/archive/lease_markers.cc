// SPDX-License-Identifier: Apache-2.0
#include "kernel/controller/archive/lease_markers.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "kernel/archive/sweep.h"

namespace chronik::controller {

void LeaseMarkers::List(const std::string& prefix, Callback<Result<Listing>> done) {
  const auto listing = std::make_shared<Listing>();
  const auto add = [listing](const archive::Object& object) {
    const std::optional<archive::ParsedKey> key = archive::ParseKey(object.key);
    if (!key) return;
    listing->floor = {std::max(listing->floor.term, key->term + archive::kTermsBetweenBranches),
                      std::max(listing->floor.next_group, key->group + 1)};
    if (key->kind != archive::ParsedKey::Kind::kLease) return;
    if (key->number > listing->newest.epoch) listing->newest = {key->term, key->number};
    listing->page = std::max(listing->page, key->page);
    if (listing->keys.size() < archive::kGarbageMax) listing->keys.push_back(object.key);
  };
  client_.List(prefix, add, [listing, done = std::move(done)](const Status& listed) mutable {
    listed.ok() ? done(std::move(*listing)) : done(listed.error());
  });
}

void LeaseMarkers::Read(const std::string& cluster_id, Callback<Result<archive::LeaseMark>> done) {
  cluster_id_ = cluster_id;
  Callback<Status> finish = [this, done = std::move(done)](const Status& listed) mutable {
    if (!listed.ok()) return done(listed.error());
    done(std::ranges::max(root_.newest, current_.newest, {}, &archive::LeaseMark::epoch));
  };
  if (page_ == 0) return ReadRoot(std::move(finish));
  auto on_page = [this, before = current_.keys.size(), finish = std::move(finish)](const Status& listed) mutable {
    const bool grows = before < current_.keys.size() && current_.keys.size() < page_size_ && root_.page == page_;
    listed.ok() && !grows ? ReadRoot(std::move(finish)) : finish(listed);
  };
  ReadPages(archive::LeasePrefix(cluster_id_, page_), std::move(on_page));
}

void LeaseMarkers::ReadRoot(Callback<Status> done) {
  List(archive::LeasePrefix(cluster_id_), [this, done = std::move(done)](Result<Listing> root) mutable {
    if (!root.ok()) return done(root.error());
    root_ = *std::move(root);
    if (root_.page == 0 && (page_ > 0 || !searched_))
      return ReadPages(archive::RenewalsPrefix(cluster_id_), std::move(done));
    if (std::exchange(page_, root_.page) == root_.page) return done({});
    current_ = {};
    // The page may be emptied during its listing. By then the root has a newer marker, so the root is listed last.
    ReadPages(archive::LeasePrefix(cluster_id_, page_), [this, done = std::move(done)](const Status& listed) mutable {
      listed.ok() ? ReadRoot(std::move(done)) : done(listed);
    });
  });
}

void LeaseMarkers::ReadPages(const std::string& prefix, Callback<Status> done) {
  List(prefix, [this, done = std::move(done)](Result<Listing> pages) mutable {
    if (!pages.ok()) return done(pages.error());
    current_ = *std::move(pages);
    page_ = std::max(page_, current_.page);
    searched_ = true;
    done({});
  });
}

// Old markers that cannot be removed come up again in the root's next listing, or in the sweep of the cluster.
void LeaseMarkers::Write(archive::LeaseMark mark, Place place, Callback<Status> done) {
  const bool opens_page =
      page_ > 0 ? root_.page != page_ || current_.keys.size() >= page_size_ : place != Place::kAsBefore;
  const bool replaces_root = opens_page || page_ == 0;
  std::vector<std::string> keys;
  if (page_ > 0 && (!opens_page || place == Place::kPageAndRoot))
    keys.push_back(archive::LeaseKey(cluster_id_, mark.term, mark.epoch, page_));
  if (replaces_root || place == Place::kPageAndRoot)
    keys.push_back(archive::LeaseKey(cluster_id_, mark.term, mark.epoch));
  if (opens_page) keys.push_back(archive::LeasePageKey(cluster_id_, page_ + 1));
  if (!replaces_root) return StoreInTurn(std::move(keys), std::move(done));

  std::vector<std::string> old = root_.keys;
  old.insert(old.end(), current_.keys.begin(), current_.keys.end());
  StoreInTurn(keys, [this, keys, old = std::move(old), done = std::move(done)](const Status& stored) mutable {
    if (stored.ok()) root_.keys = {keys.front()};
    if (stored.ok() && client_.queued_removals() == 0) client_.Remove(std::move(old), [](const Status&) {});
    done(stored);
  });
}

void LeaseMarkers::StoreInTurn(std::vector<std::string> keys, Callback<Status> done) {
  const std::string key = keys.front();
  keys.erase(keys.begin());
  client_.Store(key, Bytes::Copy(AsBytes(key)),
                [this, keys = std::move(keys), done = std::move(done)](const Status& stored) mutable {
                  stored.ok() && !keys.empty() ? StoreInTurn(std::move(keys), std::move(done)) : done(stored);
                });
}

}  // namespace chronik::controller
