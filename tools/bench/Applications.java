// SPDX-License-Identifier: Apache-2.0
// The applications of everyday.py and queues.py, on Kafka's Java client with its defaults. One JVM serves all runs, so that none pays for
// compilation. It reads lines of "WORKLOAD BROKERS TOPIC SECONDS CLIENTS GROUPS", and answers each with "OPERATIONS SECONDS".
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public final class Applications {
    private static final int RECORD_BYTES = 200;
    private static final int UNACKED_RECORDS = 5_000;
    private static final int RECORDS_IN_TRANSACTION = 10;
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private final String brokers;
    private final String topic;
    private final long nanos;
    private final byte[] value = new byte[RECORD_BYTES];
    private final AtomicLong keys = new AtomicLong();
    private final List<AutoCloseable> clients = new ArrayList<>();
    private long begun;

    private Applications(String brokers, String topic, double seconds) {
        this.brokers = brokers;
        this.topic = topic;
        this.nanos = (long) (seconds * 1e9);
        new Random(1).nextBytes(value);
    }

    public static void main(String[] unused) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace();
            System.exit(1);
        });
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null;) {
            String[] words = line.split(" ");
            var run = new Applications(words[1], words[2], Double.parseDouble(words[3]));
            int count = Integer.parseInt(words[4]);
            long operations = switch (words[0]) {
                case "keyed" -> run.keyed(count, Integer.parseInt(words[5]));
                case "transactions" -> run.transactions(count);
                case "commits" -> run.commits(count);
                case "backlog" -> run.backlog(count);
                case "queue" -> run.queue(count, Integer.parseInt(words[5]), words[6]);
                default -> throw new IllegalArgumentException("no workload " + words[0]);
            };
            double seconds = (System.nanoTime() - run.begun) / 1e9;
            for (AutoCloseable client : run.clients) client.close();
            System.out.println(operations + " " + seconds);
        }
        THREADS.shutdown();
    }

    /** Ends when every group has read every record. */
    private long keyed(int producerCount, int groups) throws Exception {
        var producers = new ArrayList<KafkaProducer<byte[], byte[]>>();
        for (int i = 0; i < producerCount; ++i) {
            producers.add(producer(Map.of()));
            producers.get(i).send(record());
        }
        producers.forEach(KafkaProducer::flush);
        var total = new AtomicLong(Long.MAX_VALUE);
        var readers = new ArrayList<Future<Long>>();
        for (int i = 0; i < groups; ++i) readers.add(follow(consumer("follower-" + i), total));

        var window = new Semaphore(UNACKED_RECORDS);
        var failure = new AtomicReference<Exception>();
        long sent = 0;
        for (begun = System.nanoTime(); hasTime(); ++sent) {
            window.acquire();
            producers.get((int) (sent % producerCount)).send(record(), (where, error) -> {
                if (error != null) failure.set(error);
                window.release();
            });
        }
        window.acquire(UNACKED_RECORDS);
        if (failure.get() != null) throw failure.get();
        total.set(sent);
        for (Future<Long> reader : readers) {
            long read = reader.get(5, TimeUnit.MINUTES);
            if (read != sent) throw new IllegalStateException(sent + " records were acknowledged and " + read + " read");
        }
        return sent;
    }

    private Future<Long> follow(KafkaConsumer<byte[], byte[]> consumer, AtomicLong total) {
        var all = consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList();
        consumer.assign(all);
        consumer.endOffsets(all).forEach(consumer::seek);
        return THREADS.submit(() -> {
            long read = 0;
            while (read < total.get()) read += consumer.poll(Duration.ofMillis(20)).count();
            return read;
        });
    }

    private long transactions(int producerCount) throws Exception {
        var steps = new ArrayList<Runnable>();
        for (int i = 0; i < producerCount; ++i) {
            var producer = producer(Map.of("transactional.id", "application-" + i));
            producer.initTransactions();
            steps.add(() -> {
                producer.beginTransaction();
                for (int n = 0; n < RECORDS_IN_TRANSACTION; ++n) producer.send(record());
                producer.flush();  // on a busy machine the client can otherwise send EndTxn before the records
                producer.commitTransaction();
            });
        }
        return repeat(steps);
    }

    private long commits(int groups) throws Exception {
        var steps = new ArrayList<Runnable>();
        for (int i = 0; i < groups; ++i) {
            var consumer = consumer("committer-" + i);
            var partition = new TopicPartition(topic, 0);
            steps.add(() -> consumer.commitSync(Map.of(partition, new OffsetAndMetadata(keys.incrementAndGet()))));
        }
        return repeat(steps);
    }

    private long backlog(int records) {
        var producer = producer(Map.of());
        for (int i = 0; i < records; ++i) producer.send(record());
        producer.flush();
        return records;
    }

    /**
     * Counts the records whose acknowledgement the broker has confirmed. When all members have
     * records, it prints a line, and another at the end, so that the broker's CPU time is taken without their start and stop.
     */
    private long queue(int members, int records, String group) throws Exception {
        var acknowledged = new AtomicLong();
        var ready = new CyclicBarrier(members, () -> {
            System.out.println();
            begun = System.nanoTime();
        });
        var loops = new ArrayList<Callable<Void>>();
        for (int i = 0; i < members; ++i) {
            var bytes = new ByteArrayDeserializer();
            var consumer = new KafkaShareConsumer<>(config(Map.of("group.id", group)), bytes, bytes);
            clients.add(consumer);
            loops.add(() -> {
                consumer.subscribe(List.of(topic));
                while (consumer.poll(Duration.ofMillis(100)).isEmpty()) Thread.yield();
                consumer.commitSync();
                ready.await();
                consumer.setAcknowledgementCommitCallback((offsets, error) -> {
                    if (error == null) offsets.values().forEach(some -> acknowledged.addAndGet(some.size()));
                });
                while (acknowledged.get() < records) consumer.poll(Duration.ofMillis(20));
                return null;
            });
        }
        for (Future<Void> loop : THREADS.invokeAll(loops, nanos, TimeUnit.NANOSECONDS)) loop.get();
        System.out.println();
        return acknowledged.get();
    }

    /** Repeats each step in a thread of its own. Its first time, which finds the coordinator, does not count. */
    private long repeat(List<Runnable> steps) throws Exception {
        steps.forEach(Runnable::run);
        begun = System.nanoTime();
        var loops = steps.stream().<Callable<Long>>map(step -> () -> {
            long done = 0;
            for (; hasTime(); ++done) step.run();
            return done;
        });
        long total = 0;
        for (Future<Long> loop : THREADS.invokeAll(loops.toList())) total += loop.get();
        return total;
    }

    private boolean hasTime() {
        return System.nanoTime() - begun < nanos;
    }

    private ProducerRecord<byte[], byte[]> record() {
        return new ProducerRecord<>(topic, ByteBuffer.allocate(Long.BYTES).putLong(keys.incrementAndGet()).array(), value);
    }

    private Map<String, Object> config(Map<String, Object> more) {
        var config = new HashMap<>(more);
        config.put("bootstrap.servers", brokers);
        config.put("metric.reporters", "");  // JMX would take most of the time to start a thousand clients
        return config;
    }

    private KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
        var producer = new KafkaProducer<>(config(more), new ByteArraySerializer(), new ByteArraySerializer());
        clients.add(producer);
        return producer;
    }

    private KafkaConsumer<byte[], byte[]> consumer(String group) {
        var bytes = new ByteArrayDeserializer();
        var consumer = new KafkaConsumer<>(config(Map.of("group.id", group)), bytes, bytes);
        clients.add(consumer);
        return consumer;
    }
}
