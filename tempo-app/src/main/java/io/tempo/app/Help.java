package io.tempo.app;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.schema.SpellingSuggestions;

import picocli.CommandLine;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Prints the help of {@code tempo help} and {@code -help}, and the error for an unknown command.
 */
final class Help {

    private static final String USAGE =
            """
            Usage: tempo [flags]            run the server; it needs no flags or configuration
                   tempo COMMAND [options]

            Commands:
            """;

    private static final String FLAGS =
            """

            Common flags (tempo help flags lists all):
              -config.file=FILE               read this YAML file
              -target=all                     all for monolithic mode, or one component in microservices mode
              -server.http-listen-port=3200   the port of the web UI and the API
              -server.http-listen-address=localhost
              -distributor.receivers.otlp.http.endpoint=localhost:4318
                                              the addresses of the web UI and of the receiver of spans
              -storage.trace.local.path=DIR   the folder for blocks
              -backend-worker.compaction.block-retention=14d
              -backend-worker.compaction.max-bytes=SIZE
                                              how long traces are kept, and how much disk they may take
              -auth.tokens-file=FILE          require tokens
              -version                        print the version and exit\
            """;

    static final String DEMO =
            """
            Usage: tempo demo [flags]
            Runs the server with the traces of an example shop, which has a few incidents.
            Open http://localhost:3200 to see them. Ctrl+C stops it and deletes its data.
            It takes the server's flags, which tempo help flags lists.\
            """;

    private Help() {}

    /** The commands and the most common flags, on one screen. */
    static String overview() {
        return commands() + FLAGS;
    }

    /**
     * Handles a command line that begins with neither a flag nor one of {@link
     * TempoCommand#COMMANDS}.
     *
     * @return the exit code
     */
    static int answer(CommandLine tempo, List<String> words) {
        boolean asked = words.getFirst().equals("help");
        String topic = asked && words.size() > 1 ? words.get(1) : words.getFirst();
        CommandLine command = Main.commandLine().getSubcommands().get(topic);
        if (asked && command != null) {
            for (String word : words.subList(2, words.size())) {
                command = command.getSubcommands().getOrDefault(word, command);
            }
            command.usage(tempo.getOut());
        } else if (asked && topic.equals("flags")) {
            tempo.getOut().println(ConfigLoader.usage().strip());
        } else if (asked && topic.equals(Demo.COMMAND)) {
            tempo.getOut().println(DEMO);
        } else if (asked && (topic.startsWith("-") || summaries().containsKey(topic))) {
            tempo.getOut().println(overview());
        } else {
            tempo.getErr().println(unknown(topic));
            return CommandLine.ExitCode.USAGE;
        }
        return CommandLine.ExitCode.OK;
    }

    private static String unknown(String word) {
        String advice;
        if (word.matches("(?i).*\\.ya?ml")) {
            advice = "To read a configuration file, use -config.file=" + word;
        } else if (word.matches("serve|server|start|run")) {
            advice = "To run the server, give no command";
        } else if (word.equals("version")) {
            advice = "Did you mean -version?";
        } else if (word.equals("train")) {
            advice = "It needs the launcher: java -jar tempo.jar train";
        } else {
            advice =
                    SpellingSuggestions.nearest(word, summaries().keySet())
                            .map(near -> "Did you mean " + near + "?")
                            .orElse("See tempo help");
        }
        return "unknown command '%s'; the commands are %s. %s"
                .formatted(word, String.join(", ", summaries().keySet()), advice);
    }

    private static String commands() {
        StringBuilder text = new StringBuilder(USAGE);
        summaries().forEach((name, summary) -> text.append("  %-9s%s\n".formatted(name, summary)));
        return text.toString();
    }

    private static Map<String, String> summaries() {
        Map<String, String> summaries = new LinkedHashMap<>();
        summaries.put(Demo.COMMAND, "Runs the server with the traces of an example shop.");
        for (Class<?> type : TempoCommand.COMMANDS) {
            CommandLine.Command command = type.getAnnotation(CommandLine.Command.class);
            summaries.put(command.name(), command.description()[0]);
        }
        summaries.put("train", "Writes a start-up cache beside the jar, for faster starts.");
        summaries.put("help", "Explains a command: tempo help COMMAND.");
        return summaries;
    }
}
