package io.tempo.app;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.StandardOutput;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.tls.SystemTrustStore;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.security.Security;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;

/** Starts a target, or runs a command. */
public final class Main {

    /** What the JVM's own file of security properties says. */
    private static final Map<String, String> JVM_DEFAULTS =
            Map.of("networkaddress.cache.negative.ttl", "10");

    private Main() {}

    /** Ends the process with the command's exit code. */
    public static void main(String[] args) {
        setUp();
        endWithLauncher();
        StandardOutput stdout = new StandardOutput();
        PrintWriter out = new PrintWriter(stdout, true, System.out.charset());
        int exitCode = commandLineFor(args).setOut(out).execute(args);
        out.flush();
        if (stdout.failure().isPresent()) {
            System.err.println("cannot write the output: " + stdout.failure().get().getMessage());
            exitCode = ExitCodes.FAILURE;
        }
        System.exit(exitCode);
    }

    /** Sets what libraries and the JVM read when they are first used. */
    private static void setUp() {
        // Formats such as %d would write the digits of the computer's language, also into queries.
        Locale.setDefault(Locale.ROOT);
        // Before the first logger: the standard manager stops logging as soon as the process is
        // told to end.
        System.setProperty("java.util.logging.manager", LastingLogManager.class.getName());
        // The jar has no native Brotli. Told where to look, its loader leaves no empty folder behind.
        System.setProperty("brotli4j.library.path", "none");
        // All of Netty in the jar is of one version; the files that say so are not there.
        System.setProperty("com.linecorp.armeria.warnNettyVersions", "false");
        // Events for recordings of memory, which would start the JVM's flight recorder with each process.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
        limitThreads();
        forgetNamesSoon();
        SystemTrustStore.install();
        Logging.quietLibraries();
    }

    /** Libraries would size their thread pools and buffer pools for all processors of the node. */
    private static void limitThreads() {
        int processors = UsableProcessors.count();
        Properties properties = System.getProperties();
        properties.putIfAbsent("jdk.virtualThreadScheduler.parallelism", Integer.toString(processors));
        properties.putIfAbsent(
                "java.util.concurrent.ForkJoinPool.common.parallelism",
                Integer.toString(Math.max(1, processors - 1)));
        properties.putIfAbsent("io.netty.availableProcessors", Integer.toString(processors));
        properties.putIfAbsent("com.linecorp.armeria.numCommonWorkers", Integer.toString(2 * processors));
    }

    /**
     * The JVM keeps the addresses of a name for half a minute. Who looks them up again and again,
     * as queriers do to find query-frontends, wants to see what has changed; all else keeps its
     * connections.
     */
    static void forgetNamesSoon() {
        for (String key :
                List.of("networkaddress.cache.ttl", "networkaddress.cache.negative.ttl")) {
            // Unless the operator has said something, with a security properties file.
            String set = Security.getProperty(key);
            if (set == null || set.equals(JVM_DEFAULTS.get(key))) {
                Security.setProperty(key, "1");
            }
        }
    }

    /** The command line with all commands. */
    static CommandLine commandLine() {
        return commandLine(TempoCommand.COMMANDS);
    }

    /** The same with only those that the arguments can mean: reading their options takes long. */
    static CommandLine commandLineFor(String... arguments) {
        if (Arrays.stream(arguments).allMatch(argument -> argument.startsWith("-"))) {
            return commandLine(List.of());
        }
        if (arguments[0].equals("help")) {
            // picocli would run the command that follows.
            return commandLine(List.of());
        }
        for (Class<?> command : TempoCommand.COMMANDS) {
            if (command.getAnnotation(CommandLine.Command.class).name().equals(arguments[0])) {
                return commandLine(List.of(command));
            }
        }
        return commandLine();
    }

    /**
     * The command line. What is wrong with one is said in one line; so is why a command failed.
     */
    private static CommandLine commandLine(List<Class<?>> commands) {
        CommandLine tempo =
                TempoCommand.with(commands)
                        .setPosixClusteredShortOptionsAllowed(false)
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .setExpandAtFiles(false)
                        .setParameterExceptionHandler(
                                (wrong, arguments) -> {
                                    CommandLine command = wrong.getCommandLine();
                                    command.getErr()
                                            .println(
                                                    problem(wrong)
                                                            + " (see "
                                                            + command.getCommandSpec()
                                                                    .qualifiedName()
                                                            + " --help)");
                                    return ExitCodes.USAGE;
                                })
                        .setExecutionExceptionHandler(
                                (failure, command, result) -> {
                                    if (failure instanceof CommandFailedException failed) {
                                        command.getErr().println(failure.getMessage());
                                        return failed.exitCode();
                                    }
                                    throw failure;
                                });
        // Flags of the server are read elsewhere; those of commands are all known here.
        for (CommandLine command : tempo.getSubcommands().values()) {
            command.setUnmatchedArgumentsAllowed(false);
        }
        return tempo;
    }

    private static String problem(CommandLine.ParameterException wrong) {
        Set<String> subcommands = wrong.getCommandLine().getSubcommands().keySet();
        if (wrong instanceof CommandLine.UnmatchedArgumentException unmatched
                && !subcommands.isEmpty()) {
            return "unknown subcommand '%s'; expected %s"
                    .formatted(
                            Cells.clean(unmatched.getUnmatched().getFirst()),
                            String.join(", ", subcommands));
        }
        return wrong.getMessage().lines().findFirst().orElse("");
    }

    /**
     * Ends this process if the launcher that started it is killed: nobody would be left to stop it.
     */
    private static void endWithLauncher() {
        String pid = System.getProperty("tempo.launcher.pid");
        if (pid == null) {
            return;
        }
        Optional<ProcessHandle> launcher = ProcessHandle.of(Long.parseLong(pid));
        if (launcher.isEmpty()) {
            System.exit(1);
        }
        launcher.get().onExit().thenRun(() -> System.exit(1));
    }
}
