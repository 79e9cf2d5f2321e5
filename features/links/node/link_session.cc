// SPDX-License-Identifier: Apache-2.0
#include "features/links/node/link_session.h"

#include <chronik/sdk/guard.h>
#include <atomic>
#include <cstring>
#include <functional>

#include "features/links/node/link_listener.h"

namespace chronik::link {
namespace {

Status CallSource(const std::function<chr_status(chr_error*)>& call) {
  chr_error error{};
  error.struct_size = sizeof error;
  if (call(&error) >= 0) return {};
  return Error{ErrorCode::kPlugin, {error.message, ::strnlen(error.message, sizeof error.message)}};
}

uint32_t PartsOf(const metadata::Link& link) {
  uint32_t parts = 0;
  if (!link.groups.empty()) parts |= CHR_LINK_GROUPS | CHR_LINK_SHARE_GROUPS | CHR_LINK_GROUP_CONFIGS;
  if (link.acls) parts |= CHR_LINK_ACLS;
  if (link.failback) parts |= CHR_LINK_ORIGINS;
  return parts;
}

}  // namespace

struct LinkSession::Worker {
  Worker(LinkPlugin& source, metadata::Link copied) : plugin(source), link(std::move(copied)) {}

  // On `thread`.
  Status Call(const std::function<chr_status(chr_error*)>& call) {
    const auto instance = plugin.Instance();
    if (!instance.ok()) return instance.error();
    if (handle == nullptr) {
      running = *instance;
      const chr_link_settings settings{sizeof settings,
                                       0,
                                       sdk::ToStr(link.source),
                                       sdk::ToStr(link.credentials_file),
                                       sdk::ToStr(link.source_cluster),
                                       link.untrusted_address ? CHR_LINK_UNTRUSTED_ADDRESS : 0U};
      chr_link_session* opened = nullptr;
      CHRONIK_RETURN_IF_ERROR(CallSource([&](chr_error* error) {
        return running->CallBlocking(&chr_link_source::open, running->self(), &settings, &opened, error);
      }));
      handle = opened;
    }
    return interrupted ? Error{ErrorCode::kShuttingDown, "the session has ended"} : CallSource(call);
  }

  LinkPlugin& plugin;
  const metadata::Link link;
  const LinkPlugin::Source* running = nullptr;  // set before `handle`
  std::atomic<chr_link_session*> handle{nullptr};
  std::atomic<bool> interrupted{false};
  server::Shard thread{"link"};
};

LinkSession::LinkSession(LinkPlugin& plugin, Executor& home, const metadata::Link& link)
    : home_(home), worker_(std::make_unique<Worker>(plugin, link)) {}

LinkSession::~LinkSession() {
  worker_->interrupted = true;
  if (worker_->handle != nullptr)
    worker_->running->Call("interrupt", &chr_link_source::interrupt, worker_->handle.load());
  LinkPlugin& plugin = worker_->plugin;
  plugin.Close([worker = std::move(worker_)] {
    worker->thread.Stop();
    if (worker->handle != nullptr) worker->running->CallBlocking(&chr_link_source::close, worker->handle.load());
  });
}

void LinkSession::Fetch(FetchRequest request, Callback<std::vector<Fetched>> done) {
  CallOn(worker_->thread, home_, std::move(done), [&worker = *worker_, request = std::move(request)](auto answer) {
    std::vector<chr_link_position> positions;
    positions.reserve(request.positions.size());
    for (const Position& at : request.positions)
      positions.push_back({sdk::ToStr(at.topic), sdk::ToStr(at.source_id), at.offset.value, at.partition, at.epoch,
                           at.max_bytes, at.exact_end ? CHR_LINK_EXACT_END : 0});
    const chr_link_fetch fetch{sizeof fetch,      request.route,
                               request.max_bytes, static_cast<uint32_t>(request.max_wait.count()),
                               positions.data(),  positions.size()};
    LinkListener listener(positions.size());
    const chr_link_listener table = listener.table();
    const Status status = worker.Call([&](chr_error* error) {
      return worker.running->CallBlocking(&chr_link_source::fetch, worker.handle.load(), &fetch, &table, error);
    });
    answer(status.ok() ? listener.TakeFetched() : std::vector<Fetched>(positions.size(), {status.error()}));
  });
}

void LinkSession::Describe(Callback<Result<Catalog>> done) { ReadCatalog(PartsOf(worker_->link), std::move(done)); }

void LinkSession::Check(Callback<Result<Catalog>> done) {
  ReadCatalog(PartsOf(worker_->link) | CHR_LINK_CHECK, std::move(done));
}

void LinkSession::ReadCatalog(uint32_t parts, Callback<Result<Catalog>> done) {
  CallOn(worker_->thread, home_, std::move(done), [&worker = *worker_, parts](auto answer) {
    LinkListener listener(worker.link);
    const chr_link_listener table = listener.table();
    const Status status = worker.Call([&](chr_error* error) {
      return worker.running->CallBlocking(&chr_link_source::describe, worker.handle.load(), parts, &table, error);
    });
    answer(status.ok() ? listener.TakeCatalog() : status.error());
  });
}

}  // namespace chronik::link
