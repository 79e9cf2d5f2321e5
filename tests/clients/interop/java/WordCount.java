// SPDX-License-Identifier: Apache-2.0
// `WordCount BROKERS FROM TO DIRECTORY` is one instance of a Kafka Streams application that counts, exactly once, the words of
// the topic FROM and sends each new count to TO. Its state store is kept in DIRECTORY and in a changelog. It prints `state S`
// when its state changes and runs until its input ends. `-Dreplicas=N` declares the replication factor of its internal topics,
// and `-Dstreams.NAME=VALUE` sets any other config. `-Dextended=true` adds a repartition and a store to its topology.
// Each line of input is a word, and `locate` prints where its count is.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyQueryMetadata;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TaskMetadata;
import org.apache.kafka.streams.ThreadMetadata;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.KStream;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.TaskId;

public class WordCount {
  static final String STORE = "KSTREAM-AGGREGATE-STATE-STORE-0000000003";
  static final int COUNTING_SUBTOPOLOGY = 1;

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
    for (String name : System.getProperties().stringPropertyNames())
      if (name.startsWith("streams.")) properties.put(name.substring("streams.".length()), System.getProperty(name));
    return properties;
  }

  static boolean contains(Set<TaskMetadata> tasks, int partition) {
    return tasks.stream().anyMatch(task -> task.taskId().equals(new TaskId(COUNTING_SUBTOPOLOGY, partition)));
  }

  /** Prints `located WORD ROLE ACTIVE STANDBY...`: this instance's part in the word's task, and the hosts that a query gets. */
  static void locate(KafkaStreams streams, String word) {
    KeyQueryMetadata found = streams.queryMetadataForKey(STORE, word, Serdes.String().serializer());
    if (found == null) found = KeyQueryMetadata.NOT_AVAILABLE;
    String role = "none";
    for (ThreadMetadata thread : streams.metadataForLocalThreads()) {
      if (contains(thread.activeTasks(), found.partition())) role = "active";
      if (contains(thread.standbyTasks(), found.partition())) role = "standby";
    }
    StringBuilder line = new StringBuilder("located " + word + " " + role + " " + found.activeHost().host());
    found.standbyHosts().forEach(standby -> line.append(" " + standby.host()));
    System.out.println(line);
  }

  public static void main(String[] arguments) throws Exception {
    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> lines = builder.stream(arguments[1], Consumed.with(Serdes.String(), Serdes.String()));
    lines.flatMapValues(line -> List.of(line.split(" ")))
        .groupBy((key, word) -> word, Grouped.with(Serdes.String(), Serdes.String()))
        .count()
        .toStream()
        .mapValues(String::valueOf)
        .to(arguments[2], Produced.with(Serdes.String(), Serdes.String()));
    if (Boolean.getBoolean("extended"))
      lines.groupBy((key, line) -> line, Grouped.with(Serdes.String(), Serdes.String())).count();
    KafkaStreams streams = new KafkaStreams(builder.build(), properties(arguments[0], arguments[3]));
    streams.setStateListener((now, before) -> System.out.println("state " + now));
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      System.out.println("failed " + error);
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(word -> locate(streams, word));
    streams.close(Duration.ofSeconds(20));
  }
}
