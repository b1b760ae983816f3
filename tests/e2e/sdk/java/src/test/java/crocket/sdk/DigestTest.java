package crocket.sdk;

import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.junit.jupiter.api.Test;

/** A push consumer never sees a message whose digest the SDK writes otherwise than the server. */
class DigestTest extends SdkTest {
    @Test
    void bodiesWithAnyCrc32Arrive() throws Exception {
        String topic = newTopic("NORMAL", 4);
        Set<String> expected = new TreeSet<>();
        int[] leftByLeadingZeros = {200, 20, 10, 5, 1, 0, 0, 0, 0};
        for (int i = 0; expected.size() < 236; i++) {
            CRC32 crc = new CRC32();
            crc.update(("body " + i).getBytes());
            if (leftByLeadingZeros[Integer.numberOfLeadingZeros((int) crc.getValue()) / 4]-- > 0) {
                expected.add("body " + i);
            }
        }
        Set<String> got = ConcurrentHashMap.newKeySet();
        pushConsumer(topic, newGroup(), message -> {
            got.add(Sdk.text(message));
            return ConsumeResult.SUCCESS;
        });
        send(topic, expected.toArray(new String[0]));
        eventually("all messages", () -> got.containsAll(expected));
    }
}
