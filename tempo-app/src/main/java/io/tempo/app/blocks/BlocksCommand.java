package io.tempo.app.blocks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tempo blocks}: the parent of its subcommands. */
@Command(
        name = "blocks",
        mixinStandardHelpOptions = true,
        description = "Lists, inspects, verifies and converts stored blocks; needs no server.",
        subcommands = {
            ListCommand.class,
            InspectCommand.class,
            VerifyCommand.class,
            ConvertCommand.class
        })
public final class BlocksCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                "missing subcommand, expected one of: "
                        + String.join(", ", spec.subcommands().keySet()));
    }
}
