// SPDX-License-Identifier: Apache-2.0
// A member of a classic group of protocol type "sr", by which Schema Registry elects its leader. Like the Registry it extends the
// client's internal coordinator class, since no public API joins a group of another type than "consumer".
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.GroupRebalanceConfig;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.internals.AbstractCoordinator;
import org.apache.kafka.clients.consumer.internals.ConsumerNetworkClient;
import org.apache.kafka.common.internals.ClusterResourceListeners;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;
import org.apache.kafka.common.utils.internals.LogContext;

public class RegistryElection extends AbstractCoordinator {
  static final LogContext LOG = new LogContext();

  final String identity;
  String outcome;

  RegistryElection(ConsumerConfig config, ConsumerNetworkClient client, Metrics metrics, String identity) {
    super(new GroupRebalanceConfig(config, GroupRebalanceConfig.ProtocolType.CONSUMER), LOG, client, metrics, "sr", Time.SYSTEM);
    this.identity = identity;
  }

  /** Joins and leaves the group; returns the chosen protocol and the identity of the leader. */
  static String elect(Properties properties, String identity) throws Exception {
    ConsumerConfig config = new ConsumerConfig(properties);
    List<String> brokers = config.getList("bootstrap.servers");
    Metadata metadata = new Metadata(100, 1000, 300000, LOG, new ClusterResourceListeners());
    metadata.bootstrap(ClientUtils.parseAndValidateAddresses(brokers, "use_all_dns_ips"));
    Metrics metrics = new Metrics();
    NetworkClient network =
        ClientUtils.createNetworkClient(config, brokers, metrics, "sr", LOG, new ApiVersions(), Time.SYSTEM, 100, metadata, null, null);
    try (ConsumerNetworkClient client = new ConsumerNetworkClient(LOG, network, metadata, Time.SYSTEM, 100, 30000, 1000);
         RegistryElection member = new RegistryElection(config, client, metrics, identity)) {
      member.ensureActiveGroup();
      return member.outcome;
    }
  }

  @Override
  protected String protocolType() {
    return "sr";
  }

  @Override
  protected JoinGroupRequestProtocolCollection metadata() {
    JoinGroupRequestProtocolCollection protocols = new JoinGroupRequestProtocolCollection();
    protocols.add(new JoinGroupRequestProtocol().setName("v0").setMetadata(identity.getBytes(StandardCharsets.UTF_8)));
    return protocols;
  }

  @Override
  protected boolean onJoinPrepare(Timer timer, int generation, String member) {
    return true;
  }

  @Override
  protected Map<String, ByteBuffer> onLeaderElected(String leader, String protocol, List<JoinGroupResponseMember> members, boolean skip) {
    return members.stream().collect(Collectors.toMap(JoinGroupResponseMember::memberId, any -> ByteBuffer.wrap(members.get(0).metadata())));
  }

  @Override
  protected void onJoinComplete(int generation, String member, String protocol, ByteBuffer assignment) {
    outcome = protocol + " " + StandardCharsets.UTF_8.decode(assignment);
  }
}
