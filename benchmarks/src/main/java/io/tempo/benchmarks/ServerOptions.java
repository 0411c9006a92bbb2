package io.tempo.benchmarks;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Path;
import java.util.List;

/** The server of a benchmark on generated blocks, and the folder of both. */
final class ServerOptions {

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "the server's command after --, without -config.file; none to only write")
    List<String> command = List.of();

    @Option(
            names = "--folder",
            required = true,
            description = "folder for the server, and for the data, which later runs use again")
    Path folder;
}
