// SPDX-License-Identifier: Apache-2.0
#include "kernel/cluster/links.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "kernel/base/log.h"

namespace chronik::cluster {
namespace {

std::string Text(chr_str text) { return text.size == 0 ? std::string() : std::string(text.data, text.size); }

// From the hello of a process until its connection is reported, amply.
constexpr Duration kGreetingTime = std::chrono::seconds(5);

// Nodes that greeted, are not named by anybody and cannot be reached (yet): each is remembered and dialled.
constexpr size_t kNewcomersMax = 16;
constexpr Duration kBetweenRefusals = std::chrono::seconds(1);

constexpr std::string_view kNodeNamePrefix = "chronik-node-";

Error FromAbi(chr_status status, NodeId to, size_t frame_bytes) {
  const std::string what = "node " + std::to_string(to.value);
  switch (status) {
    case CHR_E_BUSY: return {ErrorCode::kOverloaded, what + ": its queue is full"};
    case CHR_E_CLOSED: return {ErrorCode::kNotFound, what + ": not connected"};
    case CHR_E_NOT_FOUND: return {ErrorCode::kNotFound, what + ": no such peer"};
    case CHR_E_INVALID:
      return {ErrorCode::kPlugin,
              what + ": a frame of " + std::to_string(frame_bytes) + " bytes is too large for the transport"};
    default: return {ErrorCode::kPlugin, what + ": the transport says " + std::to_string(status)};
  }
}

Bytes OnePiece(const chr_buf* bufs, size_t count) {
  if (count == 1 && bufs[0].owner != nullptr) return Bytes::Share(bufs[0]);
  size_t size = 0;
  for (size_t i = 0; i < count; ++i) size += bufs[i].size;
  uint8_t* out = nullptr;
  Bytes frame = Bytes::Allocate(size, &out);
  for (size_t i = 0; i < count; ++i) {
    if (bufs[i].size == 0) continue;
    std::memcpy(out, bufs[i].data, bufs[i].size);
    out += bufs[i].size;
  }
  return frame;
}

// Votes, heartbeats and answers must not wait behind entries and snapshots.
Lane LaneOf(const replica::PeerMessage& message) {
  if (std::holds_alternative<replica::SnapshotChunk>(message.body)) return Lane::kReplication;
  if (std::holds_alternative<replica::FetchedEntries>(message.body)) return Lane::kReplication;
  if (std::holds_alternative<replica::FetchEntries>(message.body)) return Lane::kForward;
  const auto* raft = std::get_if<replica::RaftMessage>(&message.body);
  return raft != nullptr && std::holds_alternative<raft::AppendRequest>(raft->message.body) ? Lane::kReplication
                                                                                            : Lane::kControl;
}

// What it adds to a frame at most, apart from kFrameOverheadBytes.
size_t BytesOf(const replica::PeerMessage& message) {
  constexpr size_t kEntryHeaderBytes = 32;
  if (const auto* chunk = std::get_if<replica::SnapshotChunk>(&message.body)) return chunk->bytes.size();
  if (const auto* archived = std::get_if<replica::ArchivedAppend>(&message.body)) return archived->location.size();
  const auto* raft = std::get_if<replica::RaftMessage>(&message.body);
  const auto* fetched = std::get_if<replica::FetchedEntries>(&message.body);
  size_t bytes = 0;
  if (raft == nullptr && fetched == nullptr) return bytes;
  for (const log::Entry& entry : raft != nullptr ? raft->entries : fetched->entries)
    bytes += kEntryHeaderBytes + entry.body.size();
  return bytes;
}

// Of an authority that names nodes, one node's certificate is no proof of being another.
Status CheckIdentity(NodeId id, std::string_view identity) {
  if (!identity.starts_with(kNodeNamePrefix)) return {};
  if (identity.substr(kNodeNamePrefix.size()) == std::to_string(id.value)) return {};
  return Error{ErrorCode::kConfig, "its certificate is that of " + std::string(identity) + "; give each node its own"};
}

}  // namespace

// What one shard sends. Gathered until the running task has ended.
class Links::Outbox final : public replica::Peers {
 public:
  Outbox(Links& links, Executor& executor) : links_(links), executor_(executor) {}

  void Send(GroupId group, replica::PeerMessage message) override {
    const Key key{message.from, message.to, LaneOf(message)};
    MessageFrame& frame = frames_[key];
    if (!frame.empty() && frame.bytes() + BytesOf(message) + kFrameOverheadBytes > links_.frame_bytes_max_)
      Flush(key, frame);
    frame.Add(group, message);
    if (frame.bytes() >= links_.options_.frame_bytes) return Flush(key, frame);
    if (!std::exchange(flush_posted_, true)) executor_.Post([this] { FlushAll(); });
  }

 private:
  // A frame names its sender and its receiver once, and both may be other lives in other groups.
  struct Key {
    ReplicaId from;
    ReplicaId to;
    Lane lane;
    friend auto operator<=>(const Key&, const Key&) = default;
  };

  void FlushAll() {
    flush_posted_ = false;
    // Two that had nothing to say to each other may be lives that are over.
    std::erase_if(frames_, [](const auto& frame) { return frame.second.empty(); });
    for (auto& [key, frame] : frames_) Flush(key, frame);
  }
  void Flush(const Key& key, MessageFrame& frame) {
    const size_t messages = frame.messages();
    if (links_.Send(key.to.node(), key.lane, frame.Take()).ok())
      links_.counters_.messages_sent.fetch_add(messages, std::memory_order_relaxed);
  }

  Links& links_;
  Executor& executor_;
  std::map<Key, MessageFrame> frames_;
  bool flush_posted_ = false;
};

Links::Links(Options options, LinkEvents& events) : options_(std::move(options)), events_(events) {
  CHRONIK_CHECK(!options_.shards.empty()) << "links need a shard";
  hello_ = options_.hello;
  for (Executor* shard : options_.shards) outboxes_.push_back(std::make_unique<Outbox>(*this, *shard));
  sink_.struct_size = sizeof sink_;
  sink_.ctx = this;
  sink_.node_id = options_.self.value;
  sink_.hello = [](void* ctx, void* out, size_t cap) noexcept {
    return static_cast<Links*>(ctx)->OnHelloAsked(out, cap);
  };
  sink_.on_hello = [](void* ctx, uint64_t peer, chr_str identity, chr_str hello,
                      chr_error* err) noexcept -> chr_status {
    const Status status = static_cast<Links*>(ctx)->OnHello(NodeId(peer), identity, hello);
    if (status.ok()) return CHR_OK;
    if (err != nullptr) {
      const size_t size = std::min(status.error().message.size(), sizeof err->message - 1);
      std::memcpy(err->message, status.error().message.data(), size);
      err->message[size] = '\0';
      err->code = CHR_E_DENIED;
    }
    return CHR_E_DENIED;
  };
  sink_.on_peer = [](void* ctx, uint64_t peer, int32_t up, chr_status status, chr_str why) noexcept {
    static_cast<Links*>(ctx)->OnPeer(NodeId(peer), up != 0, status, Text(why));
  };
  sink_.on_frame = [](void* ctx, uint64_t peer, uint32_t lane, const chr_buf* bufs, size_t count) noexcept {
    return static_cast<Links*>(ctx)->OnFrame(NodeId(peer), lane, bufs, count);
  };
  sink_.on_writable = [](void* ctx, uint64_t peer, uint32_t lane) noexcept {
    // Only a backlog waits for room. A frame that was dropped is sent again by its sender.
    auto* const links = static_cast<Links*>(ctx);
    if (!links->has_backlog_.load()) return;
    links->options_.shards.front()->Post([links, to = PeerLane(NodeId(peer), lane)] {
      const std::lock_guard lock(links->pieces_mutex_);
      links->SendBacklog(to);
    });
  };
  sink_.on_stream = [](void*, uint64_t, chr_str, chr_stream*, const chr_stream_events**) noexcept -> chr_status {
    return CHR_E_UNSUPPORTED;  // snapshots are pulled in chunks, as messages
  };
}

Links::~Links() = default;

Status Links::Attach(const chr_transport& table, void* self) {
  table_ = table;
  self_ = self;
  chr_transport_caps caps{};
  caps.struct_size = sizeof caps;
  if (const chr_status status = table.caps(self, &caps); status < 0)
    return Error{ErrorCode::kPlugin, "the transport does not tell its capabilities: status " + std::to_string(status)};
  frame_bytes_max_ = caps.max_frame_bytes;
  return {};
}

void Links::Detach() {
  const std::lock_guard lock(calls_mutex_);
  detached_ = true;
}

template <class Call>
chr_status Links::IfAttached(Call call) {
  const std::shared_lock lock(calls_mutex_);
  return detached_ ? CHR_E_CLOSED : call();
}

Result<std::string> Links::bound_address() const {
  char address[256] = "";
  if (const chr_status status = table_.bound_address(self_, address, sizeof address); status < 0)
    return Error{ErrorCode::kPlugin, "the transport does not tell its address: status " + std::to_string(status)};
  return std::string(address);
}

Status Links::SetPeer(NodeId peer, const std::string& address) {
  chr_error error{};
  error.struct_size = sizeof error;
  if (IfAttached([&] { return table_.set_peer(self_, peer.value, {address.data(), address.size()}, &error); }) < 0) {
    return Error{ErrorCode::kConfig,
                 "node " + std::to_string(peer.value) + " at '" + address + "': " + std::string(error.message)};
  }
  const std::lock_guard lock(mutex_);
  known_.try_emplace(peer);
  return {};
}

void Links::RemovePeer(NodeId peer) {
  IfAttached([&] { return table_.remove_peer(self_, peer.value); });
  ForgetPieces(peer);
  const std::lock_guard lock(mutex_);
  std::erase_if(refused_frames_, [peer](const auto& refused) { return refused.first.second == peer; });
  // Which of its lives are over is never forgotten.
  const auto known = known_.find(peer);
  if (known != known_.end() && !known->second.present_generation) known_.erase(known);
}

void Links::SetClusterId(const std::string& cluster_id) {
  const std::lock_guard lock(mutex_);
  hello_.cluster_id = cluster_id;
}

void Links::SetClusterVersion(uint16_t version) {
  const std::lock_guard lock(mutex_);
  hello_.cluster_version = version;
}

replica::Peers& Links::peers(ShardId shard) { return *outboxes_[shard.value]; }

chr_status Links::SendWhole(PeerLane to, const ByteChain& frame) {
  std::vector<chr_buf> bufs;
  bufs.reserve(frame.parts().size());
  for (const Bytes& part : frame.parts()) bufs.push_back(part.abi());
  return IfAttached([&] { return table_.send(self_, to.first.value, to.second, bufs.data(), bufs.size()); });
}

// Sends a frame behind the lane's backlog, and in pieces if this transport or the peer's finds it too large.
chr_status Links::SendInOrder(PeerLane to, const ByteChain& frame) {
  if (has_backlog_.load()) {
    const std::lock_guard lock(pieces_mutex_);
    SendBacklog(to);  // so that a missed on_writable cannot block the lane
    const auto backlog = backlogs_.find(to);
    if (backlog != backlogs_.end())
      return frame.size() <= frame_bytes_max_ && backlog->second.AddBehind(frame) ? CHR_OK : CHR_E_BUSY;
  }
  const chr_status status = frame.size() > frame_bytes_max_ ? CHR_E_INVALID : SendWhole(to, frame);
  if (status != CHR_E_INVALID || frame.size() > kWholeFrameBytesMax) return status;
  const std::lock_guard lock(pieces_mutex_);
  if (!backlogs_.try_emplace(to, SplitIntoPieces(frame)).second) return CHR_E_BUSY;
  has_backlog_.store(true);
  SendBacklog(to);
  return CHR_OK;
}

// With pieces_mutex_ held. After CHR_E_BUSY the transport calls on_writable, or reports the peer as down.
void Links::SendBacklog(PeerLane to) {
  const auto found = backlogs_.find(to);
  if (found == backlogs_.end()) return;
  for (LaneBacklog& backlog = found->second; !backlog.empty(); backlog.pop_front()) {
    const chr_status status = SendWhole(to, backlog.front());
    if (status == CHR_E_BUSY) return;
    if (status < 0) counters_.frames_dropped.fetch_add(1, std::memory_order_relaxed);
  }
  backlogs_.erase(found);
  has_backlog_.store(!backlogs_.empty());
}

void Links::ForgetPieces(NodeId peer) {
  const auto of_peer = [peer](const auto& lane) { return lane.first.first == peer; };
  const std::lock_guard lock(pieces_mutex_);
  std::erase_if(assemblers_, of_peer);
  std::erase_if(backlogs_, of_peer);
  has_backlog_.store(!backlogs_.empty());
}

Result<Bytes> Links::Assemble(PeerLane from, ByteView piece) {
  const std::lock_guard lock(pieces_mutex_);
  return assemblers_[from].Add(piece);
}

Status Links::Send(NodeId to, Lane lane, const ByteChain& frame) {
  const std::optional<NodeId> via = relay_.Via(to);
  return via ? SendDirectly(*via, lane, relay_.Wrap(to, frame)) : SendDirectly(to, lane, frame);
}

Status Links::SendDirectly(NodeId to, Lane lane, const ByteChain& frame) {
  const chr_status status = SendInOrder({to, static_cast<uint32_t>(lane)}, frame);
  if (status >= 0) {
    counters_.frames_sent.fetch_add(1, std::memory_order_relaxed);
    return {};
  }
  counters_.frames_dropped.fetch_add(1, std::memory_order_relaxed);
  Error error = FromAbi(status, to, frame.size());
  // The sender will try for ever, so somebody has to hear of it.
  if (status == CHR_E_INVALID) LogRefused("to", to, error);
  if (options_.on_dropped) options_.on_dropped(lane, error.code);
  return error;
}

Hello Links::OwnHello() {
  const std::lock_guard lock(mutex_);
  return hello_;
}

std::vector<NodeId> Links::Members() {
  std::vector<NodeId> members;
  if (IfAttached([] { return CHR_OK; }) != CHR_OK) return members;
  const std::lock_guard lock(mutex_);
  for (const auto& [id, peer] : known_) {
    if (peer.present_incarnation != 0 && id != options_.self) members.push_back(id);
  }
  return members;
}

// A node that is still starting knows no members. It takes the word of its relay, which forwards between members only.
bool Links::MayBeMember(const Peer& peer, uint64_t incarnation) const {
  const auto is_known = [](const auto& other) { return other.second.present_generation.has_value(); };
  return peer.present_incarnation == incarnation || std::ranges::none_of(known_, is_known);
}

bool Links::Relays(NodeId peer) {
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(peer);
  return known != known_.end() && MayBeMember(known->second, known->second.incarnation);
}

bool Links::AdmitMember(NodeId peer, const Hello& hello) {
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(peer);
  if (known == known_.end() || !MayBeMember(known->second, hello.incarnation)) return false;
  if (!CheckHello(hello_, hello).ok() || !CheckLife(known->second, hello).ok()) return false;
  known->second.incarnation = hello.incarnation;
  return true;
}

size_t Links::OnHelloAsked(void* out, size_t cap) {
  const std::vector<uint8_t> bytes = EncodeHello(OwnHello());
  CHRONIK_CHECK(bytes.size() <= cap) << "a hello of " << bytes.size() << " bytes";
  std::memcpy(out, bytes.data(), bytes.size());
  return bytes.size();
}

void Links::SetGeneration(std::optional<uint32_t> generation) {
  const std::lock_guard lock(mutex_);
  hello_.generation = generation;
}

void Links::SetRpcAddress(const std::string& address) {
  const std::lock_guard lock(mutex_);
  hello_.rpc_address = address;
}

void Links::SetPresentLife(NodeId peer, uint64_t incarnation, uint32_t generation) {
  const std::lock_guard lock(mutex_);
  Peer& known = known_[peer];
  known.present_incarnation = incarnation;
  known.present_generation = generation;
  known.newcomer = false;
  if (!known.connected) options_.shards.front()->Post([this] { relay_.Wake(); });
}

void Links::OnPeer(NodeId id, bool up, chr_status status, std::string why) {
  {
    const std::lock_guard lock(mutex_);
    Peer& peer = known_[id];
    // Whoever was refused is not the one that is connected, but another that claims its id.
    if (!up && status == CHR_E_DENIED && peer.connected) return;
    if (std::exchange(peer.connected, up) && !up) peer.greeting_until = {};
  }
  if (!up) ForgetPieces(id);
  options_.shards.front()->Post(
      [this, id, up, gone = status == CHR_E_CLOSED, text = std::move(why)] { relay_.OnDirect(id, up, gone, text); });
}

// One data directory at a time may be a node, and never again one that was replaced.
Status Links::CheckLife(const Peer& peer, const Hello& theirs) const {
  const bool in_use = peer.connected || options_.shards.front()->Now() < peer.greeting_until;
  if (in_use && peer.incarnation != theirs.incarnation) {
    return Error{ErrorCode::kReplacedBroker,
                 "its node id is in use by a process with another data directory; give each node an id of its own"};
  }
  const bool earlier = theirs.generation && peer.present_generation && *theirs.generation <= *peer.present_generation &&
                       theirs.incarnation != peer.present_incarnation;
  if (!earlier) return {};
  if (peer.present_incarnation == 0)
    return Error{ErrorCode::kReplacedBroker,
                 "it was decommissioned; move its data directory aside to join as a new broker"};
  return Error{
      ErrorCode::kReplacedBroker,
      "another data directory has taken the place of its own in the cluster; move that aside to join as a new broker, "
      "under another node id unless the other one is gone. To return with its data, run `chronikctl cluster rejoin "
      "--keep-logs` on it"};
}

Status Links::OnHello(NodeId id, chr_str identity, chr_str hello) {
  const auto theirs = DecodeHello({reinterpret_cast<const uint8_t*>(hello.data), hello.size});
  const std::lock_guard lock(mutex_);
  const auto known = known_.find(id);
  const bool newcomer = known == known_.end();
  Status status = theirs.ok() ? CheckHello(hello_, *theirs) : Status(theirs.error());
  if (!status.ok() && status.error().code == ErrorCode::kConfig && !newcomer)
    options_.shards.front()->Post([this, id, theirs = *theirs] { events_.OnOtherCluster(id, theirs); });
  if (status.ok()) status = CheckIdentity(id, Text(identity));
  if (status.ok()) status = newcomer ? CheckRoom() : CheckLife(known->second, *theirs);
  if (!status.ok()) {
    LogRefusal(id, newcomer ? stranger_ : known->second, status.error().message);
    return status;
  }
  Peer& peer = known_[id];
  if (newcomer) peer.newcomer = true;
  peer.refusal.clear();
  peer.incarnation = theirs->incarnation;
  peer.greeting_until = options_.shards.front()->Now() + kGreetingTime;
  options_.shards.front()->Post([this, id, theirs = *theirs] { events_.OnHello(id, theirs); });
  return {};
}

Status Links::CheckRoom() const {
  const auto waits = [](const auto& peer) { return peer.second.newcomer && !peer.second.connected; };
  if (std::count_if(known_.begin(), known_.end(), waits) < static_cast<std::ptrdiff_t>(kNewcomersMax)) return {};
  return Error{ErrorCode::kOverloaded, "too many nodes that nobody knows have come and cannot be reached; try later"};
}

// It is tried again and again, and whoever tries may have chosen the text.
void Links::LogRefusal(NodeId id, Peer& peer, const std::string& why) {
  const Instant now = options_.shards.front()->Now();
  if (peer.refusal == why || now < next_refusal_logged_) return;
  peer.refusal = why;
  next_refusal_logged_ = now + kBetweenRefusals;
  CHRONIK_LOG(kWarn) << "node " << id << " is refused: " << why;
}

chr_status Links::OnFrame(NodeId from, uint32_t lane, const chr_buf* bufs, size_t count) {
  if (backlog_bytes_.load() >= options_.backlog_bytes_max) {
    const std::lock_guard lock(mutex_);
    // Again under the lock: Handled takes it to look for those who wait.
    if (backlog_bytes_.load() >= options_.backlog_bytes_max) {
      waiting_.emplace_back(from, lane);
      return CHR_E_BUSY;
    }
  }
  counters_.frames_received.fetch_add(1, std::memory_order_relaxed);
  Result<Bytes> frame = OnePiece(bufs, count);
  if (IsPiece(*frame)) frame = Assemble({from, lane}, *frame);
  if (!frame.ok()) {
    Refused(from, frame.error());
  } else if (!frame->empty()) {
    Deliver(from, static_cast<Lane>(lane), *std::move(frame));
  }
  return CHR_OK;
}

// One task a shard, which holds the frame's bytes as long as it waits.
void Links::Deliver(NodeId from, Lane lane, Bytes frame) {
  const auto kind = KindOf(frame);
  const size_t bytes = frame.size();
  if (kind && *kind != FrameKind::kMessages) {
    backlog_bytes_ += bytes;
    options_.shards.front()->Post([this, from, lane, kind = *kind, bytes, frame = std::move(frame)]() mutable {
      Handled(bytes);
      if (kind != FrameKind::kRelayed) return events_.OnFrame(from, kind, std::move(frame));
      if (const Status taken = relay_.OnFrame(from, lane, frame); !taken.ok()) Refused(from, taken.error());
    });
    return;
  }
  auto messages = DecodeMessages(frame, from, options_.self);
  if (!messages.ok()) return Refused(from, messages.error());
  std::vector<std::vector<GroupMessage>> by_shard(options_.shards.size());
  for (GroupMessage& message : *messages)
    by_shard[options_.shard_of(message.group).value].push_back(std::move(message));
  for (uint32_t shard = 0; shard < by_shard.size(); ++shard) {
    if (by_shard[shard].empty()) continue;
    backlog_bytes_ += bytes;
    options_.shards[shard]->Post([this, shard, bytes, batch = std::move(by_shard[shard])]() mutable {
      Handled(bytes);
      events_.OnMessages(ShardId(shard), std::move(batch));
    });
  }
}

void Links::Refused(NodeId from, const Error& error) {
  counters_.frames_refused.fetch_add(1, std::memory_order_relaxed);
  LogRefused("from", from, error);
}

void Links::LogRefused(const char* direction, NodeId peer, const Error& error) {
  uint64_t nth = 0;
  {
    const std::lock_guard lock(mutex_);
    nth = ++refused_frames_[{direction, peer}];
  }
  if (std::has_single_bit(nth))
    CHRONIK_LOG(kError) << "frame " << nth << ' ' << direction << " node " << peer << " refused: " << error;
}

void Links::Handled(size_t bytes) {
  const uint64_t before = backlog_bytes_.fetch_sub(bytes);
  if (before < options_.backlog_bytes_max || before - bytes >= options_.backlog_bytes_max) return;
  std::vector<std::pair<NodeId, uint32_t>> waiting;
  {
    const std::lock_guard lock(mutex_);
    waiting = std::exchange(waiting_, {});
  }
  IfAttached([&]() -> chr_status {
    for (const auto& [peer, lane] : waiting) table_.resume(self_, peer.value, lane);
    return CHR_OK;
  });
}

}  // namespace chronik::cluster
