package io.tempo.launcher;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Prints the JVM options for {@code docker/entrypoint.sh}, one a line. The script then replaces
 * itself with the server's JVM, so a container runs no launcher.
 */
public final class ImageJvmOptions {

    /**
     * The system property with the folders in which the server may leave its address for the health
     * check.
     */
    public static final String HEALTH_FOLDERS = "tempo.health.folders";

    private static final String VOLUME_FOLDER = "/var/tempo/.libraries";

    private ImageJvmOptions() {}

    /**
     * Prints the options.
     *
     * @param args {@code true} if the container has a memory limit; the text of {@code JAVA_OPTS};
     *     the text of the variables that a JVM reads by itself; then the application's arguments
     */
    public static void main(String[] args) throws URISyntaxException {
        JvmOptions user = new JvmOptions(JvmOptions.words(args[1]), JvmOptions.words(args[2]));
        List<String> arguments = List.of(args).subList(3, args.length);
        List<String> options =
                new ArrayList<>(user.forImage(arguments, Boolean.parseBoolean(args[0])));
        if (!user.nameACache()) {
            Path javaHome = Path.of(System.getProperty("java.home"));
            options.addAll(new StartupCache(Launcher.jar(), javaHome).options());
        }
        temporaryFolder(JvmOptions.isServer(arguments))
                .ifPresent(folder -> options.add(0, "-Djava.io.tmpdir=" + folder));
        // Container runtimes mount a writable /dev/shm, also over a read-only root.
        options.add(0, "-D" + HEALTH_FOLDERS + "=/dev/shm:/tmp:" + VOLUME_FOLDER);
        options.addAll(0, new ImageNativeLibraries(Launcher.jar()).options(user.inherited()));
        System.out.println(String.join("\n", options));
    }

    /**
     * Returns a folder to unpack native libraries into, which also works in a read-only container.
     *
     * @param clean whether to remove the files that a killed server has left there
     */
    private static Optional<Path> temporaryFolder(boolean clean) {
        boolean readOnly = !Files.isWritable(Path.of("/tmp"));
        Path folder = Path.of(readOnly ? VOLUME_FOLDER : "/tmp/tempo-libraries");
        try {
            if (clean && Files.exists(folder)) {
                StartupCacheTraining.delete(folder);
            }
            return Optional.of(Files.createDirectories(folder));
        } catch (IOException | UncheckedIOException unusable) {
            return Optional.empty();
        }
    }
}
