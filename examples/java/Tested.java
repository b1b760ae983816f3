import java.util.Scanner;
import java.util.concurrent.*;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.*;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.message.Message;

/** A producer and a consumer, as a test with a server of its own. */
public class Tested {
    public static void main(String[] args) throws Exception {
        Process server = new ProcessBuilder("crocket", "server", "--ephemeral").redirectError(ProcessBuilder.Redirect.INHERIT).start();
        String names = new Scanner(server.getInputStream()).nextLine().replaceAll(".*\"namesrv\": ?\"(.*?)\".*", "$1");
        var producer = new DefaultMQProducer("shop");
        var consumer = new DefaultMQPushConsumer("billing");
        try {
            new ProcessBuilder("crocket", "create", "topic", "orders", "-n", names).inheritIO().start().waitFor();
            var received = new CompletableFuture<String>();
            consumer.setNamesrvAddr(names);
            consumer.subscribe("orders", "*");
            consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
                received.complete(new String(messages.get(0).getBody()));
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
            consumer.start();

            producer.setNamesrvAddr(names);
            producer.start();
            System.out.println(producer.send(new Message("orders", "a lamp".getBytes())).getSendStatus());
            System.out.println("received " + received.get(60, TimeUnit.SECONDS));
        } finally {
            consumer.shutdown();
            producer.shutdown();
            server.destroy();
        }
    }
}
