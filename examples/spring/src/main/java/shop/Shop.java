package shop;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.spring.annotation.*;
import org.apache.rocketmq.spring.core.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.stereotype.Service;

/** Spring Boot: the steps of an order arrive in the order in which they were sent. */
@SpringBootApplication
public class Shop {
    static final CountDownLatch missing = new CountDownLatch(3);

    public record Step(String order, String name) {}

    @Service
    @RocketMQMessageListener(topic = "spring-order", consumerGroup = "spring-billing", consumeMode = ConsumeMode.ORDERLY)
    public static class Billing implements RocketMQListener<Step> {
        @Override
        public void onMessage(Step step) { // after an exception it comes again
            System.out.println(step.order() + " " + step.name());
            missing.countDown();
        }
    }

    public static void main(String[] args) throws Exception {
        var application = SpringApplication.run(Shop.class, args);
        for (String step : List.of("created", "paid", "shipped")) {
            application.getBean(RocketMQTemplate.class).syncSendOrderly("spring-order", new Step("order-1", step), "order-1");
        }
        missing.await();
        System.exit(SpringApplication.exit(application));
    }
}
