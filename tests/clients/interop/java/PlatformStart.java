// SPDX-License-Identifier: Apache-2.0
// Makes the calls that ksqlDB and Schema Registry make when they start, and prints a line for each fact that they rely on.
// Arguments: BROKERS REPLICATION_FACTOR KSQLDB_PROPERTIES REGISTRY_PROPERTIES; the files hold the credentials of each.
import java.io.FileReader;
import java.io.Reader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

public class PlatformStart {
  static final String COMMANDS = "_confluent-ksql-default__command_topic", SCHEMAS = "_schemas";

  final Properties common = new Properties();
  final short replicas;

  PlatformStart(String brokers, String replicas, String credentials) throws Exception {
    try (Reader reader = new FileReader(credentials)) {
      common.load(reader);
    }
    common.put("bootstrap.servers", brokers);
    for (String part : List.of("key", "value")) {
      common.put(part + ".serializer", InteropClient.STRING + "Serializer");
      common.put(part + ".deserializer", InteropClient.STRING + "Deserializer");
    }
    this.replicas = Short.parseShort(replicas);
  }

  Properties with(String... pairs) {
    Properties properties = InteropClient.properties(pairs);
    properties.putAll(common);
    return properties;
  }

  /** Repeats a call about a new topic, which may reach a node that has not heard of it yet. */
  static <T> T onceKnown(Callable<T> call) throws Exception {
    while (true) {
      try {
        return call.call();
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof UnknownTopicOrPartitionException)) throw error;
      }
    }
  }

  static ConfigResource topic(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  static Config configs(Admin admin, ConfigResource resource) throws Exception {
    return onceKnown(() -> admin.describeConfigs(List.of(resource)).all().get().get(resource));
  }

  static TopicDescription describe(Admin admin, String topic, boolean operations) throws Exception {
    DescribeTopicsOptions options = new DescribeTopicsOptions().includeAuthorizedOperations(operations);
    TopicDescription found = onceKnown(() -> admin.describeTopics(List.of(topic), options).allTopicNames().get().get(topic));
    InteropClient.say("shape", topic, found.partitions().size(), found.partitions().get(0).replicas().size());
    return found;
  }

  static List<String> readUntil(KafkaConsumer<String, String> consumer, TopicPartition partition, long end) {
    List<String> read = new ArrayList<>();
    while (consumer.position(partition) < end)
      consumer.poll(Duration.ofMillis(200)).forEach(record -> read.add(record.key() + "=" + record.value()));
    return read;
  }

  void inspectCluster(Admin admin) throws Exception {
    DescribeClusterResult cluster = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
    InteropClient.say("cluster-id", !cluster.clusterId().get().isEmpty());
    InteropClient.say("nodes", cluster.nodes().get().size());
    InteropClient.say("cluster-operations", new TreeSet<>(cluster.authorizedOperations().get()));
    Config broker = configs(admin, new ConfigResource(ConfigResource.Type.BROKER, cluster.nodes().get().iterator().next().idString()));
    InteropClient.say("default-replicas", Short.parseShort(broker.get("default.replication.factor").value()) > 0);
    InteropClient.say("deletes", broker.get("delete.topic.enable").value());
    ConfigEntry authorizer = broker.get("authorizer.class.name");
    InteropClient.say("authorizer", authorizer != null && authorizer.value() != null && !authorizer.value().isEmpty());
  }

  void createCommandTopic(Admin admin) throws Exception {
    Map<String, String> wanted = Map.of("retention.ms", "-1", "cleanup.policy", "delete", "min.insync.replicas", "1",
        "unclean.leader.election.enable", "false");
    List<NewTopic> topics = List.of(new NewTopic(COMMANDS, 1, replicas).configs(wanted));
    admin.createTopics(topics, new CreateTopicsOptions().validateOnly(true)).all().get();
    InteropClient.say("listed-after-validation", admin.listTopics().names().get().contains(COMMANDS));
    admin.createTopics(topics).all().get();
    InteropClient.say("topic-operations", new TreeSet<>(describe(admin, COMMANDS, true).authorizedOperations()));
    admin.incrementalAlterConfigs(Map.of(topic(COMMANDS), wanted.entrySet().stream()
        .map(entry -> new AlterConfigOp(new ConfigEntry(entry.getKey(), entry.getValue()), AlterConfigOp.OpType.SET)).toList()))
        .all().get();
    Config config = configs(admin, topic(COMMANDS));
    InteropClient.say("null-configs", config.entries().stream().filter(entry -> entry.value() == null).map(ConfigEntry::name).toList());
    InteropClient.say("differing-configs", wanted.keySet().stream().filter(key -> !wanted.get(key).equals(config.get(key).value())).toList());
  }

  void startKsqlDb() throws Exception {
    try (Admin admin = Admin.create(with())) {
      inspectCluster(admin);
      createCommandTopic(admin);
    }
    TopicPartition partition = new TopicPartition(COMMANDS, 0);
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(with("isolation.level", "read_committed"))) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      InteropClient.say("empty-end", consumer.endOffsets(List.of(partition)).get(partition));
      long last = 0;
      for (String statement : List.of("first", "aborted", "last")) { // each statement has a new producer under the same id
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(with("transactional.id", "default_"))) {
          producer.initTransactions();
          producer.beginTransaction();
          last = producer.send(new ProducerRecord<>(COMMANDS, 0, "statement", statement)).get().offset();
          if (statement.equals("aborted")) producer.abortTransaction();
          else producer.commitTransaction();
        }
      }
      InteropClient.say("commands", readUntil(consumer, partition, last + 1));
    }
  }

  void startRegistry() throws Exception {
    try (Admin admin = Admin.create(with())) {
      InteropClient.say("registry-sees", new TreeSet<>(admin.listTopics().names().get()).subSet("_c", "_t"));
      admin.createTopics(List.of(new NewTopic(SCHEMAS, 1, replicas).configs(Map.of("cleanup.policy", "compact")))).all().get();
      TopicPartition partition = new TopicPartition(SCHEMAS, 0);
      try (KafkaProducer<String, String> producer = new KafkaProducer<>(with("retries", "0", "enable.idempotence", "false"));
           KafkaConsumer<String, String> consumer =
               new KafkaConsumer<>(with("group.id", "schema-registry-host-8081", "enable.auto.commit", "false"))) {
        long offset = producer.send(new ProducerRecord<>(SCHEMAS, 0, "NOOP", null)).get().offset();
        consumer.assign(List.of(partition));
        consumer.seekToBeginning(List.of(partition));
        InteropClient.say("schemas", readUntil(consumer, partition, offset + 1));
      }
      describe(admin, SCHEMAS, false);
      InteropClient.say("policy", configs(admin, topic(SCHEMAS)).get("cleanup.policy").value());
    }
    InteropClient.say("elected", RegistryElection.elect(with("group.id", "schema-registry"), "host:8081"));
  }

  public static void main(String[] a) throws Exception {
    new PlatformStart(a[0], a[1], a[2]).startKsqlDb();
    new PlatformStart(a[0], a[1], a[3]).startRegistry();
  }
}
