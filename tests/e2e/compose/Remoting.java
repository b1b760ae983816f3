import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;

/** Remoting NAMESRV BODY: sends a message to "orders", also by the fast port, and consumes both. */
public class Remoting {
    private static final int TIMEOUT_MS = 20000; // on a busy machine a JVM takes longer than the default for its first request

    public static void main(String[] args) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer("shop");
        producer.setNamesrvAddr(args[0]);
        producer.setSendMsgTimeout(TIMEOUT_MS);
        producer.setMqClientApiTimeout(TIMEOUT_MS);
        producer.start();
        producer.send(new Message("orders", args[1].getBytes()));
        producer.shutdown();
        DefaultMQProducer fast = new DefaultMQProducer("fast");
        fast.setNamesrvAddr(args[0]);
        fast.setSendMsgTimeout(TIMEOUT_MS);
        fast.setMqClientApiTimeout(TIMEOUT_MS);
        fast.setSendMessageWithVIPChannel(true);
        fast.start();
        fast.send(new Message("orders", args[1].getBytes()));
        fast.shutdown();

        CountDownLatch both = new CountDownLatch(2);
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(args[1]);
        consumer.setNamesrvAddr(args[0]);
        consumer.setMqClientApiTimeout(TIMEOUT_MS);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe("orders", "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            messages.stream().filter(m -> new String(m.getBody()).equals(args[1])).forEach(m -> both.countDown());
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        System.exit(both.await(60, TimeUnit.SECONDS) ? 0 : 1);
    }
}
