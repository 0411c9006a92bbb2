package io.tempo.app;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;

/** The output and exit code of a command that ran in this process. */
public record Outcome(int code, String out, String err) {

    public static Outcome of(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine command =
                Main.commandLineFor(arguments)
                        .setOut(new PrintWriter(out, true))
                        .setErr(new PrintWriter(err, true));
        int code = command.execute(arguments);
        return new Outcome(code, out.toString(), err.toString());
    }
}
