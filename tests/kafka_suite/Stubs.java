// SPDX-License-Identifier: Apache-2.0
package shim;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.*;
import kafka.network.SocketServer;
import kafka.server.*;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.controller.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.server.IntegrationTestUtils;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.mockito.*;
import org.mockito.stubbing.Answer;
import scala.Option;

/** What tests ask of Kafka's broker objects, answered over the wire. Any other question aborts the test. */
final class Stubs {
  static final Object UNKNOWN = new Object();

  static <T> T stub(Class<T> type, Answer<Object> answers) {
    return Mockito.mock(type, Mockito.withSettings().stubOnly().mockMaker(MockMakers.SUBCLASS).defaultAnswer(call -> {
      if (call.getMethod().getName().equals("toString")) return type.getSimpleName();
      Object answer = answers.answer(call);
      if (answer == UNKNOWN) throw Cluster.unsupported(type.getSimpleName() + "." + call.getMethod().getName());
      return answer;
    }));
  }

  static MetadataResponseData metadata(Cluster.Node node) throws Exception {
    Cluster.Node asked = node != null && node.runs() ? node : Cluster.current.running().get(0);
    MetadataResponse response = IntegrationTestUtils.connectAndReceive(
        MetadataRequest.Builder.allTopics().build(), asked.ports.get(Cluster.OWN_LISTENER));
    return response.data();
  }

  static Optional<MetadataResponseTopic> topic(Cluster.Node node, String name) throws Exception {
    return Optional.ofNullable(metadata(node).topics().find(name));
  }

  static Optional<MetadataResponsePartition> partition(Cluster.Node node, String topic, int index) throws Exception {
    return topic(node, topic)
        .flatMap(found -> found.partitions().stream().filter(p -> p.partitionIndex() == index).findAny());
  }

  /** A manager whose logs tell only their directories. */
  private static Object logs(Cluster.Node node, Class<?> manager) {
    return stub(manager, call -> {
      String method = call.getMethod().getName();
      if (method.startsWith("getLog$default")) return false;
      if (!method.equals("getLog")) return UNKNOWN;
      TopicPartition partition = call.getArgument(0);
      var replica = new TopicPartitionReplica(partition.topic(), partition.partition(), node.config.nodeId());
      var found = Cluster.current.admin().describeReplicaLogDirs(List.of(replica)).all().get().get(replica);
      var log = Optional.ofNullable(found.getCurrentReplicaLogDir()).map(parent -> log(parent, partition));
      return call.getMethod().getReturnType() == Optional.class ? log : Option.apply(log.orElse(null));
    });
  }

  private static UnifiedLog log(String parent, TopicPartition partition) {
    return stub(UnifiedLog.class, call -> switch (call.getMethod().getName()) {
      case "dir" -> new java.io.File(parent, partition.toString());
      case "parentDir" -> parent;
      default -> UNKNOWN;
    });
  }

  static BrokerServer broker(Cluster.Node node) {
    Answer<Object> port = call -> node.ports.get(call.<ListenerName>getArgument(0).value());
    var sockets =
        stub(SocketServer.class, call -> call.getMethod().getName().equals("boundPort") ? port.answer(call) : UNKNOWN);
    var cache = cache(node);
    var apis = stub(KafkaApis.class, call -> switch (call.getMethod().getName()) {
      case "metadataCache" -> cache;
      case "authorizerPlugin" -> authorizer();
      case "brokerId" -> node.config.nodeId();
      case "isConsumerGroupProtocolEnabled" -> true;
      default -> UNKNOWN;
    });
    return stub(BrokerServer.class, call -> switch (call.getMethod().getName()) {
      case "config" -> node.config;
      case "logManager", "replicaManager" -> logs(node, call.getMethod().getReturnType());
      case "boundPort" -> port.answer(call);
      case "socketServer" -> sockets;
      case "metadataCache" -> cache;
      case "dataPlaneRequestProcessor" -> apis;
      case "authorizerPlugin" -> authorizer();
      case "clusterId" -> metadata(node).clusterId();
      case "brokerState" -> node.runs() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
      case "isShutdown" -> !node.runs();
      case "startup" -> {
        node.start();
        yield null;
      }
      case "shutdown", "awaitShutdown" -> {
        node.stop();
        yield null;
      }
      default -> UNKNOWN;
    });
  }

  private static KRaftMetadataCache cache(Cluster.Node node) {
    return stub(KRaftMetadataCache.class, call -> switch (call.getMethod().getName()) {
      case "numPartitions" -> topic(node, call.getArgument(0)).map(topic -> topic.partitions().size());
      case "contains" -> call.getArgument(0) instanceof String name ? topic(node, name).isPresent() : UNKNOWN;
      case "topicConfig" -> topicConfig(call.getArgument(0));
      case "hasAliveBroker" ->
        metadata(node).brokers().stream().anyMatch(broker -> call.getArgument(0).equals(broker.nodeId()));
      case "getLeaderAndIsr" ->
        partition(node, call.getArgument(0), call.getArgument(1))
            .map(p -> new LeaderAndIsr(p.leaderId(), p.leaderEpoch(), p.isrNodes(), LeaderRecoveryState.RECOVERED, 0));
      case "getPartitionLeaderEndpoint" ->
        partition(node, call.getArgument(0), call.getArgument(1))
            .map(p
                -> p.leaderId() < 0 ? Node.noNode()
                                    : new Node(p.leaderId(), "localhost",
                                          Cluster.current.nodes.get(p.leaderId())
                                              .ports.get(call.<ListenerName>getArgument(2).value())));
      default -> UNKNOWN;
    });
  }

  private static Properties topicConfig(String topic) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    var own = new Properties();
    for (var entry : Cluster.current.admin().describeConfigs(List.of(resource)).all().get().get(resource).entries())
      if (entry.source() == ConfigSource.DYNAMIC_TOPIC_CONFIG) own.put(entry.name(), entry.value());
    return own;
  }

  static ControllerServer controller() {
    var controller = stub(Controller.class, call -> {
      String method = call.getMethod().getName();
      if (method.equals("isActive")) return true;
      if (!method.equals("findAllTopicIds") && !method.equals("findTopicIds")) return UNKNOWN;
      var ids = new HashMap<String, Object>();
      for (var topic : metadata(null).topics())
        ids.put(topic.name(), method.equals("findTopicIds") ? ResultOrError.of(topic.topicId()) : topic.topicId());
      return completedFuture(ids);
    });
    return stub(ControllerServer.class, call -> switch (call.getMethod().getName()) {
      case "controller" -> controller;
      case "authorizerPlugin" -> authorizer();
      default -> UNKNOWN;
    });
  }

  private static Option<Plugin<Authorizer>> authorizer() {
    var admin = Cluster.current.admin();
    var authorizer = stub(Authorizer.class, call -> switch (call.getMethod().getName()) {
      case "acls" -> admin.describeAcls(call.getArgument(0)).values().get();
      case "createAcls" -> {
        admin.createAcls(call.getArgument(1)).all().get();
        yield List.of();
      }
      case "deleteAcls" -> {
        admin.deleteAcls(call.getArgument(1)).all().get();
        yield List.of();
      }
      default -> UNKNOWN;
    });
    return Option.apply(Plugin.wrapInstance(authorizer, null, "authorizer.class.name"));
  }
}
