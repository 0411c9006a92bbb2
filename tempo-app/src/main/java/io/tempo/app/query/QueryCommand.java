package io.tempo.app.query;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tempo query}: its parts are commands of their own. */
@Command(
        name = "query",
        mixinStandardHelpOptions = true,
        description = "Queries a server for traces, tags and metrics, and prints the result.",
        subcommands = {
            SearchCommand.class,
            TraceCommand.class,
            DiffCommand.class,
            IncidentsCommand.class,
            ErrorsCommand.class,
            ChangesCommand.class,
            MapCommand.class,
            TagsCommand.class,
            ValuesCommand.class,
            MetricsCommand.class
        })
public final class QueryCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(),
                "missing subcommand: " + String.join(", ", spec.subcommands().keySet()) + "");
    }
}
