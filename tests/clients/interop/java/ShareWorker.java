// SPDX-License-Identifier: Apache-2.0
// A worker of interop_queues_test.py: prints and accepts numbers, rejects other jobs, and first releases or renews some.
// For interop_failing_jobs_test.py, it dies of a poison job, and releases all jobs while the file $OUTAGE exists.
// An optional second argument names a file with more client properties.
import java.io.File;
import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ShareWorker {
  private static final int POISONED = 9; // exit status

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var config = new Properties();
    config.putAll(Map.of("bootstrap.servers", arguments[0], "group.id", "workers", "share.acknowledgement.mode", "explicit"));
    if (arguments.length > 1) {
      try (var file = new FileReader(arguments[1])) {
        config.load(file);
      }
    }
    var outage = new File(System.getenv().getOrDefault("OUTAGE", ""));
    var seen = new HashSet<String>();
    try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("jobs"));
      while (true) {
        for (var job : consumer.poll(Duration.ofSeconds(1))) {
          if (job.value().startsWith("poison")) {
            Thread.sleep(100); // lets the client fetch ahead, as during a real job
            Runtime.getRuntime().halt(POISONED);
          }
          var type = job.value().matches("\\d+") ? AcknowledgeType.ACCEPT : AcknowledgeType.REJECT;
          if (job.value().endsWith("00") && seen.add(job.value())) type = AcknowledgeType.RELEASE;
          if (job.value().endsWith("50") && seen.add(job.value())) type = AcknowledgeType.RENEW;
          if (outage.isFile()) type = AcknowledgeType.RELEASE;
          if (type == AcknowledgeType.ACCEPT) System.out.println(job.value());
          // This client needs a renewal to be committed by itself; see docs/queues.md.
          if (type == AcknowledgeType.RENEW) consumer.commitSync();
          consumer.acknowledge(job, type);
          if (type == AcknowledgeType.RENEW) consumer.commitSync();
        }
      }
    }
  }
}
