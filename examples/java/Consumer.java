// SPDX-License-Identifier: Apache-2.0
// Reads at least COUNT orders as a member of the group `billing`, or until Ctrl-C. usage: Consumer.java SERVERS [COUNT]
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

void main(String[] arguments) {
  long remaining = arguments.length > 1 ? Long.parseLong(arguments[1]) : Long.MAX_VALUE;
  Map<String, Object> config =
      Map.of("bootstrap.servers", arguments[0], "group.id", "billing", "auto.offset.reset", "earliest");
  // The client commits the offsets of finished polls every five seconds, and when it is closed.
  try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
    consumer.subscribe(List.of("orders"));
    while (remaining > 0) {
      for (var record : consumer.poll(Duration.ofSeconds(1))) {
        System.out.printf("billing %s for %s%n", record.key(), record.value());
        remaining--;
      }
    }
  }
}
