package io.tempo.hosts;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The root directory of a host. It has its own {@code /etc}, {@code /tmp} and working directory,
 * and the machine's programs and the tests' JDK as read-only mounts.
 */
final class RootFolder {

    private static final List<String> SYSTEM =
            List.of(
                    "/bin",
                    "/lib",
                    "/lib64",
                    "/usr/bin",
                    "/usr/lib",
                    "/usr/lib64",
                    "/etc/alternatives",
                    "/etc/ssl/certs",
                    "/dev/null",
                    "/dev/random",
                    "/dev/urandom");

    private RootFolder() {}

    /** Writes the files, and returns the shell commands that mount the rest. */
    static List<String> create(Path root, String hostname, String address, Container container)
            throws IOException {
        Path etc = Files.createDirectories(root.resolve("etc"));
        Files.writeString(
                etc.resolve("hosts"), "127.0.0.1 localhost\n%s %s\n".formatted(address, hostname));
        Files.writeString(etc.resolve("resolv.conf"), "nameserver " + Network.ROUTER + "\n");
        Files.writeString(etc.resolve("nsswitch.conf"), "hosts: files dns\n");
        Files.writeString(
                etc.resolve("passwd"),
                "root:x:0:0::/tmp:/bin/sh\ntempo:x:10001:10001::/var/tempo:/usr/sbin/nologin\n");
        for (String writable : List.of("/tmp", container.workdir())) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(inside(root, writable)),
                    PosixFilePermissions.fromString("rwxrwxrwx"));
        }

        List<String> script = new ArrayList<>();
        // As in a container, the root is a mount point. Java finds no free space without one.
        script.add("mount --bind %1$s %1$s".formatted(quoted(root)));
        script.add("mount --rbind /proc " + quoted(Files.createDirectory(root.resolve("proc"))));
        Map<String, Path> mounts = systemMounts();
        mounts.putAll(container.mounts());
        for (Map.Entry<String, Path> mount : mounts.entrySet()) {
            Path source = mount.getValue();
            Path target = inside(root, mount.getKey());
            Files.createDirectories(Files.isDirectory(source) ? target : target.getParent());
            if (!Files.isDirectory(source)) {
                Files.createFile(target);
            }
            boolean isWritable =
                    source.startsWith(System.getProperty("hosts.work"))
                            || source.startsWith("/dev");
            script.add(
                    "mount --rbind -o %s %s %s"
                            .formatted(isWritable ? "rw" : "ro", quoted(source), quoted(target)));
        }
        return script;
    }

    private static Map<String, Path> systemMounts() throws IOException {
        Map<String, Path> mounts = new LinkedHashMap<>();
        SYSTEM.stream()
                .filter(path -> Files.exists(Path.of(path)))
                .forEach(path -> mounts.put(path, Path.of(path)));
        // A distribution's JDK links to its configuration.
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(Path.of("/etc"), "java*")) {
            folders.forEach(folder -> mounts.put(folder.toString(), folder));
        }
        mounts.put("/opt/java", Path.of(System.getProperty("java.home")));
        return mounts;
    }

    private static Path inside(Path root, String path) {
        return root.resolve(path.substring(1));
    }

    private static String quoted(Path path) {
        return "'" + path.toString().replace("'", "'\\''") + "'";
    }
}
