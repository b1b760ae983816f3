package crocket.e2e;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.message.Message;
import org.junit.jupiter.api.Test;

/** Rolling deployments that change a subscription. Only against Crocket: Apache RocketMQ loses messages here. */
class ChangeOfTags extends ClientTest {
    private static final int QUEUES = 4;
    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    private DefaultMQPushConsumer member(String group, String topic, String tags) throws Exception {
        DefaultMQPushConsumer consumer = newPushConsumer(group);
        consumer.subscribe(topic, tags);
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.forEach(message -> handled.add(text(message.getBody())));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        return consumer;
    }

    /** The member with both tags has to get all messages, also those of the other one's queues. */
    private void deploy(boolean addsTag) throws Exception {
        String topic = newTopic(QUEUES);
        String group = newGroup();
        DefaultMQPushConsumer first = member(group, topic, addsTag ? "paid" : "paid || refunded");
        eventually("the first member has all queues", () -> owned(first, topic) == QUEUES);
        DefaultMQPushConsumer second = member(group, topic, addsTag ? "paid || refunded" : "paid");
        eventually("the members share the queues", () -> owned(first, topic) == QUEUES / 2 && owned(second, topic) == QUEUES / 2);
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            for (String tag : List.of("paid", "refunded")) {
                producer().send(new Message(topic, tag, bytes(tag + i)), queue(topic, i % QUEUES));
                sent.add(tag + i);
            }
        }
        eventually("each queue is read", () -> handled.containsAll(List.of("paid0", "paid1", "paid2", "paid3")));
        (addsTag ? first : second).shutdown();
        eventually("all messages are handled", () -> handled.containsAll(sent));
    }

    @Test
    void aDeploymentAddsATag() throws Exception {
        deploy(true);
    }

    @Test
    void aDeploymentThatDropsATagIsRolledBack() throws Exception {
        deploy(false);
    }
}
