// SPDX-License-Identifier: Apache-2.0
// `Resume BROKERS DIRECTORY [CHECKPOINT]` is a Flink job that prints a running count beside each record of "clicks". Its
// offsets are only in its checkpoints. When its input ends it takes a last one, prints `checkpoint PATH`, and halts.
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Resume {
  public static void main(String[] arguments) throws Exception {
    var config = new Configuration();
    config.setString("rest.bind-port", "0");
    config.setString("execution.checkpointing.dir", "file://" + arguments[1]);
    config.setString("execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION");
    config.setString("execution.checkpointing.num-retained", "10");
    if (arguments.length > 2) config.setString("execution.state-recovery.path", arguments[2]);
    var source = KafkaSource.<String>builder().setBootstrapServers(arguments[0]).setTopics("clicks")
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1, config).enableCheckpointing(3_600_000);
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "clicks").map(value -> "record 1 " + value).keyBy(line -> 0)
        .reduce((last, next) -> "record " + (Long.parseLong(last.split(" ")[1]) + 1) + " " + next.split(" ")[2]).print();
    var cluster = new MiniCluster(
        new MiniClusterConfiguration.Builder().setConfiguration(config).setCommonBindAddress("127.0.0.1").build());
    cluster.start();
    var job = cluster.submitJob(flink.getStreamGraph().getJobGraph()).get().getJobID();
    System.in.readAllBytes();
    System.out.println("checkpoint " + cluster.triggerCheckpoint(job).get());
    Runtime.getRuntime().halt(0);
  }
}
