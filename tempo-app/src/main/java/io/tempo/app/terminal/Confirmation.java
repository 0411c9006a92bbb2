package io.tempo.app.terminal;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

import java.io.Console;
import java.util.Locale;

/** Asks the user for confirmation before something is deleted permanently. */
public final class Confirmation {

    private Confirmation() {}

    /** Whether there is a terminal on which to ask. */
    @SuppressWarnings("SystemConsoleNull") // since Java 25, it is null again without a terminal
    public static boolean isPossible() {
        Console console = System.console();
        return console != null && console.isTerminal();
    }

    /**
     * Whether the user answers a question with yes.
     *
     * @throws ParameterException with the text {@code withoutTerminal}, if there is no terminal
     */
    public static boolean ask(CommandLine command, String question, String withoutTerminal) {
        if (!isPossible()) {
            throw new ParameterException(command, withoutTerminal);
        }
        String answer = System.console().readLine("%s [y/N] ", question);
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).startsWith("y");
    }
}
