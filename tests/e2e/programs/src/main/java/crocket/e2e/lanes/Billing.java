package crocket.e2e.lanes;

import org.apache.rocketmq.spring.annotation.RocketMQMessageListener;
import org.apache.rocketmq.spring.core.RocketMQListener;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** One application for a base group and its lane: the group's name comes from a variable. It prints what it handles. */
@SpringBootApplication
@RocketMQMessageListener(topic = "${TOPIC}", consumerGroup = "${GROUP}")
public class Billing implements RocketMQListener<String> {
    public static void main(String[] arguments) {
        SpringApplication.run(Billing.class, arguments);
    }

    @Override
    public void onMessage(String body) {
        System.out.println("handled " + body);
    }
}
