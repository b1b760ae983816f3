package crocket.e2e;

import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * What the console does with a connected client: it tells which queues the client has, hands it a message once more, and gives it a dead
 * letter that was mended.
 *
 * <p>topic= group= console=PORT
 */
public final class ConsoleClient {
    private static final int PATIENCE_S = 60; // as in DeadLetter

    private final String port;
    private final BlockingQueue<MessageExt> consumed = new LinkedBlockingQueue<>();

    private ConsoleClient(String port) {
        this.port = port;
    }

    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        boolean good = new ConsoleClient(arguments.text("console")).run(arguments.text("topic"), arguments.text("group"));
        Runtime.getRuntime().halt(good ? 0 : 1);
    }

    private boolean run(String topic, String group) throws Exception {
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
        Target.connect(consumer);
        consumer.setMaxReconsumeTimes(0);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            consumed.addAll(messages);
            return text(messages.get(0)).startsWith("broken") ? ConsumeConcurrentlyStatus.RECONSUME_LATER : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        DefaultMQProducer producer = new DefaultMQProducer("console_producer");
        Target.connect(producer);
        producer.start();

        String id = producer.send(new Message(topic, "good".getBytes(StandardCharsets.UTF_8))).getMsgId();
        boolean good = got("good", topic);
        String client = consumer.getDefaultMQPushConsumerImpl().getRebalanceImpl().getmQClientFactory().getClientId();
        good &= says("holders", ask("group/holders?name=" + group, null), "\"topic\":\"" + topic + "\"");
        good &= says("flow", ask("flow?topic=" + topic, null), "\"group\":\"console_producer\"");
        good &= says("consume", ask("message/consume",
            "{\"topic\":\"" + topic + "\",\"id\":\"" + id + "\",\"group\":\"" + group + "\",\"client\":\"" + client + "\"}"), "CR_SUCCESS") && got("good", topic);

        String broken = producer.send(new Message(topic, "broken".getBytes(StandardCharsets.UTF_8))).getMsgId();
        good &= got("broken", topic);
        String change = "{\"group\":\"" + group + "\",\"id\":\"" + broken + "\",\"body\":\"mended\"}";
        String said = "";
        for (int tries = 0; tries < PATIENCE_S * 5 && !said.contains("\"id\""); tries++) {
            Thread.sleep(200);
            said = ask("dead-letter/resend", change);
        }
        return good & says("resend", said, broken) && got("mended", topic);
    }

    private boolean got(String wanted, String topic) throws InterruptedException {
        MessageExt message = consumed.poll(PATIENCE_S, TimeUnit.SECONDS);
        boolean good = message != null && wanted.equals(text(message)) && topic.equals(message.getTopic());
        return says("consumed " + message, good ? wanted : "", wanted);
    }

    private static String text(MessageExt message) {
        return new String(message.getBody(), StandardCharsets.UTF_8);
    }

    private static boolean says(String what, String answer, String wanted) {
        if (!answer.contains(wanted)) {
            System.out.println(what + ": no " + wanted + " in " + answer);
        }
        return answer.contains(wanted);
    }

    /** change: what is sent; null: it is a question. */
    private String ask(String call, String change) throws Exception {
        HttpURLConnection connection = (HttpURLConnection) new URL("http://127.0.0.1:" + port + "/api/" + call).openConnection();
        if (change != null) {
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", "application/json");
            try (OutputStream out = connection.getOutputStream()) {
                out.write(change.getBytes(StandardCharsets.UTF_8));
            }
        }
        try (InputStream in = connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
