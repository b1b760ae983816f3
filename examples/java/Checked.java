import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.producer.*;
import org.apache.rocketmq.common.message.*;

/** A transaction whose check cannot be wrong: the work and the check both insert its outcome, and the first one wins. */
public class Checked implements TransactionListener {
    /** In place of a table in your database, with the transaction's id as its primary key. */
    final Map<String, LocalTransactionState> outcomes = new ConcurrentHashMap<>();

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
        return outcomes.computeIfAbsent(message.getTransactionId(), id -> {
            System.out.println("saved " + new String(message.getBody())); // in the same database transaction as the outcome
            return LocalTransactionState.COMMIT_MESSAGE;
        });
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
        return outcomes.computeIfAbsent(message.getTransactionId(), id -> LocalTransactionState.ROLLBACK_MESSAGE);
    }

    public static void main(String[] args) throws Exception {
        var producer = new TransactionMQProducer("shop");
        producer.setNamesrvAddr("127.0.0.1:9876");
        producer.setSendMsgTimeout(10_000); // the first send also loads the library
        producer.setTransactionListener(new Checked());
        producer.start();
        System.out.println(producer.sendMessageInTransaction(new Message("java-checked", "order-1".getBytes()), null).getLocalTransactionState());
        producer.shutdown();
    }
}
