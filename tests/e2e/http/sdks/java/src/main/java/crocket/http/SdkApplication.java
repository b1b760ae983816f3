package crocket.http;

import com.aliyun.mq.http.MQClient;
import com.aliyun.mq.http.MQConsumer;
import com.aliyun.mq.http.common.AckMessageException;
import com.aliyun.mq.http.model.Message;
import com.aliyun.mq.http.model.TopicMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Calls the HTTP SDK for each line of the input. */
public final class SdkApplication {
    private static final Map<List<String>, MQClient> CLIENTS = new HashMap<>();

    private SdkApplication() {
    }

    public static void main(String[] unused) throws Exception {
        Command.serve(c -> {
            MQClient server = CLIENTS.computeIfAbsent(List.of(c.url, c.user, c.secret), key -> new MQClient(c.url, c.user, c.secret));
            c.ns = c.ns.isEmpty() ? null : c.ns;
            return c.verb.equals("send") ? send(server, c) : c.verb.equals("receive") ? receive(server, c) : acknowledge(server, c);
        });
    }

    private static Object send(MQClient server, Command c) {
        TopicMessage message = new TopicMessage(c.body.getBytes(StandardCharsets.UTF_8), c.tag);
        message.getProperties().putAll(c.properties);
        if (c.key != null) {
            message.setMessageKey(c.key);
        }
        if (c.shardingKey != null) {
            message.setShardingKey(c.shardingKey);
        }
        if (c.at != 0) {
            message.setStartDeliverTime(c.at);
        }
        if (c.checkAfter != 0) {
            message.setTransCheckImmunityTime(c.checkAfter);
        }
        TopicMessage sent = (c.checkAfter != 0 ? server.getTransProducer(c.ns, c.topic, c.group) : server.getProducer(c.ns, c.topic))
            .publishMessage(message);
        return Map.of("id", sent.getMessageId(), "md5", sent.getMessageBodyMD5());
    }

    private static Object receive(MQClient server, Command c) {
        MQConsumer consumer = server.getConsumer(c.ns, c.topic, c.group, c.tag);
        List<Message> messages = c.ordered ? consumer.consumeMessageOrderly(c.max, c.wait) : consumer.consumeMessage(c.max, c.wait);
        List<Object> result = new ArrayList<>();
        for (Message m : messages == null ? List.<Message>of() : messages) {
            result.add(Map.of("id", m.getMessageId(), "md5", m.getMessageBodyMD5(), "body", m.getMessageBodyString(),
                "tag", Objects.toString(m.getMessageTag(), ""), "handle", m.getReceiptHandle(), "attempt", m.getConsumedTimes(),
                "sentAt", m.getPublishTime(), "visibleAt", m.getNextConsumeTime(), "properties", m.getProperties()));
        }
        return result;
    }

    private static Object acknowledge(MQClient server, Command c) {
        Map<String, String> failed = new HashMap<>();
        try {
            server.getConsumer(c.ns, c.topic, c.group, null).ackMessage(c.handles);
        } catch (AckMessageException e) {
            e.getErrorMessages().forEach((handle, error) -> failed.put(handle, error.getErrorCode()));
        }
        return failed;
    }
}
