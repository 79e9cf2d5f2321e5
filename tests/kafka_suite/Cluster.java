// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.IOException;
import java.net.*;
import java.nio.file.*;
import java.security.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.opentest4j.TestAbortedException;

/** The chronikd processes of one test, configured from the settings that the test meant for Kafka's brokers. */
final class Cluster {
  static final String OWN_LISTENER = "SHIM";
  static Cluster current;
  private static int nextPort = Integer.getInteger("shim.port", 24000);
  private static final int FIRST_PORT = nextPort;

  /** Kafka's name, chronik's name, and the unit. */
  private static final String SETTINGS = """
      auto.create.topics.enable broker.auto_create_topics
      num.partitions broker.default_partitions
      message.max.bytes broker.message_max_bytes
      log.retention.check.interval.ms broker.log_retention_check_interval ms
      log.cleaner.backoff.ms broker.log_cleaner_backoff ms
      min.insync.replicas cluster.min_insync_replicas
      offsets.topic.num.partitions groups.offsets_topic_partitions
      group.initial.rebalance.delay.ms groups.initial_rebalance_delay ms
      group.consumer.migration.policy groups.migration_policy
      group.min.session.timeout.ms groups.min_session_timeout ms
      group.max.session.timeout.ms groups.max_session_timeout ms
      group.streams.session.timeout.ms streams.session_timeout ms
      group.streams.heartbeat.interval.ms streams.heartbeat_interval ms
      group.streams.initial.rebalance.delay.ms streams.initial_rebalance_delay ms
      group.streams.assignment.interval.ms streams.assignment_interval ms
      group.streams.num.standby.replicas streams.standby_replicas
      group.streams.max.size streams.max_group_size
      transaction.state.log.num.partitions transactions.state_topic_partitions
      transaction.max.timeout.ms transactions.max_timeout ms
      transaction.abort.timed.out.transaction.cleanup.interval.ms transactions.timeout_check_interval ms
      """;

  final SortedMap<Integer, Node> nodes = new TreeMap<>();
  private final Path dir = Files.createTempDirectory("chronik-");
  private Admin admin;
  boolean started;

  Cluster(List<KafkaConfig> configs) throws IOException {
    closeCurrent();
    current = this;
    for (KafkaConfig config : configs) nodes.put(config.nodeId(), new Node(config));
  }

  static TestAbortedException unsupported(String what) {
    return new TestAbortedException("not in the shim: " + what);
  }

  /** The first start launches all nodes, because none is ready without the others. */
  void start() throws Exception {
    if (started) return;
    started = true;
    for (Node node : nodes.values()) node.launch();
    for (Node node : nodes.values()) node.awaitReady();
    for (Node node : nodes.values())
      Hooks.await(() -> Stubs.metadata(node).brokers().size() == nodes.size(), "all brokers");
    setDynamically("max.decompressed.message.bytes");
    setShareConfigs();
  }

  /** chronik has these for each group only, so they go to the groups that the tests use. */
  private void setShareConfigs() throws Exception {
    var changes = new ArrayList<AlterConfigOp>();
    for (String name : List.of("heartbeat.interval.ms", "session.timeout.ms", "delivery.count.limit", "record.lock.duration.ms")) {
      if (nodes.get(nodes.firstKey()).config.originals().get("group.share." + name) instanceof String value)
        changes.add(new AlterConfigOp(new ConfigEntry("share." + name, value), AlterConfigOp.OpType.SET));
    }
    if (changes.isEmpty()) return;
    for (String group : List.of("grp", "group"))
      admin().incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), changes)).all().get();
  }

  /** For a setting that chronik's file lacks. */
  private void setDynamically(String name) throws Exception {
    if (!(nodes.get(nodes.firstKey()).config.originals().get(name) instanceof String value)) return;
    var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    admin()
        .incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(change)))
        .all()
        .get();
  }

  List<Node> running() {
    return nodes.values().stream().filter(Node::runs).toList();
  }

  String bootstrap(String listener) {
    return String.join(",", nodes.values().stream().map(node -> "localhost:" + node.ports.get(listener)).toList());
  }

  Admin admin() {
    if (admin == null) admin = Admin.create(Map.of("bootstrap.servers", bootstrap(OWN_LISTENER)));
    return admin;
  }

  static void closeCurrent() throws IOException {
    Cluster cluster = current;
    current = null;
    if (cluster == null) return;
    if (cluster.admin != null) cluster.admin.close(java.time.Duration.ZERO);
    for (Node node : cluster.nodes.values()) node.kill();
    Utils.delete(cluster.dir.toFile());
  }

  private static int freePort() {
    while (true) {
      if (++nextPort >= FIRST_PORT + 2000) nextPort = FIRST_PORT;
      try (var socket = new ServerSocket(nextPort, 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (IOException taken) {
        // Try the next one.
      }
    }
  }

  final class Node {
    final KafkaConfig config;
    final Map<String, Integer> ports = new LinkedHashMap<>();
    private final int id, rpcPort = freePort(), httpPort = freePort();
    private final Set<String> withTls = new HashSet<>();
    private Process process;

    Node(KafkaConfig config) {
      this.config = config;
      id = config.nodeId() + Translation.SHIFT;
      for (String listener : config.getList("listeners")) {
        String name = listener.split(":")[0];
        var protocol =
            config.effectiveListenerSecurityProtocolMap().get(new org.apache.kafka.common.network.ListenerName(name));
        if (protocol.name.startsWith("SASL")) throw unsupported("listener " + protocol);
        if (protocol.name.equals("SSL")) withTls.add(name);
        ports.put(name, freePort());
      }
      ports.put(OWN_LISTENER, freePort());
    }

    boolean runs() {
      return process != null;
    }

    void start() throws Exception {
      Cluster.this.start();
      if (runs()) return;
      launch();
      if (2 * running().size() > nodes.size()) awaitReady();
    }

    void stop() throws Exception {
      if (!runs()) return;
      checkAlive();
      process.destroy();
      if (!process.waitFor(60, TimeUnit.SECONDS)) Main.brokerFault("node " + id + " did not stop");
      process.destroyForcibly().waitFor();
      process = null;
    }

    private void kill() throws IOException {
      if (!runs()) return;
      checkAlive();
      process.destroyForcibly();
      while (process.isAlive()) Utils.sleep(1); // onExit would start a thread, which the tests take for a leak
      process = null;
    }

    private void checkAlive() throws IOException {
      if (process.isAlive()) return;
      String log = Files.readString(dir.resolve(id + ".log"));
      Main.brokerFault(
          "node " + id + " exited with " + process.exitValue() + ": " + log.substring(Math.max(0, log.length() - 600)));
    }

    private void launch() throws Exception {
      Path file = Files.writeString(dir.resolve(id + ".toml"), toml());
      var command = new ArrayList<>(List.of(System.getProperty("shim.chronikd"), "--config", file.toString()));
      process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(dir.resolve(id + ".log").toFile())
                    .start();
    }

    private void awaitReady() throws Exception {
      Hooks.await(() -> {
        if (!process.isAlive()) throw new IllegalStateException("chronikd has exited");
        try (var socket = new Socket("127.0.0.1", httpPort)) {
          socket.getOutputStream().write("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes());
          return new String(socket.getInputStream().readNBytes(12)).endsWith("200");
        } catch (IOException notYet) {
          return false;
        }
      }, "node " + id);
    }

    private String peer() {
      String rack = config.getString("broker.rack");
      return "{ id = %d, addr = \"localhost:%d\", rpc_addr = \"127.0.0.1:%d\"%s }".formatted(
          id, ports.values().iterator().next(), rpcPort, rack == null ? "" : ", rack = \"" + rack + "\"");
    }

    /** The listener's keys for the test's key store, which chronik reads as PKCS#12. */
    private String tls() throws Exception {
      char[] password = config.getPassword("ssl.keystore.password").value().toCharArray();
      KeyStore theirs = KeyStore.getInstance(Path.of(config.getString("ssl.keystore.location")).toFile(), password);
      KeyStore ours = KeyStore.getInstance("PKCS12");
      ours.load(null);
      var protection = new KeyStore.PasswordProtection(password);
      ours.setEntry("broker", theirs.getEntry(theirs.aliases().nextElement(), protection), protection);
      Path store = dir.resolve(id + ".p12");
      try (var out = Files.newOutputStream(store)) {
        ours.store(out, password);
      }
      return "protocol = 'ssl', tls_cert_file = '%s', tls_key_file = '%1$s', tls_key_password_file = '%2$s'"
          .formatted(store, Files.writeString(dir.resolve(id + ".password"), new String(password)));
    }

    private String toml() throws Exception {
      String tls = withTls.isEmpty() ? "" : tls();
      var lines = new ArrayList<>(List.of("cluster.node_id = " + id,
          "broker.data_dir = \"" + config.logDirs().get(0) + "\"",
          "broker.http_listen = \"127.0.0.1:" + httpPort + "\"", "broker.shards = 2", "balancer.mode = \"off\"",
          "plugins.log_store.journal_file_size = \"1MiB\"",
          "groups.consumer_protocol = " + config.getList("group.coordinator.rebalance.protocols").contains("consumer"),
          "streams.enabled = " + config.getList("group.coordinator.rebalance.protocols").contains("streams"),
          // Kafka's followers always serve reads. Only its selector sends consumers to their racks.
          "broker.fetch_from_followers = "
              + (config.getString("broker.rack") == null || config.getString("replica.selector.class") != null)));
      for (int i = 1; i < config.logDirs().size(); i++)
        lines.add("stores.disk%d = { directory = '%s', journal_file_size = '1MiB' }".formatted(i, config.logDirs().get(i)));
      SETTINGS.lines()
          .map(line -> (line + " ").split(" ", -1))
          .forEach(row -> lines.add(row[1] + " = \"" + config.values().get(row[0]) + row[2] + "\""));
      // chronik refuses a default factor below min.insync.replicas.
      lines.add("cluster.replication_factor = "
          + Math.max(config.getInt("default.replication.factor"), config.getInt("min.insync.replicas")));
      if (nodes.size() > 1) {
        lines.add("cluster.enabled = true");
        // Kafka's tests compare the replicas with those that they have asked for.
        lines.add("cluster.raise_two_replicas = false");
        lines.add("cluster.peers.nodes = " + nodes.values().stream().map(Node::peer).toList());
      }
      lines.add("broker.listeners = "
          + ports.entrySet()
              .stream()
              .map(port
                  -> "{ name = \"%s\", %3$s, listen = \"127.0.0.1:%d\", advertised = \"localhost:%2$d\" }".formatted(
                      port.getKey(), port.getValue(), withTls.contains(port.getKey()) ? tls : "protocol = 'plaintext'"))
              .toList());
      String authorizer = config.getString("authorizer.class.name");
      if (authorizer.endsWith(".StandardAuthorizer")) {
        lines.add("security.authorization = true");
        lines.add("broker.plugin_dir = \"" + System.getProperty("shim.plugins") + "\"");
        lines.add("plugins.authorizer.plugin = \"trusted_listeners\"");
        if (config.originals().get("super.users") instanceof String users)
          lines.add("security.super_users = [\"" + users.replace(";", "\", \"") + "\"]");
      } else if (!authorizer.isEmpty()) {
        throw unsupported("a Java authorizer");
      }
      return String.join("\n", lines) + "\n";
    }
  }
}
