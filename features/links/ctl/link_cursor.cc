// SPDX-License-Identifier: Apache-2.0
#include "features/links/ctl/link_cursor.h"

#include <cstring>
#include <format>
#include <string>

#include "tools/ctl/waiting.h"

namespace chronik::ctl {
namespace {

std::string WithLength(const void* data, size_t size) {
  return data == nullptr ? "-" : std::format("{}:{}", size, std::string(static_cast<const char*>(data), size));
}

ComparedRecord ToCompared(const rd_kafka_message_t& message) {
  ComparedRecord record{
      message.offset, WithLength(message.key, message.key_len), message.payload == nullptr,
      std::format("{} {}", rd_kafka_message_timestamp(&message, nullptr), WithLength(message.payload, message.len))};
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return record;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  for (size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i)
    record.content += WithLength(name, std::strlen(name)) + WithLength(value, size);
  return record;
}

}  // namespace

Client LinkCursor::Connect(const Globals& globals) {
  Client client = MakeClient(globals, RD_KAFKA_CONSUMER,
                             {{"isolation.level", "read_committed"},
                              {"enable.partition.eof", "true"},
                              {"auto.offset.reset", "earliest"},
                              {"check.crcs", "true"},
                              {"fetch.wait.max.ms", "10"}});
  ReadMetadata(globals, client);
  return client;
}

LinkCursor::LinkCursor(const Client& client, TopicPartition partition, int timeout_s)
    : client_(client),
      partition_(std::move(partition)),
      timeout_s_(timeout_s),
      topic_(rd_kafka_topic_new(client.get(), partition_.first.c_str(), nullptr)) {
  if (!topic_) Check(rd_kafka_last_error());
}

LinkCursor::~LinkCursor() {
  if (started_) rd_kafka_consume_stop(topic_.get(), partition_.second);
}

std::pair<int64_t, int64_t> LinkCursor::Bounds() const {
  std::pair<int64_t, int64_t> bounds;
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;
  WaitUntil({true, timeout_s_}, [&] {
    error = rd_kafka_query_watermark_offsets(client_.get(), partition_.first.c_str(), partition_.second, &bounds.first,
                                             &bounds.second, timeout_s_ * 1000);
    return error != RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION && error != RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE;
  });
  Check(error);
  return bounds;
}

ComparedLog LinkCursor::Start(int64_t offset) {
  if (rd_kafka_consume_start(topic_.get(), partition_.second, offset) != 0) Check(rd_kafka_last_error());
  started_ = true;
  return {[this] { return Next(); }, [this] { return Bounds().first; }};
}

std::optional<ComparedRecord> LinkCursor::Next() {
  message_.reset(rd_kafka_consume(topic_.get(), partition_.second, timeout_s_ * 1000));
  if (!message_) throw Failure(kNotReachable, std::format("no record came for {} s", timeout_s_));
  if (message_->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) return std::nullopt;
  Check(message_->err);
  return ToCompared(*message_);
}

void LinkCursor::Check(rd_kafka_resp_err_t error) {
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) ThrowKafka(error, rd_kafka_err2str(error));
}

}  // namespace chronik::ctl
