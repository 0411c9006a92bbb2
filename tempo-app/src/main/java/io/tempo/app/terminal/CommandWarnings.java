package io.tempo.app.terminal;

import io.tempo.core.search.Caveats;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Prints a command's warnings and notes on standard error, and derives its exit code from them.
 * Thread-safe.
 */
public final class CommandWarnings {

    private final PrintWriter err;
    private final Set<String> warned = new HashSet<>();
    private boolean isPartial;

    public CommandWarnings(PrintWriter err) {
        this.err = err;
    }

    /** Prints a line, without the control characters of its text. */
    public void note(String line) {
        err.println(Cells.clean(line));
        err.flush();
    }

    /** Prints a warning, unless it has been printed before. It does not change the exit code. */
    public synchronized void warn(String message) {
        if (warned.add(message)) {
            note("warning: " + message);
        }
    }

    /** Warns of data that could not be read. */
    public synchronized void partial(String message) {
        isPartial = true;
        warn(message);
    }

    /**
     * Prints all warnings of a result. Advice on the command's own limit is left to the command.
     */
    public void report(Caveats caveats) {
        merged(caveats.partial()).forEach(this::partial);
        merged(caveats.missing()).forEach(this::warn);
        caveats.estimated().forEach(this::warn);
    }

    /**
     * Merges warnings that differ only in their numbers, such as one for each partition during an
     * outage.
     */
    private static List<String> merged(List<String> messages) {
        Map<String, List<String>> byForm = new LinkedHashMap<>();
        for (String message : messages) {
            String form =
                    message.matches("partitions? [0-9, ]+ of the span log.*")
                            ? message.replaceAll("^partitions?|[0-9, ]|m?s behind", "")
                            : message;
            byForm.computeIfAbsent(form, _ -> new ArrayList<>()).add(message);
        }
        return byForm.values().stream()
                .map(like ->
                        like.getFirst()
                                + (like.size() == 1
                                        ? ""
                                        : " (and %d more like it)".formatted(like.size() - 1)))
                .toList();
    }

    /** Whether any data could not be read. */
    public synchronized boolean isPartial() {
        return isPartial;
    }

    /** The exit code of a command that has not failed. */
    public int exitCode() {
        return isPartial() ? ExitCodes.PARTIAL : ExitCodes.SUCCESS;
    }

    /**
     * Creates the exception for something that was not found, but may be in data that could not be
     * read.
     */
    public CommandFailedException notFound(String message) {
        return isPartial()
                ? new CommandFailedException(
                        message + " (not all data could be read)", ExitCodes.PARTIAL)
                : new CommandFailedException(message);
    }
}
