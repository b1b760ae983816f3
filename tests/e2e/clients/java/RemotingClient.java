import org.apache.rocketmq.acl.common.*;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;

public class RemotingClient {
    public static void main(String[] args) throws Exception {
        System.setProperty("rocketmq.namesrv.addr", args[0]);
        var user = new AclClientRPCHook(new SessionCredentials(Lines.USER, Lines.SECRET));
        for (String topic : new String[] {args[1], args[2]}) {
            var consumer = new DefaultMQPushConsumer(user);
            consumer.setConsumerGroup(topic);
            consumer.subscribe(topic, topic.equals(args[1]) ? Lines.TAG : "*");
            if (topic.equals(args[1])) {
                consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                    var body = new String(messages.get(0).getBody());
                    Lines.handle(topic, body);
                    return Lines.fails(body) ? ConsumeConcurrentlyStatus.RECONSUME_LATER : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
                });
            } else {
                consumer.registerMessageListener((MessageListenerOrderly) (messages, context) -> {
                    Lines.handle(topic, new String(messages.get(0).getBody()));
                    return ConsumeOrderlyStatus.SUCCESS;
                });
            }
            consumer.start();
        }
        var producer = new DefaultMQProducer("shop", user);
        producer.start();
        Lines.serve((body, key) -> {
            if (key == null) {
                producer.send(new Message(args[1], body.getBytes()));
            } else {
                producer.send(new Message(args[2], body.getBytes()), new SelectMessageQueueByHash(), key);
            }
        });
    }
}
