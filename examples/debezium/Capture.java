import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.format.Json;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.exception.RemotingException;

// Change capture: sends each change of a PostgreSQL table, in order for each row. docs/change-capture.md explains it.

final DefaultMQProducer producer = new DefaultMQProducer("capture");
final ExecutorService senders = Executors.newFixedThreadPool(32);

void main() throws Exception {
    var settings = new Properties();
    settings.load(new StringReader(Files.readString(Path.of("capture.properties"))));
    settings.setProperty("database.password", System.getenv().getOrDefault("PGPASSWORD", ""));
    var engine = DebeziumEngine.create(Json.class).using(settings).notifying(this::sendBatch).build();

    producer.setNamesrvAddr(System.getenv().getOrDefault("NAMESRV_ADDR", "127.0.0.1:9876"));
    producer.setPollNameServerInterval(3000); // finds a new master after 3 s instead of 30 s
    producer.start();

    engine.run(); // returns only after an error, which it has logged
    System.exit(1);
}

/** Sends different rows at the same time. The source offset moves only when the whole batch is stored. */
void sendBatch(List<ChangeEvent<String, String>> batch, RecordCommitter<ChangeEvent<String, String>> committer)
        throws InterruptedException {
    var rows = batch.stream().collect(Collectors.groupingBy(ChangeEvent::key)).values();
    for (Future<Void> row : senders.invokeAll(rows.stream().map(this::sender).toList())) {
        if (row.state() != Future.State.SUCCESS) throw new IllegalStateException("a sender has failed", row.exceptionNow());
    }
    for (var change : batch) committer.markProcessed(change);
    committer.markBatchFinished();
}

/** Sends the changes of one row, each only when the previous one is stored. */
Callable<Void> sender(List<ChangeEvent<String, String>> changes) {
    return () -> {
        for (var change : changes) {
            while (!isStored(change)) Thread.sleep(1000); // never gives up: PostgreSQL keeps the later changes
        }
        return null;
    };
}

boolean isStored(ChangeEvent<String, String> change) throws InterruptedException {
    var message = new Message(change.destination(), change.value().getBytes(StandardCharsets.UTF_8));
    message.putUserProperty("__SHARDINGKEY", change.key()); // the selector does not tell consumers its key
    String failure;
    try {
        SendStatus status = producer.send(message, new SelectMessageQueueByHash(), change.key()).getSendStatus();
        if (status == SendStatus.SEND_OK) return true;
        failure = status.name();
    } catch (MQClientException | MQBrokerException | RemotingException | RuntimeException error) {
        failure = error.toString(); // a name server's time-out comes as an IllegalStateException
    }
    System.err.println("row " + change.key() + " will be sent again: " + failure);
    return false;
}
