// SPDX-License-Identifier: Apache-2.0
// Takes at least COUNT jobs from the queue `mailers`, or works until Ctrl-C. usage: Worker.java SERVERS [COUNT]
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

void main(String[] arguments) {
  long remaining = arguments.length > 1 ? Long.parseLong(arguments[1]) : Long.MAX_VALUE;
  Map<String, Object> config =
      Map.of("bootstrap.servers", arguments[0], "group.id", "mailers", "share.acknowledgement.mode", "explicit");
  try (var worker = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
    worker.subscribe(List.of("receipts"));
    while (remaining > 0) {
      for (var job : worker.poll(Duration.ofSeconds(1))) {
        if (job.value().contains("@")) {
          IO.println("mailing " + job.value());
          worker.acknowledge(job, AcknowledgeType.ACCEPT);
        } else {
          worker.acknowledge(job, AcknowledgeType.REJECT);
        }
        remaining--;
      }
      worker.commitSync();
    }
  }
}
