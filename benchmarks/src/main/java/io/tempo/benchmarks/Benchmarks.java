package io.tempo.benchmarks;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ScopeType;

import java.io.IOException;

/** The entry point of {@code benchmarks.jar}: a subcommand for each figure of the manual. */
@Command(
        name = "benchmarks",
        description = "Measures a server with Tempo's API and configuration. Linux only.",
        subcommands = {
            LiveIncidentBenchmark.class,
            StoredIncidentBenchmark.class,
            ComparisonChart.class,
            DuetBenchmark.class,
            IdleFootprintBenchmark.class,
            IngestBenchmark.class,
            CommandBenchmark.class,
            RetentionBenchmark.class,
            ClusterBenchmark.class,
            SoakBenchmark.class
        },
        scope = ScopeType.INHERIT,
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class Benchmarks {

    private Benchmarks() {}

    /** Runs a subcommand and exits; a failure is one line, without a stack trace. */
    public static void main(String[] arguments) {
        System.exit(
                new CommandLine(new Benchmarks())
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .setExecutionExceptionHandler((failure, line, _) -> {
                            line.getErr()
                                    .println(
                                            failure instanceof IOException
                                                    ? failure.getMessage()
                                                    : failure);
                            return 1;
                        })
                        .execute(arguments));
    }
}
