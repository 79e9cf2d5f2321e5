// SPDX-License-Identifier: Apache-2.0
#include "tests/simulation/brokers/node.h"

#include <algorithm>
#include <utility>

#include "features/links/link_service.h"
#include "features/streams/streams_service.h"
#include "kernel/base/invariant.h"
#include "tests/simulation/brokers/identity.h"

namespace chronik::sim::brokers {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Small, so that every limit is met.
PluginOptions StoreOptions() {
  return {.numbers = {{"journal_file_size", 256 << 10},
                      {"segment_size", 64 << 10},
                      {"bulk_size", 2 << 10},
                      {"erase_delay", 2'000'000'000},
                      {"max_inflight", 256 << 10},
                      {"tail_memory", 64 << 10}},
          .texts = {}};
}

}  // namespace

Node::Node(const NodeContext& context, SimDisk& disk, size_t slot, uint64_t boot, bool joins_only)
    : context_(context),
      disk_(disk),
      slot_(slot),
      id_(slot + 1),
      boot_(boot),
      joins_only_(joins_only),
      process_(context.scheduler, "broker" + std::to_string(slot + 1)),
      control_(process_, "control"),
      endpoint_(context.network, process_, slot, id_) {
  std::vector<Executor*> executors;
  for (size_t i = 0; i < kShards; ++i) {
    shards_.push_back(std::make_unique<SimExecutor>(process_, "shard" + std::to_string(i)));
    executors.push_back(shards_.back().get());
  }
  log_ = std::make_unique<log::LogStore>(executors);
  if (context.connect_to_sink) sink_ = context.connect_to_sink(slot);
}

Node::~Node() { CHRONIK_CHECK(end_ == End::kStopped) << "a broker's process ends while it is at work"; }

void Node::Start() {
  PluginOptions options = StoreOptions();
  options.numbers["journals"] = slot_ % 2 == 0 && boot() > 2 ? 1 : 2;  // so that a start merges them
  for (const auto& [name, value] : context_.store_options) options.numbers[name] = value;
  store_ = std::make_unique<SimStore>(process_, disk_, options);
  std::vector<Executor*> shards;
  for (const auto& shard : shards_) shards.push_back(shard.get());
  for (const auto& [name, storage_class] : context_.other_stores) {
    options.data_dir = DirectoryOfStore(name);
    other_stores_.try_emplace(name, process_, disk_, options, shards);
  }
  files_ = disk_.View();
  store_->host().OnFatal(
      [this](chr_status, std::string_view why) { Fatal(Error{ErrorCode::kStorage, std::string(why)}); });
  control_.Post([this] { Open(); });
}

void Node::Open() {
  const Status status = OpenParts();
  opening_ = false;
  if (dead_) return;
  if (!status.ok()) return Fatal(status.error());
  if (broker_->links() != nullptr) endpoint_.Start(broker_->links()->sink());
  for (const auto& [peer, address] : broker_->settings().peer_addresses) {
    const Status set = broker_->links()->SetPeer(peer, address);
    CHRONIK_CHECK(set.ok()) << set.error();
  }
  broker_->Start([this](const Status& started) { OnStarted(started); });
}

Status Node::OpenParts() {
  auto life = ReadOrMakeLife(*files_, context_.scheduler.random().Next() >> 1);
  if (!life.ok()) return life.error();
  life_ = *life;
  CHRONIK_RETURN_IF_ERROR(metadata::CheckSupported(life_.cluster_version, MakeSettings().highest_cluster_version));
  CHRONIK_RETURN_IF_ERROR(log_->Attach(store_->table(), store_->self()));
  log_->SetClusterVersion(life_.cluster_version);
  CHRONIK_RETURN_IF_ERROR(store_->Start(log_->sink()));
  if (context_.before_start) context_.before_start(*log_, *shards_.front(), life_);
  broker_ = std::make_unique<broker::BrokerNode>(MakeSettings(), MakeEnvironment());
  const auto open_source = [this](const metadata::Link&) { return context_.open_source(*shards_.front()); };
  links_ = &broker_->AddService<link::LinkService>(open_source, uint64_t{32} << 20);
  queues_ = &broker_->AddService<queues::QueueService>(size_t{64} << 20);
  broker_->AddService<streams::StreamsService>(streams::Options());
  broker_->AddService<balancer::Balancer>(
      planner::BalanceOptions{broker_->settings().balancer, context_.traffic_floor});
  broker_->AddService<datacenters::Datacenters>();
  broker_->AddService<undelete::Service>();
  if (context_.add_services) context_.add_services(*broker_);
  return broker_->links() != nullptr ? broker_->links()->Attach(Endpoint::table(), &endpoint_) : Status();
}

model::Settings Node::MakeSettings() const {
  model::Settings settings;
  settings.node_id = id_;
  settings.port = static_cast<uint16_t>(9000 + id_.value);
  settings.by_discovery = joins_only_;
  if (!joins_only_) {
    settings.founders = context_.founders;
    settings.founders.push_back(id_);
    std::sort(settings.founders.begin(), settings.founders.end());
    settings.founders.erase(std::unique(settings.founders.begin(), settings.founders.end()), settings.founders.end());
  }
  settings.rpc_address = LinkNetwork::AddressOf(slot_);
  for (size_t slot = 0; slot < (joins_only_ ? context_.nodes : context_.founders.size()); ++slot) {
    if (slot != slot_) settings.peer_addresses[NodeId(slot + 1)] = LinkNetwork::AddressOf(slot);
  }
  settings.fetch_from_followers = context_.fetch_from_followers;
  settings.default_replication_factor = 3;
  settings.message_max_bytes = 64 << 10;
  settings.tail_cache_bytes_per_shard = 48 << 10;
  settings.tick = milliseconds(20);
  settings.election_ticks = 12;
  settings.heartbeat_ticks = 3;
  settings.max_inflight_messages = 8;
  settings.max_append_bytes = 12 << 10;
  settings.min_insync_replicas = 2;
  settings.replica_lag_max = seconds(2);
  settings.replica_lag_max_entries = 200;
  settings.join_timeout = seconds(20);
  settings.bootstrap_grace = context_.bootstrap_grace;
  if (context_.standalone) {
    settings.founders.clear();
    settings.peer_addresses.clear();
    settings.rpc_address.clear();
  }
  settings.disk_space = [&disk = disk_] { return SpaceOf(disk, kDataDirectory); };
  if (context_.adjust_settings) context_.adjust_settings(settings);
  return settings;
}

broker::BrokerNode::Environment Node::MakeEnvironment() {
  broker::BrokerNode::Environment environment;
  environment.on_retired = [this] { retired_ = true; };
  for (const auto& shard : shards_) environment.shards.push_back(shard.get());
  environment.control = &control_;
  environment.store = log_.get();
  for (auto& [name, store] : other_stores_)
    environment.other_stores.push_back(store.options(name, context_.other_stores.at(name)));
  environment.sink = sink_.get();
  environment.random_id = [this] {
    TopicId id;
    for (size_t i = 0; i < id.bytes.size(); ++i) id.bytes[i] = static_cast<uint8_t>(context_.scheduler.random().Next());
    return id;
  };
  environment.random_seed = [this](GroupId) { return context_.scheduler.random().Next() | 1; };
  environment.on_fatal = [this](const Error& error) { Fatal(error); };
  environment.software = "chronik-sim";
  environment.life = life_;
  environment.remember = [this](const model::Life& life) {
    Status written = WriteLife(*files_, life);
    if (written.ok() && !dead_) life_ = life;
    return written;
  };
  return environment;
}

void Node::OnStarted(const Status& status) {
  if (dead_ || stop_ != Stop::kNot) return;
  if (!status.ok()) return Fatal(status.error());
  serving_ = true;
}

void Node::Fatal(const Error& error) {
  if (dead_ || std::exchange(fatal_, true)) return;
  context_.on_fatal(slot_, boot_, error);
}

// --- the end

void Node::Shutdown(Task done) {
  if (opening_ || !broker_ || stop_ != Stop::kNot) return;
  stop_ = Stop::kHandingOver;
  broker_->HandOver(seconds(1), [this, done = std::move(done)]() mutable {
    serving_ = false;
    stop_ = Stop::kStopping;
    broker_->Stop([this, done = std::move(done)]() mutable {
      stop_ = Stop::kDone;
      done();
    });
  });
}

void Node::Kill(uint64_t seen_percent) {
  CHRONIK_CHECK(!dead_) << "a process is killed twice";
  dead_ = true;
  endpoint_.Stop(seen_percent);
  if (sink_) sink_->Disconnect();
}

// No partition is being opened, and none will be: its network is silent.
bool Node::Quiet() const {
  if (control_.busy() || control_.queued() != 0) return false;
  if (!std::ranges::all_of(other_stores_, [](const auto& store) { return store.second.quiet(); })) return false;
  return std::all_of(shards_.begin(), shards_.end(),
                     [](const auto& shard) { return !shard->busy() && shard->queued() == 0; });
}

bool Node::gone() {
  if (opening_ || !Quiet()) return false;
  if (end_ == End::kNot && (stop_ == Stop::kNot || stop_ == Stop::kDone)) TakeDown();
  return end_ == End::kStopped && Quiet();
}

void Node::TakeDown() {
  end_ = End::kClosing;
  if (!broker_ || stop_ == Stop::kDone) return StopStore();
  broker_->Stop([this] { StopStore(); });
}

void Node::StopStore() {
  for (auto& [name, store] : other_stores_) store.Stop();
  control_.Post([this] {
    store_->Stop();
    end_ = End::kStopped;
  });
}

}  // namespace chronik::sim::brokers
