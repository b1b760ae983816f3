package crocket.e2e;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * How fast a client sends or receives: what programs for different clients have in common. tests/bench/client/rate.c explains the arguments
 * and prints the same line of JSON.
 */
final class Rate {
    /** Sends a message and returns when it is stored. */
    interface Waiting {
        void send(byte[] body) throws Exception;
    }

    /** Sends a message, and calls back with null or with what went wrong. */
    interface Asynchronous {
        void send(byte[] body, Consumer<Throwable> done) throws Exception;
    }

    /** Does what the arguments say, and returns the line to print. */
    interface Work {
        String run(Arguments arguments) throws Exception;
    }

    private static final int SLOWEST_US = 1 << 22;
    private final AtomicLong warmed = new AtomicLong();
    private final AtomicLong stored = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicIntegerArray took = new AtomicIntegerArray(SLOWEST_US);
    private final Arguments arguments;
    private final byte[] body;
    private final Semaphore room; // null: only the client limits what is in flight
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean measuring;
    private volatile boolean running = true;

    Rate(Arguments arguments) {
        this.arguments = arguments;
        body = new byte[arguments.number("size", 1024)];
        Arrays.fill(body, (byte) 'x');
        int under = arguments.number("under", 32);
        room = under > 0 ? new Semaphore(under) : null;
    }

    /**
     * Does the work of the command line. If that is empty, it does that of each line of standard input, so that one JVM stays warm for many
     * measurements. For a work that fails it prints "failed".
     */
    static void serve(String[] args, Work work) throws Exception {
        if (args.length > 0) {
            report(args, work);
        } else {
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                report(line.split(" "), work);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static void report(String[] args, Work work) {
        try {
            System.out.println(work.run(new Arguments(args)));
        } catch (Exception e) {
            e.printStackTrace();
            System.out.println("failed");
        }
    }

    /** Begins to send as the arguments say. */
    void send(Waiting waiting, Asynchronous asynchronous) {
        switch (arguments.text("kind", "sync")) {
            case "async":
                start(() -> sendOn(asynchronous));
                break;
            case "e2e":
                start(() -> sendPaced(asynchronous));
                break;
            default:
                for (int i = 0; i < arguments.number("under", 32); i++) {
                    start(() -> sendAndWait(waiting));
                }
        }
    }

    /** The work has to return when running() is false. */
    void start(Runnable work) {
        Thread thread = new Thread(work);
        thread.setDaemon(true);
        thread.start();
        threads.add(thread);
    }

    boolean running() {
        return running;
    }

    private void sendAndWait(Waiting waiting) {
        while (running) {
            long begun = System.nanoTime();
            try {
                waiting.send(body);
                ended(begun, null);
            } catch (Exception e) {
                ended(begun, e);
            }
        }
    }

    private void sendOn(Asynchronous asynchronous) {
        while (running) {
            if (room != null) {
                room.acquireUninterruptibly();
            }
            long begun = System.nanoTime();
            Consumer<Throwable> done = why -> {
                ended(begun, why);
                if (room != null) {
                    room.release();
                }
            };
            try {
                asynchronous.send(body, done);
            } catch (Exception e) {
                done.accept(e);
            }
        }
    }

    /** A body begins with the time of its send. */
    private void sendPaced(Asynchronous asynchronous) {
        long pause = 1_000_000_000L / arguments.number("rate", 5000);
        for (long due = System.nanoTime(); running; due += pause) {
            LockSupport.parkNanos(due - System.nanoTime());
            try {
                asynchronous.send(ByteBuffer.wrap(body.clone()).putLong(System.nanoTime()).array(), this::countFailure);
            } catch (Exception e) {
                countFailure(e);
            }
        }
    }

    private void countFailure(Throwable why) {
        if (why != null && measuring && failed.getAndIncrement() == 0) {
            System.err.println(why);
        }
    }

    private void ended(long begun, Throwable why) {
        countFailure(why);
        if (why != null) {
            return;
        }
        received(1);
        if (measuring) {
            took.incrementAndGet((int) Math.min((System.nanoTime() - begun) / 1000, SLOWEST_US - 1));
        }
    }

    /** A message of kind=e2e has come. */
    void receivedPaced(byte[] message) {
        ended(ByteBuffer.wrap(message).getLong(), null);
    }

    void received(int messages) {
        (measuring ? stored : warmed).addAndGet(messages);
    }

    private int share(double of) {
        long all = 0;
        long n = 0;
        for (int us = 0; us < SLOWEST_US; us++) {
            all += took.get(us);
        }
        for (int us = 0; us < SLOWEST_US; us++) {
            n += took.get(us);
            if (n >= of * all) {
                return us;
            }
        }
        return SLOWEST_US;
    }

    private static void waitFor(AtomicLong counter, long messages, String seconds) throws InterruptedException {
        long end = System.nanoTime() + (long) (Double.parseDouble(seconds) * 1e9);
        while (counter.get() < messages && System.nanoTime() - end < 0) {
            Thread.sleep(1);
        }
    }

    private static void expectSome(AtomicLong counter) throws TimeoutException {
        if (counter.get() == 0) {
            throw new TimeoutException("no message in time");
        }
    }

    /** Processor seconds of the processes so far, which the kernel counts in hundredths. */
    private static double cpu(String pids) throws Exception {
        long sum = 0;
        for (String pid : pids.split(",")) {
            String stat = new String(Files.readAllBytes(Path.of("/proc", pid, "stat")));
            String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            sum += Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
        }
        return sum / 100.0;
    }

    /** Waits for the warm-up, measures, and ends the threads. Returns the line of JSON. */
    String measure() throws Exception {
        try {
            waitFor(warmed, 1, "60");
            expectSome(warmed);
            waitFor(warmed, arguments.number("warm", 100_000), arguments.text("patience", "60"));
            return figures(arguments.text("server", "self"));
        } finally {
            running = false;
            for (Thread thread : threads) {
                thread.join(10_000);
            }
        }
    }

    private String figures(String server) throws Exception {
        double serverCpu = cpu(server);
        double ownCpu = cpu("self");
        long from = System.nanoTime();
        measuring = true;
        waitFor(stored, arguments.number("count", Integer.MAX_VALUE), arguments.text("seconds", "5"));
        measuring = false;
        double seconds = (System.nanoTime() - from) / 1e9;
        serverCpu = cpu(server) - serverCpu;
        ownCpu = cpu("self") - ownCpu;
        expectSome(stored);
        double million = stored.get() / 1e6;
        return String.format(Locale.ROOT,
            "{\"messages\":%d,\"warmed\":%d,\"messages_per_second\":%.0f,\"server_cpu_s_per_million\":%.2f,\"client_cpu_s_per_million\":%.2f,"
                + "\"latency_us\":{\"p50\":%d,\"p99\":%d},\"errors\":%d}",
            stored.get(), warmed.get(), stored.get() / seconds, serverCpu / million, ownCpu / million, share(.5), share(.99), failed.get());
    }
}
