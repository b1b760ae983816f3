package crocket.e2e;

import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Refuses a message until it is a dead letter, has the console or the admin tool give it to the group again, and consumes it.
 *
 * <p>topic= group= console=PORT or admin=CROCKET
 */
public final class DeadLetter {
    /** A new group that misses its retry topic at the start finds it in one rebalance and reads it from the next, 20 s apart. */
    private static final int PATIENCE_S = 60;

    private DeadLetter() {
    }

    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        String topic = arguments.text("topic");
        String group = arguments.text("group");
        AtomicInteger attempts = new AtomicInteger();
        BlockingQueue<MessageExt> consumed = new LinkedBlockingQueue<>();
        DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(group);
        Target.connect(consumer);
        consumer.setMaxReconsumeTimes(0);
        consumer.subscribe(topic, "*");
        consumer.registerMessageListener((MessageListenerConcurrently) (messages, context) -> {
            if (attempts.getAndIncrement() == 0) {
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            }
            consumed.addAll(messages);
            return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
        });
        consumer.start();
        DefaultMQProducer producer = new DefaultMQProducer("dead_letter_producer");
        Target.connect(producer);
        producer.start();
        String id = producer.send(new Message(topic, "tag", "key", "try me".getBytes(StandardCharsets.UTF_8))).getMsgId();
        String said = resend(arguments, group, id);
        MessageExt again = consumed.poll(PATIENCE_S, TimeUnit.SECONDS);
        boolean same = again != null && topic.equals(again.getTopic()) && id.equals(again.getMsgId()) && "key".equals(again.getKeys())
            && "try me".equals(new String(again.getBody(), StandardCharsets.UTF_8));
        System.out.println(same ? "consumed it" : "the console said " + said + ", consumed " + again);
        producer.shutdown();
        consumer.shutdown();
        Runtime.getRuntime().halt(same ? 0 : 1);
    }

    /** Asks until the dead letter is there; the last answer. */
    private static String resend(Arguments arguments, String group, String id) throws Exception {
        String said = "";
        for (int tries = 0; tries < PATIENCE_S * 5 && !"done".equals(said); tries++) {
            Thread.sleep(200);
            said = arguments.text("console", "").isEmpty() ? askTool(arguments.text("admin"), group, id)
                : askConsole(arguments.text("console"), group, id);
        }
        return said;
    }

    private static String askConsole(String port, String group, String id) throws Exception {
        HttpURLConnection connection = (HttpURLConnection) new URL("http://127.0.0.1:" + port + "/api/dead-letter/resend").openConnection();
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        try (OutputStream out = connection.getOutputStream()) {
            out.write(("{\"group\":\"" + group + "\",\"id\":\"" + id + "\"}").getBytes(StandardCharsets.UTF_8));
        }
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK ? "done" : connection.getResponseMessage();
    }

    private static String askTool(String crocket, String group, String id) throws Exception {
        Process tool = new ProcessBuilder(crocket, "admin", "resendDeadLetters", "-n", Target.NAMESRV, "-g", group, "-i", id).inheritIO().start();
        int code = tool.waitFor();
        return code == 0 ? "done" : "exit code " + code;
    }
}
