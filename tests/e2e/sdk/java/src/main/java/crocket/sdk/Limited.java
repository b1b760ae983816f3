package crocket.sdk;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Consumers for the part "rate". Arguments: the name server, and groups as NAME:MEMBERS:TOPIC[,TOPIC]. A name begins with the kind of its
 * members: java, lite or sdk. Prints "ready", then for each message its group, the time, its number of retries and its body. Those of topics
 * "failing..." fail twice.
 */
final class Limited {
    private static final long LONGEST_MS = 600_000;

    private Limited() {
    }

    private static void say(String group, int retries, String body) {
        System.out.println(group + " " + System.currentTimeMillis() + " " + retries + " " + body);
    }

    private static void say(String group, List<MessageExt> messages) {
        messages.forEach(one -> say(group, one.getReconsumeTimes(), new String(one.getBody(), StandardCharsets.UTF_8)));
    }

    private static void push(String group, String topics, int number) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
        consumer.setInstanceName(group + "-" + number);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        for (String topic : topics.split(",")) {
            consumer.subscribe(topic, "*");
        }
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            say(group, messages);
            boolean fails = topics.startsWith("failing") && messages.get(0).getReconsumeTimes() < 2;
            return fails ? ConsumeConcurrentlyStatus.RECONSUME_LATER : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }

    private static void lite(String group, String topic, int number) throws Exception {
        DefaultLitePullConsumer consumer = new DefaultLitePullConsumer(group);
        consumer.setInstanceName(group + "-" + number);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(topic, "*");
        consumer.start();
        new Thread(() -> {
            while (true) {
                say(group, consumer.poll());
            }
        }).start();
    }

    private static void sdk(String group, String topic) throws Exception {
        Sdk.PROVIDER.newPushConsumerBuilder().setClientConfiguration(Sdk.configuration(false)).setConsumerGroup(group)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .setMessageListener(message -> {
                say(group, message.getDeliveryAttempt() - 1, Sdk.text(message));
                return ConsumeResult.SUCCESS;
            }).build();
    }

    public static void main(String[] arguments) {
        System.setProperty("rocketmq.namesrv.addr", arguments[0]);
        try {
            for (String argument : List.of(arguments).subList(1, arguments.length)) {
                String[] parts = argument.split(":");
                for (int number = 0; number < Integer.parseInt(parts[1]); number++) {
                    if (parts[0].startsWith("sdk")) {
                        sdk(parts[0], parts[2]);
                    } else if (parts[0].startsWith("lite")) {
                        lite(parts[0], parts[2], number);
                    } else {
                        push(parts[0], parts[2], number);
                    }
                }
            }
            System.out.println("ready");
            Thread.sleep(LONGEST_MS);
        } catch (Exception e) {
            e.printStackTrace();
        } finally { /* the clients' threads would keep the process alive */
            Runtime.getRuntime().halt(1);
        }
    }
}
