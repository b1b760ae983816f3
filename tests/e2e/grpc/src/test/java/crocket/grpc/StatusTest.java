package crocket.grpc;

import static crocket.grpc.Requests.in;
import static crocket.grpc.Requests.message;
import static crocket.grpc.Requests.name;
import static crocket.grpc.Requests.publishing;
import static crocket.grpc.Requests.seconds;
import static crocket.grpc.Requests.subscription;
import static org.junit.jupiter.api.Assertions.assertEquals;

import apache.rocketmq.v2.AckMessageEntry;
import apache.rocketmq.v2.AckMessageRequest;
import apache.rocketmq.v2.ChangeInvisibleDurationRequest;
import apache.rocketmq.v2.ClientType;
import apache.rocketmq.v2.EndTransactionRequest;
import apache.rocketmq.v2.FilterExpression;
import apache.rocketmq.v2.FilterType;
import apache.rocketmq.v2.ForwardMessageToDeadLetterQueueRequest;
import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.LiteSubscriptionAction;
import apache.rocketmq.v2.Message;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.NotifyClientTerminationRequest;
import apache.rocketmq.v2.QueryAssignmentRequest;
import apache.rocketmq.v2.QueryRouteRequest;
import apache.rocketmq.v2.RecallMessageRequest;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.Resource;
import apache.rocketmq.v2.SendMessageRequest;
import apache.rocketmq.v2.Settings;
import apache.rocketmq.v2.Status;
import apache.rocketmq.v2.SyncLiteSubscriptionRequest;
import apache.rocketmq.v2.SystemProperties;
import apache.rocketmq.v2.TelemetryCommand;
import apache.rocketmq.v2.ThreadStackTrace;
import apache.rocketmq.v2.TransactionResolution;
import com.google.protobuf.ByteString;
import com.google.protobuf.Duration;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Every call with good and bad input: the status code and text that the proxy of RocketMQ 5.5.0 gives. */
class StatusTest {
    private static final Caller PRODUCER = new Caller("raw-producer");
    private static final Caller CONSUMER = new Caller("raw-consumer");
    private static final Caller STRANGER = new Caller("raw-stranger");
    private static final Caller NAMELESS = new Caller("");
    private static final String LONG = "n".repeat(128);
    /** Of the right form, but its message is long gone. */
    private static final String OLD_HANDLE = "0 1600000000000 10000 0 0 broker-a 0 0 0";
    /** The log has nothing there. */
    private static final String GONE_HANDLE = "0 1600000000000 10000 0 0 broker-a 0 0 400000000000";

    private static final String NO_ROUTE = "CODE: 17  DESC: No topic route info in name server for the topic: nobody_made_this\n"
        + "For more information, please visit the url, https://rocketmq.apache.org/docs/bestPractice/06FAQ";
    private static final String ILLEGAL_TOPIC_NAME = "The specified topic[a b] contains illegal characters, allowing only ^[%|a-zA-Z0-9_-]+$";

    private final List<DynamicTest> rows = new ArrayList<>();

    private static String wrongType(String expected, String actual) {
        return "TopicMessageType validate failed, the expected type is " + expected
            + ", but actual type is " + actual;
    }

    /** A row of the table: call, input, request, expected code, expected text; null where Java tells a line of its own source. */
    private void row(String call, String input, Callable<Status> request, String code, String text) {
        rows.add(DynamicTest.dynamicTest(call + ": " + input, () -> {
            String answer = answer(request);
            assertEquals(code + " | " + text, text == null ? answer.replaceFirst("\\|.*", "| null") : answer, call + ": " + input);
        }));
    }

    /** Some texts of Java's proxy begin with the name of the class that threw. */
    static String withoutClass(String text) {
        return text.replace("org.apache.rocketmq.proxy.common.ProxyException: ", "");
    }

    /** Crocket also says why; Java's proxy does not. */
    private static Callable<Status> withoutReason(Callable<Status> request) {
        return () -> {
            Status status = request.call();
            return status.toBuilder().setMessage(status.getMessage().replaceFirst(" failed: .*", " failed")).build();
        };
    }

    private static String answer(Callable<Status> request) throws Exception {
        try {
            Status status = request.call();
            return status.getCode() + " | " + withoutClass(status.getMessage());
        } catch (StatusRuntimeException e) {
            return "gRPC " + e.getStatus().getCode() + " | " + e.getStatus().getDescription();
        }
    }

    private static Message normal() {
        return message("raw_normal", MessageType.NORMAL, properties -> { });
    }

    private static Callable<Status> send(Message... messages) {
        return () -> PRODUCER.calls().sendMessage(SendMessageRequest.newBuilder().addAllMessages(Arrays.asList(messages)).build()).getStatus();
    }

    private static Callable<Status> sendWith(Consumer<SystemProperties.Builder> change) {
        return send(message("raw_normal", MessageType.NORMAL, change));
    }

    private static Callable<Status> sendProperty(String key, String value) {
        return send(normal().toBuilder().putUserProperties(key, value).build());
    }

    private static Callable<Status> route(Caller caller, String topic) {
        return () -> caller.calls().queryRoute(QueryRouteRequest.newBuilder().setTopic(name(topic)).build()).getStatus();
    }

    private static Callable<Status> assignment(String topic, String group) {
        QueryAssignmentRequest request = QueryAssignmentRequest.newBuilder().setTopic(name(topic)).setGroup(name(group)).build();
        return () -> CONSUMER.calls().queryAssignment(request).getStatus();
    }

    private static Callable<Status> heartbeat(Caller caller, String group) {
        return () -> caller.calls().heartbeat(HeartbeatRequest.newBuilder().setGroup(name(group)).build()).getStatus();
    }

    private static Callable<Status> receive(long deadlineMs, Consumer<ReceiveMessageRequest.Builder> change) {
        ReceiveMessageRequest.Builder request = ReceiveMessageRequest.newBuilder().setGroup(name("raw_simple"))
            .setMessageQueue(MessageQueue.newBuilder().setTopic(name("raw_fifo")).setId(-1)).setBatchSize(1).setInvisibleDuration(seconds(30))
            .setLongPollingTimeout(seconds(5)).setFilterExpression(FilterExpression.newBuilder().setType(FilterType.TAG).setExpression("*"));
        change.accept(request);
        return () -> Caller.first(CONSUMER.calls(deadlineMs).receiveMessage(request.build()), ReceiveMessageResponse::getStatus);
    }

    private static Callable<Status> receive(Consumer<ReceiveMessageRequest.Builder> change) {
        return receive(30_000, change);
    }

    private static Callable<Status> acknowledge(String topic, String group, String... handles) {
        AckMessageRequest.Builder request = AckMessageRequest.newBuilder().setTopic(name(topic)).setGroup(name(group));
        for (String handle : handles) {
            request.addEntries(AckMessageEntry.newBuilder().setMessageId("id").setReceiptHandle(handle));
        }
        return () -> CONSUMER.calls().ackMessage(request.build()).getStatus();
    }

    private static Callable<Status> changeInvisible(String handle, Duration duration) {
        return () -> CONSUMER.calls().changeInvisibleDuration(ChangeInvisibleDurationRequest.newBuilder().setTopic(name("raw_normal"))
            .setGroup(name("raw_simple")).setMessageId("id").setReceiptHandle(handle).setInvisibleDuration(duration).build()).getStatus();
    }

    private static Callable<Status> forward(String handle) {
        ForwardMessageToDeadLetterQueueRequest request = ForwardMessageToDeadLetterQueueRequest.newBuilder().setTopic(name("raw_normal"))
            .setGroup(name("raw_simple")).setMessageId("id").setReceiptHandle(handle).setDeliveryAttempt(1).setMaxDeliveryAttempts(1).build();
        return () -> CONSUMER.calls().forwardMessageToDeadLetterQueue(request).getStatus();
    }

    private static Callable<Status> end(String topic, String messageId, String transactionId, TransactionResolution resolution) {
        return () -> PRODUCER.calls().endTransaction(EndTransactionRequest.newBuilder().setTopic(name(topic)).setMessageId(messageId)
            .setTransactionId(transactionId).setResolution(resolution).build()).getStatus();
    }

    private static Callable<Status> recall(String topic, String handle) {
        RecallMessageRequest request = RecallMessageRequest.newBuilder().setTopic(name(topic)).setRecallHandle(handle).build();
        return () -> PRODUCER.calls().recallMessage(request).getStatus();
    }

    private static Callable<Status> terminate(Caller caller, String group) {
        return () -> caller.calls().notifyClientTermination(NotifyClientTerminationRequest.newBuilder().setGroup(name(group)).build()).getStatus();
    }

    private static Callable<Status> subscribeLite(String topic, String group, String liteTopic) {
        return () -> CONSUMER.calls().syncLiteSubscription(SyncLiteSubscriptionRequest.newBuilder().setAction(LiteSubscriptionAction.PARTIAL_ADD)
            .setTopic(name(topic)).setGroup(name(group)).addLiteTopicSet(liteTopic).build()).getStatus();
    }

    private static Callable<Status> telemetry(Caller caller, TelemetryCommand.Builder command) {
        // Only settings are answered.
        return () -> caller.telemetry(command.build(), command.hasSettings() ? 30 : 1).getStatus();
    }

    private static Callable<Status> settings(Caller caller, Settings.Builder settings) {
        return telemetry(caller, TelemetryCommand.newBuilder().setSettings(settings));
    }

    private static Callable<Status> unknown(String method) {
        MethodDescriptor<Status, Status> descriptor = MethodDescriptor.<Status, Status>newBuilder().setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(method).setRequestMarshaller(ProtoUtils.marshaller(Status.getDefaultInstance()))
            .setResponseMarshaller(ProtoUtils.marshaller(Status.getDefaultInstance())).build();
        return () -> ClientCalls.blockingUnaryCall(STRANGER.channel(), descriptor, CallOptions.DEFAULT, Status.getDefaultInstance());
    }

    @BeforeAll
    static void introduceClients() throws InterruptedException {
        PRODUCER.introduce(publishing("raw_normal").build());
        CONSUMER.introduce(subscription("raw_simple").build());
    }

    @TestFactory
    Stream<DynamicTest> routes() {
        row("QueryRoute", "a topic", route(STRANGER, "raw_normal"), "OK", "OK");
        row("QueryRoute", "no client id", route(NAMELESS, "raw_normal"), "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("QueryRoute", "no topic", route(STRANGER, ""), "ILLEGAL_TOPIC", "The specified topic is blank");
        row("QueryRoute", "unknown topic", route(STRANGER, "nobody_made_this"), "TOPIC_NOT_FOUND", NO_ROUTE);
        row("QueryRoute", "illegal name", route(STRANGER, "a b"), "ILLEGAL_TOPIC", ILLEGAL_TOPIC_NAME);
        row("QueryRoute", "name too long", route(STRANGER, LONG), "ILLEGAL_TOPIC", "The specified topic is longer than topic max length 127.");
        row("QueryRoute", "system topic", route(STRANGER, "TBW102"), "ILLEGAL_TOPIC", "cannot access system topic");
        row("QueryAssignment", "a topic", assignment("raw_normal", "raw_simple"), "OK", "OK");
        row("QueryAssignment", "unknown group", assignment("raw_normal", "nobody_made_this"), "OK", "OK");
        row("QueryAssignment", "unknown topic", assignment("nobody_made_this", "raw_simple"), "TOPIC_NOT_FOUND", NO_ROUTE);
        row("QueryAssignment", "no group", assignment("raw_normal", ""), "ILLEGAL_CONSUMER_GROUP", "the specified group is blank");
        row("QueryAssignment", "illegal group", assignment("raw_normal", "a b"),
            "ILLEGAL_CONSUMER_GROUP", "the specified group[a b] contains illegal characters, allowing only ^[%|a-zA-Z0-9_-]+$");
        row("QueryAssignment", "group too long", assignment("raw_normal", LONG),
            "ILLEGAL_CONSUMER_GROUP", "the specified group[" + LONG + "] is longer than group max length: 120.");
        row("QueryAssignment", "system group", assignment("raw_normal", "CID_RMQ_SYS_x"),
            "ILLEGAL_CONSUMER_GROUP", "cannot use system consumer group");
        return rows.stream();
    }

    @TestFactory
    Stream<DynamicTest> clients() {
        row("Telemetry", "no client id", settings(NAMELESS, publishing("raw_normal")), "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("Telemetry", "a producer", settings(new Caller("raw-a"), publishing("raw_normal")), "OK", "OK");
        row("Telemetry", "a producer for an unknown topic", settings(new Caller("raw-b"), publishing("nobody_made_this")), "OK", "OK");
        row("Telemetry", "a producer for an illegal topic", settings(new Caller("raw-c"), publishing("a b")),
            "gRPC INVALID_ARGUMENT", "process client telemetryCommand failed. " + ILLEGAL_TOPIC_NAME);
        row("Telemetry", "a consumer", settings(new Caller("raw-d"), subscription("raw_simple")), "OK", "OK");
        row("Telemetry", "a consumer without a group", settings(new Caller("raw-e"), subscription("")),
            "gRPC INVALID_ARGUMENT", "process client telemetryCommand failed. the specified group is blank");
        row("Telemetry", "settings of neither", settings(new Caller("raw-f"), Settings.newBuilder().setClientType(ClientType.PRODUCER)),
            "gRPC INVALID_ARGUMENT", "there is no publishing or subscription data in settings");
        row("Telemetry", "a stack trace nobody asked for",
            telemetry(new Caller("raw-g"), TelemetryCommand.newBuilder().setThreadStackTrace(ThreadStackTrace.newBuilder().setNonce("none"))),
            "CODE_UNSPECIFIED", "no answer");
        row("Heartbeat", "no client id", heartbeat(NAMELESS, "raw_simple"), "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("Heartbeat", "no settings before", heartbeat(STRANGER, "raw_simple"),
            "UNRECOGNIZED_CLIENT_TYPE", "cannot find client settings for this client");
        row("Heartbeat", "a producer", heartbeat(PRODUCER, ""), "OK", "OK");
        row("Heartbeat", "a consumer", heartbeat(CONSUMER, "raw_simple"), "OK", "OK");
        row("Heartbeat", "a consumer without a group", heartbeat(CONSUMER, ""), "ILLEGAL_CONSUMER_GROUP", "the specified group is blank");
        row("NotifyClientTermination", "no client id", terminate(NAMELESS, "raw_simple"), "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("NotifyClientTermination", "no settings before", terminate(STRANGER, "raw_simple"),
            "UNRECOGNIZED_CLIENT_TYPE", "cannot find client settings for this client");
        row("NotifyClientTermination", "a producer", terminate(new Caller("raw-a"), ""), "OK", "OK");
        row("NotifyClientTermination", "a consumer", terminate(new Caller("raw-d"), "raw_simple"), "OK", "OK");
        row("NotifyClientTermination", "the consumer again", terminate(new Caller("raw-d"), "raw_simple"),
            "UNRECOGNIZED_CLIENT_TYPE", "cannot find client settings for this client");
        row("NotifyClientTermination", "a consumer whose stream has ended", () -> {
            Caller left = new Caller("raw-left");
            left.introduce(subscription("raw_simple").build());
            left.endTelemetry();
            return terminate(left, "raw_simple").call();
        }, "OK", "OK");
        return rows.stream();
    }

    @TestFactory
    Stream<DynamicTest> sends() {
        row("SendMessage", "a message", send(normal()), "OK", "OK");
        row("SendMessage", "three messages", send(normal(), normal(), normal()), "OK", "OK");
        row("SendMessage", "no client id",
            () -> NAMELESS.calls().sendMessage(SendMessageRequest.newBuilder().addMessages(normal()).build()).getStatus(),
            "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("SendMessage", "no settings before",
            () -> STRANGER.calls().sendMessage(SendMessageRequest.newBuilder().addMessages(normal()).build()).getStatus(), "OK", "OK");
        row("SendMessage", "no message", send(), "MESSAGE_CORRUPTED", "no message to send");
        row("SendMessage", "two topics", send(normal(), message("raw_fifo", MessageType.NORMAL, properties -> { })),
            "MESSAGE_CORRUPTED", "topic in message is not same");
        row("SendMessage", "unknown topic", send(message("nobody_made_this", MessageType.NORMAL, properties -> { })),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("UNSPECIFIED", "NORMAL"));
        row("SendMessage", "no topic", send(message("", MessageType.NORMAL, properties -> { })), "ILLEGAL_TOPIC", "The specified topic is blank");
        row("SendMessage", "system topic", send(message("SCHEDULE_TOPIC_XXXX", MessageType.NORMAL, properties -> { })),
            "ILLEGAL_TOPIC", "cannot access system topic");
        row("SendMessage", "empty body", send(normal().toBuilder().clearBody().build()), "MESSAGE_BODY_EMPTY", "message body cannot be empty");
        row("SendMessage", "largest body", send(normal().toBuilder().setBody(ByteString.copyFrom(new byte[4 << 20])).build()), "OK", "OK");
        row("SendMessage", "larger body", send(normal().toBuilder().setBody(ByteString.copyFrom(new byte[(4 << 20) + 1])).build()),
            "MESSAGE_BODY_TOO_LARGE", "message body cannot exceed the max 4194304");
        row("SendMessage", "no message id", sendWith(SystemProperties.Builder::clearMessageId), "ILLEGAL_MESSAGE_ID", "message id cannot be empty");
        row("SendMessage", "blank tag", sendWith(properties -> properties.setTag("  ")),
            "ILLEGAL_MESSAGE_TAG", "tag cannot be the char sequence of whitespace");
        row("SendMessage", "tag with a bar", sendWith(properties -> properties.setTag("a|b")), "ILLEGAL_MESSAGE_TAG", "tag cannot contain '|'");
        row("SendMessage", "tag with a control character", sendWith(properties -> properties.setTag("a\nb")),
            "ILLEGAL_MESSAGE_TAG", "tag cannot contain control character");
        row("SendMessage", "blank key", sendWith(properties -> properties.addKeys(" ")),
            "ILLEGAL_MESSAGE_KEY", "key cannot be the char sequence of whitespace");
        row("SendMessage", "key with a control character", sendWith(properties -> properties.addKeys("a\u0001b")),
            "ILLEGAL_MESSAGE_KEY", "key cannot contain control character");
        row("SendMessage", "blank message group", sendWith(properties -> properties.setMessageGroup(" ")),
            "ILLEGAL_MESSAGE_GROUP", "message group cannot be the char sequence of whitespace");
        row("SendMessage", "message group too long", sendWith(properties -> properties.setMessageGroup("g".repeat(64))),
            "ILLEGAL_MESSAGE_GROUP", "message group exceed the max size 64");
        row("SendMessage", "message group with a control character", sendWith(properties -> properties.setMessageGroup("a\u007fb")),
            "ILLEGAL_MESSAGE_GROUP", "message group cannot contain control character");
        row("SendMessage", "illegal lite topic", sendWith(properties -> properties.setLiteTopic("a b")),
            "ILLEGAL_LITE_TOPIC", "lite topic can only contain alphanumeric characters, hyphens(-), and underscores(_)");
        row("SendMessage", "lite topic too long", sendWith(properties -> properties.setLiteTopic("l".repeat(65))),
            "ILLEGAL_LITE_TOPIC", "lite topic exceed the max size 64");
        row("SendMessage", "property of the system", sendProperty("KEYS", "value"),
            "ILLEGAL_MESSAGE_PROPERTY_KEY", "property is used by system: KEYS");
        row("SendMessage", "property key with a control character", sendProperty("a\u0002", "value"),
            "ILLEGAL_MESSAGE_PROPERTY_KEY", "the key of property cannot contain control character");
        row("SendMessage", "property value with a control character", sendProperty("key", "a\u0002"),
            "ILLEGAL_MESSAGE_PROPERTY_KEY", "the value of property cannot contain control character");
        row("SendMessage", "properties too long", sendProperty("key", "v".repeat(16 * 1024)),
            "MESSAGE_PROPERTIES_TOO_LARGE", "the total size of user property is too large, max is 16384");
        Message.Builder many = normal().toBuilder();
        for (int i = 0; i < 129; i++) {
            many.putUserProperties("key" + i, "value");
        }
        row("SendMessage", "too many properties", send(many.build()), "MESSAGE_PROPERTIES_TOO_LARGE", "too many user properties, max is 128");
        // The limit itself differs: a day in Java's proxy, that of the broker here.
        row("SendMessage", "delivery in 41 days",
            send(message("raw_delay", MessageType.DELAY, properties -> properties.setDeliveryTimestamp(in(3_542_400)))),
            "ILLEGAL_DELIVERY_TIME", null);
        row("SendMessage", "delivery in the past",
            send(message("raw_delay", MessageType.DELAY, properties -> properties.setDeliveryTimestamp(in(-10)))), "OK", "OK");
        row("SendMessage", "recovery after more than an hour",
            send(message("raw_transaction", MessageType.TRANSACTION, properties -> properties.setOrphanedTransactionRecoveryDuration(seconds(3601)))),
            "BAD_REQUEST", "the max transaction recovery time of message is too large, max is 3600");
        row("SendMessage", "FIFO to a normal topic", sendWith(properties -> properties.setMessageType(MessageType.FIFO).setMessageGroup("group")),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "FIFO"));
        row("SendMessage", "delayed to a normal topic",
            sendWith(properties -> properties.setMessageType(MessageType.DELAY).setDeliveryTimestamp(in(10))),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "DELAY"));
        row("SendMessage", "transactional to a normal topic", sendWith(properties -> properties.setMessageType(MessageType.TRANSACTION)),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "TRANSACTION"));
        row("SendMessage", "priority to a normal topic", sendWith(properties -> properties.setMessageType(MessageType.PRIORITY).setPriority(1)),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "PRIORITY"));
        row("SendMessage", "lite to a normal topic", sendWith(properties -> properties.setMessageType(MessageType.LITE).setLiteTopic("lite")),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "LITE"));
        row("SendMessage", "normal to a FIFO topic", send(message("raw_fifo", MessageType.NORMAL, properties -> { })),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("FIFO", "NORMAL"));
        row("SendMessage", "normal to a delay topic", send(message("raw_delay", MessageType.NORMAL, properties -> { })),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("DELAY", "NORMAL"));
        row("SendMessage", "type not told", sendWith(SystemProperties.Builder::clearMessageType), "OK", "OK");
        row("SendMessage", "FIFO without a group", send(message("raw_fifo", MessageType.FIFO, properties -> { })),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("FIFO", "NORMAL"));
        row("EndTransaction", "unknown transaction", end("raw_transaction", "id", "nothing", TransactionResolution.COMMIT),
            "INTERNAL_SERVER_ERROR", "cannot found transaction data");
        row("EndTransaction", "no transaction id", end("raw_transaction", "id", "", TransactionResolution.COMMIT),
            "INVALID_TRANSACTION_ID", "transaction id cannot be empty");
        row("EndTransaction", "no resolution", end("raw_transaction", "id", "nothing", TransactionResolution.TRANSACTION_RESOLUTION_UNSPECIFIED),
            "INTERNAL_SERVER_ERROR", "cannot found transaction data");
        row("EndTransaction", "illegal topic", end("a b", "id", "nothing", TransactionResolution.COMMIT), "ILLEGAL_TOPIC", ILLEGAL_TOPIC_NAME);
        row("RecallMessage", "bad handle", recall("raw_delay", "nonsense"),
            "INTERNAL_SERVER_ERROR", "recall handle is invalid");
        row("RecallMessage", "no handle", recall("raw_delay", ""),
            "INTERNAL_SERVER_ERROR", "recall handle is invalid");
        row("RecallMessage", "normal topic", recall("raw_normal", "nonsense"), "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("NORMAL", "DELAY"));
        row("RecallMessage", "unknown topic", recall("nobody_made_this", "nonsense"),
            "MESSAGE_PROPERTY_CONFLICT_WITH_TYPE", wrongType("UNSPECIFIED", "DELAY"));
        return rows.stream();
    }

    @TestFactory
    Stream<DynamicTest> receives() {
        row("ReceiveMessage", "no new message", receive(request -> { }), "MESSAGE_NOT_FOUND", "no new message");
        row("ReceiveMessage", "no client id",
            () -> Caller.first(NAMELESS.calls().receiveMessage(ReceiveMessageRequest.getDefaultInstance()), ReceiveMessageResponse::getStatus),
            "CLIENT_ID_REQUIRED", "client id cannot be empty");
        row("ReceiveMessage", "too little time left to poll", receive(3_000, request -> { }),
            "ILLEGAL_POLLING_TIME", "The deadline time remaining is not enough for polling, please check network condition");
        row("ReceiveMessage", "no group", receive(request -> request.clearGroup()), "ILLEGAL_CONSUMER_GROUP", "the specified group is blank");
        row("ReceiveMessage", "system group", receive(request -> request.setGroup(name("CID_RMQ_SYS_x"))),
            "ILLEGAL_CONSUMER_GROUP", "cannot use system consumer group");
        row("ReceiveMessage", "illegal topic", receive(request -> request.getMessageQueueBuilder().setTopic(name("a b"))),
            "ILLEGAL_TOPIC", ILLEGAL_TOPIC_NAME);
        row("ReceiveMessage", "invisible for too short", receive(request -> request.setInvisibleDuration(seconds(9))),
            "ILLEGAL_INVISIBLE_TIME", "the invisibleTime is too small. min is 10000");
        row("ReceiveMessage", "invisible for too long", receive(request -> request.setInvisibleDuration(seconds(43201))),
            "ILLEGAL_INVISIBLE_TIME", "the invisibleTime is too large. max is 43200000");
        row("ReceiveMessage", "batch too large", receive(request -> request.setBatchSize(33)), "MESSAGE_NOT_FOUND", "no new message");
        row("ReceiveMessage", "bad SQL",
            withoutReason(receive(request -> request.getFilterExpressionBuilder().setType(FilterType.SQL).setExpression("a >"))),
            "INTERNAL_SERVER_ERROR", "parse the consumer's subscription failed");
        row("ReceiveMessage", "empty filter", receive(request -> request.getFilterExpressionBuilder().setExpression("")),
            "MESSAGE_NOT_FOUND", "no new message");
        row("ReceiveMessage", "bars only", receive(request -> request.getFilterExpressionBuilder().setExpression("||")),
            "ILLEGAL_FILTER_EXPRESSION", "subString split error");
        row("AckMessage", "bad handle", acknowledge("raw_normal", "raw_simple", "nonsense"), "INTERNAL_SERVER_ERROR", "INTERNAL_SERVER_ERROR");
        row("AckMessage", "old handle", acknowledge("raw_normal", "raw_simple", OLD_HANDLE), "INVALID_RECEIPT_HANDLE", "INVALID_RECEIPT_HANDLE");
        row("AckMessage", "two bad handles", acknowledge("raw_normal", "raw_simple", "nonsense", OLD_HANDLE), "MULTIPLE_RESULTS", "MULTIPLE_RESULTS");
        row("AckMessage", "nothing", acknowledge("raw_normal", "raw_simple"), "INTERNAL_SERVER_ERROR", "ack message result is empty");
        row("AckMessage", "no group", acknowledge("raw_normal", "", OLD_HANDLE), "ILLEGAL_CONSUMER_GROUP", "the specified group is blank");
        row("AckMessage", "illegal topic", acknowledge("a b", "raw_simple", OLD_HANDLE), "ILLEGAL_TOPIC", ILLEGAL_TOPIC_NAME);
        row("ChangeInvisibleDuration", "bad handle", changeInvisible("nonsense", seconds(10)), "INTERNAL_SERVER_ERROR", null);
        row("ChangeInvisibleDuration", "old handle", changeInvisible(OLD_HANDLE, seconds(10)),
            "INVALID_RECEIPT_HANDLE", "receipt handle is expired");
        row("ChangeInvisibleDuration", "below zero", changeInvisible(OLD_HANDLE, seconds(-1)),
            "ILLEGAL_INVISIBLE_TIME", "the invisibleTime is too small. min is 0");
        row("ChangeInvisibleDuration", "too long", changeInvisible(OLD_HANDLE, seconds(43201)),
            "ILLEGAL_INVISIBLE_TIME", "the invisibleTime is too large. max is 43200000");
        row("ForwardMessageToDeadLetterQueue", "bad handle", forward("nonsense"), "INTERNAL_SERVER_ERROR", null);
        row("ForwardMessageToDeadLetterQueue", "message that is gone", forward(GONE_HANDLE), "INTERNAL_SERVER_ERROR", null);
        row("SyncLiteSubscription", "illegal lite topic", subscribeLite("raw_normal", "raw_simple", "a b"),
            "ILLEGAL_LITE_TOPIC", "lite topic can only contain alphanumeric characters, hyphens(-), and underscores(_)");
        row("SyncLiteSubscription", "lite topic too long", subscribeLite("raw_normal", "raw_simple", "l".repeat(65)),
            "ILLEGAL_LITE_TOPIC", "lite topic exceed the max size 64");
        row("SyncLiteSubscription", "blank lite topic", subscribeLite("raw_normal", "raw_simple", " "),
            "ILLEGAL_LITE_TOPIC", "lite topic cannot be the char sequence of whitespace");
        row("SyncLiteSubscription", "no group", subscribeLite("raw_normal", "", "lite"), "ILLEGAL_CONSUMER_GROUP", "the specified group is blank");
        row("Nothing", "an unknown call", unknown("apache.rocketmq.v2.MessagingService/Nothing"),
            "gRPC UNIMPLEMENTED", "Method not found: apache.rocketmq.v2.MessagingService/Nothing");
        row("Nothing", "a call of an unknown service", unknown("crocket.Nothing/Nothing"),
            "gRPC UNIMPLEMENTED", "Method not found: crocket.Nothing/Nothing");
        return rows.stream();
    }
}
