// SPDX-License-Identifier: Apache-2.0
// Throughput of producing: as fast as the clients go, until the last ack. The clock starts when each has its first
// message acked, so it does not see them connect.
#include <algorithm>
#include <deque>
#include <utility>

#include "tools/bench/client.h"

namespace chronik::bench {
namespace {

struct Acks {
  int64_t acked = 0;
  int64_t failed = 0;
  std::string first_error;
};

void OnDelivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto* acks = static_cast<Acks*>(opaque);
  if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++acks->acked;
  } else {
    if (acks->failed++ == 0) acks->first_error = rd_kafka_err2str(message->err);
  }
}

class Producer {
 public:
  explicit Producer(const Workload& workload)
      : client_(MakeClient(RD_KAFKA_PRODUCER, workload,
                           {{"acks", "all"},
                            {"enable.idempotence", "true"},
                            {"linger.ms", "5"},
                            {"queue.buffering.max.messages", "1000000"},
                            {"queue.buffering.max.kbytes", "1048576"}},
                           &acks_, &OnDelivery)),
        topic_(rd_kafka_topic_new(client_.get(), workload.topic.c_str(), nullptr)) {}
  ~Producer() { rd_kafka_topic_destroy(topic_); }
  Producer(const Producer&) = delete;
  Producer& operator=(const Producer&) = delete;

  void Send(int32_t partition, std::string& payload) {
    while (rd_kafka_produce(topic_, partition, RD_KAFKA_MSG_F_COPY, payload.data(), payload.size(), nullptr, 0,
                            nullptr) != 0) {
      if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL) Fail(rd_kafka_err2str(rd_kafka_last_error()));
      Serve(10);
    }
  }
  void Serve(int milliseconds) { rd_kafka_poll(client_.get(), milliseconds); }
  // How many messages were acked since the last time.
  int64_t Finish() {
    if (rd_kafka_flush(client_.get(), 300000) != RD_KAFKA_RESP_ERR_NO_ERROR) {
      Fail("not everything was acked within 300 s");
    }
    if (acks_.failed > 0) Fail(std::to_string(acks_.failed) + " messages failed, first: " + acks_.first_error);
    return std::exchange(acks_.acked, 0);
  }

 private:
  Acks acks_;
  const Client client_;
  rd_kafka_topic_t* const topic_;
};

}  // namespace

Json::Value RunProduce(const Workload& workload) {
  EnsureTopic(workload);
  // Unless distinct, the same for all messages: a codec shrinks a batch of them to little more than one, so that what
  // is measured then is how fast a broker unpacks and checks, and not its disk.
  std::vector<std::string> payloads = RandomPayloads(workload.message_size, workload.distinct);

  std::deque<Producer> producers;
  const int64_t clients = std::min<int64_t>(workload.clients, workload.messages);
  for (int64_t i = 0; i < clients; ++i) {
    producers.emplace_back(workload).Send(static_cast<int32_t>(i % workload.partitions), payloads.front());
  }
  for (Producer& producer : producers) producer.Finish();
  const auto start = SteadyClock::now();
  for (int64_t i = clients; i < workload.messages; ++i) {
    Producer& producer = producers[static_cast<size_t>(i % clients)];
    producer.Send(static_cast<int32_t>(i % workload.partitions), payloads[static_cast<size_t>(i) % payloads.size()]);
    if (i % 1000 < clients) producer.Serve(0);
  }
  int64_t acked = 0;
  for (Producer& producer : producers) acked += producer.Finish();
  const double seconds = SecondsSince(start);

  Json::Value out(Json::objectValue);
  out["messages"] = static_cast<Json::Int64>(acked + clients);
  out["seconds"] = seconds;
  out["messages_per_second"] = static_cast<double>(acked) / seconds;
  out["mb_per_second"] = static_cast<double>(acked) * static_cast<double>(workload.message_size) / seconds / 1e6;
  return out;
}

}  // namespace chronik::bench
