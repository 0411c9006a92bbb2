package io.tempo.benchmarks;

import picocli.CommandLine;

import java.util.concurrent.Callable;

/** The entry point of benchmarks with options. */
final class BenchmarkCommand {

    private BenchmarkCommand() {}

    /** Runs a picocli command and exits; a failure is one line, without a stack trace. */
    static void run(Callable<Integer> command, String[] arguments) {
        System.exit(
                new CommandLine(command)
                        .setExecutionExceptionHandler(
                                (failure, line, result) -> {
                                    line.getErr().println(failure.getMessage());
                                    return 1;
                                })
                        .execute(arguments));
    }
}
