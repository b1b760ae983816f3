package crocket.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.FilterExpressionType;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.Test;

/** Both kinds of consumers: filters, time limits, repetition, dead letters. */
class ConsumerTest extends SdkTest {
    private static Set<String> numbered(String what, int count) {
        Set<String> all = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            all.add(what + i);
        }
        return all;
    }

    @Test
    void pushConsumerGetsEveryMessageOnce() throws Exception {
        String topic = newTopic("NORMAL", 4);
        Set<String> expected = numbered("message ", 60);
        List<String> got = Collections.synchronizedList(new ArrayList<>());
        pushConsumer(topic, newGroup(), message -> {
            got.add(Sdk.text(message));
            return ConsumeResult.SUCCESS;
        });
        send(topic, expected.toArray(new String[0]));
        eventually("all messages", () -> got.size() >= expected.size());
        assertEquals(expected.size(), got.size());
        assertEquals(expected, new TreeSet<>(got));
    }

    @Test
    void failedMessageIsRepeatedAndBecomesADeadLetter() throws Exception {
        String topic = newTopic("NORMAL", 1);
        String group = newGroup(false, 1, Map.of());
        Map<Integer, String> attempts = new ConcurrentHashMap<>();
        pushConsumer(topic, group, message -> {
            attempts.put(message.getDeliveryAttempt(), Sdk.text(message));
            return ConsumeResult.FAILURE;
        });
        send(topic, "hopeless");
        String deadLetters = "%DLQ%" + group;
        eventually("a dead letter", () -> !Remoting.read(deadLetters).isEmpty());
        assertEquals(Map.of(1, "hopeless", 2, "hopeless"), attempts);
        assertEquals("hopeless", new String(Remoting.read(deadLetters).get(0).getBody()));
    }

    @Test
    void messageComesAgainWhenItsTimeIsOver() throws Exception {
        String topic = newTopic("NORMAL", 1);
        SimpleConsumer consumer = simpleConsumer(topic, newGroup());
        send(topic, "twice");
        long begin = System.nanoTime();
        MessageView first = receiveOne(consumer, Sdk.SHORTEST_INVISIBLE);
        MessageView second = receiveOne(consumer, Sdk.SHORTEST_INVISIBLE);
        assertTrue(System.nanoTime() - begin >= Sdk.SHORTEST_INVISIBLE.toNanos() - 1_000_000_000L, "it came early");
        assertEquals(first.getMessageId().toString(), second.getMessageId().toString());
        assertEquals(1, first.getDeliveryAttempt());
        assertEquals(2, second.getDeliveryAttempt());
        consumer.ack(second);
    }

    @Test
    void invisibleTimeCanBeShortenedAndMadeLonger() throws Exception {
        String topic = newTopic("NORMAL", 1);
        SimpleConsumer consumer = simpleConsumer(topic, newGroup());
        send(topic, "shorter");
        MessageView message = receiveOne(consumer, Duration.ofMinutes(10));
        consumer.changeInvisibleDuration(message, Duration.ofSeconds(1));
        message = receiveOne(consumer, Sdk.SHORTEST_INVISIBLE);
        assertEquals("shorter", Sdk.text(message));
        consumer.changeInvisibleDuration(message, Duration.ofMinutes(10));
        long end = System.nanoTime() + Sdk.SHORTEST_INVISIBLE.toNanos() + 2_000_000_000L;
        while (System.nanoTime() < end) {
            assertEquals(List.of(), texts(consumer.receive(1, Sdk.SHORTEST_INVISIBLE)));
        }
        consumer.ack(message);
    }

    @Test
    void filtersByTagAndBySql() throws Exception {
        String topic = newTopic("NORMAL", 1);
        for (int i = 0; i < 9; i++) {
            producer().send(message(topic, "message " + i).setTag("tag" + i % 3).addProperty("size", Integer.toString(i)).build());
        }
        SimpleConsumer byTag = closeLater(Sdk.simpleConsumer(topic, newGroup(), new FilterExpression("tag0 || tag2")));
        assertEquals(List.of("message 0", "message 2", "message 3", "message 5", "message 6", "message 8"), texts(receive(byTag, 6)));
        SimpleConsumer bySql = closeLater(Sdk.simpleConsumer(topic, newGroup(),
            new FilterExpression("size > 2 AND TAGS = 'tag1'", FilterExpressionType.SQL92)));
        assertEquals(List.of("message 4", "message 7"), texts(receive(bySql, 2)));
    }
}
