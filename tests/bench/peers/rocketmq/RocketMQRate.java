package crocket.e2e;

import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;

/**
 * How fast one of Apache RocketMQ's Java clients sends: the same as tests/bench/client/rate.c does with libcrocket. With address=HOST:PORT,...
 * it is the SDK of RocketMQ 5. With namesrvAddr= it is the Remoting client, which also takes autoBatch=, batchMaxDelayMs= and batchMaxBytes=.
 * kind=receive is its push consumer.
 */
public final class RocketMQRate {

    private RocketMQRate() {
    }

    public static void main(String[] args) throws Exception {
        Rate.serve(args, arguments -> {
            if (arguments.text("kind", "sync").equals("receive")) {
                return receive(arguments);
            }
            return arguments.text("address", null) == null ? withRemoting(arguments) : withSdk(arguments);
        });
    }

    private static String receive(Arguments arguments) throws Exception {
        Rate rate = new Rate(arguments);
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("rate-" + UUID.randomUUID()); // that of an earlier run has consumed the topic
        consumer.setNamesrvAddr(arguments.text("namesrvAddr"));
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(arguments.text("topic"), "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            rate.received(messages.size());
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        try {
            return rate.measure();
        } finally {
            consumer.shutdown();
        }
    }

    private static String withSdk(Arguments arguments) throws Exception {
        String topic = arguments.text("topic");
        ClientServiceProvider provider = ClientServiceProvider.loadService();
        ClientConfiguration server = ClientConfiguration.newBuilder().setEndpoints(arguments.text("address").replace(',', ';')).enableSsl(false).build();
        Function<byte[], Message> message = body -> provider.newMessageBuilder().setTopic(topic).setBody(body).build();
        try (Producer producer = provider.newProducerBuilder().setClientConfiguration(server).setTopics(topic).build()) {
            Rate rate = new Rate(arguments);
            rate.send(body -> producer.send(message.apply(body)),
                (body, done) -> producer.sendAsync(message.apply(body)).whenComplete((receipt, why) -> done.accept(why)));
            return rate.measure();
        }
    }

    private static String withRemoting(Arguments arguments) throws Exception {
        String topic = arguments.text("topic");
        DefaultMQProducer producer = new DefaultMQProducer("rate");
        producer.setNamesrvAddr(arguments.text("namesrvAddr"));
        producer.setAutoBatch(Boolean.parseBoolean(arguments.text("autoBatch", "false")));
        producer.batchMaxDelayMs(arguments.number("batchMaxDelayMs", -1)); // -1: the default
        producer.batchMaxBytes(arguments.number("batchMaxBytes", -1));
        producer.start();
        try {
            Rate rate = new Rate(arguments);
            rate.send(body -> producer.send(new org.apache.rocketmq.common.message.Message(topic, body)),
                (body, done) -> producer.send(new org.apache.rocketmq.common.message.Message(topic, body), callback(done)));
            return rate.measure();
        } finally {
            producer.shutdown();
        }
    }

    private static SendCallback callback(Consumer<Throwable> done) {
        return new SendCallback() {
            @Override
            public void onSuccess(SendResult result) {
                done.accept(null);
            }

            @Override
            public void onException(Throwable why) {
                done.accept(why);
            }
        };
    }
}
