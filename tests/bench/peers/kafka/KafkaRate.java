package crocket.e2e;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * How fast one client of Apache Kafka sends or receives: the same as tests/bench/client/rate.c does with libcrocket. More arguments:
 * address=HOST:PORT,... linger=MS batch.size=BYTES zstd=LEVEL. kind=create makes the topic with streams=8 partitions, replicas=1 and
 * flush=sync or async as soon as the brokers can, and sends a message to each partition. kind=count says how many messages the topic
 * has. kind=delete deletes all topics. kind=load only loads the classes, so that
 * the start of a broker is measured without that of its client. kind=write and kind=read are those of tests/bench/client/interleaved.c.
 */
public final class KafkaRate {
    private static final int RECORD_HEAD = 12; // at most, with small time and offset differences
    private static final int BATCH_HEAD = 61;
    private static final byte[] TAG = "books".getBytes(StandardCharsets.UTF_8);

    private KafkaRate() {
    }

    public static void main(String[] args) throws Exception {
        Rate.serve(args, arguments -> switch (arguments.text("kind", "sync")) {
            case "load" -> load();
            case "create" -> create(arguments);
            case "count" -> count(arguments);
            case "delete" -> delete(arguments);
            case "receive" -> receive(arguments);
            case "pop" -> share(arguments);
            case "write" -> write(arguments);
            case "read" -> read(arguments);
            default -> send(arguments);
        });
    }

    private static Properties defaults(Arguments arguments) {
        Properties settings = new Properties();
        settings.put("bootstrap.servers", arguments.text("address"));
        settings.put("send.buffer.bytes", -1); // as in the brokers: see systems.py
        settings.put("receive.buffer.bytes", -1);
        return settings;
    }

    /** The time to the first message is measured, and pauses between attempts would be a part of it. */
    private static Properties impatient(Arguments arguments) {
        Properties settings = defaults(arguments);
        for (String name : List.of("reconnect.backoff.ms", "reconnect.backoff.max.ms", "retry.backoff.ms", "retry.backoff.max.ms")) {
            settings.put(name, "10");
        }
        return settings;
    }

    private static String load() throws ClassNotFoundException {
        for (Class<?> used : List.of(Admin.class, KafkaProducer.class)) {
            Class.forName(used.getName());
        }
        return "{}";
    }

    private static String create(Arguments arguments) throws Exception {
        String topic = arguments.text("topic");
        int partitions = arguments.number("streams", 8);
        int replicas = arguments.number("replicas", 1);
        Map<String, String> flush = arguments.text("flush", "async").equals("sync") ? Map.of("flush.messages", "1") : Map.of();
        try (Admin admin = Admin.create(impatient(arguments))) {
            for (int i = 0; i < 6000 && admin.describeCluster().nodes().get().size() < replicas; i++) {
                Thread.sleep(10);
            }
            admin.createTopics(List.of(new NewTopic(topic, partitions, (short) replicas).configs(flush))).all().get();
        }
        try (KafkaProducer<byte[], byte[]> producer = producer(impatient(arguments))) {
            List<Future<?>> sends = new ArrayList<>();
            for (int partition = 0; partition < partitions; partition++) {
                sends.add(producer.send(new ProducerRecord<>(topic, partition, null, new byte[0])));
            }
            for (Future<?> send : sends) {
                send.get();
            }
        }
        return "{}";
    }

    private static String count(Arguments arguments) throws Exception {
        String topic = arguments.text("topic");
        try (Admin admin = Admin.create(impatient(arguments))) {
            Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
            for (var partition : admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions()) {
                ends.put(new TopicPartition(topic, partition.partition()), OffsetSpec.latest());
            }
            return "{\"messages\":" + admin.listOffsets(ends).all().get().values().stream().mapToLong(end -> end.offset()).sum() + "}";
        }
    }

    private static String delete(Arguments arguments) throws Exception {
        try (Admin admin = Admin.create(impatient(arguments))) {
            admin.deleteTopics(admin.listTopics().names().get()).all().get();
        }
        return "{}";
    }

    private static KafkaProducer<byte[], byte[]> producer(Properties settings) {
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static byte[] key(long number) {
        return ("order-" + number).getBytes(StandardCharsets.UTF_8);
    }

    private static ProducerRecord<byte[], byte[]> withKeyAndTag(String topic, long number, byte[] body) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, key(number), body);
        record.headers().add("tag", TAG);
        return record;
    }

    private static Function<byte[], ProducerRecord<byte[], byte[]>> records(Arguments arguments) throws IOException {
        String topic = arguments.text("topic");
        int shards = arguments.number("shards", 0);
        AtomicLong number = new AtomicLong();
        if (!arguments.text("bodies", "").isEmpty()) {
            byte[][] lines = Files.readAllLines(Path.of(arguments.text("bodies"))).stream()
                .map(line -> line.getBytes(StandardCharsets.UTF_8)).toArray(byte[][]::new);
            return _ -> new ProducerRecord<>(topic, lines[(int) (number.getAndIncrement() % lines.length)]);
        }
        if (shards > 0) {
            return body -> new ProducerRecord<>(topic, key(number.getAndIncrement() % shards), body);
        }
        if (arguments.number("keys", 0) > 0) {
            return body -> withKeyAndTag(topic, number.getAndIncrement(), body);
        }
        return body -> new ProducerRecord<>(topic, body);
    }

    private static String write(Arguments arguments) throws Exception {
        String[] topics = arguments.text("topic").split(",");
        byte[] body = new byte[arguments.number("size")];
        List<Future<?>> sends = new ArrayList<>();
        try (KafkaProducer<byte[], byte[]> producer = producer(defaults(arguments))) {
            for (int i = 0, count = arguments.number("count"); i < count; i++) {
                sends.add(producer.send(withKeyAndTag(topics[i % topics.length], i, body)));
            }
        }
        for (Future<?> send : sends) {
            send.get();
        }
        return "{}";
    }

    private static String read(Arguments arguments) throws TimeoutException {
        try (KafkaConsumer<byte[], byte[]> consumer = subscribed(arguments)) {
            for (int left = arguments.number("count"); left > 0;) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofSeconds(30));
                if (records.isEmpty()) {
                    throw new TimeoutException(left + " messages do not come");
                }
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    left -= record.value().length > 0 ? 1 : 0; // the others are from kind=create
                }
            }
        }
        return "{}";
    }

    private static String send(Arguments arguments) throws Exception {
        Function<byte[], ProducerRecord<byte[], byte[]>> message = records(arguments);
        Properties settings = defaults(arguments);
        int batch = arguments.number("batch", 1);
        if (batch > 1) {
            settings.put("batch.size", BATCH_HEAD + batch * (arguments.number("size", 1024) + RECORD_HEAD));
        } else if (arguments.number("batch.size", 0) > 0) {
            settings.put("batch.size", arguments.number("batch.size"));
        }
        if (arguments.number("zstd", 0) > 0) {
            settings.put("compression.type", "zstd");
            settings.put("compression.zstd.level", arguments.number("zstd"));
        }
        settings.put("partitioner.ignore.keys", arguments.number("keys", 0) > 0); // in Crocket only a sharding key chooses the queue
        settings.put("linger.ms", arguments.text("linger", "0"));
        try (KafkaProducer<byte[], byte[]> producer = producer(settings)) {
            Rate rate = new Rate(arguments);
            if (arguments.text("kind", "sync").equals("e2e")) {
                CountDownLatch joined = new CountDownLatch(1);
                rate.start(() -> poll(arguments, rate, records -> {
                    joined.countDown();
                    for (ConsumerRecord<byte[], byte[]> record : records) {
                        if (record.value().length > 0) { // the others are from kind=create
                            rate.receivedPaced(record.value());
                        }
                    }
                }));
                joined.await(60, TimeUnit.SECONDS); // or it would begin with a backlog
            }
            rate.send(body -> producer.send(message.apply(body)).get(),
                (body, done) -> producer.send(message.apply(body), (metadata, why) -> done.accept(why)));
            return rate.measure();
        }
    }

    private static String receive(Arguments arguments) throws Exception {
        Rate rate = new Rate(arguments);
        for (int i = 0; i < arguments.number("groups", 1); i++) {
            rate.start(() -> poll(arguments, rate, records -> rate.received(records.count())));
        }
        return rate.measure();
    }

    /** A share group is Kafka's way to hand out single messages. */
    private static String share(Arguments arguments) throws Exception {
        String group = "rate-" + UUID.randomUUID();
        try (Admin admin = Admin.create(defaults(arguments))) {
            AlterConfigOp fromStart = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(fromStart))).all().get();
        }
        Properties settings = defaults(arguments);
        settings.put("group.id", group);
        settings.put("share.acknowledgement.mode", "explicit");
        Rate rate = new Rate(arguments);
        rate.start(() -> acknowledgeEach(settings, arguments.text("topic"), rate));
        return rate.measure();
    }

    private static void acknowledgeEach(Properties settings, String topic, Rate rate) {
        try (KafkaShareConsumer<byte[], byte[]> consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (rate.running()) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                records.forEach(consumer::acknowledge);
                rate.received(records.count());
            }
        }
    }

    private static KafkaConsumer<byte[], byte[]> subscribed(Arguments arguments) {
        Properties settings = defaults(arguments);
        settings.put("group.id", "rate-" + UUID.randomUUID()); // that of an earlier run has consumed the topic
        settings.put("auto.offset.reset", "earliest");
        KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(arguments.text("topic").split(",")));
        return consumer;
    }

    private static void poll(Arguments arguments, Rate rate, Consumer<ConsumerRecords<byte[], byte[]>> take) {
        try (KafkaConsumer<byte[], byte[]> consumer = subscribed(arguments)) {
            while (rate.running()) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                if (!records.isEmpty()) {
                    take.accept(records);
                }
            }
        }
    }
}
