package io.tempo.app;

import io.tempo.core.files.FileFailure;
import io.tempo.launcher.ImageJvmOptions;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The file in which a container's server records its {@link HealthTarget}. The {@code -health}
 * command reads it, because that command knows neither the server's flags nor whether its
 * configuration has changed since startup. Outside the image there is no such file, since a machine
 * may run several servers.
 *
 * @param places the candidate paths of the file, in order of preference
 */
record HealthFile(List<Path> places) {

    /** Returns the container's health file, or nothing outside the container image. */
    static Optional<HealthFile> ofImage() {
        String folders = System.getProperty(ImageJvmOptions.HEALTH_FOLDERS, "");
        if (folders.isEmpty()) {
            return Optional.empty();
        }
        String name = ".tempo-health-" + container();
        return Optional.of(
                new HealthFile(
                        Stream.of(folders.split(File.pathSeparator, -1))
                                .map(folder -> Path.of(folder, name))
                                .toList()));
    }

    /** The number of the mount namespace, which tells apart containers that share a folder. */
    private static String container() {
        try {
            return Files.readSymbolicLink(Path.of("/proc/self/ns/mnt"))
                    .toString()
                    .replaceAll("\\D", "");
        } catch (IOException noNamespaces) {
            return "0";
        }
    }

    /** Writes to the first place that is writable, and warns if there is none. */
    void write(HealthTarget target) {
        List<String> failures = new ArrayList<>();
        for (Path place : places) {
            try {
                Path partial = Files.createTempFile(place.getParent(), ".tempo-health", ".part");
                try {
                    Files.write(
                            partial, List.of(target.url(), target.certFile(), target.keyFile()));
                    // The probe may run as another user.
                    Files.setPosixFilePermissions(
                            partial, PosixFilePermissions.fromString("rw-r--r--"));
                    Files.move(partial, place, StandardCopyOption.ATOMIC_MOVE);
                    return;
                } finally {
                    Files.deleteIfExists(partial);
                }
            } catch (IOException e) {
                failures.add(FileFailure.describe(e));
            }
        }
        // The logger is not a static field, because each health probe would then initialize
        // logging.
        Logger log = LoggerFactory.getLogger(HealthFile.class);
        log.warn(
                "cannot record the address for the health check ({}), so it probes port 3200 of"
                        + " localhost unless it has -health.url={}",
                String.join("; ", failures),
                target.url());
    }

    /** Reads the recorded target; empty until the server listens. */
    Optional<HealthTarget> read() {
        for (Path place : places) {
            try {
                List<String> lines = Files.readAllLines(place);
                if (lines.size() == 3) {
                    return Optional.of(new HealthTarget(lines.get(0), lines.get(1), lines.get(2)));
                }
            } catch (IOException absent) {
                // Try the next path: the server could not write to this one either.
            }
        }
        return Optional.empty();
    }
}
