import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.apis.*;
import org.apache.rocketmq.client.apis.consumer.*;
import org.apache.rocketmq.client.apis.producer.*;

/** Transaction: consumers get a message only if the work that belongs to it has succeeded. */
public class Transactions {
    public static void main(String[] args) throws Exception {
        ClientServiceProvider provider = ClientServiceProvider.loadService();
        ClientConfiguration server = ClientConfiguration.newBuilder().setEndpoints("127.0.0.1:8081").enableSsl(false).build();
        /* The checker is called if the broker does not hear how a transaction ended.
         * The work may still be going on, so "not in the database" is no reason to roll back: see Checked.java. */
        try (Producer producer = provider.newProducerBuilder().setClientConfiguration(server).setTopics("java-transaction")
            .setTransactionChecker(message -> TransactionResolution.UNKNOWN).build()) {
            for (String order : new String[] {"order-1", "order-2"}) {
                Transaction transaction = producer.beginTransaction();
                producer.send(provider.newMessageBuilder().setTopic("java-transaction").setBody(order.getBytes()).build(), transaction);
                if (order.equals("order-2")) {
                    transaction.commit();
                    System.out.println("committed " + order);
                } else {
                    transaction.rollback();
                    System.out.println("rolled back " + order);
                }
            }
        }

        CountDownLatch missing = new CountDownLatch(1);
        try (PushConsumer consumer = provider.newPushConsumerBuilder().setClientConfiguration(server).setConsumerGroup("java-transaction-readers")
            .setSubscriptionExpressions(Map.of("java-transaction", FilterExpression.SUB_ALL))
            .setMessageListener(message -> {
                System.out.println("received " + StandardCharsets.UTF_8.decode(message.getBody()));
                missing.countDown();
                return ConsumeResult.SUCCESS;
            }).build()) {
            missing.await();
        }
    }
}
