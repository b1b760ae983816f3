import org.apache.rocketmq.client.consumer.*;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.common.message.MessageExt;

/** Consumes the topic "jobs". Arguments: a name for its groups, and "push" or "lite". */
public class Member {
    static void print(String group, MessageExt message) {
        System.out.println("got " + group + " " + new String(message.getBody()));
    }

    static void push(String group, MessageSelector selector) throws Exception {
        var consumer = new DefaultMQPushConsumer(group);
        consumer.setMqClientApiTimeout(20000); // a cold JVM beside other tests needs more than 3 s
        consumer.subscribe("jobs", selector);
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            print(group, messages.get(0));
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
    }

    /** While the file "busy" exists it does not poll, as if it worked on a message. It ends with the file "end". */
    static void lite(String group) throws Exception {
        var consumer = new DefaultLitePullConsumer(group);
        consumer.setMqClientApiTimeout(20000);
        consumer.subscribe("jobs", "*");
        consumer.start();
        while (!new java.io.File("end").exists()) {
            if (new java.io.File("busy").exists()) {
                System.out.println("busy");
                Thread.sleep(200);
            } else {
                consumer.poll(200).forEach(message -> print(group, message));
            }
        }
        consumer.shutdown();
        System.exit(0);
    }

    public static void main(String[] args) throws Exception {
        if (args[1].equals("lite")) {
            lite(args[0]);
        } else {
            push(args[0] + "-tag", MessageSelector.byTag("Aa"));
            push(args[0] + "-sql", MessageSelector.bySql("TAGS = 'Aa'"));
        }
    }
}
