package io.tempo.app;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Runs commands in this process. */
public final class Commands {

    private Commands() {}

    /** Returns what a command prints, whatever its exit code. */
    public static String outputOf(String... arguments) {
        StringWriter out = new StringWriter();
        Main.commandLineFor(arguments)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(new StringWriter()))
                .execute(arguments);
        return out.toString();
    }
}
