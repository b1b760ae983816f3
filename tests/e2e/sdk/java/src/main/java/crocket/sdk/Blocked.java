package crocket.sdk;

import java.io.File;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** A push consumer that prints each body, and fails on "poison" until a file exists. Arguments: topic and group in one, the file. */
public final class Blocked {
    private Blocked() {
    }

    public static void main(String[] arguments) throws ClientException, InterruptedException {
        Sdk.PROVIDER.newPushConsumerBuilder()
            .setClientConfiguration(Sdk.configuration(false))
            .setConsumerGroup(arguments[0])
            .setSubscriptionExpressions(Map.of(arguments[0], new FilterExpression("wanted")))
            .setMessageListener(message -> {
                String body = Sdk.text(message);
                if (body.equals("poison") && !new File(arguments[1]).exists()) {
                    return ConsumeResult.FAILURE;
                }
                System.out.println("consumed " + body);
                return ConsumeResult.SUCCESS;
            })
            .build();
        Thread.currentThread().join();
    }
}
