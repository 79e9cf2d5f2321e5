// SPDX-License-Identifier: Apache-2.0
package shim;

import java.util.*;
import java.util.concurrent.Callable;
import kafka.integration.KafkaServerTestHarness;
import kafka.server.*;
import net.bytebuddy.implementation.bind.annotation.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.api.*;
import org.apache.kafka.server.common.Feature;
import org.junit.jupiter.api.extension.*;
import scala.jdk.javaapi.CollectionConverters;

/** Each public method replaces the method of the same name in one of Kafka's harness classes; Patch lists which. */
public final class Hooks {
  public static List<Extension> getAdditionalExtensions(
      @FieldValue("clusterConfig") ClusterConfig config, @FieldValue("isCombined") boolean combined) {
    // chronik has no separate controllers, so the two layouts of a test would be the same run.
    ExecutionCondition once = context
        -> combined && config.clusterTypes().contains(Type.KRAFT) ? ConditionEvaluationResult.disabled("duplicate")
                                                                  : ConditionEvaluationResult.enabled("");
    ClusterInstance instance = instance(config, combined);
    return List.of(once,
        (BeforeEachCallback) context
        -> {
          if (config.isAutoStart()) instance.start();
        },
        (AfterEachCallback) context
        -> Cluster.closeCurrent(),
        new ParameterResolver() {
          @Override
          public boolean supportsParameter(ParameterContext p, ExtensionContext c) {
            return p.getParameter().getType() == ClusterInstance.class;
          }
          @Override
          public Object resolveParameter(ParameterContext p, ExtensionContext c) {
            return instance;
          }
        });
  }

  public static KRaftQuorumImplementation newKRaftQuorum(@This Object test) {
    ControllerServer controller = Stubs.controller();
    return Stubs.stub(KRaftQuorumImplementation.class, call -> switch (call.getMethod().getName()) {
      case "controllerServer" -> controller;
      case "shutdown" -> {
        Cluster.closeCurrent();
        yield null;
      }
      case "createBroker" -> {
        if (!(test instanceof KafkaServerTestHarness harness)) yield Stubs.UNKNOWN;
        if (Cluster.current == null) new Cluster(CollectionConverters.asJava(harness.configs()));
        yield Stubs.broker(Cluster.current.nodes.get(call.<KafkaConfig>getArgument(0).nodeId()));
      }
      default -> Stubs.UNKNOWN;
    });
  }

  public static void disableEligibleLeaderReplicas() {}

  public static void shutdownServers() throws Exception {
    Cluster.closeCurrent();
  }

  /** Clients cannot create chronik's internal topics; the first use does. */
  public static scala.collection.immutable.Map<Object, Object> createOffsetsTopicWithAdmin() throws Exception {
    Cluster.current.admin().listConsumerGroupOffsets("shim").all().get();
    ensureConsistentKRaftMetadata();
    return scala.collection.immutable.Map$.MODULE$.empty();
  }

  public static void createTransactionStateTopic() throws Exception {
    Cluster.current.admin()
        .describeTransactions(List.of("shim"))
        .all()
        .toCompletionStage()
        .exceptionally(notFound -> null)
        .toCompletableFuture()
        .get();
  }

  public static void ensureConsistentKRaftMetadata() throws Exception {
    await(() -> {
      var views = new HashSet<String>();
      for (Cluster.Node node : Cluster.current.running()) views.add(Stubs.metadata(node).topics().toString());
      return views.size() <= 1;
    }, "equal metadata on all nodes");
  }

  public static int waitUntilLeaderIsKnown(@Argument(1) TopicPartition partition) throws Exception {
    return awaitLeaderChange(partition, scala.Option.empty(), scala.Option.empty());
  }

  public static int awaitLeaderChange(@Argument(1) TopicPartition partition, @Argument(2) scala.Option<Object> old,
      @Argument(3) scala.Option<Object> expected) throws Exception {
    int[] leader = {-1};
    await(() -> {
      leader[0] = Stubs.partition(null, partition.topic(), partition.partition()).map(p -> p.leaderId()).orElse(-1);
      return leader[0] >= 0 && !old.contains(leader[0]) && (expected.isEmpty() || expected.contains(leader[0]));
    }, "a leader of " + partition);
    return leader[0];
  }

  public static int findLeaderEpoch(@Argument(1) TopicPartition partition) throws Exception {
    return Stubs.partition(null, partition.topic(), partition.partition()).orElseThrow().leaderEpoch();
  }

  public static int findFollowerId(@Argument(0) TopicPartition partition) throws Exception {
    var found = Stubs.partition(null, partition.topic(), partition.partition()).orElseThrow();
    return found.replicaNodes()
        .stream()
        .filter(id -> id != found.leaderId() && Cluster.current.nodes.get(id).runs())
        .findFirst()
        .orElseThrow();
  }

  /** Kafka's tests derive principals from listener names; see trusted_listeners.c for the other one. */
  public static KafkaPrincipal ClientPrincipal() {
    return KafkaPrincipal.ANONYMOUS;
  }

  static void await(Callable<Boolean> condition, String what) throws Exception {
    long end = System.nanoTime() + 30_000_000_000L;
    while (!condition.call()) {
      if (System.nanoTime() > end) throw new AssertionError("waited in vain for " + what);
      Thread.sleep(20);
    }
  }

  private static KafkaConfig brokerConfig(ClusterConfig config, int id) {
    String listener = config.brokerListenerName().value();
    var settings = new HashMap<>(Map.of("node.id", "" + id, "process.roles", "broker", "controller.listener.names",
        "CONTROLLER", "controller.quorum.voters", "3000@localhost:1", "listeners", listener + "://localhost:0",
        "inter.broker.listener.name", listener, "listener.security.protocol.map",
        "CONTROLLER:PLAINTEXT," + listener + ":" + config.brokerSecurityProtocol()));
    var directories = new ArrayList<String>();
    for (int i = 0; i < config.numDisksPerBroker(); i++)
      directories.add(org.apache.kafka.test.TestUtils.tempDirectory().getAbsolutePath());
    settings.put("log.dirs", String.join(",", directories));
    settings.putAll(config.serverProperties());
    settings.putAll(config.perServerOverrideProperties().getOrDefault(id, Map.of()));
    settings.put("group.consumer.assignment.interval.ms", "0");
    settings.put("group.share.assignment.interval.ms", "0");
    if (config.features().getOrDefault(Feature.SHARE_VERSION, (short) 1) == 0) throw Cluster.unsupported("share.version=0");
    if (config.features().getOrDefault(Feature.STREAMS_VERSION, (short) 1) == 0)
      settings.put("group.coordinator.rebalance.protocols", "classic,consumer");
    if (config.features().getOrDefault(Feature.GROUP_VERSION, (short) 1) == 0)
      settings.put("group.coordinator.rebalance.protocols", "classic");
    return new KafkaConfig(settings, false);
  }

  private static ClusterInstance instance(ClusterConfig config, boolean combined) {
    var brokers = new TreeMap<Integer, KafkaBroker>();
    return Stubs.stub(ClusterInstance.class, call -> switch (call.getMethod().getName()) {
      case "start" -> {
        if (!brokers.isEmpty()) yield null;
        var configs = new ArrayList<KafkaConfig>();
        for (int id = 0; id < config.numBrokers(); id++) configs.add(brokerConfig(config, id));
        new Cluster(configs).start();
        Cluster.current.nodes.forEach((id, node) -> brokers.put(id, Stubs.broker(node)));
        yield null;
      }
      case "stop" -> {
        Cluster.closeCurrent();
        yield null;
      }
      case "type" -> combined ? Type.CO_KRAFT : Type.KRAFT;
      case "config" -> config;
      case "brokers" -> brokers;
      case "controllers" -> Map.of(3000, Stubs.controller());
      case "controllerIds" -> Set.of(3000);
      case "clientListener" -> config.brokerListenerName();
      case "bootstrapServers" -> Cluster.current.bootstrap(config.brokerListenerName().value());
      case "clusterId" -> Stubs.metadata(null).clusterId();
      case "setClientSslConfig" -> call.getArgument(0);
      case "shutdownBroker" -> {
        brokers.get(call.<Integer>getArgument(0)).shutdown();
        yield null;
      }
      case "startBroker" -> {
        brokers.get(call.<Integer>getArgument(0)).startup();
        yield null;
      }
      case "waitForReadyBrokers", "ensureConsistentMetadata" -> {
        ensureConsistentKRaftMetadata();
        yield null;
      }
      case "createTopic" -> {
        if (!call.getArgument(0).equals("__consumer_offsets")) yield call.callRealMethod();
        createOffsetsTopicWithAdmin();
        yield null;
      }
      case "waitTopicDeletion" -> {
        for (Cluster.Node node : Cluster.current.running())
          await(() -> Stubs.topic(node, call.getArgument(0)).isEmpty(), "the deletion");
        yield null;
      }
      default -> call.getMethod().isDefault() ? call.callRealMethod() : Stubs.UNKNOWN;
    });
  }
}
