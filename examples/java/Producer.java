// SPDX-License-Identifier: Apache-2.0
// Writes orders to the topic `orders`. usage: Producer.java SERVERS CUSTOMER:ITEM...
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

void main(String[] arguments) throws Exception {
  Map<String, Object> config = Map.of("bootstrap.servers", arguments[0]);
  try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
    for (int i = 1; i < arguments.length; i++) {
      String[] order = arguments[i].split(":", 2);
      // get() waits for the acknowledgement. A busy producer passes a callback instead, so that records share a batch.
      var stored = producer.send(new ProducerRecord<>("orders", order[0], order[1])).get();
      System.out.printf("stored %s in partition %d at offset %d%n", order[1], stored.partition(), stored.offset());
    }
  }
}
