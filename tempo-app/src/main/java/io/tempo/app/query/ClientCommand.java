package io.tempo.app.query;

import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.Confirmation;
import io.tempo.app.terminal.DisplayOptions;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeRange;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.concurrent.Callable;

/**
 * The base class of the {@code tempo query} subcommands: connects to the server, and prints text or
 * JSON.
 */
abstract class ClientCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;
    @Mixin private ConnectionOptions connection;
    @Mixin private DisplayOptions display;

    @Option(names = "--json", description = "print the server's JSON response unchanged")
    private boolean json;

    private TempoApiClient api;

    /** Prints the command's warnings; set before {@link #run} is called. */
    CommandWarnings notices;

    /**
     * Sends the command's requests and prints the result.
     *
     * @param json whether JSON is wanted
     */
    abstract void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException;

    static void printJson(String json, Terminal terminal, PrintWriter out) {
        out.println(terminal.unicode() ? json : ascii(json));
    }

    /** Whether the command line has an option. */
    final boolean has(String option) {
        return spec.commandLine().getParseResult().hasMatchedOption(option);
    }

    @Override
    public final Integer call() throws CommandFailedException {
        Terminal terminal = display.terminal(defaultWidth());
        PrintWriter out = spec.commandLine().getOut();
        notices = new CommandWarnings(spec.commandLine().getErr());
        try (TempoApiClient opened = connection.open()) {
            api = opened;
            run(api, json, terminal, out);
            return notices.exitCode();
        } finally {
            out.flush();
        }
    }

    /** Interprets the user's text as a query, and shows that query on standard error. */
    final CommandLineQuery.Interpretation interpret(String text, TimeRange range) {
        CommandLineQuery.Interpretation meant = CommandLineQuery.interpreted(text, range, api);
        meant.notes().forEach(notices::note);
        return meant;
    }

    /** Escapes the non-ASCII characters of JSON, which can occur only in strings. */
    private static String ascii(String json) {
        StringBuilder ascii = new StringBuilder(json.length());
        for (int i = 0; i < json.length(); i++) {
            char c = json.charAt(i);
            if (c < 0x7f) {
                ascii.append(c);
            } else {
                ascii.append(String.format("\\u%04x", (int) c));
            }
        }
        return ascii.toString();
    }

    /** See {@link Confirmation#ask}. */
    final boolean confirms(String question, String withoutTerminal) {
        return Confirmation.ask(spec.commandLine(), question, withoutTerminal);
    }

    /** Creates the exception for an invalid command line. */
    final ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /** The width of the output if the user gives none. */
    int defaultWidth() {
        return Terminal.USUAL;
    }
}
