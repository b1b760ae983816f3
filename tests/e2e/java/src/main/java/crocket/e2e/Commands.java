package crocket.e2e;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the command lines of a table on a server and compares what they print with a record; a line "pass NAME" or "FAIL NAME" for each command.
 *
 * <p>tool=java: mqadmin, all in this process; else the executable of crocket. server=java or crocket. data=DIR: the table "commands.tsv",
 * "differences.tsv" and the record "expected.txt" of Java's tool and Java's broker. broker=ADDR controller=ADDR store=DIR work=DIR.
 * write=FILE: writes a record.
 */
public final class Commands {
    private static final int TRIES = 5;

    private Commands() {
    }

    public static void main(String[] args) throws Exception {
        int status = 1;
        try {
            run(new Arguments(args));
            status = 0;
        } catch (Throwable e) {
            e.printStackTrace(System.out);
        }
        System.out.flush();
        Runtime.getRuntime().halt(status);
    }

    private static List<String> rows(Path file) throws Exception {
        List<String> rows = new ArrayList<>(Files.readAllLines(file));
        rows.removeIf(row -> row.isBlank() || row.startsWith("#"));
        return rows;
    }

    private static void run(Arguments arguments) throws Exception {
        Path work = Path.of(arguments.text("work"));
        Path data = Path.of(arguments.text("data"));
        boolean java = arguments.text("tool").equals("java");
        CommandTool tool = java ? new CommandTool.OfJava() : new CommandTool.Own(arguments.text("tool"), work.toFile());
        CommandState state = new CommandState(arguments.text("broker"));
        state.names.put("work", work.toString());
        state.names.put("data", data.toString());
        state.names.put("store", arguments.text("store"));
        state.names.put("controller", arguments.text("controller"));

        CommandRecord record = new CommandRecord();
        Set<String> missing = new TreeSet<>(CommandTool.OfJava.names());
        for (String row : rows(data.resolve("commands.tsv"))) {
            String[] fields = row.split("\t");
            List<String> words = state.words(fields[0]);
            int lines = words.get(0).startsWith("@") ? Integer.parseInt(words.remove(0).substring(1)) : 0;
            missing.remove(words.get(0));
            record.add(fields[0], run(tool, words, lines, state, fields.length > 1 ? Pattern.compile(fields[1]) : null));
        }
        for (String command : CommandTool.OfJava.names()) {
            record.add("help " + command, tool.options(command).lines().collect(Collectors.toList()));
        }
        if (!arguments.text("write", "").isEmpty()) {
            record.write(Path.of(arguments.text("write")));
        }
        missing.forEach(command -> System.out.println("FAIL " + command + " (no line of the table has it)"));
        judge(record, data, java, arguments.text("server").equals("java"));
    }

    private static List<String> run(CommandTool tool, List<String> words, int lines, CommandState state, Pattern mask)
        throws Exception {
        long begin = System.nanoTime();
        System.out.println("run " + String.join(" ", words));
        CommandTool.Outcome outcome = tool.run(words, lines);
        for (int i = 1; i < TRIES && outcome.reason.matches("(?s).*(Timeout|TooMuchRequest|RemotingConnect)Exception.*"); i++) {
            outcome = tool.run(words, lines); // a busy machine
        }
        List<String> text = new ArrayList<>(List.of("= " + outcome.end));
        if (!outcome.end.equals(CommandTool.Outcome.MISUSED)) {
            text.addAll(CommandRecord.lines(outcome.printed, state.names, mask));
            // On a busy machine mqadmin runs long enough to send a heartbeat of its own.
            text.removeIf(line -> line.matches(".*CLIENT_INNER_PRODUCER.* clientId=[^,]*#\\d+,.*"));
        }
        System.out.println("    " + outcome.end + " after " + (System.nanoTime() - begin) / 1_000_000 + " ms " + outcome.reason.split("\n")[0]);
        return text;
    }

    /**
     * Differences of "broker" show with Java's tool on a server of ours, those of "tool" with ours on either server, those of "both" with ours
     * on ours. Each of them has to show there.
     */
    private static void judge(CommandRecord record, Path data, boolean java, boolean javaServer) throws Exception {
        List<CommandRecord.Reason> reasons = new ArrayList<>();
        for (String row : rows(data.resolve("differences.tsv"))) {
            CommandRecord.Reason reason = new CommandRecord.Reason(row);
            if (reason.who.equals("tool") ? !java : !javaServer && !(java && reason.who.equals("both"))) {
                reasons.add(reason);
            }
        }
        record.differences(CommandRecord.read(data.resolve("expected.txt")), reasons).forEach((command, lines) -> {
            System.out.println((lines.isEmpty() ? "pass " : "FAIL ") + command);
            lines.forEach(line -> System.out.println("      " + line));
        });
        for (CommandRecord.Reason reason : reasons) {
            if (!reason.used && reason.who.equals("broker") == java) {
                System.out.println("FAIL nothing differs any more as this says: " + reason.text);
            }
        }
    }
}
