package io.tempo.hosts;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Hosts that reach each other through this process's network namespace, which is their router and
 * DNS server, and has no route out. Only one network can be open at a time. For one thread, except
 * for {@link #hosts}.
 */
final class Network implements AutoCloseable {

    /** The range that RFC 2544 reserves for tests. */
    static final String PREFIX = "198.18.";

    static final String ROUTER = PREFIX + "0.1";

    private final Path folder;
    private final Path logs;
    private final NameServer names;
    private final PacketFilter filter;
    private final List<Host> hosts = new CopyOnWriteArrayList<>();

    /**
     * Opens a network without hosts.
     *
     * @param name of the folder in {@code target/logs} that gets the hosts' output
     */
    Network(String name) throws IOException {
        requireIsolation();
        folder = Files.createDirectory(Path.of(System.getProperty("hosts.work"), name));
        logs = Path.of(System.getProperty("hosts.logs"), name);
        delete(logs);
        Files.createDirectories(logs);
        Files.writeString(Path.of("/proc/sys/net/ipv4/ip_forward"), "1");
        ip("link set lo up\naddress replace %s/32 dev lo\n".formatted(ROUTER));
        names = new NameServer(ROUTER);
        filter = new PacketFilter();
    }

    /** Started from an IDE as root, a test would otherwise change the machine's own network. */
    private static void requireIsolation() {
        if (System.getProperty("hosts.work") == null
                || ProcessHandle.current().pid() != 1
                || !Command.run(List.of("ip", "route"), "").checked().isEmpty()) {
            throw new IllegalStateException("these tests run only under tests/hosts/run");
        }
    }

    private static void ip(String batch) {
        Command.run(List.of("ip", "-batch", "-"), batch).checked();
    }

    /** Starts a host with a new address, and gives it its name and its container's aliases. */
    Host start(String name, Container container) throws IOException {
        int number = hosts.size() + 1;
        String gateway = PREFIX + number + ".1";
        Host host =
                new Host(
                        name,
                        PREFIX + number + ".2",
                        container,
                        folder.resolve(number + "-" + name),
                        logs.resolve(name + ".log"));
        hosts.add(host);
        ip(
                """
                link add name host%1$d type veth peer name eth0 netns %2$d
                address add %3$s/24 dev host%1$d
                link set host%1$d up
                """
                        .formatted(number, host.namespacePid(), gateway));
        host.configureInterface(gateway);
        names.add(name, host.address());
        container.aliases().forEach(alias -> names.add(alias, host.address()));
        host.start();
        return host;
    }

    /** Kills a host and frees its names. Packets to its address then get no response. */
    void remove(Host host) {
        names.remove(host.address());
        host.kill();
        filter.isolate(List.of(host));
    }

    List<Host> hosts() {
        return List.copyOf(hosts);
    }

    PacketFilter filter() {
        return filter;
    }

    /** Returns a folder that every user can write, and that outlasts the hosts that mount it. */
    Path volume(String name) throws IOException {
        Path volume = Files.createDirectories(folder.resolve("volumes").resolve(name));
        return Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxrwxrwx"));
    }

    /** Returns a file for hosts to mount. */
    Path file(String content) throws IOException {
        Path file = Files.writeString(Files.createTempFile(folder, "file", ""), content);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private static void delete(Path folder) {
        try {
            if (Files.exists(folder)) {
                MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        for (int number = 1; number <= hosts.size(); number++) {
            // The kernel would delete it with the namespace, but not before the next test begins.
            var _ = Command.run(List.of("ip", "link", "delete", "host" + number), "");
            hosts.get(number - 1).close();
        }
        filter.close();
        names.close();
        // The hosts' mounts were never visible in this namespace.
        delete(folder);
    }
}
