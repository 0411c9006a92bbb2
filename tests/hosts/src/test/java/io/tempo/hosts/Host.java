package io.tempo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.testing.Eventually;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * A machine with its own address, host name and root directory, and one process. The namespaces and
 * files outlast a restart of the process.
 */
final class Host implements AutoCloseable {

    private static final Pattern PORTS = Pattern.compile(":(\\d+)\\s+\\S+:(\\d+)");

    private static final int SHOWN_LINES = 30;

    private final String name;
    private final String address;
    private final String hostname;
    private final Container container;
    private final Path root;
    private final Path log;

    /** Keeps the namespaces alive. */
    private final Process holder;

    private volatile Process process;

    Host(String name, String address, Container container, Path root, Path log) throws IOException {
        this.name = name;
        this.address = address;
        this.hostname = container.hostname().orElse(UUID.randomUUID().toString().substring(24));
        this.container = container;
        this.root = root;
        this.log = log;
        List<String> script = RootFolder.create(root, hostname, address, container);
        script.addAll(List.of("hostname " + hostname, "echo ready", "exec cat"));
        holder =
                new ProcessBuilder("unshare", "-nmu", "sh", "-ec", String.join("\n", script))
                        .redirectErrorStream(true)
                        .start();
        String said = holder.inputReader().readLine();
        if (!"ready".equals(said)) {
            throw new IOException("cannot create the host " + name + ": " + said);
        }
    }

    String name() {
        return name;
    }

    String address() {
        return address;
    }

    long namespacePid() {
        return holder.pid();
    }

    void configureInterface(String gateway) {
        String batch =
                """
                link set lo up
                address add %s/24 dev eth0
                link set eth0 up
                route add default via %s
                """
                        .formatted(address, gateway);
        Command.run(inNamespaces(List.of("ip", "-batch", "-")), batch).checked();
    }

    /** Returns the local and remote port of each open connection, in the syntax of nftables. */
    List<String> portsConnectedTo(Host server) {
        List<String> ss = List.of("ss", "-Htn", "state", "established", "dst", server.address);
        return PORTS.matcher(Command.run(inNamespaces(ss), "").checked())
                .results()
                .map(ports -> ports.group(1) + " . " + ports.group(2))
                .toList();
    }

    private List<String> inNamespaces(List<String> command) {
        List<String> words = new ArrayList<>(List.of("nsenter", "-n", "-m", "-u", "-t"));
        words.add(Long.toString(holder.pid()));
        words.addAll(command);
        return words;
    }

    private List<String> inContainer(List<String> command) {
        Map<String, String> environment = new LinkedHashMap<>();
        environment.put("PATH", "/opt/java/bin:/usr/local/bin:/usr/bin:/bin");
        environment.put("HOME", container.workdir());
        environment.put("HOSTNAME", hostname);
        environment.put("LANG", "C.UTF-8");
        environment.put("AWS_EC2_METADATA_DISABLED", "true");
        environment.putAll(container.environment());
        List<String> words = new ArrayList<>();
        words.addAll(List.of("chroot", root.toString(), "env", "-i", "-C", container.workdir()));
        environment.forEach((key, value) -> words.add(key + "=" + value));
        if (hasOtherUsers()) {
            String[] ids = container.user().split(":", -1);
            words.addAll(
                    List.of("setpriv", "--reuid", ids[0], "--regid", ids[1], "--clear-groups"));
        }
        words.addAll(command);
        return inNamespaces(words);
    }

    /** An unprivileged user's namespace maps only one user. */
    private static boolean hasOtherUsers() {
        return !read(Path.of("/proc/self/uid_map")).strip().endsWith(" 1");
    }

    /** Runs another program on this host, to its end. */
    Command run(List<String> command) {
        return Command.run(inContainer(command), "");
    }

    /** Starts the container's command, and does not wait. */
    void start() throws IOException {
        if (!container.command().isEmpty()) {
            process =
                    new ProcessBuilder(inContainer(container.command()))
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                            .start();
        }
    }

    /** Waits until assertions pass. Fails at once, and with the log, if the process ends. */
    void await(String awaited, Eventually.Assertions assertions) {
        try {
            Eventually.passes(
                    awaited,
                    () -> {
                        if (process.isAlive()) {
                            assertions.check();
                        }
                    });
        } catch (AssertionError e) {
            throw new AssertionError(name + ": " + e.getMessage() + endOfLog(), e);
        }
        if (!process.isAlive()) {
            throw new AssertionError(name + " has exited before " + awaited + endOfLog());
        }
    }

    /** Sends a signal, such as {@code STOP} or {@code CONT}, to the process. */
    void signal(String signal) {
        Command.run(List.of("sh", "-c", "kill -" + signal + " " + process.pid()), "").checked();
    }

    /** Sends SIGTERM, and waits for the exit. */
    void stop() {
        process.destroy();
        Eventually.until(name + " has stopped", () -> !process.isAlive());
    }

    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Returns the output of all processes so far that had this host's name. */
    String log() {
        return read(log);
    }

    private String endOfLog() {
        List<String> lines = log().lines().toList();
        return "; its log ends with\n"
                + String.join(
                        "\n", lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size()));
    }

    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        kill();
        holder.destroyForcibly().onExit().join();
    }

    @Override
    public String toString() {
        return name;
    }
}
