// SPDX-License-Identifier: Apache-2.0
// `WordCount BROKERS FROM TO DIRECTORY` is one instance of a Kafka Streams application that counts, exactly once, the words of
// the topic FROM and sends each new count to TO. Its state store is kept in DIRECTORY and in a changelog. It prints `state S`
// when its state changes and runs until its input ends. `-Dreplicas=N` declares the replication factor of its internal topics.
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Produced;

public class WordCount {
  static Properties properties(String brokers, String directory) {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", brokers);
    properties.put("application.id", "count");
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("state.dir", directory);
    properties.put("replication.factor", System.getProperty("replicas", "-1"));
    properties.put("commit.interval.ms", "100");
    properties.put("statestore.cache.max.bytes", "0"); // every count goes out, not only the last before a commit
    properties.put("session.timeout.ms", "6000"); // how long a killed instance keeps its partitions,
    properties.put("producer.transaction.timeout.ms", "5000"); // and how long what it left open hides later records
    return properties;
  }

  public static void main(String[] arguments) throws Exception {
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(arguments[1], Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count()
        .toStream()
        .mapValues(String::valueOf)
        .to(arguments[2], Produced.with(Serdes.String(), Serdes.String()));
    KafkaStreams streams = new KafkaStreams(builder.build(), properties(arguments[0], arguments[3]));
    streams.setStateListener((now, before) -> System.out.println("state " + now));
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    System.in.readAllBytes();
    streams.close(Duration.ofSeconds(20));
  }
}
