package crocket.e2e;

import java.io.File;
import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;

/**
 * Consumes in order, and prints each body. Fails on "poison" until a file exists.
 *
 * <p>topic= mended=FILE; the group has the name of the topic
 */
public final class Blocked {
    private Blocked() {
    }

    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(arguments.text("topic"));
        Target.connect(consumer);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(arguments.text("topic"), "wanted");
        consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
            String body = new String(messages.get(0).getBody(), StandardCharsets.UTF_8);
            if (body.equals("poison") && !new File(arguments.text("mended")).exists()) {
                return ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT;
            }
            System.out.println("consumed " + body);
            return ConsumeOrderlyStatus.SUCCESS;
        });
        consumer.start();
    }
}
