package io.tempo.core.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Java process of a test. Its output goes to a file; failures show the end of it. Ends with this
 * JVM at the latest. If this JVM records its coverage, so does the process.
 */
public final class ChildJvm implements AutoCloseable {

    /** Far more than any process needs to end, also on a busy machine. */
    private static final long END_SECONDS = 180;

    private static final int SHOWN_LINES = 40;

    private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

    static {
        Runtime.getRuntime()
                .addShutdownHook(new Thread(() -> RUNNING.forEach(Process::destroyForcibly)));
    }

    private final String name;
    private final Process process;
    private final Path output;

    private ChildJvm(String name, Process process, Path output) {
        this.name = name;
        this.process = process;
        this.output = output;
        RUNNING.add(process);
        var _ = process.onExit().thenRun(() -> RUNNING.remove(process));
    }

    /** The command line; by default with the class path of this JVM and a heap of 256 MB. */
    public static final class Command {

        private final String mainClass;
        private final List<String> arguments;
        private final Map<String, String> environment = new HashMap<>();
        private final List<String> options = new ArrayList<>();
        private String classPath = ownClassPath();

        private Command(String mainClass, List<String> arguments) {
            this.mainClass = mainClass;
            this.arguments = List.copyOf(arguments);
        }

        public Command classPath(String path) {
            classPath = path;
            return this;
        }

        /** More options of the JVM; they win over the defaults. */
        public Command options(String... more) {
            options.addAll(List.of(more));
            return this;
        }

        /** Variables that are added to this process's environment. */
        public Command environment(Map<String, String> more) {
            environment.putAll(more);
            return this;
        }

        /**
         * Starts the process, and does not wait for anything.
         *
         * @param output the file for its output, which is appended to
         */
        public ChildJvm start(Path output) {
            List<String> command = new ArrayList<>();
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            command.addAll(
                    List.of(
                            "-Xmx256m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-XX:MetaspaceSize=128m",
                            "-XX:+UnlockDiagnosticVMOptions",
                            "-XX:-BytecodeVerificationRemote",
                            "--enable-native-access=ALL-UNNAMED",
                            "--sun-misc-unsafe-memory-access=allow"));
            ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                    .filter(option -> option.startsWith("-javaagent:") && option.contains("jacoco"))
                    .forEach(agent ->
                            command.addAll(List.of(agent, "-XX:+AllowArchivingWithJavaAgent")));
            command.addAll(options);
            command.addAll(List.of("-cp", classPath, mainClass));
            command.addAll(arguments);
            ProcessBuilder builder =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
            builder.environment().putAll(environment);
            try {
                return new ChildJvm(mainClass, builder.start(), output);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** The class path of this JVM; Surefire hides it behind a jar of its own. */
    public static String ownClassPath() {
        return System.getProperty(
                "surefire.test.class.path", System.getProperty("java.class.path"));
    }

    public static Command of(Class<?> mainClass, String... arguments) {
        return of(mainClass.getName(), arguments);
    }

    public static Command of(String mainClass, String... arguments) {
        return new Command(mainClass, List.of(arguments));
    }

    /** Waits until assertions pass; fails at once if the process ends before. */
    public void passes(String awaited, Eventually.Assertions assertions) {
        try {
            Eventually.passes(
                    awaited,
                    () -> {
                        if (process.isAlive()) {
                            assertions.check();
                        }
                    });
        } catch (AssertionError e) {
            throw new AssertionError(e.getMessage() + "; " + this, e);
        }
        if (!process.isAlive()) {
            throw new AssertionError("ended before " + awaited + ": " + this);
        }
    }

    /** Waits until the process has written something; gives the first match. */
    public MatchResult awaitOutput(Pattern pattern) {
        Matcher[] found = new Matcher[1];
        passes(
                "it says " + pattern,
                () -> {
                    found[0] = pattern.matcher(output());
                    if (!found[0].find()) {
                        throw new AssertionError("not said yet");
                    }
                });
        return found[0].toMatchResult();
    }

    /** The output so far of this process, and of earlier ones with the same file. */
    public String output() {
        try {
            // It may be in the middle of a character.
            return new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The stacks of all its threads, virtual ones included, for the message of a time-out. */
    public String threads() throws IOException, InterruptedException {
        Path dump = output.resolveSibling(pid() + ".threads").toAbsolutePath();
        Process jcmd =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                                Long.toString(pid()),
                                "Thread.dump_to_file",
                                "-overwrite",
                                dump.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start();
        jcmd.waitFor(END_SECONDS, TimeUnit.SECONDS);
        jcmd.destroyForcibly();
        return Files.exists(dump) ? Files.readString(dump) : "the process gives no thread dump";
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Sends {@code SIGTERM}, and does not wait. */
    public void askToEnd() {
        process.destroy();
    }

    /** {@code SIGTERM}; gives the exit code. */
    public int terminate() {
        askToEnd();
        return awaitEnd();
    }

    /** {@code SIGKILL}; returns when the process is gone. */
    public void kill() {
        process.destroyForcibly();
        awaitEnd();
    }

    /** Waits until the process has ended; gives the exit code. */
    public int awaitEnd() {
        return awaitEnd(Duration.ofSeconds(END_SECONDS));
    }

    /** As {@link #awaitEnd()}, for a process that has long work to do. */
    public int awaitEnd(Duration most) {
        try {
            if (!process.waitFor(most)) {
                throw new AssertionError("does not end: " + this);
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for the end of " + this, e);
        }
    }

    /** Kills the process if it still runs. */
    @Override
    public void close() {
        kill();
    }

    /** The process, its state and its last lines. */
    @Override
    public String toString() {
        List<String> lines = output().lines().toList();
        String end =
                String.join(
                        "\n", lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size()));
        String state = process.isAlive() ? "running" : "exit code " + process.exitValue();
        return name + " (" + state + "), whose output ends with\n" + end;
    }
}
