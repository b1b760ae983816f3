package crocket.http;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** A producer and a push consumer of the Remoting protocol. Bodies are in base64. The argument is the name servers. */
public final class RemotingApplication {
    private static final BlockingQueue<Object> CONSUMED = new LinkedBlockingQueue<>();

    private RemotingApplication() {
    }

    public static void main(String[] args) throws Exception {
        DefaultMQProducer producer = new DefaultMQProducer("producers");
        producer.setNamesrvAddr(args[0]);
        producer.setSendMsgTimeout(30000);
        producer.start();
        Command.serve(c -> c.verb.equals("send") ? send(producer, c) : c.verb.equals("subscribe") ? subscribe(args[0], c) : consumed());
    }

    private static Object send(DefaultMQProducer producer, Command c) throws Exception {
        Message message = new Message(c.topic, c.tag, c.key, Base64.getDecoder().decode(c.body));
        c.properties.forEach(message::putUserProperty);
        return Map.of("id", producer.send(message).getMsgId());
    }

    private static Object subscribe(String nameServers, Command c) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(c.group);
        consumer.setNamesrvAddr(nameServers);
        consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
        consumer.subscribe(c.topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            for (MessageExt m : messages) {
                CONSUMED.add(Map.of("id", m.getMsgId(), "body", Base64.getEncoder().encodeToString(m.getBody()),
                    "tag", Objects.toString(m.getTags(), ""), "properties", Map.copyOf(m.getProperties()), "broker", m.getBrokerName()));
            }
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        return true;
    }

    private static Object consumed() {
        List<Object> messages = new ArrayList<>();
        CONSUMED.drainTo(messages);
        return messages;
    }
}
