import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.*;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;

public class SdkClient {
    public static void main(String[] args) throws Exception {
        var sdk = ClientServiceProvider.loadService();
        var server = ClientConfiguration.newBuilder().setEndpoints(args[0])
            .setCredentialProvider(new StaticSessionCredentialsProvider(Lines.USER, Lines.SECRET)).build();
        for (String topic : new String[] {args[1], args[2]}) {
            boolean isPlain = topic.equals(args[1]);
            sdk.newPushConsumerBuilder().setClientConfiguration(server).setConsumerGroup(topic)
                .setSubscriptionExpressions(Map.of(topic, new FilterExpression(isPlain ? Lines.TAG : "*"))).setMessageListener(message -> {
                    var body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
                    Lines.handle(topic, body);
                    return isPlain && Lines.fails(body) ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
                }).build();
        }
        var simple = sdk.newSimpleConsumerBuilder().setClientConfiguration(server).setConsumerGroup(args[3]).setAwaitDuration(Duration.ofSeconds(20))
            .setSubscriptionExpressions(Map.of(args[1], FilterExpression.SUB_ALL)).build();
        Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
            try {
                while (true) {
                    for (var message : simple.receive(32, Duration.ofSeconds(15))) {
                        Lines.got(args[3], StandardCharsets.UTF_8.decode(message.getBody()));
                        simple.ack(message);
                    }
                }
            } catch (Exception e) {
                System.out.println(e);
            }
        }, 0, 200, TimeUnit.MILLISECONDS);
        var producer = sdk.newProducerBuilder().setClientConfiguration(server).setTopics(args[1], args[2]).build();
        Lines.serve((body, key) -> {
            var message = sdk.newMessageBuilder().setBody(body.getBytes());
            producer.send((key == null ? message.setTopic(args[1]) : message.setTopic(args[2]).setMessageGroup(key)).build());
        });
    }
}
