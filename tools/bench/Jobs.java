// SPDX-License-Identifier: Apache-2.0
// The queues of jobs.py. Reads one command a line, and answers each with the seconds that it took:
//   start BROKERS TOPIC WORKERS JOBS_IN_POLL JOB_MILLIS   starts workers, which stay until the process ends
//   await BROKERS TOPIC                                   waits until each worker has partitions
//   run BROKERS TOPIC JOBS PARTITIONS                     produces jobs, and waits until all acknowledgements are confirmed
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class Jobs {
    private static final int JOB_BYTES = 200;
    private static final int TIMEOUT_SECONDS = 120;

    private final String brokers;
    private final String topic;  // also the name of the group
    private final int workers;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Semaphore acknowledged = new Semaphore(0);

    private Jobs(String brokers, String topic, int workers, int jobsInPoll, int jobMillis) {
        this.brokers = brokers;
        this.topic = topic;
        this.workers = workers;
        producer = new KafkaProducer<>(Map.of("bootstrap.servers", brokers), new ByteArraySerializer(), new ByteArraySerializer());
        for (int i = 0; i < workers; ++i) new Thread(() -> work(jobsInPoll, jobMillis)).start();
    }

    public static void main(String[] unused) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        var queues = new HashMap<String, Jobs>();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null;) {
            String[] words = line.split(" ");
            int[] numbers = List.of(words).stream().skip(3).mapToInt(Integer::parseInt).toArray();
            String key = words[1] + "/" + words[2];
            long begun = System.nanoTime();
            switch (words[0]) {
                case "start" -> queues.put(key, new Jobs(words[1], words[2], numbers[0], numbers[1], numbers[2]));
                case "await" -> queues.get(key).awaitAssignments();
                case "run" -> queues.get(key).run(numbers[0], numbers[1]);
                default -> throw new IllegalArgumentException("no command " + words[0]);
            }
            System.out.println((System.nanoTime() - begun) / 1e9);
        }
        System.exit(0);
    }

    private void work(int jobsInPoll, int jobMillis) {
        Map<String, Object> config = Map.of("bootstrap.servers", brokers, "group.id", topic,
                                            "max.poll.records", jobsInPoll, "share.acquire.mode", "record_limit");
        try (var consumer = new KafkaShareConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.setAcknowledgementCommitCallback((offsets, error) -> {
                if (error == null) offsets.values().forEach(some -> acknowledged.release(some.size()));
            });
            consumer.subscribe(List.of(topic));
            while (true) {
                int jobs = consumer.poll(Duration.ofSeconds(1)).count();
                if (jobs == 0) continue;
                if (jobMillis > 0) Thread.sleep((long) jobs * jobMillis);
                consumer.commitSync();  // the next fetch would confirm the last jobs only after its wait
            }
        } catch (InterruptedException error) {
            throw new IllegalStateException(error);
        }
    }

    private void awaitAssignments() throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", brokers))) {
            for (int waited = 0; assignedWorkers(admin) < workers; ++waited) {
                if (waited == TIMEOUT_SECONDS) throw new TimeoutException("a worker of " + topic + " has no partitions");
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    private long assignedWorkers(Admin admin) throws Exception {
        try {
            var members = admin.describeShareGroups(List.of(topic)).all().get().get(topic).members();
            return members.stream().filter(member -> !member.assignment().topicPartitions().isEmpty()).count();
        } catch (ExecutionException error) {
            if (error.getCause() instanceof GroupIdNotFoundException) return 0;
            throw error;
        }
    }

    private void run(int jobs, int partitions) throws Exception {
        for (int i = 0; i < jobs; ++i) producer.send(new ProducerRecord<>(topic, i % partitions, null, new byte[JOB_BYTES]));
        if (!acknowledged.tryAcquire(jobs, TIMEOUT_SECONDS, TimeUnit.SECONDS))
            throw new TimeoutException("only " + acknowledged.availablePermits() + " of " + jobs + " jobs are done");
    }
}
