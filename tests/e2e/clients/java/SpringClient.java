import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.spring.annotation.*;
import org.apache.rocketmq.spring.core.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

@EnableAutoConfiguration
@Import({SpringClient.Plain.class, SpringClient.Ordered.class})
public class SpringClient {
    @RocketMQMessageListener(topic = "${plain}", consumerGroup = "${plain}")
    public static class Plain implements RocketMQListener<String> {
        public void onMessage(String body) {
            Lines.handle(System.getProperty("plain"), body);
        }
    }

    @RocketMQMessageListener(topic = "${ordered}", consumerGroup = "${ordered}", consumeMode = ConsumeMode.ORDERLY)
    public static class Ordered implements RocketMQListener<String> {
        public void onMessage(String body) {
            Lines.handle(System.getProperty("ordered"), body);
        }
    }

    static class Outcome extends CompletableFuture<SendResult> implements SendCallback {
        public void onSuccess(SendResult result) {
            complete(result);
        }

        public void onException(Throwable failure) {
            completeExceptionally(failure);
        }
    }

    public static void main(String[] args) {
        System.setProperty("plain", args[1]);
        System.setProperty("ordered", args[2]);
        for (String side : new String[] {"producer", "consumer"}) {
            System.setProperty("rocketmq." + side + ".access-key", Lines.USER);
            System.setProperty("rocketmq." + side + ".secret-key", Lines.SECRET);
        }
        var mq = SpringApplication.run(SpringClient.class, "--rocketmq.name-server=" + args[0], "--rocketmq.producer.group=shop", "--logging.level.root=WARN")
            .getBean(RocketMQTemplate.class);
        Lines.Sender sync = (body, key) -> {
            if (key == null) {
                mq.syncSend(args[1], body);
            } else {
                mq.syncSendOrderly(args[2], body, key);
            }
        };
        Lines.Sender async = (body, key) -> {
            var outcome = new Outcome();
            if (key == null) {
                mq.asyncSend(args[1], body, outcome);
            } else {
                mq.asyncSendOrderly(args[2], body, key, outcome);
            }
            outcome.get();
        };
        Lines.serve(Boolean.getBoolean("async") ? async : sync);
    }
}
