// SPDX-License-Identifier: Apache-2.0
#include "kernel/archive/sink/plugin_sink.h"

#include <format>
#include <mutex>
#include <utility>

#include "kernel/log/log_store.h"

namespace chronik::sink {
namespace {

// Whole objects are manifests and metadata images, which fit into a checkpoint.
constexpr uint64_t kWholeObjectBytesMax = 256 << 20;

chr_str ToAbi(const std::string& text) { return {text.data(), text.size()}; }

Status ToStatus(chr_status status, chr_str message = {}) {
  if (status >= 0) return {};
  std::string text = message.size > 0 ? std::string(message.data, message.size)
                                      : std::format("the plugin failed with status {}", status);
  return log::FromAbi(status, std::move(text));
}

// Makes a call that may complete later. Returns false if the plugin refused it; `done` has run then.
template <class Call>
bool CallAsync(Callback<Status> done, Call call) {
  constexpr auto kComplete = [](void* context, uint64_t, chr_status status, chr_str message) noexcept {
    const std::unique_ptr<Callback<Status>> callback(static_cast<Callback<Status>*>(context));
    (*callback)(ToStatus(status, message));
  };
  auto* const context = new Callback<Status>(std::move(done));
  const chr_status status = call(chr_done{kComplete, context, 0});
  if (status != CHR_PENDING) kComplete(context, 0, status, {});
  return status >= 0;
}

class PluginPut final : public Put {
 public:
  PluginPut(const chr_snapshot_sink& table, void* self, chr_put* put) : table_(table), self_(self), put_(put) {}
  ~PluginPut() override {
    if (!committing_) table_.put_abort(self_, put_);
  }
  PluginPut(const PluginPut&) = delete;
  PluginPut& operator=(const PluginPut&) = delete;

  void Write(Bytes bytes, Callback<Status> done) override {
    const auto kept = std::make_shared<Bytes>(std::move(bytes));
    CallAsync([kept, done = std::move(done)](Status status) mutable { done(std::move(status)); },
              [&](chr_done completion) { return table_.put_write(self_, put_, &kept->abi(), 1, completion); });
  }
  void Commit(uint64_t bytes, uint32_t crc, Callback<Status> done) override {
    committing_ = CallAsync(
        std::move(done), [&](chr_done completion) { return table_.put_commit(self_, put_, bytes, crc, completion); });
  }

 private:
  const chr_snapshot_sink& table_;
  void* const self_;
  chr_put* const put_;
  bool committing_ = false;  // the plugin ends the put by itself
};

// One get. It owns itself until the plugin ends it.
struct PluginGet {
  static void OnData(void* context, const chr_buf* bufs, size_t count) noexcept {
    auto& get = *static_cast<PluginGet*>(context);
    for (const chr_buf& buf : std::span(bufs, count)) {
      get.too_long = get.too_long || get.received.size() + buf.size > get.bytes_max;
      if (get.too_long) return;
      get.received.Append(buf.owner != nullptr ? Bytes::Share(buf)
                                               : Bytes::Copy({static_cast<const uint8_t*>(buf.data), buf.size}));
    }
  }

  static void OnEnd(void* context, chr_status status, chr_str message) noexcept {
    auto& get = *static_cast<PluginGet*>(context);
    const std::shared_ptr<PluginGet> self = get.Release();
    if (status < 0) return get.done(ToStatus(status, message).error());
    if (get.too_long) return get.done(Error{ErrorCode::kCorrupt, "the sink returned more bytes than were asked for"});
    get.done(std::exchange(get.received, {}).Flatten());
  }

  std::shared_ptr<PluginGet> Release() {
    const std::scoped_lock lock(opening);
    return std::move(owner);
  }

  chr_get_events events{sizeof(chr_get_events), 0, this, &OnData, &OnEnd};
  std::mutex opening;  // the handle is invalid after on_end, so that waits until the credit is granted
  std::shared_ptr<PluginGet> owner;
  uint64_t bytes_max = 0;
  ByteChain received;
  bool too_long = false;
  Callback<Result<Bytes>> done;
};

}  // namespace

Result<std::unique_ptr<Put>> PluginSink::BeginPut(const std::string& key) {
  chr_put* put = nullptr;
  chr_error error{};
  error.struct_size = sizeof error;
  const chr_status status = table_.put_begin(self_, ToAbi(key), 0, &put, &error);
  if (status < 0) return log::FromAbi(status, error.message);
  return std::unique_ptr<Put>(std::make_unique<PluginPut>(table_, self_, put));
}

void PluginSink::Get(const std::string& key, uint64_t position, uint64_t bytes, Callback<Result<Bytes>> done) {
  const auto get = std::make_shared<PluginGet>();
  get->owner = get;
  get->bytes_max = bytes != 0 ? bytes : kWholeObjectBytesMax;
  get->done = std::move(done);
  std::unique_lock lock(get->opening);
  chr_get* handle = nullptr;
  const chr_status status = table_.get(self_, ToAbi(key), position, bytes, &get->events, &handle);
  if (status >= 0) return table_.get_credit(self_, handle, INT64_MAX);
  lock.unlock();
  PluginGet::OnEnd(get.get(), status, {});
}

void PluginSink::List(const std::string& prefix, Visitor each, Callback<Status> done) {
  constexpr auto kAdd = [](void* context, const chr_object* object) noexcept {
    const std::chrono::nanoseconds created(object->created_ns);
    (*static_cast<Visitor*>(context))({std::string(object->key.data, object->key.size), object->size,
                                       WallTime(std::chrono::floor<std::chrono::milliseconds>(created))});
  };
  const auto visitor = std::make_shared<Visitor>(std::move(each));
  CallAsync([visitor, done = std::move(done)](Status status) mutable { done(std::move(status)); },
            [&](chr_done completion) { return table_.list(self_, ToAbi(prefix), kAdd, visitor.get(), completion); });
}

void PluginSink::Remove(const std::string& key, Callback<Status> done) {
  CallAsync(std::move(done), [&](chr_done completion) { return table_.remove(self_, ToAbi(key), completion); });
}

}  // namespace chronik::sink
