package shop;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.spring.annotation.*;
import org.apache.rocketmq.spring.core.*;
import org.apache.rocketmq.spring.support.DefaultRocketMQListenerContainer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.messaging.MessagingException;
import org.springframework.stereotype.*;

/** Spring Boot: a plain message, and the steps of an order, which arrive in the order in which they were sent. */
@SpringBootApplication
public class Shop {
    static final CountDownLatch missing = new CountDownLatch(3);
    static final CountDownLatch welcomed = new CountDownLatch(1);

    static void welcome(String user) {
        System.out.println("welcome " + user);
        welcomed.countDown();
    }

    static void bill(Step step) {
        System.out.println(step.order() + " " + step.name());
        missing.countDown();
    }

    public static void main(String[] args) throws Exception {
        var application = SpringApplication.run(Shop.class, args);
        for (String step : List.of("created", "paid", "shipped")) {
            application.getBean(Orders.class).send(new Step("order-1", step));
        }
        missing.await();
        application.getBean(Signups.class).send("user-1");
        welcomed.await();
        System.exit(SpringApplication.exit(application));
    }
}

@Service
class Signups {
    @Autowired RocketMQTemplate mq;

    void send(String user) {
        mq.syncSend("spring-signup", user);
    }
}

@Service
@RocketMQMessageListener(topic = "spring-signup", consumerGroup = "spring-welcome",
        tlsEnable = "${tls.enable:false}")
class Welcome implements RocketMQListener<String> {
    @Override
    public void onMessage(String user) {
        Shop.welcome(user); // your work
    }
}

record Step(String order, String name) {}

@Service
class Orders {
    @Autowired RocketMQTemplate mq;

    void send(Step step) throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                mq.syncSendOrderly("spring-order", step, step.order());
                return;
            } catch (MessagingException failure) {
                if (attempt == 30) throw failure;
                Thread.sleep(1000);
            }
        }
    }
}

@Service
@RocketMQMessageListener(topic = "spring-order", consumerGroup = "spring-billing",
        consumeMode = ConsumeMode.ORDERLY, tlsEnable = "${tls.enable:false}")
class Billing implements RocketMQListener<Step> {
    @Override
    public void onMessage(Step step) {
        Shop.bill(step);
    }
}

@Component
class Failover implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof DefaultMQProducer producer) {
            producer.setSendLatencyFaultEnable(true);
            producer.setPollNameServerInterval(3000);
        } else if (bean instanceof DefaultRocketMQListenerContainer listener) {
            listener.getConsumer().setPollNameServerInterval(3000);
        }
        return bean;
    }
}
