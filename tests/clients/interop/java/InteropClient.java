// SPDX-License-Identifier: Apache-2.0
// Kafka's own Java client; the commands are in ../README.md.
import java.io.FileReader;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Scanner;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeader;

public class InteropClient {
  static final String STRING = "org.apache.kafka.common.serialization.String";

  static synchronized void say(Object... words) {
    StringBuilder line = new StringBuilder();
    for (Object word : words) line.append(line.length() == 0 ? "" : " ").append(word);
    System.out.println(line);
    System.out.flush();
  }

  static Properties properties(String... pairs) {
    Properties properties = new Properties();
    String file = System.getenv("INTEROP_PROPERTIES");
    if (file != null) {
      try (Reader reader = new FileReader(file, StandardCharsets.UTF_8)) {
        properties.load(reader);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
    for (int i = 0; i < pairs.length; i += 2) properties.put(pairs[i], pairs[i + 1]);
    return properties;
  }

  static void sayThrottled(Map<MetricName, ? extends Metric> metrics, String name) {
    metrics.forEach((key, metric) -> {
      if (key.name().equals(name)) say("throttled", metric.metricValue());
    });
  }

  static void admin(String brokers, String topic) throws Exception {
    try (Admin admin = Admin.create(properties("bootstrap.servers", brokers))) {
      admin.createTopics(List.of(new NewTopic(topic, Optional.of(3), Optional.empty()))).all().get();
      say("partitions", admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size());
      admin.deleteTopics(List.of(topic)).all().get();
      if (!admin.listTopics().names().get().contains(topic)) say("deleted");
    }
  }

  static KafkaProducer<String, String> producer(String brokers, String... more) {
    Properties properties = properties("bootstrap.servers", brokers, "acks", "all", "enable.idempotence", "true",
        "key.serializer", STRING + "Serializer", "value.serializer", STRING + "Serializer");
    properties.putAll(properties(more));
    return new KafkaProducer<>(properties);
  }

  static KafkaConsumer<String, String> consumer(String brokers, String group, String... more) {
    Properties properties = properties("bootstrap.servers", brokers, "group.id", group, "auto.offset.reset", "earliest",
        "enable.auto.commit", "false", "key.deserializer", STRING + "Deserializer", "value.deserializer", STRING + "Deserializer");
    properties.putAll(properties(more));
    return new KafkaConsumer<>(properties);
  }

  static void produce(String brokers, String topic, String codec) {
    try (KafkaProducer<String, String> producer = producer(brokers, "compression.type", codec)) {
      Scanner input = new Scanner(System.in);
      while (input.hasNextLine()) {
        String[] pair = input.nextLine().split("\t");
        ProducerRecord<String, String> record = new ProducerRecord<>(topic, null, pair[0], pair[1],
            List.of(new RecordHeader("h", pair[1].getBytes(StandardCharsets.UTF_8))));
        producer.send(record, (metadata, error) -> {
          if (error != null) say("failed", pair[1], error);
          else say("acked", pair[1], metadata.partition(), metadata.offset());
        });
      }
      producer.flush();
      sayThrottled(producer.metrics(), "produce-throttle-time-max");
    }
  }

  static void consume(String brokers, String topic, String group, String protocol) throws Exception {
    String[] more = protocol.equals("consumer") ? new String[] {"group.protocol", "consumer"}
        : new String[] {"session.timeout.ms", "6000", "heartbeat.interval.ms", "300", "partition.assignment.strategy",
            "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"};
    try (KafkaConsumer<String, String> consumer = consumer(brokers, group, more)) {
      Thread stopper = new Thread(() -> {
        try {
          System.in.readAllBytes();
        } catch (Exception ignored) {
          // The end of the input, too.
        }
        stopping = true;
      });
      stopper.setDaemon(true);
      stopper.start();
      if (topic.startsWith("^")) consumer.subscribe(new SubscriptionPattern(topic));
      else consumer.subscribe(List.of(topic));
      String last = null;
      while (!stopping) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
        String assigned = consumer.assignment().stream().map(TopicPartition::partition).sorted().map(String::valueOf)
            .collect(Collectors.joining(","));
        if (!assigned.equals(last)) say("assigned", assigned);
        last = assigned;
        for (ConsumerRecord<String, String> r : records)
          say("record", r.partition(), r.offset(), r.key(), r.value(),
              new String(r.headers().lastHeader("h").value(), StandardCharsets.UTF_8));
        if (records.isEmpty()) continue;
        try {
          consumer.commitSync();
          say("committed");
        } catch (KafkaException error) {
          System.err.println(error);
        }
      }
      sayThrottled(consumer.metrics(), "fetch-throttle-time-max");
    }
  }

  static volatile boolean stopping = false;

  public static void main(String[] a) throws Exception {
    switch (a[1]) {
      case "admin": admin(a[0], a[2]); break;
      case "produce": produce(a[0], a[2], a[3]); break;
      case "consume": consume(a[0], a[2], a[3], a.length > 4 ? a[4] : "classic"); break;
      default: throw new IllegalArgumentException(a[1]);
    }
  }
}
