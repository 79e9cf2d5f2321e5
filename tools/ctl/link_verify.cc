// SPDX-License-Identifier: Apache-2.0
#include "tools/ctl/link_verify.h"

#include <cstring>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "tools/ctl/kafka.h"
#include "tools/ctl/log_comparison.h"
#include "tools/ctl/output.h"

namespace chronik::ctl {
namespace {

std::string WithLength(const void* data, size_t size) {
  return data == nullptr ? "-" : std::to_string(size) + ":" + std::string(static_cast<const char*>(data), size);
}

ComparedRecord ToCompared(const rd_kafka_message_t& message) {
  ComparedRecord record{
      message.offset, WithLength(message.key, message.key_len), message.payload == nullptr,
      std::to_string(rd_kafka_message_timestamp(&message, nullptr)) + " " + WithLength(message.payload, message.len)};
  rd_kafka_headers_t* headers = nullptr;
  if (rd_kafka_message_headers(&message, &headers) != RD_KAFKA_RESP_ERR_NO_ERROR) return record;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  for (size_t i = 0; rd_kafka_header_get_all(headers, i, &name, &value, &size) == RD_KAFKA_RESP_ERR_NO_ERROR; ++i)
    record.content += WithLength(name, std::strlen(name)) + WithLength(value, size);
  return record;
}

// Reads one partition from its beginning.
class Cursor {
 public:
  Cursor(const Client& client, std::string topic, int32_t partition, int timeout_s)
      : client_(client),
        name_(std::move(topic)),
        partition_(partition),
        timeout_ms_(timeout_s * 1000),
        topic_(rd_kafka_topic_new(client.get(), name_.c_str(), nullptr)) {
    if (!topic_) Check(rd_kafka_last_error());
  }
  ~Cursor() { rd_kafka_consume_stop(topic_.get(), partition_); }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  // The log start and the last stable offset.
  std::pair<int64_t, int64_t> Bounds() const {
    std::pair<int64_t, int64_t> bounds;
    Check(rd_kafka_query_watermark_offsets(client_.get(), name_.c_str(), partition_, &bounds.first, &bounds.second,
                                           timeout_ms_));
    return bounds;
  }

  ComparedLog Start() const {
    if (rd_kafka_consume_start(topic_.get(), partition_, RD_KAFKA_OFFSET_BEGINNING) != 0) Check(rd_kafka_last_error());
    return {[this] { return Next(); }, [this] { return Bounds().first; }};
  }

 private:
  std::optional<ComparedRecord> Next() const {
    const std::unique_ptr<rd_kafka_message_t, Destroyer<rd_kafka_message_t, rd_kafka_message_destroy>> message(
        rd_kafka_consume(topic_.get(), partition_, timeout_ms_));
    if (!message) ThrowKafka(RD_KAFKA_RESP_ERR__TIMED_OUT, name_ + ": no record came in time");
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) return std::nullopt;
    Check(message->err);
    return ToCompared(*message);
  }

  void Check(rd_kafka_resp_err_t error) const {
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
      ThrowKafka(error, name_ + "-" + std::to_string(partition_) + ": " + rd_kafka_err2str(error));
  }

  const Client& client_;
  const std::string name_;
  const int32_t partition_;
  const int timeout_ms_;
  const std::unique_ptr<rd_kafka_topic_t, Destroyer<rd_kafka_topic_t, rd_kafka_topic_destroy>> topic_;
};

Client MakeVerifier(const Globals& globals) {
  Client client = MakeClient(globals, RD_KAFKA_CONSUMER,
                             {{"isolation.level", "read_committed"},
                              {"enable.partition.eof", "true"},
                              {"auto.offset.reset", "earliest"},
                              {"check.crcs", "true"},
                              {"fetch.wait.max.ms", "10"}});
  ReadMetadata(globals, client);
  return client;
}

}  // namespace

int VerifyLink(const Globals& globals, const Json::Value& link, const std::vector<std::string>& topics,
               const std::string& source_config) {
  std::set<std::string> unknown(topics.begin(), topics.end());
  std::vector<Json::Value> chosen;
  for (const Json::Value& topic : link["topics"]) {
    if (topics.empty() ? topic["phase"] != "promoted" : unknown.erase(topic["name"].asString()) != 0)
      chosen.push_back(topic);
  }
  if (!unknown.empty()) throw Failure(kNotFound, "the link has no topic '" + *unknown.begin() + "'");
  if (chosen.empty()) throw Failure(kNotFound, "the link copies no topic; name a promoted one with --topic");

  Globals at_source;
  at_source.bootstrap = link["source"].asString();
  at_source.timeout_s = globals.timeout_s;
  if (const std::string file = source_config.empty() ? link["source_config"].asString() : source_config; !file.empty())
    at_source.client = client::ReadClientConfig(file);
  const Client there = MakeVerifier(at_source);
  const Client here = MakeVerifier(globals);
  Json::Value answer;
  answer["equal"] = true;
  Table table({"TOPIC", "PARTITION", "UP TO", "EQUAL RECORDS", "DIFFERENCE"});
  for (const Json::Value& topic : chosen) {
    for (int32_t partition = 0; partition < topic["partitions"].asInt(); ++partition) {
      const std::string name = topic["name"].asString();
      const Cursor copy(here, name, partition, globals.timeout_s);
      const Cursor source(there, name, partition, globals.timeout_s);
      // The end is taken before either side is read, so that both get at least this far.
      const int64_t end = copy.Bounds().second;
      const Comparison result = CompareLogs(source.Start(), copy.Start(), end, topic["compacted"].asBool());
      Json::Value& row = answer["partitions"].append({});
      row["topic"] = name;
      row["partition"] = partition;
      row["end"] = Json::Int64{end};
      row["equal_records"] = Json::UInt64{result.equal};
      row["difference"] = result.difference.empty() ? Json::Value() : result.difference;
      if (!result.difference.empty()) answer["equal"] = false;
      table.Add({name, Text(row["partition"]), Text(row["end"]), Text(row["equal_records"]), Text(row["difference"])});
    }
  }
  PrintOutcome(globals, answer, table);
  return answer["equal"].asBool() ? kOk : kDamaged;
}

}  // namespace chronik::ctl
