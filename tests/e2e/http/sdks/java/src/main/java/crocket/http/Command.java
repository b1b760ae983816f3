package crocket.http;

import com.aliyun.mq.http.common.ServiceException;
import com.google.gson.Gson;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/** A line of the input; applications.py describes it. */
final class Command {
    String verb, url, user, secret, ns, topic, group, body, tag, key, shardingKey;
    Map<String, String> properties = Map.of();
    List<String> handles;
    long at;
    int checkAfter, max, wait;
    boolean ordered;

    interface Handler {
        Object run(Command command) throws Exception;
    }

    /** Responds to each line, and ends the process with the input. */
    static void serve(Handler handler) throws IOException {
        Gson gson = new Gson();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream responses = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err); // the libraries log there
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Object response;
            try {
                response = Map.of("result", handler.run(gson.fromJson(line, Command.class)));
            } catch (ServiceException e) {
                response = Map.of("code", String.valueOf(e.getErrorCode()), "error", e.toString(), "request", String.valueOf(e.getRequestId()));
            } catch (Exception e) {
                response = Map.of("error", e.toString());
            }
            responses.println(gson.toJson(response));
        }
        Runtime.getRuntime().halt(0);
    }
}
