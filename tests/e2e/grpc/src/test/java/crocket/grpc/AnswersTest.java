package crocket.grpc;

import static crocket.grpc.Requests.in;
import static crocket.grpc.Requests.message;
import static crocket.grpc.Requests.name;
import static crocket.grpc.Requests.publishing;
import static crocket.grpc.Requests.seconds;
import static crocket.grpc.Requests.subscription;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.AckMessageEntry;
import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.AckMessageResponse;
import apache.rocketmq.v2.ChangeInvisibleDurationRequest;
import apache.rocketmq.v2.ChangeInvisibleDurationResponse;
import apache.rocketmq.v2.EndTransactionRequest;
import apache.rocketmq.v2.FilterExpression;
import apache.rocketmq.v2.FilterType;
import apache.rocketmq.v2.ForwardMessageToDeadLetterQueueRequest;
import apache.rocketmq.v2.Message;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.QueryAssignmentRequest;
import apache.rocketmq.v2.QueryRouteRequest;
import apache.rocketmq.v2.RecallMessageRequest;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.SendMessageRequest;
import apache.rocketmq.v2.SendResultEntry;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.TransactionResolution;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Whole answers: settings, routes, and what a message and its receipt go through. What differs from run to run is left out. */
class AnswersTest {
    private static final String BROKER = System.getenv().getOrDefault("CROCKET_E2E_BROKER", "broker-a");
    private static final String OK_STATUS = "code: OK message: \"OK\"";
    private static final String OK = "status { " + OK_STATUS + " }";

    private static String text(MessageOrBuilder answer) {
        return TextFormat.printer().shortDebugString(answer).replace("port: " + Caller.ADDRESS.split(":")[1], "port: OURS")
            .replace(BROKER, "BROKER");
    }

    private static String settings(String clientId, Settings.Builder settings) throws InterruptedException {
        return text(new Caller(clientId).introduce(settings.build()));
    }

    private static String route(String topic) {
        return text(new Caller("raw-route").calls().queryRoute(QueryRouteRequest.newBuilder().setTopic(name(topic)).build()));
    }

    private static String assignment(String topic, String group) {
        return text(new Caller("raw-route").calls().queryAssignment(QueryAssignmentRequest.newBuilder().setTopic(name(topic))
            .setGroup(name(group)).build()));
    }

    private static String consumerSettings(String group, boolean fifo) {
        StringBuilder steps = new StringBuilder();
        for (int seconds : new int[] {1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200}) {
            steps.append("next { seconds: ").append(seconds).append(" } ");
        }
        return OK + " settings { client_type: SIMPLE_CONSUMER backoff_policy { max_attempts: 17 customized_backoff { " + steps + "} } "
            + "subscription { group { name: \"" + group + "\" } fifo: " + fifo + " receive_batch_size: 32 long_polling_timeout { seconds: 20 } "
            + "lite_subscription_quota: 2000 max_lite_topic_size: 64 } metric { } }";
    }

    @Test
    void settingsAreCompleted() throws Exception {
        assertEquals(OK + " settings { client_type: PRODUCER backoff_policy { max_attempts: 3 exponential_backoff { initial { nanos: 10000000 } "
            + "max { seconds: 1 } multiplier: 2.0 } } publishing { topics { name: \"raw_normal\" } max_body_size: 4194304 "
            + "validate_message_type: true } metric { } }", settings("raw-s1", publishing("raw_normal")));
        assertEquals(consumerSettings("raw_push", false), settings("raw-s2", subscription("raw_push")));
        assertEquals(consumerSettings("raw_in_order", true), settings("raw-s3", subscription("raw_in_order")));
    }

    /** A queue as routes and assignments show it; 0 is left out by the text format. */
    private static String queue(String topic, int id) {
        return "topic { name: \"" + topic + "\" } " + (id == 0 ? "" : "id: " + id + " ") + "permission: READ_WRITE broker { name: \"BROKER\" "
            + "endpoints { scheme: IPv4 addresses { host: \"127.0.0.1\" port: OURS } } }";
    }

    @Test
    void routesNameTheTypeOfMessages() {
        for (String type : List.of("normal", "fifo", "delay", "transaction")) {
            String topic = "raw_" + type;
            String accepts = " accept_message_types: " + type.toUpperCase() + " }";
            assertEquals(OK + " message_queues { " + queue(topic, 0) + accepts + " message_queues { " + queue(topic, 1) + accepts, route(topic));
        }
    }

    @Test
    void assignmentsAreOneForABrokerOrOneForAQueue() {
        assertEquals(OK + " assignments { message_queue { " + queue("raw_normal", -1) + " } }", assignment("raw_normal", "raw_push"));
        assertEquals(OK + " assignments { message_queue { " + queue("raw_fifo", 0) + " } } assignments { message_queue { " + queue("raw_fifo", 1)
            + " } }", assignment("raw_fifo", "raw_in_order"));
    }

    private static SendResultEntry send(Caller caller, Message message) {
        return caller.calls().sendMessage(SendMessageRequest.newBuilder().addMessages(message).build()).getEntries(0);
    }

    private static List<ReceiveMessageResponse> receive(Caller caller, String topic, String group) {
        List<ReceiveMessageResponse> answers = new ArrayList<>();
        caller.calls().receiveMessage(ReceiveMessageRequest.newBuilder().setGroup(name(group))
            .setMessageQueue(MessageQueue.newBuilder().setTopic(name(topic)).setId(-1)).setBatchSize(1).setInvisibleDuration(seconds(60))
            .setLongPollingTimeout(seconds(10)).setFilterExpression(FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*")).build())
            .forEachRemaining(answers::add);
        return answers;
    }

    private static String acknowledge(Caller caller, String topic, String group, String id, String handle) {
        AckMessageResponse answer = caller.calls().ackMessage(AckMessageRequest.newBuilder().setTopic(name(topic)).setGroup(name(group))
            .addEntries(AckMessageEntry.newBuilder().setMessageId(id).setReceiptHandle(handle)).build());
        assertEquals(List.of(id, handle), List.of(answer.getEntries(0).getMessageId(), answer.getEntries(0).getReceiptHandle()));
        return text(answer.getStatus()) + ", " + text(answer.getEntries(0).getStatus());
    }

    @Test
    void messageAndItsReceiptHandles() throws Exception {
        Caller caller = new Caller("raw-trip");
        caller.introduce(subscription("raw_trip_simple").build());
        Message sent = message("raw_trip_normal", MessageType.NORMAL,
            properties -> properties.setTag("tag").addKeys("one").addKeys("two").setTraceContext("trace"))
            .toBuilder().putUserProperties("colour", "green").build();
        SendResultEntry entry = send(caller, sent);
        assertEquals(OK, text(entry.toBuilder().clearMessageId().clearTransactionId()));
        List<ReceiveMessageResponse> answers = receive(caller, "raw_trip_normal", "raw_trip_simple");
        assertEquals(List.of(3, OK_STATUS, true), List.of(answers.size(), text(answers.get(0).getStatus()), answers.get(2).hasDeliveryTimestamp()));
        Message got = answers.get(1).getMessage();
        Message.Builder known = got.toBuilder();
        known.getSystemPropertiesBuilder().clearMessageId().clearReceiptHandle().clearBornTimestamp().clearStoreTimestamp().clearStoreHost()
            .clearQueueId().clearBodyDigest();
        // RocketMQ's proxy sends the first; Java's SDK takes both.
        assertTrue(List.of("type: MD5 checksum: \"841A2D689AD86BD1611447453C22C6FC\"", "type: CRC32 checksum: \"DBA80BB2\"")
            .contains(text(got.getSystemProperties().getBodyDigest())));
        assertEquals("topic { name: \"raw_trip_normal\" } user_properties { key: \"TRACE_CONTEXT\" value: \"trace\" } "
            + "user_properties { key: \"colour\" value: \"green\" } system_properties { tag: \"tag\" keys: \"one\" keys: \"two\" "
            + "body_encoding: IDENTITY message_type: NORMAL born_host: \"host\" "
            + "queue_offset: 0 delivery_attempt: 1 trace_context: \"trace\" } body: \"body\"", text(known));
        assertEquals(entry.getMessageId(), got.getSystemProperties().getMessageId());
        String handle = got.getSystemProperties().getReceiptHandle();
        String id = got.getSystemProperties().getMessageId();
        ChangeInvisibleDurationResponse changed = caller.calls().changeInvisibleDuration(ChangeInvisibleDurationRequest.newBuilder()
            .setTopic(name("raw_trip_normal")).setGroup(name("raw_trip_simple")).setMessageId(id).setReceiptHandle(handle)
            .setInvisibleDuration(seconds(40)).build());
        assertEquals(OK_STATUS, text(changed.getStatus()));
        String acknowledged = OK_STATUS + ", " + OK_STATUS;
        assertEquals(acknowledged, acknowledge(caller, "raw_trip_normal", "raw_trip_simple", id, changed.getReceiptHandle()), "the new handle");
        assertEquals(acknowledged, acknowledge(caller, "raw_trip_normal", "raw_trip_simple", id, changed.getReceiptHandle()), "the new handle again");
        assertEquals(acknowledged, acknowledge(caller, "raw_trip_normal", "raw_trip_simple", id, handle), "the handle from before the change");
    }

    @Test
    void deadLetter() throws Exception {
        Caller caller = new Caller("raw-dead");
        caller.introduce(subscription("raw_dead_simple").build());
        send(caller, message("raw_dead_normal", MessageType.NORMAL, properties -> { }));
        Message got = receive(caller, "raw_dead_normal", "raw_dead_simple").get(1).getMessage();
        assertEquals("status { code: OK message: \"0\" }", text(caller.calls().forwardMessageToDeadLetterQueue(
            ForwardMessageToDeadLetterQueueRequest.newBuilder().setTopic(name("raw_dead_normal")).setGroup(name("raw_dead_simple")).setMessageId(got.getSystemProperties().getMessageId())
            .setReceiptHandle(got.getSystemProperties().getReceiptHandle()).setDeliveryAttempt(16).setMaxDeliveryAttempts(16).build())));
    }

    @Test
    void transactionIsEndedTwice() throws Exception {
        Caller caller = new Caller("raw-transaction");
        caller.introduce(publishing("raw_transaction").build());
        SendResultEntry entry = send(caller, message("raw_transaction", MessageType.TRANSACTION, properties -> { }));
        EndTransactionRequest end = EndTransactionRequest.newBuilder().setTopic(name("raw_transaction")).setMessageId(entry.getMessageId())
            .setTransactionId(entry.getTransactionId()).setResolution(TransactionResolution.COMMIT).build();
        assertEquals(OK, text(caller.calls().endTransaction(end)));
        // Java's proxy forgets a transaction with its end; Crocket knows it, and does nothing more.
        String again = text(caller.calls().endTransaction(end));
        assertTrue(again.equals(OK) || again.contains("cannot found transaction data"), again);
        String opposite = text(caller.calls().endTransaction(end.toBuilder().setResolution(TransactionResolution.ROLLBACK).build()));
        assertTrue(opposite.contains(again.equals(OK) ? "BAD_REQUEST" : "cannot found transaction data"), opposite);
    }

    @Test
    void recallIsAnsweredWithTheMessageId() throws Exception {
        Caller caller = new Caller("raw-recall");
        SendResultEntry entry = send(caller, message("raw_delay", MessageType.DELAY, properties -> properties.setDeliveryTimestamp(in(60))));
        assertEquals(OK + " message_id: \"ID\"", text(caller.calls().recallMessage(RecallMessageRequest.newBuilder()
            .setTopic(name("raw_delay")).setRecallHandle(entry.getRecallHandle()).build())).replace(entry.getMessageId(), "ID"));
    }
}
