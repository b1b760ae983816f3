import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;

/** The input and output of an application (harness/applications.py). */
class Lines {
    static final String USER = System.getenv("ROCKETMQ_ACCESS_KEY"), SECRET = System.getenv("ROCKETMQ_SECRET_KEY");
    static final long JOB_S = Long.parseLong(System.getenv("JOB_S"));

    static final String TAG = System.getenv().getOrDefault("TAG", "*");
    static final AtomicBoolean hasFailed = new AtomicBoolean();

    interface Sender {
        void send(String body, String key) throws Exception;
    }

    static void got(String group, Object body) {
        System.out.println("@ got " + body + " " + group);
    }

    static void handle(String group, Object body) {
        got(group, body);
        try {
            Thread.sleep(1000 * JOB_S);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    static boolean fails(String body) {
        return body.equals(System.getenv("FAILS")) && !hasFailed.getAndSet(true);
    }

    static void serve(Sender sender) {
        var threads = Executors.newCachedThreadPool();
        System.out.println("@ ready");
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split(" ")).forEach(words -> threads.execute(() -> {
            try {
                sender.send(words[0], words.length > 1 ? words[1] : null);
                System.out.println("@ sent " + words[0]);
            } catch (Exception e) {
                System.out.println("@ failed " + words[0] + " " + e);
            }
        }));
    }
}
